package e2e

import (
	"errors"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
)

func TestMark_stoppedMapKeepsItsSuccessfulItems(t *testing.T) {
	t.Parallel()
	// The second item waits for an hour.
	r := startRepair(t, `{"tasks": {"m": {"map": {"over": [1, 2], "do": {"task": "echo.main", "rate_limit": "1/h"}}}}}`)
	testnode.Poll(t, "the first item", func() error {
		if len(r.tasks("echo.main", "success")) == 0 {
			return errors.New("no item has succeeded")
		}
		return nil
	})
	r.ok(r.c.Steps.Mark(t.Context(), r.run, "m", "failure"))
	r.wait()
	r.ok(r.c.Steps.Clear(t.Context(), r.run, "m", wire.Clear{}))
	var runs []string
	testnode.Poll(t, "the new items", func() error {
		m, err := r.c.Steps.Get(t.Context(), r.run, "m")
		if err != nil {
			return err
		}
		runs = m.Runs
		if len(runs) == 0 {
			return errors.New("the map has no run")
		}
		return nil
	})
	if again, err := r.c.Runs.Get(t.Context(), runs[0]); err != nil || again.TaskCount != 1 {
		t.Errorf("want 1 item to run again: %+v, %v", again, err)
	}
}

func TestMark_releasedMapKeepsItsSuccessfulItems(t *testing.T) {
	t.Parallel()
	r := startRepair(t, `{"tasks": {"a": {"task": "fail.main", "input": 3},
		"m": {"map": {"over": [0, 4], "do": {"task": "fail.main"}}, "after": ["a"], "trigger_rule": "all_done"}}}`)
	r.wait()
	r.ok(r.c.Steps.Mark(t.Context(), r.run, "a", "success"))
	r.wait()
	items := 0
	for _, task := range r.tasks("fail.main", "success") {
		if task.Attempt > 0 {
			items++
		}
	}
	if failures := len(r.tasks("fail.main", "failure")); items != 1 || failures != 3 {
		t.Errorf("%d items succeeded and %d tasks failed, want 1 and 3", items, failures)
	}
}

func TestRepair_keepsEarlierItemsAsLongAsTheRun(t *testing.T) {
	t.Parallel()
	r := startRepair(t, `{"run_ttl": "1h", "tasks": {"m": {"map": {"over": [1, 2], "do": {"task": "echo.main"}}},
		"a": {"task": "fail.main", "input": 3, "after": ["m"]}}}`)
	r.wait()
	r.ok(r.c.Steps.Mark(t.Context(), r.run, "a", "success"))
	r.wait()
	run, err := r.c.Runs.Get(t.Context(), r.run)
	if err != nil {
		t.Fatal(err)
	}
	items, err := r.c.Runs.Get(t.Context(), r.tasks("echo.main", "success")[0].RunID)
	if err != nil || items.ID == run.ID || !items.RemovedAt.Equal(run.RemovedAt.Time) {
		t.Errorf("the run is removed at %v, and its items: %+v, %v", run.RemovedAt, items, err)
	}
}
