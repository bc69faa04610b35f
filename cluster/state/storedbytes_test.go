package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// deletionOf returns the command with which the API deletes a finished task.
func (r *rig) deletionOf(n byte) *command.DeleteFinished {
	r.t.Helper()
	v, _, err := DecodeTask(r.sink[string(keys.Finished(id(n)))])
	if err != nil {
		r.t.Fatal(err)
	}
	return &command.DeleteFinished{Tasks: []command.FinishedTask{{ID: v.ID, Attempts: v.Attempt + 1, Charge: v.Charge}}}
}

// wantBytes checks that the namespace uses the bytes of some values and at most a fifth more, also after a restart.
func (r *rig) wantBytes(values int64) {
	r.t.Helper()
	for range 2 {
		if used := r.m.quotas.Of("default").Bytes; used < values || used > values+values/5 {
			r.t.Fatalf("%d bytes count for values of %d", used, values)
		}
		r.reload()
	}
}

func (r *rig) passTime(d int64) Applied {
	r.now += d
	return r.entry(&command.Continue{})
}

func largeOutcome() queue.Outcome {
	return queue.Outcome{OK: true, Result: make([]byte, 16_000), Log: make([]byte, 4000), LogLen: 4000}
}

func TestStoredBytes_countUntilATaskIsDeletedOrExpires(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 1)
	for n := range byte(2) {
		a := r.submit(n+1, func(s *queue.Spec, c *command.Call) { s.ResultTTL, c.Payload = 1000e9, make([]byte, 10_000) }).Effects.Assigned[0]
		r.do(&command.SaveTaskCheckpoint{ID: a.ID, Fence: a.Fence, Value: make([]byte, 50_000)})
		r.wantBytes(int64(n)*30_000 + 60_000)
		r.complete(s, a, largeOutcome())
	}
	r.wantBytes(60_000)
	deletion := r.deletionOf(1)
	for range 2 { // as for two requests at once
		r.delete(deletion)
		r.wantBytes(30_000)
	}
	r.passTime(999e9)
	r.wantBytes(30_000)
	r.passTime(33e9)
	r.wantBytes(0)
}

func TestStoredBytes_followARunThroughItsMapAndARepair(t *testing.T) {
	each := step("each")
	each.Decide = workflow.DecideBeforeTask
	r := newFlowRig(t, command.WorkflowOptions{TTL: 100e9}, each, step("other", 0))
	r.start(1)
	items, node := mapRun(1, 1), runNo(1).Plus(1)
	items.Kind = command.KindItems
	item := r.do(&command.Decide{ID: node, Resumes: 1, Suspend: &command.Suspend{Runs: []command.NewRun{items}}}).Effects.Assigned[0]
	r.complete(r.worker, item, largeOutcome())
	r.passTime(1000e9)
	r.wantBytes(20_000)
	r.complete(r.worker, r.do(&command.Decide{ID: node, Resumes: 2, Outcome: queue.Outcome{OK: true}}).Effects.Assigned[0], largeOutcome())
	r.wantBytes(40_000)
	again := r.clear(1, 1)
	r.wantBytes(40_000)
	r.passTime(1000e9)
	r.complete(r.worker, again[0], largeOutcome())
	r.wantBytes(60_000)
	for _, run := range []queue.ID{items.ID, runNo(1)} {
		v, _ := DecodeRun(r.sink[string(keys.EndedRun(run))])
		r.delete(&command.DeleteFinished{Runs: []command.FinishedRun{{ID: run, Tasks: v.Tasks, Charge: v.Charge}}})
	}
	r.wantBytes(0)
}

// A task that logs in one hundred attempts, and not in the next hundred, must not keep them all.
func TestStoredBytes_ofAnEndlessTaskAreBounded(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 1)
	a := r.submit(1, nil).Effects.Assigned[0]
	for n := range 3 * queue.MaxAttempts {
		o := queue.Outcome{OK: true, Defer: &queue.Deferral{After: 60e9}}
		if n/queue.MaxAttempts != 1 {
			o.Log, o.LogLen = make([]byte, 1000), 1000
		}
		r.complete(s, a, o)
		a = r.passTime(3600e9).Effects.Assigned[0]
	}
	r.wantBytes(queue.MaxAttempts * 1000)
	if r.stored(keys.Attempt(id(1), 1)) {
		t.Error("the first attempt is still stored")
	}
}

func TestStoredBytes_ofAcceptedTasksEndAtTheHardLimit(t *testing.T) {
	r := newRig(t)
	r.limits("default", map[command.Quota]int64{command.QuotaBytes: 20_000})
	s := r.worker("w", 20)
	var running []Assigned
	for n := range byte(6) {
		running = append(running, r.submit(n+1, nil).Effects.Assigned[0])
	}
	for _, a := range running[:5] {
		r.complete(s, a, largeOutcome())
	}
	r.complete(s, running[5], done("1"))
	r.wantBytes(40_000)
	for i, want := range []queue.State{queue.Success, queue.Success, queue.Failure, queue.Failure, queue.Failure, queue.Success} {
		if v, _, _ := DecodeTask(r.sink[string(keys.Finished(running[i].ID))]); v.State != want {
			t.Errorf("task %d is %s: %v", i, v.State, v.Error)
		}
	}
}
