package replica

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// failure returns the input of a link_error callback: the id, name, error and
// arguments of the task that made a node fail.
func (r assembler) failure(run queue.ID, node uint32) (value, error) {
	cause, err := r.causeOf(run, node)
	if err != nil {
		return value{}, err
	}
	v, _, ok, err := r.find(cause)
	if err != nil || !ok {
		return value{}, fmt.Errorf("cannot find out why node %d of run %s failed: %w", node, run, err)
	}
	p, err := r.arguments(cause)
	if err != nil {
		return value{}, err
	}
	client := ""
	if v.Client != nil {
		client = v.Client.Text
	}
	head, err := json.Marshal(struct {
		ID       queue.ID     `json:"id"`
		ClientID string       `json:"client_id,omitempty"`
		Task     string       `json:"task"`
		Error    *queue.Error `json:"error"`
	}{cause, client, v.Spec.Name(), v.Error})
	if err != nil {
		return value{}, err
	}
	input := value{json: p.Input, blob: p.Blob}
	if p.Args != nil && p.Blob != "" {
		free, err := r.loadArguments(&p)
		if err != nil {
			return value{}, err
		}
		defer free()
		input.blob = ""
	}
	if input.blob == "" {
		input.json = or(p.Input, "null")
	}
	return r.put(queue.MaxInline, these(value{json: head[:len(head)-1]}, inline(`,"args":`), value{json: or(p.Args, "[]")},
		inline(`,"kwargs":`), value{json: or(p.Kwargs, "{}")}, inline(`,"input":`), input, inline("}")))
}

func or(b []byte, none string) json.RawMessage {
	if b == nil {
		return json.RawMessage(none)
	}
	return b
}

// causeOf returns the task that made a node fail.
func (r assembler) causeOf(run queue.ID, node uint32) (queue.ID, error) {
	if _, cause := r.machine.NodeState(run, node); !cause.IsZero() {
		return cause, nil
	}
	g, err := r.graph(run)
	if err != nil {
		return queue.ID{}, err
	}
	if g.Kind(node) == workflow.Task {
		return g.Task(run, node), nil
	}
	_, cause, err := r.nodeEnd(run, node)
	return cause, err
}

// nodeEnd returns the final state of a join or a map, or 0 if it has not ended.
func (r reader) nodeEnd(run queue.ID, node uint32) (queue.State, queue.ID, error) {
	raw, err := r.get(keys.Node(run, node))
	if raw == nil || err != nil {
		return 0, queue.ID{}, err
	}
	s, cause, err := state.DecodeNode(raw)
	if cause == workflow.NoNode {
		return s, queue.ID{}, err
	}
	return s, run.Plus(cause + 1), err
}

// valueOf returns the value of a node that has ended.
func (r assembler) valueOf(run queue.ID, g state.RunGraph, node uint32) (value, error) {
	if g.Kind(node) == workflow.Task {
		task, err := r.resultTask(run, g, node)
		if err != nil {
			return value{}, err
		}
		return r.resultOf(task)
	}
	return r.lists.get(nodeName{run, node}, func(digest string) bool { return r.opt.Values.HasValue(digest) }, func() (value, error) {
		return r.put(queue.MaxInline, r.members(run, g.Value(node)))
	})
}

// members returns the pieces of a list of results.
func (r assembler) members(run queue.ID, refs []workflow.Ref) pieces {
	open, comma := true, false // open: the next element is the first of its list; comma: the comma before it was written
	return func() (value, bool, error) {
		if len(refs) == 0 {
			return value{}, false, nil
		}
		x := refs[0]
		if x.Bracket != ']' && !open && !comma {
			comma = true
			return inline(","), true, nil
		}
		refs = refs[1:]
		open, comma = x.Bracket == '[', false
		if x.Bracket != 0 {
			return value{json: []byte{x.Bracket}}, true, nil
		}
		v, err := r.resultOf(run.Plus(x.Ordinal + 1))
		if err != nil {
			return value{}, false, fmt.Errorf("read a member's result: %w", err)
		}
		return v, true, nil
	}
}

// resultOf returns the result of a finished task. It is null if the task has
// none or its result is ignored.
func (r reader) resultOf(id queue.ID) (value, error) {
	raw, err := r.get(keys.Finished(id))
	if raw == nil || err != nil {
		return value{}, fmt.Errorf("read the result of task %s: %w", id, cmp.Or(err, errDeleted))
	}
	v, inline, err := state.DecodeTask(raw)
	switch {
	case err != nil:
		return value{}, fmt.Errorf("task %s: %w", id, err)
	case v.ResultBlob != "":
		return value{blob: v.ResultBlob}, nil
	case inline != nil:
		return value{json: inline}, nil
	case v.State != queue.Success && v.State != queue.Failure || v.Spec.IgnoreResult:
		return value{json: []byte("null")}, nil
	}
	long, err := r.longResult(id)
	return value{json: or(long, "null")}, err
}
