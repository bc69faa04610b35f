package state

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
)

// pastRunStates holds how the nodes of a run have ended, for later runs of the
// same workflow. Nodes with depends_on_past (as in Airflow) start or fail
// depending on it. It outlives the run.
type pastRunStates struct {
	of      runQueueName // backfill is always empty
	logical int64
	run     queue.ID
	states  nodeStates // of nodes that have ended
	held    []*task    // tasks of this run that wait for the previous run
	pos     int32      // in runTable.pastsToCheck
	pastOrder
}

// keptPasts is the number of past runs that are remembered for each workflow.
const keptPasts = 500

func (p *pastRunStates) compare(o *pastRunStates) int {
	return cmp.Or(cmp.Compare(p.logical, o.logical), p.run.Compare(o.run))
}

// newPasts creates a heap of runs of which nodes have ended that later runs may
// wait for. The earliest run comes first. A machine that was just loaded checks
// all runs, and this order makes it release tasks in the same order as the
// others.
func newPasts() heap.Heap[*pastRunStates] {
	return heap.New(func(a, b *pastRunStates) bool { return comparePasts(a, b) < 0 }, func(p *pastRunStates) *int32 { return &p.pos })
}

func comparePasts(a, b *pastRunStates) int { return cmp.Or(a.of.compare(b.of), a.compare(b)) }

// enterPast records a new run of a workflow that has nodes with
// depends_on_past. If alone is set, the run's nodes ignore earlier runs.
func (rt *runTable) enterPast(r *run, alone bool) {
	if !r.plan.dependsOnPast {
		return
	}
	p := &pastRunStates{of: runQueueName{r.namespace, r.workflow.doc.Name, ""}, logical: r.workflow.logical, run: r.id, pos: -1}
	p.start, p.alone = r.workflow.ticket, alone
	list := rt.pasts[p.of]
	at, _ := slices.BinarySearchFunc(list, p, (*pastRunStates).compare)
	list = slices.Insert(list, at, p)
	if first := list[0]; len(list) > keptPasts && rt.byID[first.run] == nil && len(first.followers) == 0 {
		if first.pos >= 0 { // a restarted server would not have it there
			rt.pastsToCheck.Remove(first)
		}
		rt.dirty.deletes = append(rt.dirty.deletes, first.key())
		delete(rt.dirty.pasts, first)
		first.forgotten = true
		list = list[1:]
	}
	rt.pasts[p.of] = list
	rt.dirty.pasts[p] = true
}

// pastOf returns the record of a run and that of the run before it. Either may
// be nil.
func (rt *runTable) pastOf(r *run) (own, before *pastRunStates) {
	if r.workflow == nil { // nodes of a canvas never depend on past runs
		return nil, nil
	}
	list := rt.pasts[runQueueName{r.namespace, r.workflow.doc.Name, ""}]
	at, ok := slices.BinarySearchFunc(list, &pastRunStates{logical: r.workflow.logical, run: r.id}, (*pastRunStates).compare)
	if !ok {
		return nil, nil
	}
	return list[at], predecessor(list, at)
}

// holdBack makes a node's task wait for the previous run. If that has failed, the task fails,
// too, unless its past dependency waits. It reports false if the task can start. A cleared node can start even if
// the previous run has failed.
func (rs *runs) holdBack(r *run, t *task, node uint32) bool {
	own, before := rs.runTable.pastOf(r)
	if own == nil || before == nil || own.alone {
		return false
	}
	switch ready, failed := rs.runTable.checkPastRun(r, node, before); {
	case failed != "" && r.progress.Cleared(node) > 0 && own.clearedAfter(before):
		return false
	case failed != "" && !r.plan.calls[node].past.Waits():
		rs.entry.Spend()
		rs.tasks.end(t, queue.UpstreamFailed, &queue.Outcome{Error: queue.NewError(queue.ErrDependency, "past_failed", failed, before.run)}, "")
		return true
	case ready:
		return false
	}
	rs.entry.Spend()
	rs.recordTransition(t, queue.Pending, nil)
	t.ensureExtra().decision = &pendingDecision{suspended: true, past: true}
	t.extra.deferral = &deferral{}
	t.setDeferred()
	own.held = append(own.held, t)
	own.follow(before)
	rs.countBlocked(t)
	rs.dirty.task(t)
	return true
}

// checkPastRun reports whether all nodes have ended that a node depends on in the
// previous run, and returns the name of one that did not succeed. There may be
// no previous run (nil), because it was forgotten.
func (rt *runTable) checkPastRun(r *run, node uint32, before *pastRunStates) (ready bool, failed string) {
	if before == nil {
		return true, ""
	}
	past := rt.byID[before.run]
	alive := past != nil && !past.reopens() // until a reopened run starts, its old states count
	ready, failed = before.checkNode(r.plan, node, alive)
	if r.plan.calls[node].past.Downstream() {
		for _, d := range r.progress.Graph().After(node) {
			if !ready {
				break
			}
			ready, failed = before.checkNode(r.plan, d, alive)
		}
	}
	return ready, failed
}

// checkNode is checkPastRun for a single node of a plan. alive is set if the past run is
// unfinished.
func (p *pastRunStates) checkNode(plan *plan, node uint32, alive bool) (ready bool, failed string) {
	switch p.states.ofNode(plan, node) {
	case queue.Success, queue.Skipped:
		return true, ""
	case 0:
		return !alive, "" // a run that has ended had no such node
	default:
		return false, plan.names[node]
	}
}

// notePast records that a node has ended, and checks the tasks of the next run
// that wait for it.
func (rt *runTable) notePast(r *run, node uint32, state queue.State) {
	if r.workflow == nil || !r.plan.dependsOnPast {
		return
	}
	own, _ := rt.pastOf(r)
	if own == nil {
		return
	}
	own.states.set(r.plan.sortedNames(), r.plan.names[node], state)
	rt.dirty.pasts[own] = true
	rt.recheckFollowers(own)
}

// recheckFollowers checks the tasks that wait for a past run.
func (rt *runTable) recheckFollowers(p *pastRunStates) {
	for _, w := range p.followers {
		rt.recheck(w)
	}
}

// runPasts releases, within the budget, tasks that have waited for the previous
// run.
func (rs *runs) runPasts() {
	for rs.entry.Budget > 0 && rs.runTable.pastsToCheck.Len() > 0 {
		p := rs.runTable.pastsToCheck.Top()
		rs.runTable.pastsToCheck.Remove(p)
		rs.releaseHeld(p, p.before)
	}
}

// pastEnded records that a run has ended. Nodes without a recorded state never
// ran, and later runs no longer wait for them.
func (rs *runs) pastEnded(r *run) {
	if r.workflow == nil || !r.plan.dependsOnPast {
		return
	}
	if own, _ := rs.runTable.pastOf(r); own != nil {
		own.ended = rs.nextJob()
		rs.dirty.pasts[own] = true
		rs.runTable.recheckFollowers(own)
	}
}

// forgetPasts forgets all past runs of a deleted workflow.
func (rt *runTable) forgetPasts(of runQueueName) {
	for _, p := range rt.pasts[of] {
		if p.pos >= 0 {
			rt.pastsToCheck.Remove(p)
		}
		delete(rt.dirty.pasts, p)
		rt.dirty.deletes = append(rt.dirty.deletes, p.key())
	}
	delete(rt.pasts, of)
}

// releaseHeld resumes those tasks of next that no longer have to wait for p,
// the run before it. It stays within the budget.
func (rs *runs) releaseHeld(next, p *pastRunStates) {
	r := rs.runTable.byID[next.run]
	list := next.held
	next.held = nil // holdBack can add tasks again
	var waiting []*task
	for i, t := range list {
		if rs.entry.Budget <= 0 {
			waiting = append(waiting, list[i:]...)
			rs.runTable.recheck(next)
			break
		}
		node, _ := r.progress.Graph().At(t.id.Ordinal() - 1)
		if ready, failed := rs.runTable.checkPastRun(r, node, p); !ready && (failed == "" || r.plan.calls[node].past.Waits()) {
			waiting = append(waiting, t)
			continue
		}
		t.extra.decision, t.extra.deferral = nil, nil
		rs.countBlocked(t)
		t.trim()
		t.setPending()
		rs.dirty.task(t)
		if !rs.holdBack(r, t, node) {
			rs.startNode(t, &r.plan.calls[node])
		}
	}
	next.held = append(waiting, next.held...)
	next.unfollow()
}

// releasesHeld reports whether a task of p no longer has to wait for the run before.
func (rt *runTable) releasesHeld(p *pastRunStates) bool {
	r := rt.byID[p.run]
	return slices.ContainsFunc(p.held, func(t *task) bool {
		node, _ := r.progress.Graph().At(t.id.Ordinal() - 1)
		ready, failed := rt.checkPastRun(r, node, p.before)
		return ready || failed != "" && !r.plan.calls[node].past.Waits()
	})
}

// forgetHeldBack removes a task that ends from those that wait for the previous
// run.
func (rt *runTable) forgetHeldBack(t *task) {
	if t.extra == nil || t.extra.decision == nil || !t.extra.decision.past {
		return
	}
	if r := rt.runOf(t.ref()); r != nil {
		if own, _ := rt.pastOf(r); own != nil {
			own.held = slices.DeleteFunc(own.held, func(o *task) bool { return o == t })
			own.unfollow()
		}
	}
}

func (p *pastRunStates) key() []byte {
	k := keys.ByNames(keys.KindPast, p.of.namespace, p.of.workflow)
	k = binary.BigEndian.AppendUint64(k, uint64(p.logical))
	return append(k, p.run[:]...)
}

func (rt *runTable) loadPast(key, v []byte) error {
	names, rest, ok := keys.Names(key, 2)
	if !ok || len(rest) != 8+16 {
		return fmt.Errorf("%w: key of a past run", codec.ErrDamaged)
	}
	p := &pastRunStates{of: runQueueName{names[0], names[1], ""}, logical: int64(binary.BigEndian.Uint64(rest)), run: queue.ID(rest[8:]), pos: -1}
	record, err := codec.Decode[pastRunRecord](v)
	if err != nil {
		return err
	}
	p.start = record.Start
	p.cleared = record.Cleared
	p.ended = record.Ended
	p.alone = record.Alone
	p.states = nodeStates{names: make([]string, len(record.Nodes)), is: make([]queue.State, len(record.Nodes))}
	for i, n := range record.Nodes {
		p.states.names[i], p.states.is[i] = n.Name, n.State
	}
	list := rt.pasts[p.of]
	if n := len(list); n > 0 && slices.Equal(list[n-1].states.names, p.states.names) {
		p.states.names = list[n-1].states.names // share their memory
	}
	at, _ := slices.BinarySearchFunc(list, p, (*pastRunStates).compare) // keys sort negative times last
	rt.pasts[p.of] = slices.Insert(list, at, p)
	return nil
}

// loadHeldBack adds loaded tasks to the runs in which they wait. tasks must be
// in the order of submission.
func (rt *runTable) loadHeldBack(tasks []*task) {
	for _, t := range tasks {
		if t.extra != nil && t.extra.decision != nil && t.extra.decision.past {
			if own, _ := rt.pastOf(rt.runOf(t.ref())); own != nil {
				own.held = append(own.held, t)
			}
		}
	}
	rt.tiePasts()
}

// nodeStates maps the names of a run's nodes to their final states. Runs of the
// same workflow version share the names, so that each run takes one byte for
// each node.
type nodeStates struct {
	names []string // sorted and immutable
	is    []queue.State
}

// of returns the state of a node, or 0 if it has not ended.
func (s *nodeStates) of(name string) queue.State {
	if at, ok := slices.BinarySearch(s.names, name); ok {
		return s.is[at]
	}
	return 0
}

// ofNode returns the state of the node with the same name as a node of a plan. It needs no
// search for runs of the same workflow version.
func (s *nodeStates) ofNode(p *plan, node uint32) queue.State {
	if names := p.sortedNames(); len(names) == 0 || len(s.names) != len(names) || &s.names[0] != &names[0] {
		return s.of(p.names[node])
	}
	return s.is[p.places[node]]
}

// set changes the state of a node; 0 means that it has not ended. names are
// those of all nodes of the run, sorted.
func (s *nodeStates) set(names []string, name string, to queue.State) {
	if len(s.names) != len(names) { // a loaded record only has the nodes that had ended
		old := *s
		s.names, s.is = names, make([]queue.State, len(names))
		for i, n := range old.names {
			s.set(names, n, old.is[i])
		}
	}
	if at, ok := slices.BinarySearch(names, name); ok {
		s.is[at] = to
	}
}

// String lists the nodes that have ended.
func (s *nodeStates) String() string {
	var b strings.Builder
	for i, is := range s.is {
		if is != 0 {
			fmt.Fprintf(&b, " %s:%s", s.names[i], is)
		}
	}
	return b.String()
}

// sortedNames returns the names of a workflow's nodes in alphabetical order.
func (p *plan) sortedNames() []string {
	if len(p.sorted) != len(p.names) {
		p.sorted = slices.Sorted(slices.Values(p.names))
		p.places = make([]uint32, len(p.names))
		for n, name := range p.names {
			at, _ := slices.BinarySearch(p.sorted, name)
			p.places[n] = uint32(at)
		}
	}
	return p.sorted
}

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

// predecessor returns the run on which list[at] depends, or nil. It searches only once,
// because all later runs start after list[at]. Only the first run of a list is forgotten.
func predecessor(list []*pastRunStates, at int) *pastRunStates {
	own := list[at]
	for i := at - 1; i >= 0 && !own.searched; i-- {
		if p := list[i]; p.logical < own.logical && p.start <= own.start {
			own.past, own.searched = p, true
		}
	}
	own.searched = true
	if own.past != nil && own.past.forgotten {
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
	p.before = before
	if before == nil {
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
func (rt *runTable) recheck(p *pastRunStates) {
	if p.pos < 0 {
		rt.pastsToCheck.Push(p)
	}
}

// tiePasts finds the runs that held tasks wait for, after a load.
func (rt *runTable) tiePasts() {
	for _, list := range rt.pasts { // order: a heap
		for at, p := range list {
			if len(p.held) > 0 {
				p.follow(predecessor(list, at))
				rt.recheck(p)
			}
		}
	}
}

// enterPastAgain records a reopened run again if it was forgotten in the
// meantime.
func (rt *runTable) enterPastAgain(r *run) {
	if own, _ := rt.pastOf(r); own != nil || !r.plan.dependsOnPast {
		return
	}
	rt.enterPast(r, false)
	own, _ := rt.pastOf(r)
	for n, name := range r.plan.names {
		if state, _, _ := r.progress.State(uint32(n)); state.Final() {
			own.states.set(r.plan.sortedNames(), name, state)
		}
	}
}

// clearPast records that nodes of a run were cleared. Later runs wait until
// they have ended again.
func (rs *runs) clearPast(r *run) {
	if r.workflow == nil || !r.plan.dependsOnPast {
		return
	}
	own, _ := rs.runTable.pastOf(r)
	if own == nil { // forgotten
		return
	}
	own.cleared = rs.nextJob()
	rs.dirty.pasts[own] = true
	if !r.reopens() {
		rs.runTable.reopenPast(r)
	}
}

// reopenPast removes the recorded states of nodes that execute again.
func (rt *runTable) reopenPast(r *run) {
	if !r.plan.dependsOnPast {
		return
	}
	own, _ := rt.pastOf(r)
	if own == nil {
		return
	}
	own.ended = 0
	for n, name := range r.plan.names {
		if state, _, _ := r.progress.State(uint32(n)); !state.Final() {
			own.states.set(r.plan.sortedNames(), name, 0)
		}
	}
	rt.dirty.pasts[own] = true
}
