package replica

import (
	"errors"
	"fmt"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// TaskState returns a task with only the fields of its record.
func (r *Replica) TaskState(namespace string, id queue.ID) (v queue.View, ok bool, err error) {
	err = r.read(func(r reader) (err error) { v, _, ok, err = r.taskState(namespace, id); return err })
	return v, ok, err
}

// taskState also returns the result if the record has it.
func (r reader) taskState(namespace string, id queue.ID) (queue.View, []byte, bool, error) {
	v, result, ok, err := r.find(id)
	if !ok && err == nil {
		v, ok, err = r.upcomingTask(id)
	}
	if !ok || err != nil || v.Spec.Namespace != namespace {
		return queue.View{}, nil, false, err
	}
	err = r.addRetry(&v, new(map[queue.ID]failedRun))
	return v, result, err == nil, err
}

// Task returns a task with its payload, its result and its attempts.
func (r *Replica) Task(namespace string, id queue.ID) (d queue.Detail, ok bool, err error) {
	err = r.assemble(func(r assembler) error {
		err := r.atOneIndex(func(r reader) (err error) { d, ok, err = r.task(namespace, id); return err })
		if ok && !d.Run.IsZero() {
			d.Payload = r.knownPayload(id)
		}
		return err
	})
	return d, ok, err
}

// task leaves out the payload of a run's task, which must be assembled.
func (r reader) task(namespace string, id queue.ID) (d queue.Detail, ok bool, err error) {
	if d.View, d.Result, ok, err = r.taskState(namespace, id); !ok {
		return d, false, err
	}
	r.explain(&d.View)
	if d.Run.IsZero() {
		if d.Payload, err = r.input(id); err != nil {
			return d, false, err
		}
	}
	if d.Attempts, err = r.attempts(id); err != nil {
		return d, false, err
	}
	if d.Result == nil && (d.State == queue.Success || d.State == queue.Failure) && !d.Dead {
		if d.Result, err = r.longResult(id); errors.Is(err, errDeleted) {
			return queue.Detail{}, false, nil
		}
	}
	return d, err == nil, err
}

// input returns the stored payload of a task.
func (r reader) input(id queue.ID) (p queue.Payload, err error) {
	raw, err := r.get(keys.Input(id))
	if raw == nil || err != nil {
		return p, err
	}
	if p, err = queue.DecodePayload(raw); err != nil {
		return p, fmt.Errorf("task %s: %w", id, err)
	}
	return p, nil
}

// errDeleted reports that a finished task has expired.
var errDeleted = errors.New("it was deleted")

// longResult returns the result of a finished task whose record does not contain it, or nil if it has
// none. The store deletes expired tasks without a log entry, so a missing result is not enough to tell.
func (r reader) longResult(id queue.ID) ([]byte, error) {
	result, err := r.get(keys.Result(id))
	if result != nil || err != nil {
		return result, err
	}
	record, err := r.get(keys.Finished(id))
	if record == nil && err == nil {
		err = fmt.Errorf("read the result of task %s: %w", id, errDeleted)
	}
	return nil, err
}

// find returns a task from memory or from disk, and its result if its record has it.
func (r reader) find(id queue.ID) (v queue.View, result []byte, ok bool, err error) {
	err = r.atOneIndex(func(r reader) (err error) { v, result, ok, err = r.findNow(id); return err })
	return v, result, ok, err
}

func (r reader) findNow(id queue.ID) (queue.View, []byte, bool, error) {
	if v, ok := r.machine.Task(id); ok {
		return v, nil, true, nil
	}
	raw, err := r.get(keys.Finished(id))
	if raw == nil || err != nil {
		return queue.View{}, nil, false, err
	}
	v, result, err := state.DecodeTask(raw)
	if err != nil {
		return queue.View{}, nil, false, fmt.Errorf("task %s: %w", id, err)
	}
	if v.RemovedAt != 0 && v.RemovedAt <= r.machine.Now() {
		return queue.View{}, nil, false, nil
	}
	return v, result, true, nil
}

func (r reader) attempts(id queue.ID) ([]queue.Attempt, error) {
	var out []queue.Attempt
	var bad error
	err := r.store.Scan(keys.Attempt(id, 0), nil, false, func(_, v []byte) bool {
		var a queue.Attempt
		if a, bad = codec.Decode[queue.Attempt](append([]byte(nil), v...)); bad != nil {
			return false
		}
		out = append(out, a)
		return true
	})
	return out, errors.Join(err, bad)
}

// ClientTask finds a task by the id that a client chose. It returns the fields of the task's
// record.
func (r *Replica) ClientTask(namespace, text string) (v queue.View, ok bool, err error) {
	err = r.read(func(r reader) (err error) { v, ok, err = r.clientTask(namespace, text); return err })
	return v, ok, err
}

func (r reader) clientTask(namespace, text string) (queue.View, bool, error) {
	raw, err := r.get(state.AliasKey(namespace, text))
	if raw == nil || err != nil {
		return queue.View{}, false, err
	}
	id, removed, err := state.DecodeAlias(raw)
	if err != nil || removed != 0 && removed <= r.machine.Now() {
		return queue.View{}, false, err
	}
	v, _, ok, err := r.taskState(namespace, id)
	if !ok || v.Client == nil || v.Client.Text != text {
		return queue.View{}, false, err
	}
	return v, true, nil
}

// upcomingTask returns a task of a run that does not exist yet. Only the run's
// graph contains it. Clients may already know its id from the run or from a
// batch.
func (r reader) upcomingTask(id queue.ID) (queue.View, bool, error) {
	run, ok := r.machine.Run(id.Run())
	if !ok || id.Ordinal() == 0 {
		return queue.View{}, false, nil
	}
	g, err := r.graph(run.ID)
	if err != nil {
		return queue.View{}, false, err
	}
	node, index := g.At(id.Ordinal() - 1)
	if node == workflow.NoNode || g.Task(run.ID, node).Plus(index) != id {
		return queue.View{}, false, nil
	}
	base, _ := g.Ordinals(node)
	v, err := r.nodeView(&run, g, base+index)
	return v.Task, err == nil, err
}

// TaskCheckpoint returns the checkpoint of a task as JSON, or nil. present
// reports whether fence belongs to the task's current attempt.
func (r *Replica) TaskCheckpoint(id queue.ID, fence queue.Fence) (value []byte, present bool, err error) {
	err = r.read(func(r reader) (err error) {
		var keeps bool
		if keeps, present = r.machine.HasTaskCheckpoint(id, fence); !keeps {
			value = nil
			return nil
		}
		value, err = r.get(keys.TaskCheckpoint(id))
		return err
	})
	return value, present, err
}
