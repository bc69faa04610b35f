package e2e

import (
	"fmt"
	"slices"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// lost is the time after which the tasks of a lost worker are assigned to
// another one.
const lost = 7 * time.Second

// TestDeadWorker kills a worker. Its tasks must be assigned again, which counts
// as a delivery but not as a retry. Tasks that may run only once must fail
// instead.
func TestDeadWorker(t *testing.T) {
	t.Parallel()
	c := testnode.NewCluster(t, 1, "--role", "server")
	cl := c.Client()
	testnode.Push(t, cl, guests.Sleep)
	dead := c.AddWorker("--concurrency", "8")
	c.AddWorker("--concurrency", "16") // it has room for all tasks

	call := sleepFor(10_000) // so that none ends before the kill
	once := call
	once.Ack = "early"
	resume := keepTasksFrom(t, cl, "w2")
	all, early := submitMany(t, cl, 6, call), submitMany(t, cl, 2, once)
	all.until("the first ones to be started", started)
	early.until("the first ones to be started", started)
	resume() // the first worker is full now
	all.ids = append(all.ids, submitMany(t, cl, 6, call).ids...)
	early.ids = append(early.ids, submitMany(t, cl, 2, once).ids...)
	all.until("all to be started", started)
	early.until("all to be started", started)
	if len(dead.Children()) == 0 {
		t.Fatal("the worker has no sandboxes")
	}
	orphaned, given := all.of("w1"), early.of("w1")
	dead.Kill()
	if n := len(orphaned.ids); n == 0 || n == 12 || len(given.ids) == 0 {
		t.Fatalf("%d of 12 and %d of 4 tasks are at the first worker", n, len(given.ids))
	}
	began := time.Now()
	testnode.NoOrphans(t, dead)
	orphaned.until("the dead worker's tasks to be another's", func(task *wire.Task) bool { return task.Worker == "w2" && started(task) })
	promised(t, "worker killed to its tasks started elsewhere", time.Since(began), lost)
	for id, task := range given.until("what may run once to fail", func(task *wire.Task) bool { return task.State == "failure" }) {
		if task.Error.Type != "worker_lost" || task.Worker != "w1" || task.Delivery > 1 {
			t.Errorf("task %s, which may run once, ended with %+v at %s, %d deliveries", id, task.Error, task.Worker, task.Delivery)
		}
	}
	for id, task := range all.until("all to end", succeeded) {
		want := uint32(1)
		if slices.Contains(orphaned.ids, id) {
			want = 2
		}
		if task.Delivery != want || task.Attempt != 1 || task.Worker != "w2" && want == 2 || string(task.Result) != "10000" {
			t.Errorf("task %s: %d deliveries, %d attempts, last at %s, result %s; want %d deliveries", id, task.Delivery, task.Attempt, task.Worker, task.Result, want)
		}
	}
}

// keepTasksFrom drains a worker until resume is called. Without that, a test cannot know where its tasks run: all of them
// may go to the worker that has compiled their module first.
func keepTasksFrom(t *testing.T, c *windrow.Client, worker string) (resume func()) {
	t.Helper()
	if _, err := c.Workers.Drain(t.Context(), worker); err != nil {
		t.Fatal(err)
	}
	return func() {
		if _, err := c.Workers.Resume(t.Context(), worker); err != nil {
			t.Fatal(err)
		}
	}
}

// TestStoppedWorker stops a worker until its session has ended, and then
// continues it. Its sandboxes must be killed, and their results refused.
func TestStoppedWorker(t *testing.T) {
	t.Parallel()
	c := testnode.NewCluster(t, 1, "--role", "server")
	cl := c.Client()
	testnode.Push(t, cl, guests.Sleep)
	zombie := c.AddWorker("--concurrency", "4")
	// Some tasks end while the worker is stopped, so that it has results to
	// report afterwards. The others are still running then.
	const quickTime = 8 * time.Second
	quick := submitMany(t, cl, 2, sleepFor(int(quickTime.Milliseconds())))
	slow := submitMany(t, cl, 2, sleepFor(200_000))
	first := quick.until("all to be started", started)
	slow.until("all to be started", started)
	var sandboxes []int
	testnode.Poll(t, "a sandbox for each task", func() error {
		sandboxes = zombie.Children()
		if len(sandboxes) < 4 {
			return fmt.Errorf("%d are there", len(sandboxes))
		}
		return nil
	})
	session := sessions(t, cl)["w1"]
	zombie.Pause()
	began := time.Now()
	c.AddWorker("--concurrency", "4")
	isElsewhere := func(task *wire.Task) bool { return task.Worker == "w2" && started(task) }
	quick.until("the stopped worker's tasks to be another's", isElsewhere)
	slow.until("the stopped worker's tasks to be another's", isElsewhere)
	promised(t, "worker stopped to its tasks started elsewhere", time.Since(began), lost)
	testnode.Poll(t, "the quick tasks to end at the stopped worker", func() error { // its sandboxes have continued
		for _, task := range first {
			if ran := time.Since(task.StartedAt.Time); ran < quickTime+time.Second/2 {
				return fmt.Errorf("one has run for %v", ran)
			}
		}
		return nil
	})
	zombie.Resume() // and reports results of tasks that now run elsewhere
	woke := time.Now()
	// The sandboxes of finished tasks are idle and may remain. Those of running
	// tasks must not.
	testnode.Poll(t, "the sandboxes that still ran to be killed", func() error {
		left := 0
		for _, pid := range zombie.Children() {
			if slices.Contains(sandboxes, pid) {
				left++
			}
		}
		if left > len(quick.ids) {
			return fmt.Errorf("%d of before are there", left)
		}
		return nil
	})
	t.Logf("sandboxes were gone %v after the worker woke", time.Since(woke).Round(time.Millisecond))
	testnode.Poll(t, "another session", func() error {
		if now := sessions(t, cl)["w1"]; now == "" || now == session {
			return fmt.Errorf("it is %q, was %q", now, session)
		}
		return nil
	})
	for id, task := range quick.until("all to end", succeeded) {
		if task.Worker != "w2" || task.Delivery != 2 || task.Attempt != 1 || task.StartedAt.Before(began) {
			t.Errorf("task %s ended at %s, started %v, %d deliveries, %d attempts; want it from the second worker", id, task.Worker, task.StartedAt, task.Delivery, task.Attempt)
		}
	}
	for _, id := range slow.ids {
		if _, err := cl.Tasks.Revoke(t.Context(), id, true); err != nil {
			t.Error(err)
		}
	}
	slow.until("the rest to be revoked", func(task *wire.Task) bool { return task.State == "revoked" })
}
