package replica

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
)

// Payload returns the payload of a task, as queue.Payload encodes it. The payload of a run's
// task is built from the results that its node uses. computed reports whether its arguments
// contain any, so that nobody has checked them yet. If the payload can never be built, the
// error is a queue.PermanentError.
func (r *Replica) Payload(id queue.ID) (payload []byte, computed bool, err error) {
	err = r.assemble(func(r assembler) (err error) { payload, computed, err = r.payload(id); return err })
	return payload, computed, permanentIfDamaged(err)
}

func permanentIfDamaged(err error) error {
	if errors.Is(err, codec.ErrDamaged) {
		return &queue.PermanentError{Err: &queue.Error{Type: queue.ErrInputDamaged, Message: err.Error()}}
	}
	return err
}

// Arguments returns the arguments with which a run's task started, assembled
// again. Large values are stored as blobs on this node.
func (r *Replica) Arguments(id queue.ID) (p queue.Payload, err error) {
	err = r.assemble(func(r assembler) (err error) {
		if p, err = r.arguments(id); err == nil {
			err = r.moveOut(&p)
		}
		return err
	})
	return p, err
}

func (r assembler) payload(id queue.ID) (b []byte, computed bool, err error) {
	if c := r.machine.Continuation(id); !c.Deferred && !c.Recorded && c.BegunBy.IsZero() {
		return r.firstPayload(id)
	}
	var c continuation
	if err := r.atOneIndex(func(r reader) (err error) { c, err = r.continuation(id); return err }); err != nil {
		return nil, false, err
	}
	var p queue.Payload
	if c.Waited { // the record has the arguments
		p, err = r.storedCall(id)
		p = queue.Payload{Labels: p.Labels, Headers: p.Headers, Argv: p.Argv, Files: p.Files, Outputs: p.Outputs}
	} else if b, computed, err = r.firstPayload(id); err == nil {
		p, err = queue.DecodePayload(b)
	}
	if err == nil && (c.Waited || c.Deferred) {
		err = r.resume(&c, &p)
	}
	if err != nil {
		return nil, false, err
	}
	p.Record, p.BegunBy = c.record, c.BegunBy
	return p.Append(nil), computed, nil
}

// firstPayload returns the payload that a task had before it was ever deferred.
func (r assembler) firstPayload(id queue.ID) (b []byte, computed bool, err error) {
	if _, inRun := r.machine.RunGraph(id.Run()); !inRun {
		if v, err := r.store.Get(keys.Input(id)); err == nil {
			return v, false, nil
		} else if r.belongsToNoRun(id) {
			return nil, false, err
		}
	}
	p, err := r.arguments(id)
	if err != nil {
		return nil, false, err
	}
	if computed, err = r.computed(id); err != nil {
		return nil, false, err
	}
	if err := r.moveOut(&p); err != nil {
		return nil, false, err
	}
	return p.Append(nil), computed, nil
}

// computed reports whether the arguments of a run's task contain results of other tasks or
// values of expressions.
func (r assembler) computed(id queue.ID) (bool, error) {
	g, err := r.graph(id.Run())
	if err != nil {
		return false, err
	}
	node, _ := g.At(id.Ordinal() - 1)
	n, at := g.NodePart(node)
	part, err := r.part(g.Plan, n)
	if err != nil {
		return false, err
	}
	_, mode, _ := g.Given(node)
	return mode != workflow.InputNone || part.Nodes[at].Decide&workflow.DecideBeforeTask != 0, nil
}

// belongsToNoRun reports whether a task belongs to no known run.
func (r assembler) belongsToNoRun(id queue.ID) bool {
	v, err := r.get(keys.EndedRun(id.Run()))
	return v == nil || err != nil
}

// arguments returns the arguments of a run's task. All are inline, except blobs
// that are passed on unchanged.
func (r assembler) arguments(id queue.ID) (queue.Payload, error) {
	g, err := r.graph(id.Run())
	if err != nil {
		return queue.Payload{}, err
	}
	node, index := g.At(id.Ordinal() - 1)
	if node == workflow.NoNode {
		return queue.Payload{}, fmt.Errorf("run %s has no task %s", id.Run(), id)
	}
	if p, rendered, err := r.rendered(g, node, id); rendered || err != nil {
		return p, err
	}
	p, err := r.nodePayload(g, node)
	if err != nil {
		return p, err
	}
	from, as, failed := g.Given(node)
	if as == workflow.InputNone {
		return p, nil
	}
	var v value
	switch {
	case g.Kind(node) == workflow.Map:
		v.json, err = r.item(g, node, index)
	case failed:
		v, err = r.failure(id.Run(), from)
	default:
		v, err = r.valueOf(id.Run(), g, from)
	}
	if err == nil {
		err = r.placeValue(&p, v, as)
	}
	return p, err
}

// rendered returns the arguments that the leader has rendered for a workflow's
// node. ok is false if the leader does not decide about this node before its
// task.
func (r assembler) rendered(g state.RunGraph, node uint32, id queue.ID) (p queue.Payload, ok bool, err error) {
	n, at := g.NodePart(node)
	part, err := r.part(g.Plan, n)
	if err != nil || part.Nodes[at].Decide&workflow.DecideBeforeTask == 0 {
		return p, false, err
	}
	raw, err := r.get(keys.Input(id))
	if raw == nil || err != nil {
		return p, false, err
	}
	p, err = queue.DecodePayload(raw)
	return p, true, err
}

// knownPayload returns the arguments of a run's task as far as they are known.
// While the task waits, or if an upstream node has failed, these are the
// arguments of its own call.
func (r assembler) knownPayload(id queue.ID) queue.Payload {
	p, err := r.arguments(id)
	if err == nil {
		return p
	}
	g, err := r.graph(id.Run())
	if err != nil {
		return queue.Payload{}
	}
	if node, _ := g.At(id.Ordinal() - 1); node != workflow.NoNode {
		p, _ = r.nodePayload(g, node)
	}
	return p
}

// nodePayload returns the arguments in the node's own call.
func (r reader) nodePayload(g state.RunGraph, node uint32) (queue.Payload, error) {
	n, at := g.NodePart(node)
	part, err := r.part(g.Plan, n)
	if err != nil {
		return queue.Payload{}, err
	}
	return queue.DecodePayload(part.Nodes[at].Call.Payload)
}

func (r reader) item(g state.RunGraph, node, index uint32) ([]byte, error) {
	n, list, at, ok := g.ItemPart(node, index)
	if !ok {
		return nil, fmt.Errorf("graph %s has no item %d of node %d", g.Plan, index, node)
	}
	part, err := r.part(g.Plan, n)
	if err != nil {
		return nil, err
	}
	return part.Items[list].Values[at], nil
}

// placeValue adds a value to the arguments in the place that the input mode
// selects.
func (r assembler) placeValue(p *queue.Payload, v value, as workflow.InputMode) error {
	switch as {
	case workflow.InputWhole:
		p.Input, p.Blob = v.json, v.blob
		return nil
	case workflow.InputCall:
		return placeInline(p, v.json, as)
	default:
	}
	if p.Args != nil && p.Blob != "" { // its own arguments are large
		free, err := r.loadArguments(p)
		if err != nil {
			return fmt.Errorf("read the call's arguments: %w", err)
		}
		defer free()
		if err := r.before(p, v, as); err != nil {
			return err
		}
		return r.moveOut(p)
	}
	return r.before(p, v, as)
}

// placeInline works like placeValue if neither the value nor the arguments are blobs.
func placeInline(p *queue.Payload, v []byte, as workflow.InputMode) error {
	switch as {
	case workflow.InputWhole:
		p.Input = v
	case workflow.InputCall:
		var given dag.Arguments
		err := json.Unmarshal(v, &given)
		p.Args, p.Kwargs, p.Input = nil, nil, nil
		given.ApplyTo(p)
		return err
	case workflow.InputSpreadArgs:
		p.Args = queue.JoinLists(v, p.Args)
	default:
		p.Args = queue.JoinLists(slices.Concat([]byte("["), v, []byte("]")), p.Args)
	}
	return nil
}

// before puts a value before the arguments of a call. A large value becomes a part of their
// blob.
func (r assembler) before(p *queue.Payload, v value, as workflow.InputMode) error {
	if v.blob == "" {
		return placeInline(p, v.json, as)
	}
	if as == workflow.InputSpreadArgs {
		b, free, err := r.load(v.blob)
		if err != nil {
			return err
		}
		defer free()
		p.Args = queue.JoinLists(b, p.Args)
		return r.moveOut(p)
	}
	rest := queue.ListElements(p.Args)
	if len(rest) > 0 {
		rest = slices.Concat([]byte(","), rest)
	}
	head, tail := p.ExtractArguments()
	kept, err := r.put(-1, these(value{json: head}, inline("["), v, value{json: rest}, inline("]"), value{json: tail}))
	p.Blob = kept.blob
	return err
}

// loadArguments takes arguments out of their blob. They are in memory until free is called.
func (r assembler) loadArguments(p *queue.Payload) (free func(), err error) {
	b, free, err := r.load(p.Blob)
	if err != nil {
		return nil, err
	}
	if err := p.RestoreLarge(b); err != nil {
		free()
		return nil, err
	}
	return free, nil
}

// moveOut stores an input or arguments that are too large for an assignment as a blob.
func (r assembler) moveOut(p *queue.Payload) error {
	parts := p.ExtractLarge()
	if parts == nil {
		return nil
	}
	var list []value
	for _, part := range parts {
		list = append(list, value{json: part})
	}
	kept, err := r.put(-1, these(list...))
	p.Blob = kept.blob
	return err
}
