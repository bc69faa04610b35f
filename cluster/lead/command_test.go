package lead_test

import (
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// waitsLong contains every kind of node that can wait. Each waits for at least
// an hour.
var waitsLong = map[string]step{
	"wait":             {rules: `{"wait":{"for":3600000000000}}`},
	"sensor of a run":  {rules: `{"poll":{"every":3600000000000,"run":{"workflow":"nothing"}}}`},
	"sensor of a task": {own: true, input: "0", ask: workflow.DecideAfterTask, rules: `{"poll":{"every":3600000000000}}`},
	"asset":            {rules: `{"poll":{"every":3600000000000,"asset":"none"}}`},
	"signal":           {rules: `{"answer":{"signal":"go"}}`},
	"approve":          {rules: `{"answer":{"subject":"?"}}`},
	"workflow":         {rules: `{"workflow":{"name":"hour"}}`},
	"map of workflows": {rules: `{"map":{"over":[1,2],"do":{"workflow":{"name":"hour","params":{}}}}}`},
	"loop":             {rules: `{"loop":{"do":{"task":"mod.main","input":1},"until":"result > 1","max":5,"every":3600000000000}}`},
}

// Commands affect a waiting node of any kind like a task. They also end the
// runs that the node has started.
func TestCommands_onEveryKindOfNode(t *testing.T) {
	f := newFlows(t)
	f.put("hour", step{name: "w", rules: `{"wait":{"for":3600000000000}}`})
	for _, c := range []struct {
		name string
		do   func(run queue.ID)
		want string
	}{
		{"revoke", func(run queue.ID) { f.do(&command.Revoke{Namespace: "default", ID: run.Plus(1), Terminate: true}) },
			"failed: n revoked revoked; after upstream_failed dependency"},
		{"cancel", func(run queue.ID) {
			f.do(&command.ControlRun{Namespace: "default", ID: run, Action: command.ActionCancel})
		},
			"cancelled: n revoked revoked; after revoked revoked"},
		{"mark", func(run queue.ID) {
			f.do(&command.ClearNodes{Namespace: "default", ID: run, Nodes: []uint32{0}, Mark: queue.Success})
		}, "success: n success; after success 1"},
		{"skip", func(run queue.ID) {
			f.do(&command.ClearNodes{Namespace: "default", ID: run, Nodes: []uint32{0}, Mark: queue.Skipped})
		}, "success: n skipped; after skipped"},
		{"clear and cancel", func(run queue.ID) {
			f.do(&command.ClearNodes{Namespace: "default", ID: run, Nodes: []uint32{0}})
			f.deferred(run.Plus(workflow.PlaceOf(0, 1) + 1))
			f.do(&command.ControlRun{Namespace: "default", ID: run, Action: command.ActionCancel})
		}, "cancelled: n revoked revoked; after revoked revoked"},
	} {
		for kind, n := range waitsLong {
			t.Run(c.name+" "+kind, func(t *testing.T) {
				n.name = "n"
				f.put("kinds", n, step{name: "after", after: "n", input: "1"})
				run := f.start("kinds", `{"workflow":"kinds","logical_date":"1970-01-01T00:00:00.000000001Z"}`)
				f.deferred(run.Plus(1))
				c.do(run)
				state, nodes := f.await(run)
				if got := state.String() + ": " + nodes; got != c.want {
					t.Errorf("\n got %s\nwant %s", got, c.want)
				}
				f.alone()
			})
		}
	}
}

// deferred waits until the task of a node is in the state deferred.
func (f *flows) deferred(task queue.ID) {
	f.t.Helper()
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); pass(time.Millisecond) {
		if v, ok := f.replica.Machine().Task(task); ok && v.State == queue.Deferred && v.WaitsFor != queue.WaitsForDecision {
			return
		}
	}
	v, ok := f.replica.Machine().Task(task)
	f.t.Fatalf("task %s does not wait: %v %+v", task, ok, v)
}

// alone waits until no run is active.
func (f *flows) alone() {
	f.t.Helper()
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); pass(time.Millisecond) {
		if len(f.replica.Machine().Runs()) == 0 {
			return
		}
	}
	f.t.Fatalf("runs are left: %+v", f.replica.Machine().Runs())
}
