package state

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// pastRig returns a workflow with the nodes extract and load. load depends on
// past runs.
func pastRig(t *testing.T, maxRuns uint32) *flowRig {
	load := step("load", 0)
	load.Past = workflow.PastSame
	return newFlowRig(t, command.WorkflowOptions{MaxRuns: maxRuns, TTL: 1e15}, step("extract"), load)
}

// startFor starts run n for a date.
func (r *flowRig) startFor(n byte, date int64, alone bool) []Assigned {
	r.t.Helper()
	return r.do(&command.StartRun{Namespace: "default", Workflow: "etl", ID: runNo(n), LogicalDate: date, Meta: []byte("{}"), Alone: alone}).Effects.Assigned
}

func (r *flowRig) clear(n byte, nodes ...uint32) []Assigned {
	r.t.Helper()
	return r.do(&command.ClearNodes{Namespace: "default", ID: runNo(n), Nodes: nodes, Ended: endedOf(r.sink, r.m, runNo(n))}).Effects.Assigned
}

// finish ends all assigned tasks until no task is left. The tasks of the
// failing runs fail.
func (r *flowRig) finish(list []Assigned, failing ...byte) {
	r.t.Helper()
	for len(list) > 0 {
		a := list[0]
		o := done("1")
		for _, n := range failing {
			if a.ID.Run() == runNo(n) {
				o = failed(queue.ErrTrap)
			}
		}
		list = append(list[1:], r.complete(r.worker, a, o).Effects.Assigned...)
	}
}

func TestDependsOnPast_looksAtTheRightRun(t *testing.T) {
	for name, test := range map[string]func(r *flowRig){
		"a run for an earlier date that is started later is no past": func(r *flowRig) {
			later := r.startFor(1, 5, false)
			earlier := r.startFor(2, 3, false)
			r.finish(later)
			r.want(1, workflow.Success)
			r.finish(earlier)
			r.want(2, workflow.Success)
		},
		"a repeated date looks back at the date before": func(r *flowRig) {
			r.finish(r.startFor(1, 3, false))
			r.finish(r.startFor(2, 4, false), 2)
			r.finish(r.startFor(3, 4, false))
			r.want(3, workflow.Success)
			r.finish(r.startFor(4, 5, false)) // the next one depends on the newest run for that date
			r.want(4, workflow.Success)
		},
		"a run that is repeated after a failure fails for the date before only": func(r *flowRig) {
			r.finish(r.startFor(1, 3, false), 1)
			r.finish(r.startFor(2, 4, false))
			v := r.want(2, workflow.Failed)
			task, _, _ := DecodeTask(r.sink[string(keys.Finished(v.Cause))])
			if !strings.Contains(task.Error.Message, runNo(1).String()) {
				r.t.Fatalf("%+v", task.Error)
			}
		},
		"a run waits for one that runs again": func(r *flowRig) {
			r.finish(r.startFor(1, 3, false), 1)
			again := r.clear(1, 0, 1)
			next := r.startFor(2, 4, false)
			r.finish(next)
			if v := r.run(2); v.State != workflow.Running {
				r.t.Fatalf("it did not wait: %+v", v)
			}
			r.reload()
			r.finish(again)
			r.want(1, workflow.Success)
			r.want(2, workflow.Success)
		},
		"a cleared run waits for one that was cleared before it": func(r *flowRig) {
			r.finish(r.startFor(1, 3, false))
			r.finish(r.startFor(2, 4, false))
			first, second := r.clear(1, 0, 1), r.clear(2, 0, 1)
			r.finish(second)
			r.want(2, workflow.Running)
			r.finish(first, 1)
			r.want(1, workflow.Failed)
			r.want(2, workflow.Failed)
		},
		"a cleared run goes on though the one before had failed": func(r *flowRig) {
			r.finish(r.startFor(1, 3, false), 1)
			r.finish(r.startFor(2, 4, false))
			r.want(2, workflow.Failed)
			r.finish(r.clear(2, 1))
			r.want(2, workflow.Success)
		},
		"the first run of a backfill ignores the past": func(r *flowRig) {
			r.finish(r.startFor(1, 3, false), 1)
			r.finish(r.startFor(2, 4, true))
			r.want(2, workflow.Success)
		},
	} {
		t.Run(name, func(t *testing.T) { test(pastRig(t, 0)) })
	}
}

// A run is not forgotten for a newer one while other runs depend on it.
func TestDependsOnPast_keepsWhatOthersWaitFor(t *testing.T) {
	r := pastRig(t, 2)
	first, second := r.startFor(1, 1, false), r.startFor(2, 2, false)
	r.finish(second)
	of := runQueueName{"default", "etl", ""}
	for n := range keptPasts - 1 {
		id := runNo(3)
		id[9], id[10] = byte(n>>8), byte(n)
		r.do(&command.StartRun{Namespace: "default", Workflow: "etl", ID: id, LogicalDate: int64(n + 3), Meta: []byte("{}")})
	}
	r.m.max.entryBudget = 1
	r.complete(r.worker, first[0], failed(queue.ErrTrap))
	for r.m.runTable.byID[runNo(1)] != nil {
		r.entry(&command.Continue{})
	}
	if len(r.m.runTable.pasts[of][1].held) == 0 {
		t.Fatal("run 2 waits no more")
	}
	r.startFor(4, 1000, false)
	r.m.max.entryBudget = maxTransitions
	r.entry(&command.Continue{})
	r.want(2, workflow.Failed)
}

// Limits also apply to runs that are cleared after their end.
func TestMaxActiveRuns_holdsForClearedRuns(t *testing.T) {
	r := pastRig(t, 1)
	r.finish(r.startFor(1, 1, false))
	r.finish(r.startFor(2, 2, false))
	active := r.startFor(3, 3, false)
	if x := append(r.clear(1, 0), r.clear(2, 0)...); len(x) > 0 {
		t.Fatalf("%d tasks of cleared runs were assigned beside run 3", len(x))
	}
	r.want(1, workflow.Queued)
	r.reload()
	if s := r.m.RunCounts("default", "etl"); s.Running != 1 || s.Queued != 2 {
		t.Fatalf("%+v", s)
	}
	r.do(&command.ControlRun{Namespace: "default", ID: runNo(2), Action: command.ActionCancel})
	r.want(2, workflow.Cancelled)
	r.finish(active)
	for n, want := range []workflow.RunState{1: workflow.Success, 2: workflow.Cancelled, 3: workflow.Success} {
		if n > 0 {
			r.want(byte(n), want)
		}
	}
	r.finish(r.clear(2, 0, 1)) // it can be cleared again
	r.want(2, workflow.Success)
}

// A node of an ended run can be marked while the workflow is at its limit of
// runs, because nothing runs for it.
func TestMaxActiveRuns_marksNeedNoTurn(t *testing.T) {
	r := pastRig(t, 1)
	load := r.complete(r.worker, r.startFor(1, 1, false)[0], done("1")).Effects.Assigned[0]
	r.complete(r.worker, load, failed(queue.ErrTrap))
	r.startFor(2, 2, false)
	r.do(&command.ClearNodes{Namespace: "default", ID: runNo(1), Nodes: []uint32{1}, Mark: queue.Success, Ended: endedOf(r.sink, r.m, runNo(1))})
	r.want(1, workflow.Success)
}

// The limit of an ended backfill still applies to its cleared runs.
func TestBackfill_keepsItsLimitForClearedRuns(t *testing.T) {
	r := pastRig(t, 0)
	start := func(n byte) []Assigned {
		return r.do(&command.StartRun{Namespace: "default", Workflow: "etl", ID: runNo(n), LogicalDate: int64(n), Meta: []byte("{}"), Backfill: "b",
			BackfillRuns: 1}).Effects.Assigned
	}
	r.finish(append(start(1), start(2)...))
	r.want(2, workflow.Success)
	r.clear(1, 0, 1)
	r.clear(2, 0, 1)
	r.want(1, workflow.Running)
	r.want(2, workflow.Queued)
}

// All runs end, whatever their dates are and whichever of them are cleared.
func TestDependsOnPast_neverDeadlocks(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := pastRig(t, uint32(rapid.IntRange(0, 2).Draw(rt, "max")))
		var held []Assigned
		count := byte(0)
		for range rapid.IntRange(1, 30).Draw(rt, "steps") {
			switch rapid.SampledFrom([]string{"start", "start", "backfill", "end", "end", "clear", "cancel", "reload"}).Draw(rt, "what") {
			case "start", "backfill":
				count++
				c := &command.StartRun{Namespace: "default", Workflow: "etl", ID: runNo(count), LogicalDate: rapid.Int64Range(1, 6).Draw(rt, "date"), Meta: []byte("{}")}
				if rapid.Bool().Draw(rt, "lane") {
					c.Backfill, c.BackfillRuns = "b", 1
				}
				held = append(held, r.do(c).Effects.Assigned...)
			case "end":
				if len(held) > 0 {
					o := done("1")
					if rapid.IntRange(0, 3).Draw(rt, "fails") == 0 {
						o = failed(queue.ErrTrap)
					}
					held = append(held[1:], r.complete(r.worker, held[0], o).Effects.Assigned...)
				}
			case "clear":
				if count > 0 {
					n := byte(rapid.IntRange(1, int(count)).Draw(rt, "run"))
					x := r.entry(&command.ClearNodes{Namespace: "default", ID: runNo(n), Nodes: []uint32{0, 1}, Ended: endedOf(r.sink, r.m, runNo(n))})
					held = append(held, x.Effects.Assigned...)
				}
			case "cancel":
				if count > 0 {
					x := r.entry(&command.ControlRun{Namespace: "default", ID: runNo(byte(rapid.IntRange(1, int(count)).Draw(rt, "run"))), Action: command.ActionCancel})
					held = append(held, x.Effects.Assigned...)
				}
			case "reload":
				r.reload()
			}
		}
		r.finish(held)
		if left := r.m.Runs(); len(left) > 0 {
			rt.Fatalf("%d runs never end: %+v\n%s", len(left), left[0], memoryOf(r.m))
		}
	})
}

// A node that has reached the limit of clears keeps its state, and so do its
// tasks.
func TestClear_refusesWornOutNodes(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{MaxTasks: 1}, step("a"))
	a := r.start(1)[0]
	for range workflow.MaxClears {
		r.do(&command.ClearNodes{Namespace: "default", ID: runNo(1), Nodes: []uint32{0}})
	}
	x := r.entry(&command.ClearNodes{Namespace: "default", ID: runNo(1), Nodes: []uint32{0}})
	if x.Results[0].Code != command.CodeConflict || len(x.Effects.Kills) > 0 {
		t.Errorf("%+v, %d tasks killed", x.Results[0], len(x.Effects.Kills))
	}
	r.complete(r.worker, a, failed(queue.ErrRevoked))
	r.drain()
	r.reload()
}

// Each part of a staged batch extends the time for the next one.
func TestStage_livesAsLongAsPartsCome(t *testing.T) {
	r := newRig(t)
	for part := range uint32(5) {
		r.do(&command.Stage{Namespace: "default", Stage: id(99), Part: part, Calls: command.Calls{
			Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}, List: []command.Call{{ID: id(byte(part + 1)), Payload: []byte{1, 0}}}}})
		r.now += command.StageTTL - 1
		r.entry(&command.Continue{})
		r.reload()
	}
	r.do(&command.SubmitStaged{Namespace: "default", Stage: id(99), Parts: 5})
	if q, _ := r.m.Queue("default", "default"); q.Pending != 5 {
		t.Errorf("%+v", q)
	}
}
