package replica

import (
	"fmt"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// explain adds the name of the responsible node to the error of a task that did
// not run. The state machine knows only the id of that node's task. If the name
// is not known, the error stays as it is.
func (r reader) explain(v *queue.View) {
	if v.Error == nil || v.Cause.IsZero() || v.Cause == v.ID || v.Run.IsZero() {
		return
	}
	var text string
	switch v.State {
	case queue.UpstreamFailed:
		text = "not run because %s did not succeed (task %s)"
	case queue.Skipped:
		text = "not chosen by %s (task %s)"
	default:
		return
	}
	name, err := r.nodeName(v.Cause)
	if err != nil {
		return
	}
	e := *v.Error
	e.Message = fmt.Sprintf(text, name, v.Cause)
	v.Error = &e
}

// nodeName describes the node of a task. For a map it includes the item's
// index.
func (r reader) nodeName(task queue.ID) (string, error) {
	g, err := r.graph(task.Run())
	if err != nil {
		return "", err
	}
	node, index := g.At(task.Ordinal() - 1)
	if node == workflow.NoNode {
		return "", errNoRun
	}
	n, err := r.node(&g, node)
	if err != nil {
		return "", err
	}
	if n.Kind == workflow.Map {
		return fmt.Sprintf("item %d of node %s", index, n.Name), nil
	}
	return "node " + n.Name, nil
}
