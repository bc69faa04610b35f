package replica

import (
	"errors"
	"fmt"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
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
	err = r.addRetry(&v)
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
	raw, err := r.get(keys.Input(r.opt.Shard, id))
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
	result, err := r.get(keys.Result(r.opt.Shard, id))
	if result != nil || err != nil {
		return result, err
	}
	record, err := r.get(keys.Finished(r.opt.Shard, id))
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
	raw, err := r.get(keys.Finished(r.opt.Shard, id))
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
	err := r.store.Scan(keys.Attempt(r.opt.Shard, id, 0), nil, false, func(_, v []byte) bool {
		var a queue.Attempt
		if a, bad = state.DecodeAttempt(append([]byte(nil), v...)); bad != nil {
			return false
		}
		out = append(out, a)
		return true
	})
	return out, errors.Join(err, bad)
}
