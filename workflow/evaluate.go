package workflow

import "github.com/windrow-dev/windrow/queue"

// evaluate applies a node's trigger rule to the current states.
func (r *Run) evaluate(n uint32) Verdict {
	switch rule := r.g.nodes[n].rule; rule {
	case SetupSuccess:
		return r.evaluateTeardown(n)
	case RunSucceeded, RunFailed, DeadlineMissed:
		return r.evaluateCallback(rule)
	default:
		if v := r.evaluateSetups(n); v != Go {
			return v
		}
		return rule.Evaluate(r.nodes[n].counts)
	}
}

// evaluateSetups checks the indirect setups of a node as if they were upstream
// nodes with the rule all_success.
func (r *Run) evaluateSetups(n uint32) Verdict {
	guards := r.g.guards[n]
	if len(guards) == 0 {
		return Go
	}
	c := Counts{Total: uint32(len(guards))}
	for _, s := range guards {
		if state := r.nodes[s].state; state.Final() {
			c.add(state, 1)
		}
	}
	return AllSuccess.Evaluate(c)
}

func (r *Run) evaluateTeardown(n uint32) Verdict {
	if c := &r.nodes[n].counts; c.Done() < c.Total {
		return Wait
	}
	var setups Counts
	for _, u := range r.g.upsOf(n) {
		if r.g.nodes[u].setup {
			setups.Total++
			setups.add(r.nodes[u].state, 1)
		}
	}
	switch {
	case setups.Total == 0 || setups.Success > 0:
		return Go
	case setups.Skipped == setups.Total:
		return Skip
	}
	return Fail
}

// evaluateCallback evaluates the rule of a callback for the whole run.
func (r *Run) evaluateCallback(rule Rule) Verdict {
	if rule == DeadlineMissed && r.late {
		return Go
	}
	if r.core > 0 {
		return Wait
	}
	state, _ := r.Outcome()
	if rule == RunSucceeded && state == queue.Success || rule == RunFailed && state == queue.Failure {
		return Go
	}
	return Skip
}

// coreEnded counts the end of a node that is not a callback of the whole run.
// After the last one, these callbacks are evaluated.
func (r *Run) coreEnded() {
	r.core--
	if r.core > 0 {
		return
	}
	for _, n := range r.g.finals {
		r.markWaiting(n)
	}
}

func (r *Run) markWaiting(n uint32) {
	if r.nodes[n].state == nodeWaiting {
		r.enqueue(n)
	}
}

// MissDeadline records that the run has missed its deadline.
func (r *Run) MissDeadline() {
	r.late = true
	for _, n := range r.g.finals {
		r.markWaiting(n)
	}
}

// MissedDeadline reports whether MissDeadline was called.
func (r *Run) MissedDeadline() bool { return r.late }

// Abort cancels a run that failed before its end. Its final state is failed.
func (r *Run) Abort() {
	r.aborted = true
	r.Cancel()
}

// Aborted reports whether Abort was called.
func (r *Run) Aborted() bool { return r.aborted }

// Mark ends a waiting node with a state that a user has chosen.
func (r *Run) Mark(n uint32, state queue.State) (Action, bool) {
	if n >= uint32(len(r.nodes)) || r.nodes[n].state != nodeWaiting {
		return Action{}, false
	}
	cause := NoNode
	if failed(state) {
		cause = r.place(n)
	}
	return r.endWithout(n, state, cause), true
}

// Skip ends a waiting node that a branch has not chosen. by is the place of the
// branch's task.
func (r *Run) Skip(n, by uint32) (Action, bool) {
	if n >= uint32(len(r.nodes)) || r.nodes[n].state != nodeWaiting {
		return Action{}, false
	}
	return r.endWithout(n, queue.Skipped, by), true
}

// SkippedByBranch returns the nodes that a branch skips. These are the direct
// downstream nodes that it has not chosen, except those that are also
// downstream of a chosen one. Airflow's branches work in the same way.
func (g *Graph) SkippedByBranch(branch uint32, chosen []uint32) (skip []uint32) {
	reached := map[uint32]bool{}
	for next := append([]uint32(nil), chosen...); len(next) > 0; {
		n := next[len(next)-1]
		next = next[:len(next)-1]
		if !reached[n] {
			reached[n] = true
			next = append(next, g.downsOf(n)...)
		}
	}
	for _, d := range g.downsOf(branch) {
		if x := &g.nodes[d]; !reached[d] && !x.cb && !x.teardown {
			skip = append(skip, d)
		}
	}
	return skip
}

// Descendants returns all downstream nodes in ascending order, without
// callbacks and teardowns.
func (g *Graph) Descendants(n uint32) (all []uint32) {
	behind := make([]bool, len(g.nodes)) // one pass suffices: nodes come after their upstream nodes
	behind[n] = true
	for i := int(n) + 1; i < len(g.nodes); i++ {
		for _, u := range g.upsOf(uint32(i)) {
			if behind[u] {
				behind[i] = true
				break
			}
		}
		if x := &g.nodes[i]; behind[i] && !x.cb && !x.teardown {
			all = append(all, uint32(i))
		}
	}
	return all
}
