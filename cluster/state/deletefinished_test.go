package state

import (
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
)

func (r *rig) delete(c *command.DeleteFinished) []uint32 {
	r.t.Helper()
	c.Namespace = "default"
	return r.do(c).Results[0].Refused
}

// left returns the keys of all records of a task or a run.
func (r *rig) left(id queue.ID) (keys []string) {
	for k := range r.sink {
		if strings.Contains(k, string(id[:12])) && k != memoryExpiry {
			keys = append(keys, k)
		}
	}
	slices.Sort(keys)
	return keys
}

// TestDeleteFinished_tasks checks that nothing of a finished task remains,
// including its blobs, and that unfinished tasks are not deleted.
func TestDeleteFinished_tasks(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 1)
	done := r.submit(1, func(_ *queue.Spec, c *command.Call) { c.Blobs = []string{"sha256:01"} }).Effects.Assigned[0]
	r.submit(2, nil)
	r.complete(s, done, queue.Outcome{OK: true, Result: make([]byte, 2*inlineResult)})
	if !r.m.Referenced("sha256:01") {
		t.Fatal("the blob of a finished task goes before it")
	}
	if refused := r.delete(&command.DeleteFinished{Tasks: []command.FinishedTask{{ID: id(1), Attempts: 1}, {ID: id(2), Attempts: 1}}}); !slices.Equal(refused,
		[]uint32{1}) {
		t.Errorf("refused were %v, want the second, which runs", refused)
	}
	if r.stored(keys.Finished(id(1))) || r.m.Referenced("sha256:01") || r.m.blobs.RetainsAny() {
		t.Error("the finished task is still there, or its blob")
	}
	r.entry(&command.Continue{})
	if r.stored(keys.Result(id(1))) || r.stored(keys.Input(id(1))) || !r.stored(keys.Input(id(2))) {
		t.Error("the wrong records are left")
	}
}

func TestDeleteFinished_deadLetter(t *testing.T) {
	r := newRig(t)
	r.kill(1, nil)
	if len(r.m.taskTable.dead) != 1 {
		t.Fatal("there is no dead letter")
	}
	if refused := r.delete(&command.DeleteFinished{Tasks: []command.FinishedTask{{ID: id(1), Attempts: 9}}}); len(refused) > 0 {
		t.Error("a dead letter cannot be deleted")
	}
	r.entry(&command.Continue{})
	if len(r.m.taskTable.dead)+len(r.m.taskTable.byID) > 0 || r.stored(keys.Finished(id(1))) || r.stored(keys.Live(id(1))) {
		t.Error("the dead letter is still there")
	}
}

// TestDeleteFinished_run deletes a run of a workflow. A command based on an
// earlier read must not reopen it.
func TestDeleteFinished_run(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{}, step("a"))
	a := r.start(1)[0]
	f := command.FinishedRun{ID: runNo(1), Tasks: 1, Workflow: true}
	if refused := r.delete(&command.DeleteFinished{Runs: []command.FinishedRun{f}}); len(refused) != 1 {
		t.Error("a run under way was deleted")
	}
	r.complete(r.worker, a, done("1"))
	ended := endedOf(r.sink, r.m, runNo(1))
	if refused := r.delete(&command.DeleteFinished{Runs: []command.FinishedRun{f}}); len(refused) != 0 {
		t.Error("an ended run is not deleted")
	}
	c := r.entry(&command.ClearNodes{Namespace: "default", ID: runNo(1), Nodes: []uint32{0}, Ended: ended}).Results[0]
	if c.Code != command.CodeConflict {
		t.Errorf("a deleted run is opened again: %+v", c)
	}
	r.entry(&command.Continue{})
	for _, k := range r.left(runNo(1)) {
		if k[0] != keys.KindReopened && k[0] != keys.KindPast {
			t.Errorf("record %q is left", k)
		}
	}
	r.now += deletedFor + 1
	r.entry(&command.Continue{})
	if len(r.m.runTable.reopened) > 0 {
		t.Error("the deleted run is known for ever")
	}
}

// TestDeleteFinished_forgetsInSteps checks that an entry deletes only as many
// runs as its budget allows.
func TestDeleteFinished_forgetsInSteps(t *testing.T) {
	r := newRig(t)
	r.m.max.entryBudget = 8
	c := &command.DeleteFinished{}
	for n := range byte(20) {
		c.Runs = append(c.Runs, command.FinishedRun{ID: runNo(n), Workflow: true})
	}
	r.delete(c)
	r.reload()
	r.now += deletedFor
	for left := len(r.m.runTable.reopened); left > 0; left = len(r.m.runTable.reopened) {
		r.entry(&command.Continue{})
		if gone := left - len(r.m.runTable.reopened); gone < 1 || gone > r.m.max.entryBudget {
			t.Fatalf("an entry with a budget of %d has forgotten %d runs", r.m.max.entryBudget, gone)
		}
	}
}

// TestEndedRun_knowsWhoStartedIt checks that an ended canvas run still names
// its parent, which may need its results until it has finished.
func TestEndedRun_knowsWhoStartedIt(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 1)
	x := r.defers(s, r.submit(1, nil).Effects.Assigned[0], queue.Deferral{}, childRun(1, 1, "mod"))
	r.complete(s, x.Effects.Assigned[0], done("1"))
	r.drain()
	v, err := DecodeRun(r.sink[string(keys.EndedRun(childRun(1, 1, "mod").ID))])
	if err != nil || v.Parent != id(1) {
		t.Errorf("the parent is %s, want %s (%v)", v.Parent, id(1), err)
	}
}
