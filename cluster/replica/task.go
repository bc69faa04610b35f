package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// TaskState returns a task with only the fields of its record.
func (r *Replica) TaskState(namespace string, id queue.ID) (v queue.View, ok bool, err error) {
	err = r.read(func(r reader) (err error) { v, ok, err = r.taskState(namespace, id); return err })
	return v, ok, err
}

func (r reader) taskState(namespace string, id queue.ID) (queue.View, bool, error) {
	d, ok, err := r.taskRecord(namespace, id)
	return d.View, ok, err
}

// taskRecord returns all that the record of a task has.
func (r reader) taskRecord(namespace string, id queue.ID) (d queue.Detail, ok bool, err error) {
	err = r.atOneIndex(func(r reader) (err error) { d, ok, err = r.findNow(id); return err })
	if !ok && err == nil {
		d.View, ok, err = r.upcomingTask(id)
	}
	if !ok || err != nil || d.Spec.Namespace != namespace {
		return queue.Detail{}, false, err
	}
	err = r.addRetry(&d.View, new(map[queue.ID]failedRun))
	return d, err == nil, err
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
	d, ok, err = r.taskRecord(namespace, id)
	if !ok {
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
		d.Result, err = r.longResult(id)
		if errors.Is(err, errDeleted) {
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
	var d queue.Detail
	err = r.atOneIndex(func(r reader) (err error) { d, ok, err = r.findNow(id); return err })
	return d.View, d.Result, ok, err
}

func (r reader) findNow(id queue.ID) (queue.Detail, bool, error) {
	if v, ok := r.machine.Task(id); ok {
		return queue.Detail{View: v}, true, nil
	}
	raw, err := r.get(keys.Finished(id))
	if raw == nil || err != nil {
		return queue.Detail{}, false, err
	}
	d, err := state.DecodeDetail(raw)
	if err != nil {
		return queue.Detail{}, false, fmt.Errorf("task %s: %w", id, err)
	}
	if d.RemovedAt != 0 && d.RemovedAt <= r.machine.Now() {
		return queue.Detail{}, false, nil
	}
	return d, true, nil
}

func (r reader) attempts(id queue.ID) ([]queue.Attempt, error) {
	var out []queue.Attempt
	var bad error
	err := r.store.Scan(keys.Attempt(id, 0), nil, false, func(_, v []byte) bool {
		var a queue.Attempt
		a, bad = codec.Decode[queue.Attempt](append([]byte(nil), v...))
		if bad != nil {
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
	v, ok, err := r.taskState(namespace, id)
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
		keeps, present = r.machine.HasTaskCheckpoint(id, fence)
		if !keeps {
			value = nil
			return nil
		}
		value, err = r.get(keys.TaskCheckpoint(cmp.Or(r.machine.Continuation(id).BegunBy, id)))
		return err
	})
	return value, present, err
}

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

const (
	// shortVisits limits the finished tasks or runs among which a short id is looked up.
	shortVisits = 200_000
	// shortMatches limits the ids that are returned.
	shortMatches = 5
)

// FindShort returns the ids of tasks or runs with a short id (see queue.ID.IsShort). It looks
// at unfinished ones first, and at finished ones only if none matches, newest first.
func (r *Replica) FindShort(ctx context.Context, namespace, text string, runs bool) (ids []queue.ID, err error) {
	err = r.readInSteps(func(r reader) (err error) { ids, err = r.findShort(ctx, namespace, text, runs); return err })
	return ids, err
}

func (r reader) findShort(ctx context.Context, namespace, text string, runs bool) ([]queue.ID, error) {
	live, finished := keys.Live, keys.Finished
	if runs {
		live, finished = keys.LiveRun, keys.EndedRun
	}
	var ids []queue.ID // the store has the others at all later indexes
	var all bool
	_ = r.atOneIndex(func(r reader) error { ids, all = r.machine.FindShort(namespace, text, runs, shortMatches); return nil })
	if !all {
		stored, err := r.scanShort(ctx, namespace, text, runs, live)
		if err != nil {
			return nil, err
		}
		ids = slices.Compact(slices.SortedFunc(slices.Values(append(ids, stored...)), queue.ID.Compare))
	}
	if len(ids) > 0 {
		return ids, nil
	}
	return r.scanShort(ctx, namespace, text, runs, finished)
}

func (r reader) scanShort(ctx context.Context, namespace, text string, runs bool, key func(queue.ID) []byte) (ids []queue.ID, err error) {
	zero := key(queue.ID{})
	prefix := zero[:len(zero)-len(queue.ID{})]
	seen := 0
	var bad error
	err = r.store.Scan(prefix, nil, true, func(k, _ []byte) bool {
		var id queue.ID
		copy(id[:], k[len(prefix):])
		if id.IsShort(text) {
			var ok bool
			if ok, bad = r.isIn(namespace, id, runs); ok {
				ids = append(ids, id)
			}
		}
		seen++
		return seen < shortVisits && len(ids) < shortMatches && bad == nil && ctx.Err() == nil
	})
	return ids, errors.Join(err, bad, ctx.Err())
}

// isIn reports whether a task or run exists in a namespace.
func (r reader) isIn(namespace string, id queue.ID, run bool) (bool, error) {
	if run {
		v, ok, err := r.findRun(id)
		return ok && v.Namespace == namespace, err
	}
	v, _, ok, err := r.find(id)
	return ok && v.Spec.Namespace == namespace, err
}
