package definition

import (
	"slices"
	"strconv"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
)

// callbacks appends the callbacks of the run after all other nodes. A callback
// without its own arguments receives a summary of the run.
func (c *compiler) callbacks(steps []Node) ([]Node, error) {
	at := make(map[string]uint32, len(steps))
	for i := range steps {
		at[steps[i].Name] = uint32(i)
	}
	for _, x := range [...]struct {
		field string
		calls []wire.Call
		rule  workflow.Rule
	}{{"on_success", c.d.OnSuccess, workflow.RunSucceeded}, {"on_failure", c.d.OnFailure, workflow.RunFailed},
		{"on_deadline", c.d.OnDeadline, workflow.DeadlineMissed}} {
		if x.rule == workflow.DeadlineMissed && len(x.calls) > 0 && c.d.Deadline == nil {
			return nil, wrong(x.field, "needs a deadline: set after how long a run is late")
		}
		for i := range x.calls {
			s, err := c.callback(&x.calls[i], at)
			if err != nil {
				return nil, wire.InField(x.field, wire.InField("["+strconv.Itoa(i)+"]", err))
			}
			s.Name, s.Rule = x.field+"-"+strconv.Itoa(i), x.rule
			if _, twice := at[s.Name]; twice {
				return nil, wrong("tasks."+s.Name, "is also the name of a callback of the run: choose another name")
			}
			steps = append(steps, s)
		}
	}
	return steps, nil
}

func (c *compiler) callback(call *wire.Call, at map[string]uint32) (Node, error) {
	s := Node{Node: workflow.Node{From: workflow.NoNode, Callback: true}, Rendered: true, Ask: workflow.DecideBeforeTask, Rules: &dag.NodeLogic{Summary: true}}
	if call.Link != nil || call.LinkError != nil {
		return s, wrong("link", "link and link_error are not allowed for callbacks of a run")
	}
	var refs []string
	r := &reader{c: c, n: &wire.WorkflowNode{Call: *call}, s: &s, refs: &refs}
	r.own(call, "")
	s.Call.Link, s.Call.LinkError = nil, nil
	if err := r.arguments(); err != nil {
		return s, err
	}
	for _, name := range refs {
		n, ok := at[name]
		if !ok {
			return s, wrong("", "there is no step "+strconv.Quote(name))
		}
		s.Ups = append(s.Ups, n)
	}
	slices.Sort(s.Ups)
	return s, nil
}
