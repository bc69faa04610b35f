package e2e

import (
	"fmt"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestDrainedWorker drains, limits and resumes a worker while tasks run.
// Running tasks continue, and waiting ones move to another worker without
// counting as a delivery. No task runs twice.
func TestDrainedWorker(t *testing.T) {
	t.Parallel()
	c := inprocess.NewCluster(t, 1, "--role", "server")
	cl := c.Client()
	testnode.Push(t, cl, guests.Sleep)
	c.AddWorker("--concurrency", "4")
	first := submitMany(t, cl, 20, sleepFor(1500))
	begun := func(task *wire.Task) bool { return started(task) || succeeded(task) }
	untilSome(first, "some to be started", 4, begun)
	ctx := t.Context()
	w, err := cl.Workers.Drain(ctx, "w1")
	if err != nil || !w.Drained || w.State != "draining" {
		t.Fatalf("drained: %+v, %v", w, err)
	}
	testnode.Poll(t, "the worker to be drained", func() error {
		w, err := cl.Workers.Get(ctx, "w1")
		if err == nil && w.State != "drained" {
			err = fmt.Errorf("it is %s", w.State)
		}
		return err
	})
	ended := 0
	for id, task := range first.now() {
		switch {
		case succeeded(task):
			ended++
		case task.State != "pending" || task.Delivery != 0 || task.Worker != "" && task.Attempt != 0:
			t.Errorf("task %s is %s after %d deliveries", id, task.State, task.Delivery)
		}
	}
	if ended < 4 || ended == 20 {
		t.Errorf("%d of 20 tasks have ended at the drained worker", ended)
	}
	if w, err = cl.Workers.SetConcurrency(ctx, "w1", 1); err != nil || w.Limit != 1 || !w.Drained {
		t.Fatalf("bounded: %+v, %v", w, err)
	}
	if w, err = cl.Workers.Resume(ctx, "w1"); err != nil || w.Drained || w.Concurrency != 1 {
		t.Fatalf("resumed: %+v, %v", w, err)
	}
	untilSome(first, "one more to be started", ended+1, begun)
	if w, err = cl.Workers.Get(ctx, "w1"); err != nil || w.Outstanding > 1 {
		t.Fatalf("bounded to one it has %+v, %v", w, err)
	}
	for _, x := range []struct{ wanted, has uint32 }{{6, 6}, {100, 16}, {0, 4}} { // 16 is four times the original concurrency
		if w, err = cl.Workers.SetConcurrency(ctx, "w1", x.wanted); err != nil || w.Concurrency != x.has || w.MaxConcurrency != 16 {
			t.Fatalf("asked for %d: %+v, %v", x.wanted, w, err)
		}
	}
	for id, task := range first.until("all to end", succeeded) {
		if task.Delivery != 1 || task.Attempt != 1 {
			t.Errorf("task %s: %d deliveries, %d attempts", id, task.Delivery, task.Attempt)
		}
	}
}

// untilSome polls until the given number of tasks satisfy a condition.
func untilSome(w *taskGroup, what string, count int, so func(*wire.Task) bool) {
	w.t.Helper()
	testnode.Poll(w.t, what, func() error {
		n := 0
		for _, task := range w.now() {
			if so(task) {
				n++
			}
		}
		if n < count {
			return fmt.Errorf("%d of %d are", n, count)
		}
		return nil
	})
}
