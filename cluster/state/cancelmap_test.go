package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// A cancelled run creates no new tasks, not even on a restarted server.
func TestCancelledMap_makesNothingAfterReload(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 100)
	c := mapRun(1, 50)
	r.m.max.entryBudget = 80 // shareOfNewWork leaves 10 of them for the map
	running := r.do(&command.Submit{Namespace: "default", Runs: []command.NewRun{c}}).Effects.Assigned
	running = append(running, r.do(&command.Continue{}).Effects.Assigned...)
	r.m.max.entryBudget = maxTransitions
	r.do(&command.ControlRun{Namespace: "default", ID: c.ID, Action: command.ActionPause})
	if len(running) < 2 || len(running) > 49 {
		t.Fatalf("%d of 50 items run; the test needs a map that is half made", len(running))
	}
	r.do(&command.ControlRun{Namespace: "default", ID: c.ID, Action: command.ActionCancel})
	r.drain()
	r.reload()
	r.do(&command.ControlRun{Namespace: "default", ID: c.ID, Action: command.ActionResume})
	for _, a := range running {
		if x := r.complete(s, a, failed(queue.ErrRevoked)); len(x.Effects.Assigned) > 0 {
			t.Fatalf("the cancelled run started %d tasks", len(x.Effects.Assigned))
		}
	}
	if _, ok := r.m.Run(c.ID); ok {
		t.Fatal("the cancelled run goes on")
	}
}
