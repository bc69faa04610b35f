package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
)

// A run of a staged batch that exceeds a quota is deleted in the same steps on
// a server that was restarted in the meantime.
func TestStage_refusedRunSurvivesReload(t *testing.T) {
	r := newRig(t)
	r.limits("default", map[command.Quota]int64{command.QuotaTasks: 5})
	r.m.max.entryBudget = 1
	c := &command.Stage{Namespace: "default", Stage: id(99), Runs: []command.NewRun{mapRun(1, 50)}, Calls: command.Calls{
		Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")},
		List:  []command.Call{{ID: id(1), Payload: []byte{1, 0}}, {ID: id(2), Payload: []byte{1, 0}}}}}
	if x := r.entry(c); x.Results[0].Code == command.OK {
		t.Fatal("the quota did not refuse it")
	}
	live, sink := r.m, r.sink
	r.reload()
	if len(live.runTable.byID) != len(r.m.runTable.byID) {
		t.Errorf("%d runs, after a reload %d", len(live.runTable.byID), len(r.m.runTable.byID))
	}
	for range 10 {
		r.entry(&command.Continue{})
	}
	if len(r.m.runTable.byID)+len(r.m.taskTable.byID)+len(r.m.taskTable.stages) > 0 || sink[string(keys.LiveRun(childID(1)))] != nil {
		t.Error("something of it is left")
	}
}
