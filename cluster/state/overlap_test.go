package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/workflow"
)

// overlapRig has a workflow with one step, and the schedules "s" and "other", which run it.
type overlapRig struct{ *flowRig }

func newOverlapRig(t *testing.T, overlap command.Overlap) overlapRig {
	r := overlapRig{newFlowRig(t, command.WorkflowOptions{}, step("a"))}
	for _, name := range []string{"s", "other"} {
		r.do(&command.PutDocument{Kind: command.KindSchedule, Namespace: "default", Name: name, Digest: "1", Body: []byte("{}"),
			Attributes: command.Attributes{Next: 10, Overlap: overlap, RunTemplate: codec.Encode(&command.NewRun{Workflow: "etl"})}})
	}
	return r
}

// tick fires the next tick of a schedule, with this number for its run.
func (r overlapRig) tick(name string, run byte) []Assigned {
	v, _ := r.m.Schedule(workflow.ScheduleName{Namespace: "default", Name: name})
	return r.do(&command.Fire{Namespace: "default", Name: name, Version: v.Version, Expected: v.Next, Tick: v.Next, Next: v.Next + 10,
		Run: runNo(run), Meta: []byte("{}")}).Effects.Assigned
}

func TestOverlap_countsManualRunsAndNeverCancelsThem(t *testing.T) {
	for _, overlap := range []command.Overlap{command.OverlapSkip, command.OverlapCancel} {
		r := newOverlapRig(t, overlap)
		manual := r.start(1)
		r.reload()
		if len(r.tick("s", 2)) > 0 {
			t.Errorf("policy %d: a tick runs beside a manual run", overlap)
		}
		r.complete(r.worker, manual[0], done("1"))
		r.want(1, workflow.Success)
		if len(r.tick("s", 3)) != 1 {
			t.Errorf("policy %d: no tick runs after the manual run", overlap)
		}
	}
}

func TestOverlap_buffersUntilAllManualRunsHaveEnded(t *testing.T) {
	r := newOverlapRig(t, command.OverlapBuffer)
	first, second := r.start(1), r.start(2)
	r.tick("s", 3)
	r.tick("other", 4)
	r.complete(r.worker, first[0], done("1"))
	r.drain()
	if _, started := r.m.Run(runNo(3)); started {
		t.Fatal("a tick runs beside the second manual run")
	}
	r.reload()
	r.complete(r.worker, second[0], done("1"))
	r.drain()
	r.want(3, workflow.Running)
	r.want(4, workflow.Running)
}

func TestOverlap_ignoresBackfillsAndOtherSchedules(t *testing.T) {
	r := newOverlapRig(t, command.OverlapSkip)
	r.do(&command.StartRun{Namespace: "default", Workflow: "etl", ID: runNo(1), LogicalDate: 1, Meta: []byte("{}"), Backfill: "b", BackfillRuns: 1})
	r.tick("other", 2)
	r.reload()
	r.tick("s", 3)
	r.drain()
	for run := range byte(3) {
		r.want(run+1, workflow.Running)
	}
}
