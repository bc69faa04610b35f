package decide

import (
	"cmp"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

const (
	// maxItemsRead limits the items among which the error of a map looks for a failed one.
	maxItemsRead = 100
	// maxQuoted limits the message that the error of a map or loop quotes, in bytes.
	maxQuoted = 2 << 10
)

// itemError returns the error of a map. It names the first failed item, or else the first that did not succeed.
func (q *evaluation) itemError(items []item, failures []int) (first *queue.Error, err error) {
	for _, i := range failures[:min(len(failures), maxItemsRead)] {
		x := &items[i]
		what, s, e := "run "+x.child.ID.String(), queue.Failure, x.child.Error
		if !x.task.IsZero() {
			if what, s, e, err = q.Lookup.Item(x.task); err != nil {
				return nil, err
			}
		} else if x.child.State != workflow.Failed {
			s = queue.Revoked
		}
		switch {
		case s == queue.Failure && e != nil && len(failures) == 1:
			return withTrace(queue.NewError(queue.ErrDependency, "item_failed", i, what, e.Clip(maxQuoted)), e), nil
		case s == queue.Failure && e != nil:
			return withTrace(queue.NewError(queue.ErrDependency, "items_failed", len(failures), len(items), i, what, e.Clip(maxQuoted)), e), nil
		case first == nil: // without the reason, because no failure of a task stands for it
			e = cmp.Or(e, &queue.Error{Type: queue.ErrRevoked}).Clip(maxQuoted)
			first = &queue.Error{Type: queue.ErrDependency, Message: queue.NewReason("items_failed", len(failures), len(items), i, what, e).String()}
		}
	}
	return first, nil
}

// withTrace adds the exit code and the trace of a task's error to that of its node.
func withTrace(node, task *queue.Error) *queue.Error {
	node.ExitCode, node.Trace = task.ExitCode, task.Trace
	return node
}
