package runs

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// maxItems limits the items that the response for a map lists.
const maxItems = 100

// itemsOf returns the items of a map, or nil for other nodes.
func itemsOf(b Backend, rows *tasks.Handlers, namespace string, node *queue.View) (*wire.MapItems, error) {
	if !node.Spec.IsNode() {
		return nil, nil
	}
	ids, err := b.ItemTasks(namespace, node.ID)
	if err != nil || len(ids) == 0 {
		return nil, err
	}
	states, err := statesOf(b, ids)
	if err != nil {
		return nil, err
	}
	out := &wire.MapItems{Total: len(ids), First: []wire.MapItem{}}
	order := make([]int, len(ids))
	for i, s := range states {
		if order[i] = i; s == queue.Success {
			out.Succeeded++
		} else if s == queue.Failure {
			out.Failed++
		}
	}
	rank := map[queue.State]int{queue.Failure: -1, queue.Success: 1}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(rank[states[a]], rank[states[b]]) })
	for _, i := range order[:min(len(order), maxItems)] {
		v, ok, err := b.TaskState(namespace, ids[i])
		if err != nil {
			return nil, err
		}
		if !ok {
			continue // deleted in the meantime
		}
		if v.Error != nil {
			v.Error = v.Error.Clip(queue.MaxFailureText)
		}
		item := wire.MapItem{Index: i}
		if err := json.Unmarshal(rows.AppendRow(nil, &v), &item.Task); err != nil {
			return nil, err
		}
		out.First = append(out.First, item)
	}
	return out, nil
}

// statesOf returns the final state of each item, or 0. After a repair, the items are tasks of several runs.
func statesOf(runs GraphReader, ids []queue.ID) (states []queue.State, err error) {
	states = make([]queue.State, len(ids))
	byRun := map[queue.ID][]queue.State{}
	for i, id := range ids {
		ofRun, known := byRun[id.Run()]
		if !known {
			if ofRun, err = runs.FinalStates(id.Run()); err != nil {
				return nil, err
			}
			byRun[id.Run()] = ofRun
		}
		if at := int(id.Ordinal()) - 1; at < len(ofRun) {
			states[i] = ofRun[at]
		}
	}
	return states, nil
}
