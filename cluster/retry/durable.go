package retry

import (
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// Clearing a step calls its tasks from their first line. This file finds those that have failed after a wait or a commit,
// so that a repair does not repeat their work without consent.

// checkDurableSteps refuses to repair a step that contains such a task. It does not check steps that would run again even
// if they had succeeded, such as those downstream of the named step: the request has already asked to repeat their work.
func checkDurableSteps(state State, v *workflow.RunProgress, c *clearing) error {
	if c.chosen || c.options.AllItems || len(c.options.Items) > 0 {
		return nil
	}
	for _, n := range c.nodes {
		step := &v.Nodes[n]
		isRepair := hasFailed(step.State) && (c.options.FailedOnly || step.Name == c.named)
		if !isRepair {
			continue
		}
		durable, err := findDurable(state, v.Namespace, v.Task(n))
		if err != nil {
			return err
		}
		if durable != nil {
			return refusal.New(wire.CodeConflict, "step %s would repeat the work of task %s, which has already waited or committed: "+
				"retry that task first, and choose where it continues. `windrow task retry %[2]s` explains the choice", step.Name, durable.ID)
		}
	}
	return nil
}

// durableSiblings caches the result of findDurable by step, because thousands of failed items can share one step.
type durableSiblings map[queue.ID]*queue.View

// addTo sets f.durable if the step of the failure would also repeat another task that has waited or committed.
func (s durableSiblings) addTo(f *failure, state State, namespace string) (err error) {
	if f.step.IsZero() || f.durable != nil {
		return nil
	}
	if _, known := s[f.step]; !known {
		s[f.step], err = findDurable(state, namespace, f.step)
	}
	f.durable = s[f.step]
	return err
}

// findDurable returns a task that has failed after a wait or a commit and has not been retried, or nil. It looks at the
// task of a step that has ended, and into maps, loops and child workflows.
func findDurable(state State, namespace string, step queue.ID) (*queue.View, error) {
	for ids := []queue.ID{step}; len(ids) > 0; ids = ids[1:] {
		task, found, err := state.TaskState(namespace, ids[0])
		switch {
		case err != nil:
			return nil, err
		case !found || !task.State.Final() || !task.RetriedAs.IsZero():
			continue
		case task.ResumePoint != nil:
			return &task, nil
		case task.Spec.IsNode():
			parts, err := failedParts(state, namespace, task.ID)
			if err != nil {
				return nil, err
			}
			ids = append(ids, parts...)
		}
	}
	return nil, nil
}

// failedParts returns the failed items of a map, or the failed tasks of the runs that another node has started.
func failedParts(state State, namespace string, node queue.ID) ([]queue.ID, error) {
	items, err := state.ItemTasks(namespace, node)
	if err != nil {
		return nil, err
	}
	if len(items) > 0 {
		states, err := ItemStates(state, items)
		return failedAmong(states, func(i uint32) queue.ID { return items[i] }), err
	}
	_, runs, err := state.DecisionState(node)
	if err != nil {
		return nil, err
	}
	var failed []queue.ID
	for _, run := range runs {
		tasks, err := failedTasksOf(state, namespace, run)
		if err != nil {
			return nil, err
		}
		failed = append(failed, tasks...)
	}
	return failed, nil
}

// failedTasksOf returns the failed tasks of a child run. A repair does not replace a child workflow that is still running
// or has succeeded, so their tasks are left out.
func failedTasksOf(state State, namespace string, run queue.ID) ([]queue.ID, error) {
	v, isWorkflow, err := state.RunProgress(namespace, run)
	if err != nil {
		return nil, err
	}
	if !isWorkflow {
		states, err := state.FinalStates(run)
		return failedAmong(states, func(i uint32) queue.ID { return run.Plus(i + 1) }), err
	}
	if !v.State.Final() || v.State == workflow.Success {
		return nil, nil
	}
	states := make([]queue.State, len(v.Nodes))
	for n := range v.Nodes {
		states[n] = v.Nodes[n].State
	}
	return failedAmong(states, v.Task), nil
}

func failedAmong(states []queue.State, taskAt func(uint32) queue.ID) (failed []queue.ID) {
	for i, state := range states {
		if hasFailed(state) {
			failed = append(failed, taskAt(uint32(i)))
		}
	}
	return failed
}
