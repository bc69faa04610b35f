package workflow

import "github.com/windrow-dev/windrow/queue"

// RestoreTask restores a task of a run after a restart. A state that is not
// final means that the task still exists. cause is used for tasks that ended
// without running. Tasks from before a clear of their node are ignored.
func (r *Run) RestoreTask(place uint32, state queue.State, cause uint32) {
	n, index := r.g.At(place)
	if n == NoNode || !r.isCurrent(n, place) {
		return
	}
	p := &r.nodes[n]
	p.created = max(p.created, index+1) // tasks are created in order
	switch {
	case !state.Final():
		p.unfinished++
	case state == queue.UpstreamFailed, state == queue.Skipped && r.g.nodes[n].kind == Task:
		p.cause = cause
	case failed(state):
		p.failed++
		p.cause = firstInGraph(p.cause, place)
	}
	p.state = queue.Pending
	if state.Final() && r.g.nodes[n].kind == Task {
		p.state = state
	}
}

// RestoreNode restores an ended join or map, after its tasks.
func (r *Run) RestoreNode(n uint32, state queue.State, cause uint32) {
	if n < uint32(len(r.nodes)) {
		r.nodes[n].state = state
		r.nodes[n].cause = cause
	}
}

// FinishRestore completes the restoring. It ends the finished nodes again in the
// order of the graph, which rebuilds all counters and the ready set. The run is
// then in the same state as before the restart.
func (r *Run) FinishRestore(cancelled bool) {
	r.cancelled = cancelled
	for i := range r.nodes {
		n, p := uint32(i), &r.nodes[i]
		state := p.state
		if state == queue.Pending {
			if p.created < r.g.nodes[n].size {
				r.enqueue(n)
			} else {
				state = r.finalState(n, 0)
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
		p, def := &r.nodes[i], &r.g.nodes[i]
		if !p.queued {
			continue
		}
		p.queued = (!r.cancelled || def.stays()) && r.hasAction(uint32(i)) // a cancelled run starts nothing new
		if p.queued {
			ready = append(ready, uint32(i))
		}
	}
	r.ready = ready
}
