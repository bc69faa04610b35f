package replica

import (
	"encoding/binary"
	"errors"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Succeeded reports for each task of a map's run whether it succeeded. It
// returns nil if the run was deleted.
func (r *Replica) Succeeded(run queue.ID) (ok []bool, err error) {
	err = r.readInSteps(func(r reader) (err error) { ok, err = r.succeeded(run); return err })
	return ok, err
}

func (r reader) succeeded(run queue.ID) ([]bool, error) {
	prefix := keys.Finished(r.opt.Shard, run)
	prefix = prefix[:len(prefix)-4] // the common prefix of all its tasks
	var v workflow.View
	var known bool
	tasks, done, err := r.openScans(func(r reader) (err error) { v, known, err = r.findRun(run); return err }, store.Range{Prefix: prefix})
	defer done()
	if err != nil || !known {
		return nil, err
	}
	ok := make([]bool, v.Tasks)
	var bad error
	err = tasks[0].Each(func(key, raw []byte) bool {
		var t queue.View
		if t, _, bad = state.DecodeTask(raw); bad != nil {
			return false
		}
		if at := binary.BigEndian.Uint32(key[len(key)-4:]) - 1; at < uint32(len(ok)) {
			ok[at] = t.State == queue.Success
		}
		return true
	})
	return ok, errors.Join(err, bad)
}

// resultTask returns the task that has the result of a finished node. This is its
// current task, except that a marked map keeps the result from before the mark.
func (r reader) resultTask(run queue.ID, g state.RunGraph, node uint32) (queue.ID, error) {
	base, _ := g.Ordinals(node)
	for clears := g.Clears[node]; ; clears-- {
		id := run.Plus(workflow.PlaceOf(base, clears) + 1)
		if clears == 0 {
			return id, nil
		}
		if marked, err := r.isMarkedMap(id); err != nil || !marked {
			return id, err
		}
	}
}

// isMarkedMap reports whether a mark has put a task in the place of a map's
// earlier one. A map that was marked while it waited has no decision state.
func (r reader) isMarkedMap(id queue.ID) (bool, error) {
	v, _, _, err := r.find(id)
	if err != nil || !v.Spec.IsNode() || v.Spec.Task != "map" || v.StartedAt != 0 || v.State != queue.Success && v.State != queue.Failure {
		return false, err
	}
	raw, err := r.get(keys.DecisionState(r.opt.Shard, id))
	if raw == nil || err != nil {
		return false, err
	}
	_, runs, err := state.DecodeResume(raw)
	return len(runs) == 0, err
}

// ListOf returns the list of the results of some tasks. A zero id becomes null.
func (r *Replica) ListOf(tasks []queue.ID) (result workflow.Result, err error) {
	err = r.assemble(func(r assembler) error {
		v, err := r.put(queue.MaxInline, each(len(tasks)+1, func(i int) ([]value, error) {
			comma := ","
			switch i {
			case 0:
				comma = "["
			case len(tasks):
				return []value{inline("]")}, nil
			}
			if tasks[i].IsZero() {
				return []value{inline(comma + "null")}, nil
			}
			v, err := r.resultOf(tasks[i])
			return []value{inline(comma), v}, err
		}))
		result, err = asResult(v, err)
		return err
	})
	return result, err
}
