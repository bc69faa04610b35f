package api_test

import (
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestPauseWorkflow_repeatedAfterAResumeChangesNothing(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/etl", `{"schedule":"@daily","tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	for i, step := range []struct {
		action string
		paused bool
	}{{"pause", true}, {"resume", false}, {"pause", false}} {
		var w wire.Workflow
		var s wire.Schedule
		b.do("POST", "/v1/workflows/etl/"+step.action, "", "Idempotency-Key: k").ok(200, &w)
		b.do("GET", "/v1/schedules/etl", "").ok(200, &s)
		if w.Paused != step.paused || s.Paused != step.paused {
			t.Errorf("step %d: the workflow is paused: %v, its schedule: %v; want %v", i, w.Paused, s.Paused, step.paused)
		}
	}
}

func TestControlBackfill_canBeRepeated(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/etl", `{"schedule":"@daily","tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	var made wire.Backfill
	b.do("POST", "/v1/workflows/etl/backfill", `{"start":"2026-01-01T00:00:00Z","end":"2026-01-03T00:00:00Z","max_active_runs":1}`).ok(202, &made)
	path := "/v1/backfills/" + made.ID
	await := func(want wire.BackfillRuns) {
		b.until(func() bool { b.do("GET", path, "").ok(200, &made); return made.Runs == want })
	}
	await(wire.BackfillRuns{Running: 1, Queued: 2})
	for _, action := range []string{"/pause", "/resume", "/pause"} {
		b.do("POST", path+action, "", "Idempotency-Key: k").ok(200, nil)
	}
	b.succeed(b.find(func(v *queue.View) bool { return v.State == queue.Pending }), "1")
	await(wire.BackfillRuns{Success: 1, Running: 1, Queued: 1})
	for range 2 {
		b.do("POST", path+"/cancel", "", "Idempotency-Key: k").ok(200, nil)
	}
}
