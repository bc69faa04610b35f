package workflow

import "github.com/windrow-dev/windrow/queue"

// Cancel prevents further nodes from starting. NextCancelled then revokes the
// waiting ones step by step.
func (r *Run) Cancel() { r.CancelFrom(0) }

// CancelFrom continues a cancellation at the given place after a restart.
func (r *Run) CancelFrom(place uint32) {
	r.ready = nil // the queued marks of its nodes are no longer used
	r.cancelled = true
	r.cancelCursor = place
}

// CancelPlace returns the progress of a cancellation: all nodes below it have
// been handled.
func (r *Run) CancelPlace() uint32 { return r.cancelCursor }

// Cancelled reports whether Cancel was called.
func (r *Run) Cancelled() bool { return r.cancelled }

// NextCancelled returns the next step of a cancellation. A waiting node has
// ended as revoked. For a node with tasks, State is 0 and the driver must
// revoke them.
//
// After limit nodes that need nothing, it returns a step without a node
// (NoNode). This bounds the work of one step.
func (r *Run) NextCancelled(limit int) (Action, bool) {
	for end := r.cancelCursor + uint32(limit); r.cancelCursor < uint32(len(r.nodes)); {
		if r.cancelCursor == end {
			return Action{Node: NoNode, Cause: NoNode}, true
		}
		n := r.cancelCursor
		r.cancelCursor++
		p := &r.nodes[n]
		switch {
		case p.state.Final():
		case r.g.nodes[n].stays():
			p.queued = false // refers to the old ready set, which is gone
			if p.state == nodeWaiting || p.created < r.g.nodes[n].size {
				r.enqueue(n)
			}
		case p.unfinished > 0:
			return Action{Node: n, Cause: NoNode}, true
		case r.g.nodes[n].kind == Task:
			p.failed = 1
			return r.endWithout(n, queue.Revoked, r.place(n)), true
		default: // waiting, or a map that was stopped between two items
			return r.end(n, queue.Revoked, p.cause), true
		}
	}
	return Action{}, false
}
