package retry

import (
	"errors"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
)

// This file decides which items of a cleared map run again.

// MaxItems limits the items of a map that one request can name. Each cleared
// node stores them until it runs again.
const MaxItems = 1000

// checkItems checks the items that a request names for the step n.
func (r *Retrier) checkItems(v *workflow.RunProgress, n uint32, options *wire.Clear) error {
	switch count := len(options.Items); {
	case count == 0:
		return nil
	case options.AllItems:
		return fieldError("all_items", "cannot be used together with items")
	case options.Past || options.Future:
		return fieldError("items", "other runs have other items at these positions: leave out past and future")
	case count > MaxItems:
		return fieldError("items", fmt.Sprintf("has %d entries; the limit is %d: leave it out to repeat all that failed, or use all_items", count, MaxItems))
	}
	if err := checkIsMap(r.submitter, v, n); err != nil {
		return err
	}
	return checkHasItem(r.state, v, n, slices.Max(options.Items))
}

// checkIsMap returns an error if the request names items of a node that is not a
// map.
func checkIsMap(s *submit.Submitter, v *workflow.RunProgress, n uint32) error {
	d, err := s.FindWorkflow(v.Namespace, v.Workflow, v.Version)
	if err != nil {
		return err
	}
	doc, err := submit.ReadWorkflow(&d)
	if err != nil {
		return err
	}
	def, err := doc.Read()
	if err != nil {
		return err
	}
	for i := range def.Tasks {
		if x := &def.Tasks[i]; x.Name == v.Nodes[n].Name && x.Map == nil {
			return fieldError("items", "only for map steps; "+x.Name+" is not one")
		}
	}
	return nil
}

// checkHasItem returns an error if a map has no item with this index. If its items are not tasks, the leader checks the index later.
func checkHasItem(state State, v *workflow.RunProgress, n, item uint32) error {
	items, err := state.ItemTasks(v.Namespace, v.Task(n))
	if len(items) > 0 && int(item) >= len(items) {
		return fieldError("items", fmt.Sprintf("there is no item %d: use 0 to %d", item, len(items)-1))
	}
	return err
}

// ItemStates returns the final state of each item, or 0. After a repair, the items are tasks of several runs.
func ItemStates(runs Graphs, ids []queue.ID) (states []queue.State, err error) {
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

// repeatedItems counts the items that run again in each of the maps among some nodes.
func repeatedItems(state State, v *workflow.RunProgress, nodes []uint32, repeat *dag.Repeat) (map[string]int, error) {
	counts := map[string]int{}
	for _, n := range nodes {
		ids, unread := state.ItemTasks(v.Namespace, v.Task(n))
		states, err := ItemStates(state, ids)
		if err = errors.Join(unread, err); err != nil {
			return nil, err
		}
		failedOnly, named := repeat.Of(v.Nodes[n].Name)
		if len(named) > 0 {
			counts[v.Nodes[n].Name] = len(slices.Compact(slices.Sorted(slices.Values(named))))
		} else if len(ids) > 0 {
			counts[v.Nodes[n].Name] = len(slices.DeleteFunc(states, func(s queue.State) bool { return failedOnly && s == queue.Success }))
		}
	}
	return counts, nil
}

// repeat returns the items of cleared maps that run again, or nil for all. If the request names a node and repairs
// a failure, items that have succeeded with the same arguments do not run again. The exceptions are a successful map
// that it names, and the other maps of a run that shares files, because arguments are not their whole input.
func (c *clearing) repeat(v *workflow.RunProgress, sharesFiles bool) *dag.Repeat {
	switch {
	case c.options.AllItems:
		return nil
	case c.options.FailedOnly && len(c.options.Items) == 0:
		return &dag.Repeat{FailedOnly: true}
	case c.named == "":
		return nil
	}
	r := &dag.Repeat{Node: c.named, Items: c.options.Items}
	for _, n := range c.nodes {
		if x := &v.Nodes[n]; hasFailed(x.State) {
			r.Others = !sharesFiles
			r.FailedOnly = r.FailedOnly || x.Name == c.named && len(r.Items) == 0
		}
	}
	if !r.Others && !r.FailedOnly && len(r.Items) == 0 {
		return nil
	}
	return r
}

// checkChildRuns refuses a repair that would replace a failed child run by a new one, if that repeats successful items of its maps.
func checkChildRuns(state State, v *workflow.RunProgress, nodes []uint32, repeat *dag.Repeat) error {
	for _, n := range nodes {
		if keeps, _ := repeat.Of(v.Nodes[n].Name); !keeps || v.Nodes[n].State == queue.Success {
			continue
		}
		_, children, err := state.DecisionState(v.Task(n))
		if err != nil {
			return err
		}
		for _, id := range children {
			child, found, err := state.Run(v.Namespace, id)
			if err != nil {
				return err
			}
			childFailed := found && child.State.Final() && child.State != workflow.Success
			if !childFailed {
				continue
			}
			wouldRepeat, err := hasSuccessfulItems(state, v.Namespace, id)
			if err != nil {
				return err
			}
			if wouldRepeat {
				return refusal.New(wire.CodeConflict, "step %s would repeat the successful items of its child run: use `windrow run retry %s` first, "+
					"and retry this run after that one has succeeded. To repeat all items, use `windrow run retry %s %[1]s --all-items`", v.Nodes[n].Name, id, v.ID)
			}
		}
	}
	return nil
}

// hasSuccessfulItems reports whether an item of a map has succeeded in a workflow run, or in the runs below it.
func hasSuccessfulItems(state State, namespace string, run queue.ID) (bool, error) {
	for runs := []queue.ID{run}; len(runs) > 0; runs = runs[1:] {
		v, _, err := state.RunProgress(namespace, runs[0]) // other kinds of runs have no nodes
		if err != nil {
			return false, err
		}
		for n := range uint32(len(v.Nodes)) {
			task, _, unread := state.TaskState(namespace, v.Task(n))
			_, children, err := state.DecisionState(v.Task(n))
			if err = errors.Join(unread, err); err != nil {
				return false, err
			}
			if task.Spec.IsNode() && task.Spec.Task == "map" {
				if found, err := anyItemSucceeded(state, namespace, children); found || err != nil {
					return found, err
				}
			}
			runs = append(runs, children...)
		}
	}
	return false, nil
}

// anyItemSucceeded looks at the runs that a map has started: either one run with a task for each item, or a workflow
// run for each item.
func anyItemSucceeded(state State, namespace string, runs []queue.ID) (bool, error) {
	for _, id := range runs {
		run, _, err := state.Run(namespace, id)
		if err != nil {
			return false, err
		}
		if run.State == workflow.Success {
			return true, nil
		}
		if run.Kind != command.KindItems {
			continue
		}
		items, err := state.FinalStates(id)
		if err != nil {
			return false, err
		}
		if slices.Contains(items, queue.Success) {
			return true, nil
		}
	}
	return false, nil
}
