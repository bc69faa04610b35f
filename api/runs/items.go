package runs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/cluster/retry"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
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
	states, err := retry.ItemStates(b, ids)
	if err != nil {
		return nil, err
	}
	out := &wire.MapItems{Total: len(ids), First: []wire.MapItem{}}
	order := make([]int, len(ids))
	for i, s := range states {
		order[i] = i
		if s == queue.Success {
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

// codeOfSteps returns the code that the steps of a run and their items have run or will run, as "MODULE@VERSION".
func codeOfSteps(b Backend, v *workflow.View, nodes []workflow.NodeView) ([]string, error) {
	code := slices.Clone(v.Modules)
	add := func(s *queue.Spec) {
		if s.Module != queue.Builtin && s.Version > 0 {
			code = append(code, fmt.Sprintf("%s@%d", s.Module, s.Version))
		}
	}
	for i := range nodes {
		if t := &nodes[i].Task; t.Spec.IsNode() {
			_, runs, err := b.DecisionState(t.ID)
			for k := 0; err == nil && k < min(len(runs), maxItems); k++ {
				var first queue.View // the items of one run have the same code
				first, _, err = b.TaskState(v.Namespace, runs[k].Plus(1))
				add(&first.Spec)
			}
			if err != nil {
				return nil, err
			}
		} else if t.Attempt > 0 {
			add(&t.Spec)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(code))), nil
}
