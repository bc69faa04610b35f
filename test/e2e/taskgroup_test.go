package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
)

// taskGroup is a group of tasks that are submitted and checked together.
type taskGroup struct {
	t   *testing.T
	c   *windrow.Client
	ids []string
}

// submitMany submits a call the given number of times.
func submitMany(t *testing.T, c *windrow.Client, count int, call wire.Call) *taskGroup {
	t.Helper()
	calls := make([]wire.Call, count)
	for i := range calls {
		calls[i] = call
	}
	ids, err := c.Tasks.SubmitBatch(context.Background(), calls)
	if err != nil {
		t.Fatal(err)
	}
	return &taskGroup{t: t, c: c, ids: ids}
}

func sleepFor(ms int) wire.Call {
	return wire.Call{Task: "sleep.main", Input: fmt.Appendf(nil, "%d", ms)}
}

// now reads all tasks.
func (w *taskGroup) now() map[string]*wire.Task {
	w.t.Helper()
	all := map[string]*wire.Task{}
	for _, id := range w.ids {
		task, err := w.c.Tasks.Get(context.Background(), id)
		if err != nil {
			w.t.Fatalf("task %s: %v", id, err)
		}
		all[id] = task
	}
	return all
}

// until polls until all tasks satisfy a condition.
func (w *taskGroup) until(what string, so func(*wire.Task) bool) map[string]*wire.Task {
	w.t.Helper()
	var all map[string]*wire.Task
	testnode.Poll(w.t, what, func() error {
		all = w.now()
		for _, task := range all {
			if !so(task) {
				text, _ := json.Marshal(task)
				return fmt.Errorf("not so: %s", text)
			}
		}
		return nil
	})
	return all
}

// of returns those tasks that a worker runs.
func (w *taskGroup) of(worker string) *taskGroup {
	w.t.Helper()
	part := &taskGroup{t: w.t, c: w.c}
	for id, task := range w.now() {
		if task.Worker == worker {
			part.ids = append(part.ids, id)
		}
	}
	return part
}

func started(task *wire.Task) bool { return task.State == "started" }

func succeeded(task *wire.Task) bool { return task.State == "success" }

// sessions returns the session of each worker.
func sessions(t *testing.T, c *windrow.Client) map[string]string {
	t.Helper()
	all := map[string]string{}
	for w, err := range c.Workers.List(context.Background()) {
		if err != nil {
			t.Fatal(err)
		}
		all[w.ID] = w.Session
	}
	return all
}
