package chaos

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/state"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// TestUpgrade replaces the servers of a cluster under load. In the short form, the old program is the
// same as the new one. With WINDROW_UPGRADE_FROM, it is built from that commit, or from the last release if
// the variable is empty. WINDROW_UPGRADE_TASKS sets the number of tasks.
func TestUpgrade(t *testing.T) {
	checkout.OnlyFull(t) // it starts a cluster
	old := testnode.Binary(t)
	if commit, ok := os.LookupEnv("WINDROW_UPGRADE_FROM"); ok {
		old = oldProgram(t, cmp.Or(commit, lastRelease()))
	}
	rollingUpgrade(t, old)
}

// lastRelease returns the newest tag before this commit. Without one it returns the commit itself,
// which still tests the changes that are not committed.
func lastRelease() string {
	tag, err := exec.Command("git", "describe", "--tags", "--abbrev=0", "HEAD~1").Output()
	if err != nil {
		return "HEAD"
	}
	return string(bytes.TrimSpace(tag))
}

// oldProgram builds windrowd from an earlier commit.
func oldProgram(t *testing.T, commit string) string {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("git", "-C", root, "cat-file", "-e", commit+"^{commit}").CombinedOutput(); err != nil {
		t.Fatalf("commit %s is not in the history, as in a shallow clone: run git fetch --unshallow (%s)", commit, bytes.TrimSpace(out))
	}
	source := t.TempDir()
	archive := filepath.Join(t.TempDir(), "source.tar")
	for _, args := range [][]string{
		{"git", "-C", root, "archive", "-o", archive, commit},
		{"tar", "-xf", archive, "-C", source},
	} {
		if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
	return testnode.Build(t, source, "-trimpath") // so that the next run finds it in the build cache
}

// upgradeTasks returns the number of tasks that run during the upgrade.
func upgradeTasks() int {
	if n, err := strconv.Atoi(os.Getenv("WINDROW_UPGRADE_TASKS")); err == nil && n > 0 {
		return n
	}
	return 1500
}

// upgrade is a cluster whose servers are replaced one by one.
type upgrade struct {
	t       *testing.T
	old     string // path of the old windrowd
	cluster *testnode.Cluster
	runs    []string // ids of workflow runs
}

// rollingUpgrade replaces three servers while an old and a new worker run tasks
// and workflows. No task may be lost, and all servers must have the same state.
func rollingUpgrade(t *testing.T, old string) {
	c := testnode.Of(t)
	for range 3 {
		n := testnode.New(t, "--role", "server")
		n.Program = old
		c.Nodes = append(c.Nodes, n)
	}
	c.Found()
	u := &upgrade{t: t, old: old, cluster: c}
	testnode.Push(t, c.Client(), guests.Echo)
	was := u.supported()
	raises := was < state.Version
	older := testnode.New(t, "--queues", "old")
	older.Program = old
	c.Join(older)
	c.AddWorker("--queues", "new")
	end := make(chan struct{})
	load := counted(t, c, upgradeTasks(), end)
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
	u.replace(first, "")
	u.replace(first, old) // a downgrade is possible while the cluster runs the old version
	u.replace(first, "")
	u.replace(c.Nodes[1], "")
	u.replace(last, old) // this server was down, and starts again with the old version
	u.wantVersion(was)
	u.replace(last, "")
	u.waitRaised()
	if raises {
		u.refused(first)
	}
	u.replace(first, "")
	u.start()

	u.restart(older, "")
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
			if s.StateMachineVersion < state.Version {
				return fmt.Errorf("still version %d", s.StateMachineVersion)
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
	n.Program = ""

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
