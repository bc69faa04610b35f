package workflow

import (
	"slices"

	"github.com/windrow-dev/windrow/queue"
)

// Run is the progress of a run through its graph. Its driver executes one
// Action after another, creates the tasks, and reports how they ended.
//
// A run can be rebuilt from the states of its tasks and joins (see FinishRestore). It
// continues exactly as before, because the next actions depend only on these
// states and on the order of the nodes.
type Run struct {
	g         *Graph
	nodes     []progress
	ready     readySet
	open      int    // nodes that have not ended
	core      int    // unfinished nodes, except callbacks that wait for all others
	failures  int    // failed nodes that make the run fail
	cause     uint32 // ordinal of the first task that made the run fail, or NoNode
	cancelled bool
	cancel    uint32 // the cancellation has handled all nodes below this one
	broken    bool   // cancelled because it failed before its end
	late      bool   // has missed its deadline
}

// progress is the progress of a node. State 0 means that it waits. In state
// Pending its tasks exist.
type progress struct {
	counts Counts
	cause  uint32 // ordinal of the task that made it fail, or NoNode
	made   uint32 // tasks that exist or have ended, including those that never ran
	left   uint32 // number of made tasks that have not ended
	bad    uint32 // number of made tasks that failed
	clears uint16 // number of times that the node was cleared
	state  queue.State
	queued bool // is in the ready set
}

// Action is the next step of a run.
type Action struct {
	Node  uint32
	Index uint32 // of a Map's item
	// State is the final state of a node that ended without a task. 0 asks the
	// driver to create the node's task.
	State queue.State
	// Cause is the place of the task that caused the state, or NoNode.
	Cause uint32
	// Place is the place of the node's first task.
	Place uint32
}

// NewRun returns a run that starts with the nodes that wait for none.
func NewRun(g *Graph) *Run {
	r := &Run{g: g, nodes: make([]progress, len(g.nodes)), open: len(g.nodes), core: len(g.nodes) - len(g.finals), cause: NoNode}
	for i := range r.nodes {
		p := &r.nodes[i]
		p.cause, p.counts.Total = NoNode, g.nodes[i].ups.n
		if p.counts.Total == 0 || g.prompt && g.nodes[i].rule == Always {
			r.enqueue(uint32(i))
		}
	}
	return r
}

// Graph returns the graph of the run.
func (r *Run) Graph() *Graph { return r.g }

// Pending reports whether the run has steps left. The ready set alone does not
// tell: a node stays in it when it is marked, but not after a restart.
func (r *Run) Pending() bool {
	return slices.ContainsFunc(r.ready, r.hasAction) || r.cancelled && r.cancel < uint32(len(r.nodes))
}

// hasAction reports whether a node can stop waiting, or has tasks left to create.
func (r *Run) hasAction(n uint32) bool {
	p := &r.nodes[n]
	if p.state == 0 {
		return r.evaluate(n) != Wait
	}
	return p.state == queue.Pending && p.made < r.g.nodes[n].size
}

// Next returns the next action, if there is one. If the action ends a node
// without a task, the run already counts it as ended.
func (r *Run) Next() (Action, bool) {
	for len(r.ready) > 0 {
		n := r.ready[0]
		if s, ok := r.at(n); ok {
			return s, true
		}
	}
	return Action{}, false
}

// at returns the next action for the first node of the ready set.
func (r *Run) at(n uint32) (Action, bool) {
	p, x := &r.nodes[n], &r.g.nodes[n]
	if p.state == queue.Pending && p.made < x.size {
		return r.make(n), true
	}
	r.dequeue()
	if p.state != 0 {
		return Action{}, false
	}
	switch r.evaluate(n) {
	case Wait:
		return Action{}, false
	case Skip:
		return r.endWithout(n, queue.Skipped, NoNode), true
	case Fail:
		return r.endWithout(n, queue.UpstreamFailed, p.cause), true
	case Go:
	}
	if x.size == 0 { // a join, or a map without items
		return r.end(n, r.joined(n), p.cause), true
	}
	p.state, p.cause = queue.Pending, NoNode
	r.enqueue(n)
	return r.make(n), true
}

// endWithout ends a node that has not run. For a single task, the task counts
// as made.
func (r *Run) endWithout(n uint32, state queue.State, cause uint32) Action {
	if r.g.nodes[n].kind == Task {
		r.nodes[n].made = 1
	}
	return r.end(n, state, cause)
}

// joined returns the final state of a join whose rule is fulfilled.
func (r *Run) joined(n uint32) queue.State {
	p, x := &r.nodes[n], &r.g.nodes[n]
	if !x.whole || p.counts.Failed+p.counts.UpstreamFailed == 0 {
		return queue.Success
	}
	if own, _ := r.g.At(p.cause); own >= x.first && own != NoNode {
		return queue.Failure
	}
	return queue.UpstreamFailed
}

func (r *Run) make(n uint32) Action {
	p := &r.nodes[n]
	s := Action{Node: n, Index: p.made, Cause: NoNode, Place: r.place(n) + p.made}
	p.made++
	p.left++
	return s
}

// place returns the place of a node's first task.
func (r *Run) place(n uint32) uint32 {
	return uint32(r.nodes[n].clears)<<clearShift | r.g.nodes[n].base
}

// Place returns the current place of a node's first task.
func (r *Run) Place(n uint32) uint32 { return r.place(n) }

// sooner returns the task that comes first in the graph. For two tasks of the
// same node it returns the newer one.
func sooner(a, b uint32) uint32 {
	switch x, y := a&ordinalOf, b&ordinalOf; {
	case x == y:
		return max(a, b)
	case y < x:
		return b
	}
	return a
}

// blame returns the better of two causes. It prefers a failed task to a revoked one.
func (r *Run) blame(a, b uint32) uint32 {
	if a != NoNode && b != NoNode {
		if x, y := r.revoked(a), r.revoked(b); x && !y {
			return b
		} else if y && !x {
			return a
		}
	}
	return sooner(a, b)
}

// revoked reports whether the task at a place was revoked. It returns false for
// tasks of a cleared node, because their final states are no longer known.
func (r *Run) revoked(place uint32) bool {
	n, _ := r.g.At(place)
	return n != NoNode && r.g.nodes[n].kind == Task && r.nodes[n].state == queue.Revoked && r.place(n) == place
}

// Ended records the final state of a task, given by its place. If it was the
// node's last task, the node ends and its action is returned. Tasks from before
// a clear of the node are ignored.
func (r *Run) Ended(place uint32, state queue.State) (Action, bool) {
	n, _ := r.g.At(place)
	if n == NoNode || r.nodes[n].state.Final() || place>>clearShift != uint32(r.nodes[n].clears) {
		return Action{}, false
	}
	p := &r.nodes[n]
	p.left--
	if failed(state) {
		p.bad++
		p.cause = sooner(p.cause, place)
	}
	if s := r.whole(n, state); s != 0 {
		return r.end(n, s, p.cause), true
	}
	return Action{}, false
}

// whole returns the final state of a node with tasks, or 0 if it has not ended.
// last is the final state of the task that ended last.
func (r *Run) whole(n uint32, last queue.State) queue.State {
	p, x := &r.nodes[n], &r.g.nodes[n]
	switch {
	case p.left > 0 || p.made < x.size && !r.cancelled:
		return 0
	case x.kind == Task:
		return last
	case p.made < x.size:
		return queue.Revoked
	case p.bad > 0:
		return queue.Failure
	}
	return queue.Success
}

func failed(s queue.State) bool {
	return s == queue.Failure || s == queue.Revoked || s == queue.UpstreamFailed
}

// end ends a node and updates its downstream nodes.
func (r *Run) end(n uint32, state queue.State, cause uint32) Action {
	p := &r.nodes[n]
	p.state, p.cause = state, cause
	r.open--
	if failed(state) && r.g.nodes[n].failsRun {
		r.failures++
		r.cause = r.blame(r.cause, cause)
	}
	for _, d := range r.g.downsOf(n) {
		q := &r.nodes[d]
		q.counts.add(state, 1)
		if q.state == 0 {
			if failed(state) {
				q.cause = r.blame(q.cause, cause)
			}
			r.enqueue(d)
		}
	}
	for _, d := range r.g.guarded[n] {
		r.markWaiting(d)
	}
	if r.g.nodes[n].rule < RunSucceeded {
		r.coreEnded()
	}
	return Action{Node: n, State: state, Cause: cause, Place: r.place(n)}
}

// add counts n upstream nodes with a final state. With n = ^0 it uncounts one.
func (c *Counts) add(s queue.State, n uint32) {
	switch s {
	case queue.Success:
		c.Success += n
	case queue.Skipped:
		c.Skipped += n
	case queue.UpstreamFailed:
		c.UpstreamFailed += n
	case queue.Removed:
		c.Removed += n
	default:
		c.Failed += n
	}
}

// Cancel prevents further nodes from starting. NextCancelled then revokes the
// waiting ones step by step.
func (r *Run) Cancel() { r.CancelFrom(0) }

// CancelFrom continues a cancellation at the given place after a restart.
func (r *Run) CancelFrom(place uint32) {
	r.ready = nil // the queued marks of its nodes are no longer used
	r.cancelled, r.cancel = true, place
}

// CancelPlace returns the progress of a cancellation: all nodes below it have
// been handled.
func (r *Run) CancelPlace() uint32 { return r.cancel }

// Cancelled reports whether Cancel was called.
func (r *Run) Cancelled() bool { return r.cancelled }

// NextCancelled returns the next step of a cancellation. A waiting node has
// ended as revoked. For a node with tasks, State is 0 and the driver must
// revoke them.
//
// After most nodes that need nothing, it returns a step without a node
// (NoNode). This bounds the work of one step.
func (r *Run) NextCancelled(limit int) (Action, bool) {
	for end := r.cancel + uint32(limit); r.cancel < uint32(len(r.nodes)); {
		if r.cancel == end {
			return Action{Node: NoNode, Cause: NoNode}, true
		}
		n := r.cancel
		r.cancel++
		p := &r.nodes[n]
		switch {
		case p.state.Final():
		case r.g.nodes[n].stays():
			p.queued = false // refers to the old ready set, which is gone
			if p.state == 0 || p.made < r.g.nodes[n].size {
				r.enqueue(n)
			}
		case p.left > 0:
			return Action{Node: n, Cause: NoNode}, true
		case r.g.nodes[n].kind == Task:
			p.bad = 1
			return r.endWithout(n, queue.Revoked, r.place(n)), true
		default: // waiting, or a map that was stopped between two items
			return r.end(n, queue.Revoked, p.cause), true
		}
	}
	return Action{}, false
}

// Done reports whether all nodes have ended.
func (r *Run) Done() bool { return r.open == 0 }

// Open returns the number of nodes that have not ended.
func (r *Run) Open() int { return r.open }

// Outcome returns the final state of a run whose nodes have ended, and the task
// that made it fail.
func (r *Run) Outcome() (queue.State, uint32) {
	switch {
	case r.broken:
		return queue.Failure, r.cause
	case r.cancelled:
		return queue.Revoked, r.cause
	case r.failures > 0:
		return queue.Failure, r.cause
	}
	return queue.Success, NoNode
}

// State returns a node's state, or 0 while it waits. made is the number of its
// tasks that exist or have ended. cause is the task that made it fail, or
// NoNode.
func (r *Run) State(n uint32) (state queue.State, made, cause uint32) {
	p := &r.nodes[n]
	return p.state, p.made, p.cause
}

// Cause returns the task that made an ended node fail, or NoNode.
func (r *Run) Cause(n uint32) uint32 { return r.nodes[n].cause }

// RestoreTask restores a task of a run after a restart. A state that is not
// final means that the task still exists. cause is used for tasks that ended
// without running. Tasks from before a clear of their node are ignored.
func (r *Run) RestoreTask(place uint32, state queue.State, cause uint32) {
	n, index := r.g.At(place)
	if n == NoNode || place>>clearShift != uint32(r.nodes[n].clears) {
		return
	}
	p := &r.nodes[n]
	p.made = max(p.made, index+1) // tasks are created in order
	switch {
	case !state.Final():
		p.left++
	case state == queue.UpstreamFailed || state == queue.Skipped && r.g.nodes[n].kind == Task:
		p.cause = cause
	case failed(state):
		p.bad++
		p.cause = sooner(p.cause, place)
	}
	p.state = queue.Pending
	if state.Final() && r.g.nodes[n].kind == Task {
		p.state = state
	}
}

// RestoreNode restores an ended join or map, after its tasks.
func (r *Run) RestoreNode(n uint32, state queue.State, cause uint32) {
	if n < uint32(len(r.nodes)) {
		r.nodes[n].state, r.nodes[n].cause = state, cause
	}
}

// FinishRestore completes the restoring. The run is then in the same state as before
// the restart.
func (r *Run) FinishRestore(cancelled bool) {
	r.cancelled = cancelled
	for i := range r.nodes {
		n, p := uint32(i), &r.nodes[i]
		state := p.state
		if state == queue.Pending {
			if p.made < r.g.nodes[n].size {
				r.enqueue(n)
			} else {
				state = r.whole(n, 0)
			}
		}
		if state.Final() {
			r.end(n, state, p.cause)
		}
	}
	r.forgetIdle()
}

// forgetIdle removes nodes that have nothing to do from the ready set. The run
// had evaluated them before the restart.
func (r *Run) forgetIdle() {
	var ready readySet // ascending, which makes it a valid heap
	for i := range r.nodes {
		p, x := &r.nodes[i], &r.g.nodes[i]
		if !p.queued {
			continue
		}
		p.queued = (!r.cancelled || x.stays()) && r.hasAction(uint32(i)) // a cancelled run starts nothing new
		if p.queued {
			ready = append(ready, uint32(i))
		}
	}
	r.ready = ready
}
