package lead_test

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow/dag"
)

// change clears or marks nodes of an ended run. It returns their states after its next end.
func (f *flows) change(run queue.ID, mark queue.State, nodes ...uint32) string {
	f.t.Helper()
	v, ok, err := f.replica.RunProgress("default", run)
	if err != nil || !ok {
		f.t.Fatal(ok, err)
	}
	c := &command.ClearNodes{Namespace: "default", ID: run, Nodes: nodes, Mark: mark, DecisionState: (&dag.Repeat{FailedOnly: true}).DecisionState(),
		Ended: &command.EndedRun{Record: v.Record}}
	for _, n := range v.Nodes {
		c.Ended.Nodes = append(c.Ended.Nodes, command.NodeEnd{State: n.State, Cause: n.Cause, Clears: n.Clears})
	}
	f.do(c)
	_, states := f.await(run)
	return states
}

func TestMarkedMap_keepsItsResults(t *testing.T) {
	f := newFlows(t)
	f.put("mail", step{name: "m", rules: `{"map":{"over":[1,{"fail":"no_stock"},3],"do":{"task":"mod.main"}}}`},
		step{name: "b", after: "m", own: true, rules: `{"call":{"input":"${tasks.m.result}"}}`})
	run := f.start("mail", `{}`)
	f.await(run)
	f.change(run, queue.Failure, 0)
	if got, want := f.change(run, queue.Success, 0), "m success [1,null,3]; b success [1,null,3]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestClearedMap_hasItsNewResults(t *testing.T) {
	f := newFlows(t)
	f.put("mail", step{name: "m", rules: `{"map":{"over":[1,{"fail":"mendable"}],"do":{"task":"mod.main"}}}`},
		step{name: "b", after: "m", own: true, rules: `{"call":{"input":"${tasks.m.result[1].fail}"}}`})
	run := f.start("mail", `{}`)
	f.await(run)
	f.change(run, queue.Failure, 0)
	mended.Store(true)
	defer mended.Store(false)
	if got, want := f.change(run, 0, 0, 1), `m success [1,{"fail":"mendable"}]; b success "mendable"`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestMarkedNode_hasNoResult(t *testing.T) {
	f := newFlows(t)
	f.put("one", step{name: "a", own: true, rules: `{"call":{"input":7}}`})
	run := f.start("one", `{}`)
	f.await(run)
	if got := f.change(run, queue.Success, 0); got != "a success" {
		t.Error(got)
	}
}
