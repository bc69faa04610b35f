package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// selfHosted is a typical installation on four machines: three servers with TLS
// for all connections, a token for the administrator, and a worker.
type selfHosted struct {
	*testnode.Cluster
	net *testnode.Network
}

func newSelfHosted(t *testing.T, workers int, flags ...string) *selfHosted {
	t.Helper()
	h := &selfHosted{net: testnode.NewNetwork(t, 3+workers)}
	authority := testnode.NewAuthority(t)
	machine := func(i int) *testnode.Node {
		n := h.net.Node(i, "--auth", "token")
		authority.Secure(n, h.net.IP(i))
		return n
	}
	h.Cluster = testnode.Of(t, machine(1), machine(2), machine(3))
	h.Found(flags...)
	testnode.ShareToken(t, h.Nodes)
	for i := range workers {
		h.Join(machine(4 + i))
	}
	return h
}

func (h *selfHosted) host(n *testnode.Node) int { return slices.Index(h.Nodes, n) + 1 }

// TestSelfHosted runs a cluster on separate network namespaces. Every node must
// accept tasks, and requests without the token must fail.
func TestSelfHosted(t *testing.T) {
	t.Parallel()
	h := newSelfHosted(t, 1, "--role", "server")
	testnode.Push(t, h.Client(), guests.Echo)
	for i, n := range append(slices.Clone(h.Nodes), h.Workers...) {
		// The worker forwards requests to a server.
		task, err := n.Client().Tasks.SubmitWait(t.Context(), wire.Call{Task: "echo.main", Input: json.RawMessage(fmt.Sprint(i))})
		if err != nil || string(task.Result) != fmt.Sprint(i) || task.Worker != "w1" {
			t.Fatalf("by way of %s: %+v, %v", n.HTTPAddr, task, err)
		}
		token := n.Token
		for _, bad := range []string{"", "wrt_" + strings.Repeat("A", 43), token[:len(token)-1]} {
			for _, path := range []string{"/v1/tasks", "/v1/cluster", "/metrics"} {
				n.Token = bad
				if a := n.Do("GET", path, nil); a.Status != 401 || a.Problem.Code != "unauthorized" {
					t.Errorf("%s%s with the token %q answers %d: %s", n.HTTPAddr, path, bad, a.Status, a.Body)
				}
			}
			if a := n.Do("POST", "/v1/tasks", strings.NewReader(`{"task":"echo.main"}`), "Content-Type: application/json"); a.Status != 401 {
				t.Errorf("a task with the token %q: %d", bad, a.Status)
			}
		}
		n.Token = token
		if a := n.Do("GET", "/livez", nil); a.Status != 200 {
			t.Errorf("/livez: %d", a.Status)
		}
	}
	// Nodes without a certificate of the authority are refused, and so are
	// unencrypted connections.
	stranger := h.net.Node(4, "--role", "worker", "--join", h.Nodes[0].RaftAddr, "--auth", "token")
	stranger.HTTPAddr, stranger.RaftAddr = h.net.IP(4)+":9080", h.net.IP(4)+":9090"
	own := testnode.NewAuthority(t)
	own.Secure(stranger, h.net.IP(4))
	// The node trusts the cluster, but the cluster does not trust the node.
	stranger.Flags = append(stranger.Flags, "--tls-ca", bundle(t, own.File, h.Nodes[0].CAFile))
	stranger.Start()
	testnode.Poll(t, "the stranger to be turned away", func() error {
		if !strings.Contains(stranger.Log(), "the cluster is not reachable yet") {
			return errors.New(stranger.Log())
		}
		return nil
	})
	if ids := sessions(t, h.Client()); len(ids) != 1 {
		t.Errorf("sessions: %v", ids)
	}
	if code := h.Workers[0].Stop(); code != 0 {
		t.Errorf("exit code %d", code)
	}
}

// bundle writes a file with the contents of several others.
func bundle(t *testing.T, files ...string) string {
	t.Helper()
	var all []byte
	for _, file := range files {
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, b...)
	}
	path := filepath.Join(t.TempDir(), "bundle.pem")
	if err := os.WriteFile(path, all, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestPartitionedLeader disconnects the leader from the network while clients
// submit tasks. The others must continue. The old leader must neither
// acknowledge requests nor return old data, and must discard its uncommitted
// entries when it is connected again.
func TestPartitionedLeader(t *testing.T) {
	t.Parallel()
	h := newSelfHosted(t, 0)
	testnode.Push(t, h.Client(), guests.Echo, guests.Noop)
	l := testnode.NewLoad(t, 8, size(600, 20_000), h.ClientFrom)
	l.Start()
	for _, at := range moments(l.Total, size(1, 10)) {
		l.WaitAcked(at)
		known, err := h.Client().Tasks.Submit(t.Context(), wire.Call{Task: "noop.main", Countdown: windrow.After(time.Hour)})
		if err != nil {
			t.Fatal(err)
		}
		old := h.Leader()
		rest := h.Others(old)
		began := time.Now()
		h.net.Pull(h.host(old))
		promised(t, "leader cut off to first acknowledgement by another", rest[0].FirstAck(began), 2*time.Second)
		if _, err := rest[0].Client().Tasks.Revoke(t.Context(), known.ID, false); err != nil {
			t.Fatal(err)
		}
		alone, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		if task, err := old.Impatient().Tasks.Get(alone, known.ID); err == nil {
			t.Errorf("cut off from the others it says that a task is %s which is revoked by now", task.State)
		}
		cancel()
		if a := old.Do("GET", "/v1/tasks/"+known.ID+"?consistency=stale", nil); a.Status != 200 {
			t.Errorf("it has no old answer for who wants one: %d %s", a.Status, a.Body)
		}
		alone, cancel = context.WithTimeout(t.Context(), 2*time.Second)
		if s, err := old.Impatient().Tasks.Submit(alone, wire.Call{Task: "echo.main", Input: json.RawMessage(`"alone"`)}); err == nil {
			t.Errorf("cut off from the others it acknowledged %+v", s)
		}
		cancel()
		h.net.Plug(h.host(old))
		h.WaitCaughtUp(old)
		if a := old.Do("GET", "/v1/tasks/"+known.ID, nil); a.Status != 200 || !strings.Contains(string(a.Body), `"revoked"`) {
			t.Errorf("back on the network it answers %d %s", a.Status, a.Body)
		}
	}
	l.Others = true // one task that was submitted only to the old leader may exist in the end
	l.Wait()
	l.Check(h.Nodes[0].Client(), h.Nodes[1].Client(), h.Nodes[2].Client())
}

// TestPartitionedWorker disconnects a worker from the network. It must kill its
// sandboxes before its tasks run elsewhere.
func TestPartitionedWorker(t *testing.T) {
	t.Parallel()
	h := newSelfHosted(t, 2, "--role", "server")
	cl := h.Leader().Client()
	testnode.Push(t, cl, guests.Sleep)
	resume := keepTasksFrom(t, cl, "w2")
	orphaned := submitMany(t, cl, 3, sleepFor(9000))
	orphaned.until("all to be started", started)
	resume()
	cut := h.Workers[0]
	testnode.Poll(t, "a sandbox for each task", func() error {
		if n := len(cut.Children()); n < len(orphaned.ids) || n == 0 {
			return fmt.Errorf("%d sandboxes for %d tasks", n, len(orphaned.ids))
		}
		return nil
	})
	began := time.Now()
	h.net.Pull(4)
	var killed time.Time // not before this; a busy machine can delay the next look
	testnode.Poll(t, "its sandboxes to be gone", func() error {
		if now, left := time.Now(), cut.Children(); len(left) > 0 {
			killed = now
			return fmt.Errorf("pids %v are there", left)
		}
		return nil
	})
	t.Logf("its sandboxes were gone after %v", killed.Sub(began).Round(time.Millisecond))
	orphaned.until("its tasks to be another's", func(task *wire.Task) bool { return task.Worker == "w2" && started(task) })
	promised(t, "worker cut off to its tasks started elsewhere", time.Since(began), lost)
	h.net.Plug(4)
	h.WaitWorker("w1")
	for id, task := range orphaned.until("all to end", succeeded) {
		if task.Worker != "w2" || task.StartedAt.Before(killed) || task.Delivery != 2 {
			t.Errorf("task %s ran at %s from %v on, %d deliveries; the first sandbox was killed at %v", id, task.Worker, task.StartedAt, task.Delivery, killed)
		}
	}
}
