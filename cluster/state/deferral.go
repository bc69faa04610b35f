package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
)

// deferral holds what a deferred task waits for. The state for its next attempt
// is in the store.
type deferral struct {
	wait    []queue.ID // unfinished runs
	replace bool
	decide  bool  // all runs have ended, and the leader must read the result
	until   int64 // earliest time to resume, even if all runs have ended
}

// held reports whether the task is a workflow node that waits for a decision,
// or suspended by one.
func (t *task) held() bool {
	return t.state == queue.Deferred && t.extra.decision != nil && t.extra.decision.suspended
}

const (
	// maxDepth is the limit for nested child runs: tasks that start runs whose
	// tasks start runs, and so on.
	maxDepth = 16
	// errTooDeep is the error type of an attempt that exceeds maxDepth.
	errTooDeep = "too_deep"
)

// depthBelow returns the nesting depth of the runs that a task starts.
func (rs *runs) depthBelow(t *task) uint32 {
	if r := rs.runOf(t); r != nil {
		return r.depth + 1
	}
	return 1
}

// tooDeep returns an error if child runs of the task would exceed maxDepth.
func (rs *runs) tooDeep(t *task) *queue.Error {
	if rs.depthBelow(t) <= maxDepth {
		return nil
	}
	return queue.NewError(errTooDeep, "too_deep", maxDepth)
}

const (
	pauseUnit    = int64(10e6) // in nanoseconds; doubles with each deferral
	maxDoublings = 10          // up to 10.24 s
	maxRunPause  = int64(100e6)
)

// minPause returns the minimum duration, in nanoseconds, of a task's nth
// deferral. If the task waits for runs, the pause stays short, because the runs
// limit the pace anyway.
func (m *Machine) minPause(n uint32, runs bool) int64 {
	if n <= m.max.freeResumes {
		return 0
	}
	pause := pauseUnit << min(n-m.max.freeResumes, maxDoublings)
	if runs {
		return min(pause, maxRunPause)
	}
	return pause
}

// beginChildren creates the child runs that an attempt asks for: all of them or
// none.
func (m *Machine) beginChildren(t *task, children []command.NewRun) *command.Result {
	for i := range children {
		for k := range i {
			if children[k].ID == children[i].ID {
				return command.Refuse(command.CodeExists, "run_id_repeated", children[i].ID)
			}
		}
		if refused := m.admitRun(&children[i], true); refused != nil {
			return refused
		}
	}
	if refused := m.admitClientIDs(t.spec.Namespace, nil, children); refused != nil {
		return refused
	}
	runs, refused := m.newRuns(t.spec.Namespace, children)
	if refused != nil {
		return refused
	}
	if refused := m.admitDescendants(t, runs...); refused != nil {
		for _, r := range runs {
			m.dropRun(r)
		}
		return refused
	}
	for _, r := range runs {
		m.runs.adopt(t, r)
		m.entry.Budget -= (r.plan.size() + 3) / 4
		m.beginRun(r)
	}
	return nil
}

// maxAwaiting is the limit of tasks that wait for the same run. They all resume
// in the entry that ends the run.
const maxAwaiting = 1000

// tooMany returns an error if too many tasks already wait for one of the runs.
func (ts *tasks) tooMany(d *queue.Deferral) *queue.Error {
	for _, id := range d.Wait {
		if len(ts.awaiting[id]) >= maxAwaiting {
			return queue.NewError(string(command.CodeConflict), "too_many_waiting_tasks", maxAwaiting, id)
		}
	}
	return nil
}

// deferTask parks a task, without a worker slot, until the runs or the time
// that it waits for.
func (m *Machine) deferTask(t *task, o *queue.Outcome, worker string) {
	d := &deferral{replace: o.Defer.Replace}
	for _, id := range o.Defer.Wait {
		if r := m.runs.byID[id]; r != nil && r.namespace == t.spec.Namespace && !slices.Contains(d.wait, id) {
			d.wait = append(d.wait, id)
			m.tasks.awaiting[id] = append(m.tasks.awaiting[id], t)
			if d.replace || o.Waits() && r.holder != t.id {
				r.outlast(m, decideTime)
			}
		}
	}
	x := t.ensureExtra()
	x.deferral, x.worker, x.started = d, worker, o.Started
	x.resumes++
	t.setDeferred()
	m.dirty.task(t)
	m.recordTransition(t, queue.Deferred, nil)
	if o.Waits() {
		t.beginWait(m, o)
		return
	}
	d.until = m.entry.After(m.minPause(t.deferrals(), true))
	w := command.NewWriter(nil)
	w.Bytes(o.Defer.State)
	w.IDs(o.Defer.Wait)
	m.entry.Put(keys.Resume(m.entry.Shard, t.id), w.Done())
	m.countBlocked(t)
	pause := m.minPause(t.deferrals(), false)
	switch {
	case o.Defer.After > 0:
		m.wait(t, m.entry.After(max(o.Defer.After, pause)))
	case len(d.wait) == 0 && pause > 0 && !d.replace:
		m.wait(t, m.entry.After(pause))
	case len(d.wait) == 0:
		m.resume(t)
	}
}

// goOn resumes a task after the last of its runs has ended. A deferral that was
// too short is extended to its minimum.
func (m *Machine) goOn(t *task) {
	if t.held() {
		m.unwait(t)
		m.requestDecision(t)
		return
	}
	if d := t.extra.deferral; m.entry.Now < d.until && !d.replace {
		m.wait(t, d.until)
		return
	}
	m.resume(t)
}

// resume continues a deferred task when the first of its events arrives. If a
// child run's result replaces the task's, the leader has to read that result
// first.
func (m *Machine) resume(t *task) {
	d := t.extra.deferral
	m.unwait(t)
	m.dirty.task(t)
	if t.held() {
		m.suspendTimedOut(t)
		return
	}
	if w := t.lastWait(); w != nil {
		w.open = d.wait
	}
	m.tasks.forgetAwait(t)
	if d.replace {
		d.decide = true
		m.countBlocked(t)
		m.tasks.deciding[t.id] = t
		m.effects.Decide = true
		return
	}
	t.extra.deferral = nil
	t.setPending()
	m.countBlocked(t)
	m.recordTransition(t, queue.Pending, nil)
	t.ready = m.entry.Now
	m.makeReady(t)
}

// forgetAwait removes a task from the lists of those that wait for runs.
func (ts *tasks) forgetAwait(t *task) {
	if t.extra == nil || t.extra.deferral == nil {
		return
	}
	for _, id := range t.extra.deferral.wait {
		list := slices.DeleteFunc(ts.awaiting[id], func(o *task) bool { return o == t })
		if ts.awaiting[id] = list; len(list) == 0 {
			delete(ts.awaiting, id)
		}
	}
	t.extra.deferral.wait = nil
}

// runHasEnded notifies the schedule and the tasks that wait for a run. Tasks
// resume in the order of their submission.
func (m *Machine) runHasEnded(r *run) {
	m.scheduleGoesOn(r.id)
	list := slices.Clone(m.tasks.awaiting[r.id])
	delete(m.tasks.awaiting, r.id)
	slices.SortFunc(list, func(a, b *task) int { return int(a.Seq) - int(b.Seq) })
	for _, t := range list {
		d := t.extra.deferral
		d.wait = slices.DeleteFunc(d.wait, func(id queue.ID) bool { return id == r.id })
		m.dirty.task(t)
		if w := t.lastWait(); len(d.wait) == 0 || w != nil && w.any {
			m.entry.Spend()
			m.goOn(t)
		}
	}
}

// decideTime is the minimum retention, in nanoseconds, of a run whose result
// replaces that of a task. The leader needs the time to read the result.
const decideTime = int64(3600e9)

// outlast extends the retention of a run's records to at least ttl nanoseconds
// after its end.
func (r *run) outlast(m *Machine, ttl int64) {
	if r.ttl < ttl {
		r.ttl = ttl
		if r.due != 0 {
			r.due = max(r.due, m.entry.After(ttl))
		}
		m.dirty.run(r)
	}
}

// dropDeferral ends the wait of a deferred task. It cancels the runs that the
// task itself has started; runs that belong to others continue.
func (m *Machine) dropDeferral(t *task) {
	wait := slices.Clone(t.extra.deferral.wait)
	m.tasks.forgetAwait(t)
	t.cancelChildren(m, wait)
}

// decide applies a decision of the leader: for a workflow node, or for a task
// that a child run's result replaces.
func (m *Machine) decide(c *command.Decide) command.Result {
	t := m.tasks.deciding[c.ID]
	if t != nil && t.held() && t.extra.decision.decisions == c.Resumes {
		return m.decideNode(t, c)
	}
	if t == nil || t.held() || t.extra.resumes != c.Resumes {
		return *command.Refuse(command.CodeEnded, "no_decision_expected", c.ID)
	}
	m.entry.Spend()
	m.blobsOf(t, c.Blobs)
	state := queue.Success
	if !c.Outcome.OK {
		state = queue.Failure
	}
	c.Outcome.Started = t.extra.started
	m.end(t, state, &c.Outcome, t.extra.worker)
	return command.Result{}
}

// resumes returns how often the task was deferred.
func (t *task) resumes() uint32 {
	if t.extra == nil {
		return 0
	}
	return t.extra.resumes
}

// Deciding returns the tasks that wait for a decision of the leader, ordered by
// id.
func (m *Machine) Deciding() []queue.View {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var out []queue.View
	for _, t := range m.tasks.deciding { // order: sorted below
		if m.quotas.Of(t.spec.Namespace).Stopped {
			continue // so that operators can stop decisions that harm the leader
		}
		v := t.view()
		v.WaitsFor = m.waitsFor(t)
		out = append(out, v)
	}
	slices.SortFunc(out, func(a, b queue.View) int { return a.ID.Compare(b.ID) })
	return out
}

// DecodeResume decodes the state that a deferred task saved for its next
// attempt, and the runs that it waited for. The results alias b.
func DecodeResume(b []byte) (state []byte, wait []queue.ID, err error) {
	r := command.NewReader(b)
	state, wait = r.Bytes(), r.IDs()
	return state, wait, r.Err("resume point")
}

// loadDeferral restores the indexes of deferred tasks for a loaded task.
func (m *Machine) loadDeferral(t *task) {
	if t.extra == nil || t.extra.deferral == nil {
		return
	}
	for _, id := range t.extra.deferral.wait {
		m.tasks.awaiting[id] = append(m.tasks.awaiting[id], t)
	}
	if t.extra.deferral.decide {
		m.tasks.deciding[t.id] = t
	}
	m.listen(t)
	if reserved := t.reservedQuota(); reserved != (quotaShare{}) {
		m.reserve(t.spec.Namespace, reserved)
	} else if t.extra.decision != nil && t.extra.decision.quota != (quotaShare{}) {
		m.tasks.addQuotaWaiter(t)
	}
}
