package workflow

import (
	"slices"

	"github.com/windrow-dev/windrow/queue"
)

// Run is the progress of a run through its graph. Its driver executes one
// Action after another, creates the tasks, and reports how they ended. For the
// graph a → b:
//
//	Next()             create the task of a
//	Next()             nothing to do
//	Ended(a, Failure)  a has ended, which adds b to the ready set
//	Next()             b has ended as UpstreamFailed, caused by a
//
// A place identifies a task within its run. The low bits are the task's ordinal
// in the graph. The high bits count how often its node was cleared to run again.
//
// Invariant: until the run is cancelled, every node that has an action is in the
// ready set. The set can also hold nodes that turn out to have none.
//
// A run can be rebuilt from the states of its tasks and joins (see FinishRestore). It
// continues exactly as before, because the next actions depend only on these
// states and on the order of the nodes.
type Run struct {
	g            *Graph
	nodes        []progress
	ready        readySet
	open         int    // nodes that have not ended
	core         int    // unfinished nodes, except callbacks that wait for all others
	failures     int    // failed nodes that make the run fail
	cause        uint32 // place of the first task that made the run fail, or NoNode
	cancelled    bool
	cancelCursor uint32 // the cancellation has handled all nodes below this one
	aborted      bool   // cancelled because it failed before its end
	late         bool   // has missed its deadline
}

// nodeWaiting is the state of a node that has neither started nor ended.
const nodeWaiting queue.State = 0

// progress is the progress of a node. Its state goes from nodeWaiting through
// Pending, while it has tasks, to a final state. Without tasks it skips Pending.
type progress struct {
	counts     Counts // of its upstream nodes, by final state
	cause      uint32 // place of the task that made it fail, or NoNode
	created    uint32 // tasks that exist or have ended, including those that never ran
	unfinished uint32 // number of created tasks that have not ended
	failed     uint32 // number of created tasks that failed
	clears     uint16 // number of times that the node was cleared
	state      queue.State
	queued     bool // is in the ready set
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
	r := &Run{
		g:     g,
		nodes: make([]progress, len(g.nodes)),
		open:  len(g.nodes),
		core:  len(g.nodes) - len(g.finals),
		cause: NoNode,
	}
	for i := range r.nodes {
		p := &r.nodes[i]
		p.cause = NoNode
		p.counts.Total = g.nodes[i].ups.n
		ignoresUpstream := g.prompt && g.nodes[i].rule == Always // see Builder.Prompt
		if p.counts.Total == 0 || ignoresUpstream {
			r.enqueue(uint32(i))
		}
	}
	return r
}

// Graph returns the graph of the run.
func (r *Run) Graph() *Graph { return r.g }

// Pending reports whether the run has steps left. The ready set alone does not
// tell: a node that a user has ended with Mark stays in it, but not after a restart.
func (r *Run) Pending() bool {
	isCancelling := r.cancelled && r.cancelCursor < uint32(len(r.nodes))
	return slices.ContainsFunc(r.ready, r.hasAction) || isCancelling
}

// hasAction reports whether a node can stop waiting, or has tasks left to create.
func (r *Run) hasAction(n uint32) bool {
	p := &r.nodes[n]
	if p.state == nodeWaiting {
		return r.evaluate(n) != Wait
	}
	return p.state == queue.Pending && p.created < r.g.nodes[n].size
}

// Next returns the next action, if there is one. If the action ends a node
// without a task, the run already counts it as ended.
func (r *Run) Next() (Action, bool) {
	for len(r.ready) > 0 {
		n := r.ready[0]
		if s, ok := r.advance(n); ok {
			return s, true
		}
	}
	return Action{}, false
}

// advance returns the next action for n, the first node of the ready set. A map
// stays in the set while it has tasks left to create. A node without an action
// is removed, so the loop in Next ends.
func (r *Run) advance(n uint32) (Action, bool) {
	p, def := &r.nodes[n], &r.g.nodes[n]
	if p.state == queue.Pending && p.created < def.size {
		return r.createTask(n), true
	}
	r.dequeue()
	if p.state != nodeWaiting {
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
	if def.size == 0 { // a join, or a map without items
		return r.end(n, r.joinState(n), p.cause), true
	}
	p.state = queue.Pending
	p.cause = NoNode
	r.enqueue(n)
	return r.createTask(n), true
}

// endWithout ends a node that has not run. For a single task, the task counts
// as created.
func (r *Run) endWithout(n uint32, state queue.State, cause uint32) Action {
	if r.g.nodes[n].kind == Task {
		r.nodes[n].created = 1
	}
	return r.end(n, state, cause)
}

// joinState returns the final state of a join whose rule is fulfilled.
func (r *Run) joinState(n uint32) queue.State {
	p, def := &r.nodes[n], &r.g.nodes[n]
	if !def.whole || p.counts.Failed+p.counts.UpstreamFailed == 0 {
		return queue.Success
	}
	// The join stands for the nodes from first on. Only a failure among them is its own.
	if culprit, _ := r.g.At(p.cause); culprit >= def.first && culprit != NoNode {
		return queue.Failure
	}
	return queue.UpstreamFailed
}

// createTask counts a node's next task, and returns the action that creates it.
func (r *Run) createTask(n uint32) Action {
	p := &r.nodes[n]
	s := Action{Node: n, Index: p.created, Cause: NoNode, Place: r.place(n) + p.created}
	p.created++
	p.unfinished++
	return s
}

// place returns the place of a node's first task.
func (r *Run) place(n uint32) uint32 {
	return uint32(r.nodes[n].clears)<<clearShift | r.g.nodes[n].base
}

// Place returns the current place of a node's first task.
func (r *Run) Place(n uint32) uint32 { return r.place(n) }

// firstInGraph returns the task that comes first in the graph. For two tasks of the
// same node it returns the newer one.
func firstInGraph(a, b uint32) uint32 {
	switch {
	case a&ordinalOf < b&ordinalOf:
		return a
	case b&ordinalOf < a&ordinalOf:
		return b
	}
	return max(a, b) // the higher bits count the clears
}

// preferredCause chooses which of two tasks to report as the cause of a failure.
// It prefers a failed task to a revoked one. The order in which they ended must
// not matter, because a restored run does not know it.
func (r *Run) preferredCause(a, b uint32) uint32 {
	switch {
	case a == NoNode, b == NoNode, r.revoked(a) == r.revoked(b):
		return firstInGraph(a, b)
	case r.revoked(a):
		return b
	}
	return a
}

// isCurrent reports whether a task of node n was created after the node's last clear.
func (r *Run) isCurrent(n, place uint32) bool {
	return place>>clearShift == uint32(r.nodes[n].clears)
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
	if n == NoNode || r.nodes[n].state.Final() || !r.isCurrent(n, place) {
		return Action{}, false
	}
	p := &r.nodes[n]
	p.unfinished--
	if failed(state) {
		p.failed++
		p.cause = firstInGraph(p.cause, place)
	}
	if s := r.finalState(n, state); s != 0 {
		return r.end(n, s, p.cause), true
	}
	return Action{}, false
}

// finalState returns the final state of a node with tasks, or 0 if it has not ended.
// last is the final state of the task that ended last.
func (r *Run) finalState(n uint32, last queue.State) queue.State {
	p, def := &r.nodes[n], &r.g.nodes[n]
	switch {
	case p.unfinished > 0, p.created < def.size && !r.cancelled:
		return 0
	case def.kind == Task:
		return last
	case p.created < def.size: // a map that was cancelled between two items
		return queue.Revoked
	case p.failed > 0:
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
	p.state = state
	p.cause = cause
	r.open--
	if failed(state) && r.g.nodes[n].failsRun {
		r.failures++
		r.cause = r.preferredCause(r.cause, cause)
	}
	for _, d := range r.g.downsOf(n) {
		downstream := &r.nodes[d]
		downstream.counts.add(state, 1)
		if downstream.state == nodeWaiting {
			if failed(state) {
				downstream.cause = r.preferredCause(downstream.cause, cause)
			}
			r.enqueue(d)
		}
	}
	for _, d := range r.g.guarded[n] { // the nodes that require n as a setup
		r.markWaiting(d)
	}
	if r.g.nodes[n].rule < RunSucceeded { // not a callback of the whole run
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

// Done reports whether all nodes have ended.
func (r *Run) Done() bool { return r.open == 0 }

// Open returns the number of nodes that have not ended.
func (r *Run) Open() int { return r.open }

// Outcome returns the final state of a run whose nodes have ended, and the task
// that made it fail.
func (r *Run) Outcome() (queue.State, uint32) {
	switch {
	case r.aborted:
		return queue.Failure, r.cause
	case r.cancelled:
		return queue.Revoked, r.cause
	case r.failures > 0:
		return queue.Failure, r.cause
	}
	return queue.Success, NoNode
}

// State returns a node's state, or 0 while it waits. created is the number of its
// tasks that exist or have ended. cause is the task that made it fail, or
// NoNode.
func (r *Run) State(n uint32) (state queue.State, created, cause uint32) {
	p := &r.nodes[n]
	return p.state, p.created, p.cause
}

// Cause returns the task that made an ended node fail, or NoNode.
func (r *Run) Cause(n uint32) uint32 { return r.nodes[n].cause }
