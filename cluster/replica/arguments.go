package replica

import (
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// KnownArguments returns the payload of a task for lists. Unlike Arguments, it neither opens nor writes blobs:
// queue.UnknownValue stands for large results, for lists of results, and for those that do not exist yet.
// The payload is empty if it cannot be read.
func (r *Replica) KnownArguments(id queue.ID) (p queue.Payload) {
	_ = r.readInSteps(func(r reader) error { p = r.knownArguments(id); return nil })
	return p
}

func (r reader) knownArguments(id queue.ID) queue.Payload {
	p, err := r.input(id)
	if err != nil || p.Args != nil || p.Kwargs != nil || p.Input != nil || p.Blob != "" || p.Argv != nil || p.Labels != nil {
		return p
	}
	if g, err := r.graph(id.Run()); err == nil {
		p = r.argumentsInGraph(g, id)
	}
	return p
}

// argumentsInGraph works like knownArguments for a task of a run whose arguments the leader has not rendered.
func (r reader) argumentsInGraph(g state.RunGraph, id queue.ID) queue.Payload {
	node, index := g.At(id.Ordinal() - 1)
	if node == workflow.NoNode {
		return queue.Payload{}
	}
	p, err := r.nodePayload(g, node)
	from, as, failed := g.Given(node)
	if err != nil || as == workflow.InputNone || p.Blob != "" {
		return p
	}
	var v value
	switch {
	case g.Kind(node) == workflow.Map:
		v.json, _ = r.item(g, node, index)
	case !failed && g.Kind(from) == workflow.Task:
		if task, err := r.resultTask(id.Run(), g, from); err == nil {
			v, _ = r.resultOf(task)
		}
	}
	if v.json == nil && as != workflow.InputWhole && as != workflow.InputFirstArg { // the positions of the arguments are unknown
		return queue.Payload{Input: []byte(queue.UnknownValue), Labels: p.Labels}
	}
	if placeInline(&p, or(v.json, queue.UnknownValue), as) != nil {
		return queue.Payload{}
	}
	return p
}
