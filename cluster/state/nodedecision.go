package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// pendingDecision is the decision state of a workflow node whose start or end
// the leader decides. While the node waits for a decision, or is suspended by
// one, its task is deferred.
type pendingDecision struct {
	decisions         uint32         // number of decisions requested so far
	evaluatedAttempts uint32         // successful attempts whose results the leader has evaluated
	ran               *queue.Outcome // last successful attempt, until it is evaluated; its result is in the store
	onTimeout         *queue.Outcome // how the task ends when its suspension times out
	suspended         bool           // waits for a decision, or is suspended by one
	past              bool           // waits for the previous run, see holdBack
	open              bool           // an approval or a signal ends the wait
	signal            string         // name of the signal
	request           string         // digest of the approval request, while a person can answer
	quota             quotaShare     // what it waits for, or has reserved
}

func (d *pendingDecision) waitsForPerson() bool { return d.open && d.signal == "" }

// requestDecision defers a node's task until the leader has decided about it.
func (m *Machine) requestDecision(t *task) {
	m.releaseQuota(t)
	x := t.ensureExtra()
	if x.decision == nil {
		x.decision = &pendingDecision{}
	}
	m.unlisten(t)
	x.decision.decisions++
	x.decision.suspended, x.decision.onTimeout, x.decision.open, x.decision.signal = true, nil, false, ""
	x.decision.request = ""
	x.deferral = &deferral{decide: true}
	t.setDeferred()
	m.tasks.deciding[t.id] = t
	m.effects.Decide = true
	m.countBlocked(t)
	m.dirty.task(t)
}

// needsResultDecision reports whether the leader must evaluate the result of a
// successful attempt before the task can end.
func (rs *runs) needsResultDecision(t *task) bool {
	r := rs.runOf(t)
	if r == nil || !r.plan.shared || r.outdated(t) {
		return false
	}
	n, _ := r.progress.Graph().At(t.id.Ordinal() - 1)
	return r.plan.calls[n].ask&workflow.DecideAfterTask != 0
}

// requestResultDecision stores the result of a successful attempt and lets the
// leader evaluate it.
func (m *Machine) requestResultDecision(t *task, o *queue.Outcome, worker string) {
	m.entry.Put(keys.Result(m.entry.Shard, t.id), o.Result)
	m.requestDecision(t)
	x := t.extra
	x.worker, x.started = worker, o.Started
	x.decision.evaluatedAttempts++
	x.decision.ran = &queue.Outcome{OK: true, Blob: o.Blob, Usage: o.Usage, LogLen: o.LogLen, Started: o.Started, Finished: o.Finished}
}

// decideNode applies the leader's decision about a node: suspend, start or
// finish it.
func (m *Machine) decideNode(t *task, c *command.Decide) command.Result {
	m.entry.Spend()
	switch {
	case c.Suspend != nil:
		waits, refused := m.awaitQuota(t, c.Suspend)
		if !waits && refused == nil {
			refused = m.suspendNode(t, c.Suspend)
		}
		if refused != nil {
			m.endNode(t, &queue.Outcome{Error: refused.AsError()})
		}
	case c.StartTask != nil && t.spec.IsNode():
		m.endNode(t, &queue.Outcome{Error: queue.NewError(queue.ErrFatal, "nothing_to_run")})
	case c.StartTask != nil:
		m.beginNode(t, c.StartTask)
	default:
		m.blobsOf(t, c.Blobs)
		m.endNode(t, &c.Outcome)
	}
	return command.Result{}
}

// beginNode starts a node's task, with the arguments that the leader has
// computed, if any.
func (m *Machine) beginNode(t *task, b *command.StartTask) {
	m.releaseQuota(t)
	delete(m.tasks.deciding, t.id)
	if b.Payload != nil {
		m.entry.Put(keys.Input(m.entry.Shard, t.id), b.Payload)
		m.blobsOf(t, b.Blobs)
	}
	t.extra.deferral, t.extra.decision.ran, t.extra.decision.suspended = nil, nil, false
	t.setPending()
	m.dirty.task(t)
	if t.ready > m.entry.Now {
		m.schedule(t)
		return
	}
	t.ready = m.entry.Now
	m.makeReady(t)
}

// endNode finishes a node's task with the outcome that the leader, an answer or
// a timeout has given.
func (m *Machine) endNode(t *task, o *queue.Outcome) { m.endNodeBy(t, o, "") }

// endNodeBy is endNode for a node that a person has answered. The name of the person takes the
// place of the worker in the record, because such a node has no attempts.
func (m *Machine) endNodeBy(t *task, o *queue.Outcome, worker string) {
	m.dropDeferral(t)
	if ran := t.extra.decision.ran; ran != nil {
		o.Usage, o.LogLen, o.Started, o.Finished = ran.Usage, ran.LogLen, ran.Started, ran.Finished
		worker = t.extra.worker
		m.entry.Delete(keys.Result(m.entry.Shard, t.id))
	}
	m.end(t, outcomeState(o), o, worker)
}

// outcomeState returns the final state for an outcome that is not retried.
func outcomeState(o *queue.Outcome) queue.State {
	switch {
	case o.OK || o.Error == nil:
		o.OK = true
		return queue.Success
	case o.Error.Type == queue.ErrSkipped:
		return queue.Skipped
	case o.Error.Type == queue.ErrRevoked:
		return queue.Revoked
	}
	return queue.Failure
}

// suspendNode parks a node, without a worker slot, until the first of its
// events. It starts the runs that the node waits for.
func (m *Machine) suspendNode(t *task, h *command.Suspend) *command.Result {
	if e := m.runs.tooDeep(t); e != nil && len(h.Runs)+len(h.Starts)+int(h.Parts) > 0 {
		return command.RefuseFor(command.Code(e.Type), e.Reason)
	}
	m.tasks.starting = t
	made, refused := m.startSuspendedRuns(t, h)
	m.tasks.starting = nil
	if refused != nil {
		return refused
	}
	m.releaseQuota(t)
	delete(m.tasks.deciding, t.id)
	x := t.extra
	d := &deferral{}
	x.deferral = d
	for _, id := range append(made, h.Wait...) {
		if r := m.runs.byID[id]; r != nil && r.namespace == t.spec.Namespace && !slices.Contains(d.wait, id) {
			d.wait = append(d.wait, id)
			m.tasks.awaiting[id] = append(m.tasks.awaiting[id], t)
			r.outlast(m, decideTime)
		}
	}
	w := command.NewWriter(nil)
	w.Bytes(h.DecisionState)
	w.IDs(append(made, h.Wait...))
	m.entry.Put(keys.DecisionState(m.entry.Shard, t.id), w.Done())
	x.decision.onTimeout, x.decision.open, x.decision.signal = cloneOutcome(h.OnTimeout), h.Open, h.Signal
	if x.decision.waitsForPerson() {
		x.decision.request = command.RequestDigest(h.DecisionState)
	}
	m.listen(t)
	m.dirty.task(t)
	m.recordTransition(t, queue.Deferred, nil)
	if x.decision.waitsForPerson() {
		m.addTransition(entry.Transition{ID: t.id, Namespace: t.spec.Namespace, Queue: t.spec.Queue, Task: t.spec.name, To: queue.ApprovalEvent, InRun: true,
			Subject: queue.ClipText(h.Subject, workflow.MaxSubject)})
	}
	m.countBlocked(t)
	switch {
	case h.Open && m.takeSignal(t):
	case len(h.Wait) > 0 && len(d.wait) == 0: // they ended after the leader had looked
		m.requestDecision(t)
	case h.Until != 0:
		m.wait(t, max(h.Until, m.entry.Now))
	case len(d.wait) == 0 && !h.Open:
		m.requestDecision(t)
	}
	return nil
}

// startSuspendedRuns starts the runs that a node waits for: all of them or
// none.
func (m *Machine) startSuspendedRuns(t *task, h *command.Suspend) (made []queue.ID, refused *command.Result) {
	if h.Parts > 0 {
		g := m.tasks.stages[h.Stage]
		if g == nil || g.dropped || g.accepted || len(g.tasks) > 0 || g.parts != h.Parts {
			return nil, command.Refuse(command.CodeStage, "child_runs_incomplete")
		}
		if refused := m.admitDescendants(t, g.runs...); refused != nil {
			m.drop(g)
			return nil, refused
		}
		m.timers.unstage(g)
		for _, r := range g.runs {
			m.beginRun(r)
			m.runs.adopt(t, r)
			made = append(made, r.id)
		}
		m.tasks.forgetStage(g)
	}
	if len(h.Runs) > 0 {
		if refused := m.beginChildren(t, h.Runs); refused != nil {
			m.cancelChildren(made)
			return nil, refused
		}
		for i := range h.Runs {
			made = append(made, h.Runs[i].ID)
		}
	}
	var code runCode
	if parent := m.runs.runOf(t); parent != nil && parent.workflow != nil {
		code = parent.workflow.code
	}
	for i := range h.Starts {
		r, refused := m.enqueue(&h.Starts[i], code)
		if refused != nil {
			m.cancelChildren(made)
			return nil, refused
		}
		if refused := m.admitDescendants(t, r); refused != nil {
			m.cancelChildren(append(made, r.id))
			return nil, refused
		}
		m.runs.adopt(t, r)
		made = append(made, r.id)
	}
	return made, nil
}

// cancelChildren cancels runs that nothing needs any more.
func (m *Machine) cancelChildren(ids []queue.ID) {
	for _, id := range ids {
		m.cancelRun(m.runs.byID[id])
	}
}

// suspendTimedOut handles the timeout of a suspended node. The node ends with
// the outcome given for this case, or the leader decides again.
func (m *Machine) suspendTimedOut(t *task) {
	if outcome := t.extra.decision.onTimeout; outcome != nil {
		m.endNode(t, outcome)
		return
	}
	m.dropDeferral(t)
	m.requestDecision(t)
}

func cloneOutcome(o *queue.Outcome) *queue.Outcome {
	if o == nil {
		return nil
	}
	c := *o
	c.Result, c.Skip = slices.Clone(o.Result), slices.Clone(o.Skip)
	if o.Error != nil {
		c.Error = cloneError(o.Error)
	}
	return &c
}

const (
	askedHolds = 1 << iota
	askedOpen
	askedRan
	askedLapse
	askedDecide
	askedPast
	askedQuota
	askedBytes
)

// appendDecision encodes the pending decision of a workflow node.
func (r *record) appendDecision(w *command.Writer) {
	a := r.decision
	var flags byte
	for i, set := range [...]bool{a.suspended, a.open, a.ran != nil, a.onTimeout != nil, a.suspended &&
		r.deferral.decide, a.past, a.quota.tasks > 0, a.quota.bytes > 0} {
		if set {
			flags |= 1 << i
		}
	}
	w.Byte(flags)
	w.Uint(uint64(a.decisions))
	w.Uint(uint64(a.evaluatedAttempts))
	w.String(a.signal)
	if a.waitsForPerson() {
		w.String(a.request)
	}
	for _, o := range []*queue.Outcome{a.ran, a.onTimeout} {
		if o != nil {
			w.Bytes(command.AppendOutcome(nil, o))
		}
	}
	if a.suspended {
		w.IDs(r.deferral.wait)
	}
	for _, n := range [...]int64{a.quota.tasks, a.quota.bytes} {
		if n > 0 {
			w.Int(n)
		}
	}
}

func (r *record) readDecision(rd *command.Reader) {
	flags := rd.Byte()
	a := &pendingDecision{suspended: flags&askedHolds != 0, past: flags&askedPast != 0, open: flags&askedOpen != 0, decisions: rd.Uint32(),
		evaluatedAttempts: rd.Uint32(), signal: rd.String()}
	if a.waitsForPerson() {
		a.request = rd.String()
	}
	if flags&askedRan != 0 {
		a.ran = readKept(rd)
	}
	if flags&askedLapse != 0 {
		a.onTimeout = readKept(rd)
	}
	if a.suspended {
		r.deferral = &deferral{wait: rd.IDs(), decide: flags&askedDecide != 0}
	}
	if flags&askedQuota != 0 {
		a.quota.tasks = rd.Int()
	}
	if flags&askedBytes != 0 {
		a.quota.bytes = rd.Int()
	}
	r.decision = a
	if r.Decisions = a.decisions; a.ran != nil {
		r.ResultPending, r.ResultBlob = true, a.ran.Blob
	}
	r.Signal = a.signal
}

// readKept decodes an outcome and copies it, because the record's bytes are
// reused.
func readKept(rd *command.Reader) *queue.Outcome {
	o, _, err := command.DecodeOutcome(rd.Bytes())
	if err != nil {
		rd.Fail()
	}
	return cloneOutcome(&o)
}
