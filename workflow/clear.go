package workflow

import (
	"slices"

	"github.com/windrow-dev/windrow/queue"
)

// Clear resets nodes, so that they wait and run again with new tasks. Nodes
// that a branch skipped are reset only if the branch is cleared as well, as in
// Airflow, or if all is set. The driver must end the running tasks of the
// cleared nodes; their results no longer count.
//
// A run that was cancelled, or that failed before its end, continues.
func (r *Run) Clear(nodes []uint32, all bool) {
	set := make(map[uint32]bool, len(nodes))
	for _, n := range nodes {
		set[n] = true
	}
	r.cancelled, r.aborted, r.cancelCursor = false, false, 0
	for _, n := range nodes {
		if r.Clears(n, set) || all && r.nodes[n].state != nodeWaiting && r.nodes[n].clears < MaxClears {
			r.reset(n)
		}
	}
	r.finalsAnew(set)
	r.causes()
	r.ready = nil
	for i := range r.nodes {
		r.nodes[i].queued = false
	}
	for i := range r.nodes {
		if r.hasAction(uint32(i)) {
			r.enqueue(uint32(i))
		}
	}
}

// Blocked returns the downstream nodes that failed or did not run because of a
// failure, with their setups and teardowns. These nodes must run again after
// the given nodes were marked as successful. The result is ascending and does
// not include the given nodes.
//
// A revoked node stays revoked, unless the ascending list interrupted has it.
func (g *Graph) Blocked(nodes, interrupted []uint32, stateOf func(n uint32) queue.State) (blocked []uint32) {
	behind, others := make([]bool, len(g.nodes)), make([]bool, len(g.nodes))
	for _, n := range nodes {
		behind[n], others[n] = true, true
	}
	for i := range g.nodes {
		n, x := uint32(i), &g.nodes[i]
		if _, ok := slices.BinarySearch(interrupted, n); !ok && stateOf(n) == queue.Revoked {
			others[n] = true
			continue
		}
		for _, u := range g.upsOf(n) {
			behind[n] = behind[n] || behind[u]
		}
		if behind[n] && !others[n] && !x.cb && !x.teardown && failed(stateOf(n)) {
			blocked = append(append(blocked, n), g.SetupScope(n)...)
		}
	}
	slices.Sort(blocked)
	return slices.DeleteFunc(slices.Compact(blocked), func(n uint32) bool { return others[n] })
}

// Clears reports whether clearing a set of nodes would reset node n.
func (r *Run) Clears(n uint32, set map[uint32]bool) bool {
	p := &r.nodes[n]
	if p.state == nodeWaiting || p.clears == MaxClears {
		return false
	}
	if p.state != queue.Skipped || p.cause == NoNode {
		return true
	}
	branch, _ := r.g.At(p.cause)
	return branch == NoNode || set[branch]
}

// reset returns a node to its initial state.
func (r *Run) reset(n uint32) {
	p, x := &r.nodes[n], &r.g.nodes[n]
	if p.state.Final() {
		r.open++
		if x.rule < RunSucceeded {
			r.core++
		}
		if failed(p.state) && x.failsRun {
			r.failures--
		}
		for _, d := range r.g.downsOf(n) {
			r.nodes[d].counts.add(p.state, ^uint32(0))
		}
	}
	*p = progress{counts: p.counts, cause: NoNode, clears: p.clears + 1}
}

// finalsAnew resets the callbacks of the whole run, since the run will end
// again.
func (r *Run) finalsAnew(set map[uint32]bool) {
	if r.core == 0 {
		return
	}
	for _, n := range r.g.finals {
		if r.nodes[n].state.Final() && !set[n] && r.g.nodes[n].rule != DeadlineMissed && r.nodes[n].clears < MaxClears {
			r.reset(n)
		}
	}
}

// causes computes again which tasks made the run and its waiting nodes fail.
func (r *Run) causes() {
	r.cause = NoNode
	for i := range r.nodes {
		if p := &r.nodes[i]; p.state == nodeWaiting {
			p.cause = NoNode
		}
	}
	for i := range r.nodes {
		p := &r.nodes[i]
		if !failed(p.state) {
			continue
		}
		if r.g.nodes[i].failsRun {
			r.cause = r.preferredCause(r.cause, p.cause)
		}
		for _, d := range r.g.downsOf(uint32(i)) {
			if q := &r.nodes[d]; q.state == nodeWaiting {
				q.cause = r.preferredCause(q.cause, p.cause)
			}
		}
	}
}

// Cleared returns the number of times that a node was cleared.
func (r *Run) Cleared(n uint32) uint32 { return uint32(r.nodes[n].clears) }

// RestoreCleared restores the number of times that a node was cleared. Call it
// before its tasks are restored.
func (r *Run) RestoreCleared(n, times uint32) {
	if n < uint32(len(r.nodes)) {
		r.nodes[n].clears = uint16(times)
	}
}

// RestoreFate restores whether the run was aborted or late. Call it before
// FinishRestore.
func (r *Run) RestoreFate(aborted, late bool) { r.aborted, r.late = aborted, late }

// SetupScope returns the setups that a node needs, with their teardowns. They
// run again together with the node, as in Airflow.
func (g *Graph) SetupScope(n uint32) (frame []uint32) {
	if g.nodes[n].teardown {
		return nil
	}
	frame = append(frame, g.guards[n]...)
	for _, u := range g.upsOf(n) {
		if g.nodes[u].setup {
			frame = append(frame, u)
		}
	}
	for _, s := range frame {
		for _, d := range g.downsOf(s) {
			if g.nodes[d].teardown {
				frame = append(frame, d)
			}
		}
	}
	return frame
}
