package replica

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// maxResume is the limit in bytes for the results that a resumed task
// receives. They and the task's own input together form the input of the
// attempt.
const maxResume = 32 << 20

// Awaits returns the runs that a deferred task waits for, whether they have
// ended or not.
func (r *Replica) Awaits(id queue.ID) (runs []queue.ID, err error) {
	err = r.read(func(r reader) (err error) { _, runs, err = r.resumePoint(id); return err })
	return runs, err
}

func (r reader) resumePoint(id queue.ID) (kept []byte, runs []queue.ID, err error) {
	raw, err := r.get(keys.Resume(id))
	if raw == nil && err == nil {
		err = fmt.Errorf("the checkpoint of task %s is not on this server", id)
	}
	if err != nil {
		return nil, nil, err
	}
	return state.DecodeResume(raw)
}

// resumed is the result of a run that a task has waited for.
type resumed struct {
	ID     queue.ID
	State  string
	Result value
	Error  *queue.Error
}

// unknownRun is the state of a run that was deleted or that the task may not
// see.
const unknownRun = "unknown"

// continuation adds what the store has to a state.Continuation.
type continuation struct {
	state.Continuation
	record  []byte
	members []byte // of the JSON object "resume" without the runs, each followed by a comma
}

func (r reader) continuation(id queue.ID) (c continuation, err error) {
	var value []byte
	c.Continuation = r.machine.Continuation(id)
	switch {
	case c.Cancelled:
		c.members = []byte(`"cancelled":true,`)
	case c.Refusal != nil:
		value, err = json.Marshal(c.Refusal)
		c.members = fmt.Appendf(nil, `"refused":%s,`, value)
	case c.SignalKey != nil:
		value, err = r.store.Get(c.SignalKey)
		c.members = fmt.Appendf(nil, `"signal":{"name":%q,"value":%s},`, c.Signal, or(value, "null"))
	case c.Deferred && !c.Waited:
		value, c.Runs, err = r.resumePoint(id)
		c.members = fmt.Appendf(nil, `"state":%s,`, or(value, "null"))
	}
	if c.Recorded && err == nil {
		c.record, err = r.store.Get(keys.ByID(keys.KindRecord, cmp.Or(c.BegunBy, id)))
	}
	return c, err
}

// Record returns the encrypted record of a task's last wait, or that of its last failed attempt. call is the id for which it was encrypted.
func (r *Replica) Record(namespace string, id queue.ID, failed bool) (record queue.OpaqueRecord, call queue.ID, ok bool, err error) {
	var raw []byte
	err = r.read(func(r reader) error {
		v, found, err := r.taskState(namespace, id)
		raw, call = nil, v.CallID()
		switch {
		case !found:
		case failed:
			raw, err = r.get(keys.ByID(keys.KindFailedRecord, id))
		case r.machine.HasWaited(id):
			raw, err = r.get(keys.ByID(keys.KindRecord, call))
		}
		return err
	})
	if raw == nil || err != nil {
		return record, call, false, err
	}
	record, err = queue.DecodeRecord(raw)
	return record, call, err == nil, err
}

// resume adds the state and the run results with which a task continues to its
// payload.
func (r assembler) resume(c *continuation, p *queue.Payload) (err error) {
	list := []value{{json: fmt.Appendf(nil, `{%s"runs":[`, c.members)}}
	remaining := int64(maxResume)
	for i, run := range c.Runs {
		of, size := resumed{ID: run, State: workflow.Running.String()}, int64(0)
		if !slices.Contains(c.Open, run) { // otherwise it may have ended by now, but each attempt gets the same answer
			if of, size, err = r.resumedRun(c.Namespace, run, remaining); err != nil {
				return fmt.Errorf("read run %s: %w", run, err)
			}
		}
		remaining -= size
		if i > 0 {
			list = append(list, inline(","))
		}
		list = append(list, of.pieces()...)
	}
	made, err := r.put(queue.MaxInline, these(append(list, inline("]}"))...))
	if err != nil {
		return err
	}
	p.ResumeBlob = made.blob
	if made.blob == "" {
		p.Resume = made.json
	}
	return nil
}

// pieces encodes the result manually, so that the run's result keeps its exact
// bytes.
func (x *resumed) pieces() []value {
	head := append(append([]byte(`{"id":"`), x.ID.String()...), `","state":"`...)
	head = append(append(head, x.State...), `","result":`...)
	failed, _ := json.Marshal(x.Error) // strings and numbers always encode
	tail := append(append([]byte(`,"error":`), failed...), '}')
	if x.Result.blob == "" {
		x.Result.json = or(x.Result.json, "null")
	}
	return []value{{json: head}, x.Result, {json: tail}}
}

// resumedRun returns the result of a run for a resumed task. remaining is the
// remaining space in bytes.
func (r assembler) resumedRun(namespace string, id queue.ID, remaining int64) (x resumed, size int64, err error) {
	x = resumed{ID: id, State: unknownRun}
	var v workflow.View
	var g state.RunGraph
	var ok bool
	err = r.atOneIndex(func(r reader) (err error) { v, g, ok, err = r.runWithResult(namespace, id); return err })
	if !ok {
		return x, 0, err
	}
	x.State, x.Error = v.State.String(), v.Error
	if v.State == workflow.Failed && x.Error == nil {
		x.Error = &queue.Error{Type: queue.ErrDependency, Message: "task " + v.Cause.String() + " has failed"}
	}
	if v.State != workflow.Success {
		return x, 0, nil
	}
	x.Result, err = r.resultOfRun(id, g)
	if err == nil {
		size, err = r.sizeOf(x.Result)
	}
	if isTooLarge(err) || err == nil && size > remaining {
		x.Result, size, err = value{}, 0, nil
		x.Error = &queue.Error{Type: queue.ErrInputTooLarge,
			Message: fmt.Sprintf("the results are larger than %d MiB in total: store large results elsewhere, or pass them to another task", maxResume>>20)}
	}
	return x, size, err
}

// Labels returns the labels of a task as a JSON object. It returns nil if the
// task has none or was deleted.
func (r *Replica) Labels(id queue.ID) (labels []byte, err error) {
	p, err := r.callOf(id)
	return p.Labels, err
}

// Headers returns the headers of a task as a JSON object. It returns nil if the
// task has none or was deleted.
func (r *Replica) Headers(id queue.ID) (headers []byte, err error) {
	p, err := r.callOf(id)
	return p.Headers, err
}

// callOf returns the payload of a task's own call, without results of other
// tasks. It is empty if the task was deleted.
func (r *Replica) callOf(id queue.ID) (p queue.Payload, err error) {
	err = r.read(func(r reader) (err error) { p, err = r.storedCall(id); return err })
	if errors.Is(err, errNoRun) {
		return queue.Payload{}, nil
	}
	return p, err
}

func (r reader) storedCall(id queue.ID) (p queue.Payload, err error) {
	if raw, err := r.get(keys.Input(id)); err != nil {
		return p, err
	} else if raw != nil {
		return queue.DecodePayload(raw)
	}
	g, err := r.graph(id.Run())
	if err != nil {
		return p, err
	}
	node, index := g.At(id.Ordinal() - 1)
	if node == workflow.NoNode {
		return p, nil
	}
	p, err = r.nodePayload(g, node)
	if _, mode, _ := g.Given(node); err != nil || mode != workflow.InputCall {
		return p, err
	}
	item, err := r.item(g, node, index) // it can have its own argv, files and outputs
	if err == nil {
		err = placeInline(&p, item, workflow.InputCall)
	}
	return p, err
}
