package replica

import (
	"errors"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Approvals returns the nodes that wait for an answer, the oldest first.
func (r *Replica) Approvals(namespace string, limit int) (list []workflow.Approval, err error) {
	err = r.read(func(r reader) (err error) {
		list = nil
		for _, v := range r.machine.Approvals(namespace, limit) {
			a := workflow.Approval{Since: v.Since, Until: v.Until}
			if a.NodeName, _, err = r.nodeOf(v.Task); err != nil {
				return err
			}
			if a.Request, _, err = r.decisionState(v.Task); err != nil {
				return err
			}
			list = append(list, a)
		}
		return nil
	})
	return list, err
}

// NodeOf returns the node of a workflow run to which a task belongs. For an item of a map,
// that is the map. It returns false for a task that belongs to no workflow run.
func (r *Replica) NodeOf(task queue.ID) (name workflow.NodeName, ok bool, err error) {
	err = r.read(func(r reader) (err error) { name, ok, err = r.nodeOf(task); return err })
	return name, ok, err
}

func (r reader) nodeOf(task queue.ID) (name workflow.NodeName, ok bool, err error) {
	for range deepest {
		run, known, err := r.findRun(task.Run())
		if err != nil || !known {
			return name, ok, err
		}
		if run.Workflow != "" {
			g, err := r.graph(run.ID)
			if errors.Is(err, errNoRun) {
				return name, ok, nil
			}
			if err != nil {
				return name, ok, err
			}
			node, _ := g.At(task.Ordinal() - 1)
			if node == workflow.NoNode {
				return name, ok, nil
			}
			n, err := r.node(&g, node)
			if err != nil {
				return name, ok, err
			}
			name, ok = workflow.NodeName{Run: run.ID, Workflow: run.Workflow, Node: n.Name, LogicalDate: run.LogicalDate}, true
		}
		if run.Parent.IsZero() {
			return name, ok, nil
		}
		task = run.Parent
	}
	return name, ok, nil
}
