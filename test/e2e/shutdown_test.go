package e2e

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

func awaitLogLine(t *testing.T, n *testnode.Node, text string) {
	t.Helper()
	testnode.Poll(t, "the log to contain "+text, func() error {
		if !strings.Contains(n.Log(), text) {
			return errors.New(n.Log())
		}
		return nil
	})
}

func startedAgain(task *wire.Task) bool { return started(task) && task.RepeatCount > 0 }

// TestShutdown_waitsUntilTheSecondSignal stops a node with the role all and default options.
func TestShutdown_waitsUntilTheSecondSignal(t *testing.T) {
	t.Parallel()
	n := testnode.New(t)
	n.DefaultTimeouts = true
	n.Start()
	if err := syscall.Kill(n.Pid(), syscall.SIGHUP); err != nil { // has no effect
		t.Fatal(err)
	}
	cl := n.Client()
	testnode.Push(t, cl, guests.Sleep)
	long := submitMany(t, cl, 1, sleepFor(200_000))
	long.until("the long task to start", started)
	short := submitMany(t, cl, 1, sleepFor(2000))
	short.until("the short task to start", func(task *wire.Task) bool { return started(task) || succeeded(task) })

	n.Terminate()
	awaitLogLine(t, n, long.ids[0])
	short.until("the short task to finish during the drain", succeeded)
	if code := n.Stop(); code != 0 {
		t.Errorf("exit code %d", code)
	}

	n.Start()
	task := long.until("the long task to start again", startedAgain)[long.ids[0]]
	if r := task.Repeats[0]; r.Cause != "worker_shutdown" || !r.Started || r.Attempt != 1 || task.Delivery != 0 {
		t.Errorf("%+v after %d deliveries", task.Repeats, task.Delivery)
	}
}

// TestRestart_freesTasksOnlyWithProof uses a timeout that no test can wait for.
func TestRestart_freesTasksOnlyWithProof(t *testing.T) {
	t.Parallel()
	c := testnode.NewCluster(t, 1, "--role", "server", "--worker-timeout", "5m")
	cl := c.Client()
	testnode.Push(t, cl, guests.Sleep)
	original := c.AddWorker("--drain-timeout", "0s")
	long := submitMany(t, cl, 1, sleepFor(200_000))
	long.until("the task to start", started)
	original.Kill()

	clone := testnode.New(t, original.Flags...)
	if err := os.CopyFS(clone.DataDir(), os.DirFS(original.DataDir())); err != nil {
		t.Fatal(err)
	}
	clone.Start()
	awaitLogLine(t, clone, "waiting for the session of another process")

	original.Start()
	long.until("the restarted worker to repeat the task", startedAgain)
	original.Stop()
	long.until("the clone to repeat the task", func(task *wire.Task) bool { return started(task) && task.RepeatCount == 2 })
	metrics := string(c.Nodes[0].Do("GET", "/metrics", nil).Body)
	for _, cause := range []string{"worker_lost", "worker_shutdown"} {
		if want := `windrow_task_repeats_total{cause="` + cause + `"} 1`; !strings.Contains(metrics, want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
}
