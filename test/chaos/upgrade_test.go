package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// TestUpgrade replaces the servers of a cluster under load. make upgrade goes from the last release to a newer program.
// The short form uses one program for both, so it only tests the restarts.
func TestUpgrade(t *testing.T) {
	checkout.OnlyFull(t) // it starts a cluster
	if os.Getenv("WINDROW_LONG") == "" {
		rollingUpgrade(t, programs{old: testnode.Binary(t), next: testnode.Binary(t)}, 1500)
		return
	}
	p := releaseAndNext(t)
	t.Run("mixed", func(t *testing.T) { mixedCluster(t, p) })
	t.Run("every endpoint with a new leader", func(t *testing.T) { everyEndpoint(t, p, 0) })
	t.Run("every endpoint with an old leader", func(t *testing.T) { everyEndpoint(t, p, 1) })
	t.Run("rolling", func(t *testing.T) { rollingUpgrade(t, p, 20_000) })
	t.Run("accepted", func(t *testing.T) { acceptedWorkSurvives(t, p) })
}

// acceptedWorkSurvives upgrades a node with stored modules, schedules and waiting functions.
func acceptedWorkSurvives(t *testing.T, p programs) {
	n := testnode.New(t, "--secrets-key-file", testnode.SecretsKey(t))
	n.Program = p.old
	n.Start()
	work := acceptedWork{t, n.Client()}
	work.create()
	work.startWaiting("py")
	n.Stop()
	n.Program = p.next
	n.Start()
	for module, want := range p.refusals {
		if err := work.push(module, 3); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a new upload of %s: got %v, want %q", module, err, want)
		}
	}
	work.finishWaiting("py")
	work.verify()
}

// mixedServers returns a new server and two old ones, which have not started.
func mixedServers(t *testing.T, p programs) *testnode.Cluster {
	c := testnode.Of(t)
	for _, program := range []string{p.next, p.old, p.old} {
		n := testnode.New(t)
		n.Program = program
		c.Nodes = append(c.Nodes, n)
	}
	return c
}

// everyEndpoint sends random requests to a mixed cluster, until each operation of the API has succeeded.
func everyEndpoint(t *testing.T, p programs, leader int) {
	c := mixedServers(t, p)
	foundForTraffic(t, c)
	u, tr := &upgrade{t: t, programs: p, cluster: c}, newTraffic(t, c)
	withFiles := newFileTasks(t, c.Client().WithNamespace(filesNamespace))
	testnode.Poll(t, "a task with files", func() (err error) {
		tr.taskWithFile, err = withFiles.submit(t.Context(), 0)
		return err
	})
	u.makeLeader(c.Nodes[leader])
	r := rand.New(rand.NewPCG(1, 1))
	for range 10 {
		for _, i := range r.Perm(len(tr.ops)) {
			op := tr.ops[i]
			if r.Float64() < share(op) {
				tr.send(t.Context(), op, small, tr.request(t.Context(), r, op, small))
			}
			if op.path == "/v1/cluster/transfer" {
				u.makeLeader(c.Nodes[leader])
			}
		}
	}
	testnode.Poll(t, "the workers to resume", func() error { return resumeWorkers(c.Leader()) })
	for _, g := range tr.fillGaps(t.Context(), 1) {
		t.Error("not covered:", g)
	}
	quiet(t, c)
	sameStores(t, c)
	u.makeLeader(c.Nodes[leader])
	restoreOwnBackup(t, c)
	sameStores(t, c)
}

// mixedCluster runs the client's tests against two old servers and a new one, with each kind as the leader.
// Afterwards, the old program must still work with the new server's data.
func mixedCluster(t *testing.T, p programs) {
	c := mixedServers(t, p)
	c.Found()
	u := &upgrade{t: t, programs: p, cluster: c}
	newer, older := c.Nodes[0], c.Nodes[1]
	for i, leader := range []*testnode.Node{newer, older} {
		u.makeLeader(leader)
		u.runClientSuite(newer, fmt.Sprintf("newer-%d", i))
		u.runClientSuite(older, fmt.Sprintf("older-%d", i))
		u.useFeatures(newer, http.StatusConflict)
	}
	u.restart(newer, p.old)
	c.WaitCaughtUp(newer)
	u.makeLeader(newer)
	u.runClientSuite(newer, "downgraded")
	sameStores(t, c)
}

func (u *upgrade) makeLeader(n *testnode.Node) {
	u.t.Helper()
	testnode.Poll(u.t, "the transfer of the leadership", func() error {
		if u.cluster.Leader() == n {
			return nil
		}
		return cmp.Or(u.cluster.Client().Cluster.TransferLeader(u.t.Context(), u.cluster.ID(n)), errors.New("another server leads"))
	})
}

// runClientSuite runs the tests of the Go client against a server, in a new namespace.
func (u *upgrade) runClientSuite(n *testnode.Node, namespace string) {
	u.t.Helper()
	if _, err := n.Client().Namespaces.Update(u.t.Context(), namespace, wire.NamespaceSettings{}); err != nil {
		u.t.Fatal(err)
	}
	suite := exec.CommandContext(u.t.Context(), "go", "test", "-count=1", "-run", "^TestServer$", "../suite")
	suite.Env = append(os.Environ(), "WINDROW_SERVER="+n.URL(), "WINDROW_NAMESPACE="+namespace)
	if out, err := suite.CombinedOutput(); err != nil {
		u.t.Fatalf("in the namespace %s: %v\n%s", namespace, err, out)
	}
}

// useFeatures sends a new server the requests that need the next version of the state machine.
func (u *upgrade) useFeatures(n *testnode.Node, wantStatus int) {
	u.t.Helper()
	for _, queue := range u.features {
		if _, err := n.Client().Queues.Update(u.t.Context(), queue, wire.QueueSettings{}); err != nil {
			u.t.Fatal(err)
		}
		a := n.Do("POST", "/v1/queues/"+queue+"/purge", strings.NewReader("{}"), "Content-Type: application/json")
		if a.Status != wantStatus {
			u.t.Errorf("%s: status %d, want %d: %s", queue, a.Status, wantStatus, a.Body)
		}
	}
}

// upgrade is a cluster whose servers are replaced one by one.
type upgrade struct {
	programs
	t       *testing.T
	cluster *testnode.Cluster
	runs    []string // ids of workflow runs
}

// rollingUpgrade replaces three servers while an old and a new worker run tasks
// and workflows. No task may be lost, and all servers must have the same state.
func rollingUpgrade(t *testing.T, p programs, tasks int) {
	c := testnode.Of(t)
	for range 3 {
		n := testnode.New(t, "--role", "server")
		n.Program = p.old
		c.Nodes = append(c.Nodes, n)
	}
	c.Found()
	u := &upgrade{t: t, programs: p, cluster: c}
	testnode.Push(t, c.Client(), guests.Echo)
	was := u.supported()
	older := testnode.New(t, "--queues", "old")
	older.Program = p.old
	c.Join(older)
	newer := testnode.New(t, "--queues", "new")
	newer.Program = p.next
	c.Join(newer)
	end := make(chan struct{})
	load := counted(t, c, tasks, end)
	load.Others = true // tasks of the workflow
	call := load.Call
	load.Call = func(n int) wire.Call {
		x := call(n)
		x.Queue = []string{"old", "new"}[n%2]
		return x
	}
	load.Start()
	u.putWorkflow()

	first, last := c.Nodes[0], c.Nodes[2]
	u.replace(first, p.next)
	u.replace(first, p.old) // a downgrade is possible while the cluster runs the old version
	u.replace(first, p.next)
	u.replace(c.Nodes[1], p.next)
	u.replace(last, p.old) // this server was down, and starts again with the old version
	u.wantVersion(was)
	u.useFeatures(first, http.StatusConflict)
	u.replace(last, p.next)
	u.waitRaised()
	u.useFeatures(first, http.StatusOK)
	if u.supported() > was {
		u.refused(first)
	}
	u.replace(first, p.next)
	u.start()

	u.restart(older, p.next)
	close(end)
	load.Wait()
	load.Check(c.Client())
	u.checkRuns()
	sameStores(t, c)
	t.Logf("%d tasks and %d runs, %d requests with an unknown outcome", load.Total, len(u.runs), load.Unknown())
}

// restart restarts a node with another program.
func (u *upgrade) restart(n *testnode.Node, program string) {
	u.t.Helper()
	if n.Running() {
		if code := n.Stop(); code != 0 {
			u.t.Errorf("%s ended with exit code %d:\n%s", n.HTTPAddr, code, tail(n.Log(), 3000))
		}
	}
	n.Program = program
	n.Start()
}

// replace restarts a server, waits until it has caught up, and starts a run.
func (u *upgrade) replace(n *testnode.Node, program string) {
	u.t.Helper()
	u.restart(n, program)
	u.cluster.WaitCaughtUp(n)
	u.start()
}

// putWorkflow creates a workflow that waits and then passes a result from the
// old worker to the new one.
func (u *upgrade) putWorkflow() {
	u.t.Helper()
	text := `{"tasks": {
		"first": {"task": "echo.main", "input": 7, "queue": "old"},
		"pause": {"wait": {"for": "1s"}, "after": ["first"]},
		"second": {"task": "echo.main", "input": "${tasks.first.result}", "after": ["pause"], "queue": "new"}}}`
	if _, err := u.cluster.Client().Workflows.PutText(context.Background(), "steps", []byte(text), false, false); err != nil {
		u.t.Fatal(err)
	}
	u.start()
}

func (u *upgrade) start() {
	u.t.Helper()
	s, err := u.cluster.Client().Workflows.Start(context.Background(), "steps", wire.WorkflowStart{}, windrow.IdempotencyKey(fmt.Sprintf("run-%d", len(u.runs))))
	if err != nil {
		u.t.Fatal(err)
	}
	u.runs = append(u.runs, s.ID)
}

func (u *upgrade) checkRuns() {
	u.t.Helper()
	for i, id := range u.runs {
		r, err := u.cluster.Client().Runs.Wait(context.Background(), id)
		if err != nil {
			u.t.Fatal(err)
		}
		if r.State != "success" {
			u.t.Errorf("run %d ended as %s", i, r.State)
		}
	}
}

// supported returns the newest version of the state machine that a server supports.
func (u *upgrade) supported() (version uint32) {
	u.t.Helper()
	s, err := u.cluster.Client().Cluster.Get(context.Background())
	if err != nil {
		u.t.Fatal(err)
	}
	for _, n := range s.Nodes {
		version = max(version, n.StateMachineVersion)
	}
	return version
}

func (u *upgrade) wantVersion(want uint32) {
	u.t.Helper()
	s, err := u.cluster.Nodes[0].Client().Cluster.Get(context.Background())
	if err != nil {
		u.t.Fatal(err)
	}
	if s.StateMachineVersion != want {
		u.t.Errorf("the cluster runs version %d of the state machine, want %d", s.StateMachineVersion, want)
	}
}

// waitRaised waits until every server runs the newest version that all of them
// support.
func (u *upgrade) waitRaised() {
	u.t.Helper()
	testnode.Poll(u.t, "the cluster's version to be raised", func() error {
		for _, n := range u.cluster.Nodes {
			s, err := n.Impatient().Cluster.Get(context.Background())
			if err != nil {
				return err
			}
			for _, other := range s.Nodes {
				if other.StateMachineVersion != s.StateMachineVersion || other.Problem != "" {
					return fmt.Errorf("%s runs %d, %s supports %d, problem %q", u.cluster.ID(n), s.StateMachineVersion, other.ID, other.StateMachineVersion, other.Problem)
				}
			}
		}
		return nil
	})
}

// refused verifies that old servers are refused after the version was raised:
// one that is downgraded, and a new one.
func (u *upgrade) refused(n *testnode.Node) {
	u.t.Helper()
	n.Stop()
	n.Program = u.old
	u.wantEnd(n, "upgrade it")

	var servers []string
	for _, s := range u.cluster.Nodes[1:] {
		servers = append(servers, s.RaftAddr)
	}
	stranger := testnode.New(u.t, "--role", "server", "--node-id", "n4", "--join", strings.Join(servers, ","))
	stranger.Program = u.old
	u.wantEnd(stranger, "is too old")
}

// wantEnd verifies that a server ends by itself and logs the reason.
func (u *upgrade) wantEnd(n *testnode.Node, why string) {
	u.t.Helper()
	n.Launch()
	if code, ended := n.ReadyOrEnd(); !ended || code == 0 || !strings.Contains(n.Log(), why) {
		u.t.Errorf("an old server ended: %v, with exit code %d, and does not say %q:\n%s", ended, code, why, tail(n.Log(), 3000))
	}
}
