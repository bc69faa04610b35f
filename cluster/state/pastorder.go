package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
)

// pastOrder determines on which earlier run a run depends.
//
// A run depends on the newest run that has an earlier logical date and was
// started before it. So users can start runs for any date in any order, and no
// run waits for one that is behind it in the run queue.
type pastOrder struct {
	start   uint64 // position among all starts of runs
	cleared uint64 // when its nodes were last cleared, on the same scale; 0 if never
	ended   uint64 // when it last ended; 0 while it is unfinished
	alone   bool   // its nodes ignore earlier runs

	past      *pastRunStates // see predecessor
	searched  bool           // past is set
	forgotten bool
	before    *pastRunStates   // the run that the held tasks wait for
	followers []*pastRunStates // runs whose held tasks wait for this run, in their order
}

func (o *pastOrder) write(w *command.Writer) {
	w.Uint(o.start)
	w.Uint(o.cleared)
	w.Uint(o.ended)
	w.Bool(o.alone)
}

func (o *pastOrder) read(r *command.Reader) {
	o.start, o.cleared, o.ended, o.alone = r.Uint(), r.Uint(), r.Uint(), r.Bool()
}

// predecessor returns the run on which list[at] depends, or nil. It searches only once,
// because all later runs start after list[at]. Only the first run of a list is forgotten.
func predecessor(list []*pastRunStates, at int) *pastRunStates {
	own := list[at]
	for i := at - 1; i >= 0 && !own.searched; i-- {
		if p := list[i]; p.logical < own.logical && p.start <= own.start {
			own.past, own.searched = p, true
		}
	}
	if own.searched = true; own.past != nil && own.past.forgotten {
		own.past = nil
	}
	return own.past
}

// clearedAfter reports whether a cleared node may run although the previous run has
// failed. It may if it was cleared after that failure, because the user knew
// about it then.
func (p *pastRunStates) clearedAfter(before *pastRunStates) bool {
	return before.ended != 0 && before.ended < p.cleared
}

// follow makes p wait for the run before it: its tasks are checked again
// whenever a node of that run ends.
func (p *pastRunStates) follow(before *pastRunStates) {
	if p.before = before; before == nil {
		return
	}
	if at, ok := slices.BinarySearchFunc(before.followers, p, (*pastRunStates).compare); !ok {
		before.followers = slices.Insert(before.followers, at, p)
	}
}

// unfollow undoes follow after the last task has stopped waiting.
func (p *pastRunStates) unfollow() {
	if p.before == nil || len(p.held) > 0 {
		return
	}
	p.before.followers = slices.DeleteFunc(p.before.followers, func(o *pastRunStates) bool { return o == p })
	p.before = nil
}

// recheck queues a run whose held tasks must be checked again, in this entry or
// a later one.
func (rs *runs) recheck(p *pastRunStates) {
	if p.pos < 0 {
		rs.pastsToCheck.Push(p)
	}
}

// tiePasts finds the runs that held tasks wait for, after a load.
func (rs *runs) tiePasts() {
	for _, list := range rs.pasts { // order: a heap
		for at, p := range list {
			if len(p.held) > 0 {
				p.follow(predecessor(list, at))
				rs.recheck(p)
			}
		}
	}
}

// enterPastAgain records a reopened run again if it was forgotten in the
// meantime.
func (rs *runs) enterPastAgain(r *run) {
	if own, _ := rs.pastOf(r); own != nil || !r.plan.dependsOnPast {
		return
	}
	rs.enterPast(r, false)
	own, _ := rs.pastOf(r)
	for n, name := range r.plan.names {
		if state, _, _ := r.progress.State(uint32(n)); state.Final() {
			own.states.set(r.plan.sortedNames(), name, state)
		}
	}
}

// clearPast records that nodes of a run were cleared. Later runs wait until
// they have ended again.
func (m *Machine) clearPast(r *run) {
	if r.workflow == nil || !r.plan.dependsOnPast {
		return
	}
	own, _ := m.runs.pastOf(r)
	if own == nil { // forgotten
		return
	}
	own.cleared = m.nextJob()
	m.dirty.pasts[own] = true
	if !r.reopens() {
		m.runs.reopenPast(r)
	}
}

// reopenPast removes the recorded states of nodes that execute again.
func (rs *runs) reopenPast(r *run) {
	if !r.plan.dependsOnPast {
		return
	}
	own, _ := rs.pastOf(r)
	if own == nil {
		return
	}
	own.ended = 0
	for n, name := range r.plan.names {
		if state, _, _ := r.progress.State(uint32(n)); !state.Final() {
			own.states.set(r.plan.sortedNames(), name, 0)
		}
	}
	rs.dirty.pasts[own] = true
}
