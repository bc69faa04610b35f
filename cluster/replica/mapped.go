package replica

import (
	"encoding/binary"
	"errors"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Succeeded reports for each task of a map's run whether it succeeded. It
// returns nil if the run was deleted.
func (r *Replica) Succeeded(run queue.ID) (ok []bool, err error) {
	states, err := r.FinalStates(run)
	for _, s := range states {
		ok = append(ok, s == queue.Success)
	}
	return ok, err
}

// FinalStates returns the state of each task of a map's run, or 0 if it is unfinished. It returns nil if the run was deleted.
func (r *Replica) FinalStates(run queue.ID) (states []queue.State, err error) {
	err = r.readInSteps(func(r reader) (err error) { states, err = finalStates(r, run); return err })
	return states, err
}

func finalStates(r reader, run queue.ID) ([]queue.State, error) {
	prefix := keys.Finished(run)
	prefix = prefix[:len(prefix)-4] // the common prefix of all its tasks
	var v workflow.View
	var known bool
	var dead []queue.ID
	tasks, done, err := r.openScans(func(r reader) (err error) {
		dead = r.machine.DeadOfRun(run)
		v, known, err = r.findRun(run)
		return err
	}, store.Range{Prefix: prefix})
	defer done()
	if err != nil || !known {
		return nil, err
	}
	states := make([]queue.State, v.Tasks)
	for _, id := range dead {
		states[id.Ordinal()-1] = queue.Failure
	}
	var bad error
	err = tasks[0].Each(func(key, raw []byte) bool {
		var t queue.View
		t, _, bad = state.DecodeTask(raw)
		if bad != nil {
			return false
		}
		if at := binary.BigEndian.Uint32(key[len(key)-4:]) - 1; at < uint32(len(states)) {
			states[at] = t.State
		}
		return true
	})
	return states, errors.Join(err, bad)
}

// MapItems returns the arguments of each task of a map's run, or nil if the run was deleted. The caller must not change them.
func (r *Replica) MapItems(run queue.ID) (items [][]byte, err error) {
	err = r.readInSteps(func(r reader) error {
		items = nil
		g, err := r.graph(run)
		for err == nil {
			n, list, at, ok := g.ItemPart(0, uint32(len(items)))
			if !ok {
				break
			}
			var part *command.GraphPart
			if part, err = r.part(g.Plan, n); err == nil {
				items = append(items, part.Items[list].Values[at:]...)
			}
		}
		return err
	})
	if errors.Is(err, errNoRun) {
		return nil, nil
	}
	return items, err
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
	if err != nil {
		return false, err
	}
	isMap := v.Spec.IsNode() && v.Spec.Task == "map"
	endedWithoutStart := v.StartedAt == 0 && (v.State == queue.Success || v.State == queue.Failure)
	if !isMap || !endedWithoutStart {
		return false, nil
	}
	raw, err := r.get(keys.DecisionState(id))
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
