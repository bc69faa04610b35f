package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// decisions applies what the leader has decided, or a person has answered, about a deferred task.
type decisions struct {
	*ledger
	taskTable *taskTable
	runTable  *runTable
	queues    *queues
	admission *admission
	tasks     *tasks
	runs      *runs
	workflows *workflows
	intake    *intake
}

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

// needsResultDecision reports whether the leader must evaluate the result of a
// successful attempt before the task can end.
func (rt *runTable) needsResultDecision(t taskRef) bool {
	r := rt.runOf(t)
	if r == nil || !r.plan.shared || r.outdated(t.id) {
		return false
	}
	n, _ := r.progress.Graph().At(t.id.Ordinal() - 1)
	return r.plan.calls[n].ask&workflow.DecideAfterTask != 0
}

// decideNode applies the leader's decision about a node: suspend, start or
// finish it.
func (ds *decisions) decideNode(t *task, c *command.Decide) command.Result {
	ds.entry.Spend()
	switch noRoom := ds.admission.admitValue(t.spec.Namespace, decidedBytes(c)); {
	case noRoom != nil:
		ds.tasks.endNode(t, &queue.Outcome{Error: noRoom}, "")
	case c.Suspend != nil:
		waits, refused := ds.awaitQuota(t, c.Suspend)
		if !waits && refused == nil {
			refused = ds.suspendNode(t, c.Suspend)
		}
		if refused != nil {
			ds.tasks.endNode(t, &queue.Outcome{Error: refused.AsError()}, "")
		}
	case c.StartTask != nil && t.spec.IsNode():
		ds.tasks.endNode(t, &queue.Outcome{Error: queue.NewError(queue.ErrFatal, "nothing_to_run")}, "")
	case c.StartTask != nil:
		ds.beginNode(t, c.StartTask)
	default:
		ds.attachBlobs(t, c.Blobs)
		ds.tasks.endNode(t, &c.Outcome, "")
	}
	return command.Result{}
}

// decidedBytes returns the size of the value that a decision stores.
func decidedBytes(c *command.Decide) int {
	switch {
	case c.Suspend != nil:
		return len(c.Suspend.DecisionState)
	case c.StartTask != nil:
		return len(c.StartTask.Payload)
	}
	return len(c.Outcome.Result)
}

// beginNode starts a node's task, with the arguments that the leader has
// computed, if any.
func (ds *decisions) beginNode(t *task, b *command.StartTask) {
	ds.queues.releaseQuota(t)
	delete(ds.taskTable.deciding, t.id)
	if b.Payload != nil {
		ds.putCounted(t, &t.sizes().Input, keys.Input(t.id), b.Payload)
		if len(t.extra.blobs) == 0 { // otherwise, a sensor starts again
			t.extra.callBlobs = uint32(len(b.Blobs))
		}
		ds.attachBlobs(t, b.Blobs)
	}
	t.extra.deferral, t.extra.decision.ran, t.extra.decision.suspended = nil, nil, false
	t.setPending()
	ds.dirty.task(t)
	if t.ready > ds.entry.Now {
		ds.schedule(t)
		return
	}
	t.ready = ds.entry.Now
	ds.tasks.makeReady(t)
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
func (ds *decisions) suspendNode(t *task, h *command.Suspend) *command.Result {
	if e := ds.runTable.tooDeep(t.ref()); e != nil && len(h.Runs)+len(h.Starts)+int(h.Parts) > 0 {
		return command.RefuseFor(command.Code(e.Type), e.Reason)
	}
	ds.taskTable.starting = t
	made, refused := ds.startSuspendedRuns(t, h)
	ds.taskTable.starting = nil
	if refused != nil {
		return refused
	}
	ds.queues.releaseQuota(t)
	delete(ds.taskTable.deciding, t.id)
	x := t.extra
	d := &deferral{}
	x.deferral = d
	for _, id := range append(made, h.Wait...) {
		if r := ds.runTable.byID[id]; r != nil && r.namespace == t.spec.Namespace && !slices.Contains(d.wait, id) {
			d.wait = append(d.wait, id)
			ds.taskTable.awaiting[id] = append(ds.taskTable.awaiting[id], t)
			ds.tasks.extendRunTTL(r, decideTime)
		}
	}
	ds.putCounted(t, &t.sizes().Decision, keys.DecisionState(t.id), codec.Encode(&resumeRecord{State: h.DecisionState, Wait: append(made, h.Wait...)}))
	x.decision.onTimeout, x.decision.open, x.decision.signal = cloneOutcome(h.OnTimeout), h.Open, h.Signal
	if x.decision.waitsForPerson() {
		x.decision.request = command.RequestDigest(h.DecisionState)
	}
	ds.queues.listen(t)
	ds.dirty.task(t)
	ds.recordTransition(t, queue.Deferred, nil)
	if x.decision.waitsForPerson() {
		ds.addTransition(entry.Transition{ID: t.id, Namespace: t.spec.Namespace, Queue: t.spec.Queue, Task: t.spec.name, To: queue.ApprovalEvent, InRun: true,
			Subject: queue.ClipText(h.Subject, workflow.MaxSubject)})
	}
	ds.countBlocked(t)
	ds.tasks.tieWaitingRun(t.ref())
	switch {
	case h.Open && ds.takeSignal(t):
	case len(h.Wait) > 0 && len(d.wait) == 0: // they ended after the leader had looked
		ds.tasks.requestDecision(t)
	case h.Until != 0:
		ds.setTimer(t, max(h.Until, ds.entry.Now))
	case len(d.wait) == 0 && !h.Open:
		ds.tasks.requestDecision(t)
	}
	return nil
}

// startSuspendedRuns starts the runs that a node waits for: all of them or
// none.
func (ds *decisions) startSuspendedRuns(t *task, h *command.Suspend) (made []queue.ID, refused *command.Result) {
	if h.Parts > 0 {
		g := ds.taskTable.stages[h.Stage]
		if g == nil || g.dropped || g.accepted || len(g.tasks) > 0 || g.parts != h.Parts {
			return nil, command.Refuse(command.CodeStage, "child_runs_incomplete")
		}
		if refused := ds.admission.admitDescendants(t.ref(), g.runs...); refused != nil {
			ds.intake.drop(g)
			return nil, refused
		}
		ds.timers.unstage(g)
		for _, r := range g.runs {
			ds.runs.beginRun(r)
			ds.runTable.adopt(t, r)
			made = append(made, r.id)
		}
		ds.taskTable.forgetStage(g)
	}
	if len(h.Runs) > 0 {
		if refused := ds.runs.beginChildren(t, h.Runs); refused != nil {
			ds.runs.cancelChildren(made)
			return nil, refused
		}
		for i := range h.Runs {
			made = append(made, h.Runs[i].ID)
		}
	}
	var code runCode
	if parent := ds.runTable.runOf(t.ref()); parent != nil && parent.workflow != nil {
		code = parent.workflow.code
	}
	for i := range h.Starts {
		r, refused := ds.workflows.enqueue(&h.Starts[i], runOrigin{parent: code})
		if refused != nil {
			ds.runs.cancelChildren(made)
			return nil, refused
		}
		if refused := ds.admission.admitDescendants(t.ref(), r); refused != nil {
			ds.runs.cancelChildren(append(made, r.id))
			return nil, refused
		}
		ds.runTable.adopt(t, r)
		made = append(made, r.id)
	}
	return made, nil
}

func cloneOutcome(o *queue.Outcome) *queue.Outcome {
	if o == nil {
		return nil
	}
	c := *o
	c.Result, c.Skip = slices.Clone(o.Result), slices.Clone(o.Skip)
	c.Artifacts.StdoutData = slices.Clone(o.Artifacts.StdoutData)
	if o.Error != nil {
		c.Error = cloneError(o.Error)
	}
	return &c
}

// signal is a signal that arrived before a node waited for it.
type signal struct {
	name   string
	result []byte
}

// maxSignals is the number of signals that a run stores for nodes that do not
// wait yet.
const maxSignals = 100

// answer finishes the node that waits for an approval or a signal, with the
// answer as its result. A signal for which no node waits yet is stored in the
// run.
func (ds *decisions) answer(c *command.Answer) command.Result {
	r := ds.runTable.byID[c.Run]
	if r == nil || r.namespace != c.Namespace || r.workflow == nil {
		return *command.Refuse(command.CodeNotFound, "no_open_workflow_run", c.Run)
	}
	t := ds.taskTable.byID[c.Task]
	if c.Signal != "" {
		t = ds.waitsForSignal(r, c.Signal)
	}
	switch {
	case t != nil && t.waitsForAnswer(c.Signal) && t.id.Run() == r.id && t.extra.decision.request == c.Request:
		ds.entry.Spend()
		by := ""
		if c.Signal == "" {
			by = c.By
		}
		o := &queue.Outcome{OK: true, Result: slices.Clone(c.Result)}
		if c.Skip {
			o = &queue.Outcome{Error: queue.NewError(queue.ErrSkipped, "rejected")}
		}
		ds.tasks.endNode(t, o, by)
		return command.Result{IDs: []queue.ID{t.id}}
	case c.Signal == "":
		return *command.Refuse(command.CodeConflict, "no_answer_expected", c.Task)
	case len(r.workflow.signals) >= maxSignals:
		return *command.Refuse(command.CodeConflict, "too_many_signals", maxSignals, r.id)
	case r.workflow.signalSize()+len(c.Signal)+len(c.Result) > queue.MaxSignals:
		return *command.Refuse(command.CodeConflict, "signals_too_large", r.id, queue.MaxSignals>>10)
	}
	r.workflow.signals = append(r.workflow.signals, signal{c.Signal, slices.Clone(c.Result)})
	ds.dirty.run(r)
	return command.Result{}
}

// signalSize returns the size in bytes of all stored signals.
func (f *workflowRun) signalSize() (n int) {
	for i := range f.signals {
		n += len(f.signals[i].name) + len(f.signals[i].result)
	}
	return n
}

func (t *task) waitsForAnswer(signal string) bool {
	return t.held() && t.extra.decision.open && t.extra.decision.signal == signal
}

// waitsForSignal returns the first node of a run that waits for the signal, or
// nil.
func (ds *decisions) waitsForSignal(r *run, name string) (first *task) {
	least := workflow.NoNode
	for _, t := range r.workflow.listeners[name] {
		if n, _ := r.plan.graph().At(t.id.Ordinal() - 1); n < least {
			first, least = t, n
		}
	}
	return first
}

func (x *extra) listens() bool {
	return x != nil && x.decision != nil && x.decision.open && x.decision.signal != ""
}

// takeSignal finishes a node that starts to wait if its signal is already
// stored. It reports whether it was.
func (ds *decisions) takeSignal(t *task) bool {
	r := ds.runTable.runOf(t.ref())
	name := t.extra.decision.signal
	if r == nil || r.workflow == nil || name == "" {
		return false
	}
	i := slices.IndexFunc(r.workflow.signals, func(s signal) bool { return s.name == name })
	if i < 0 {
		return false
	}
	result := r.workflow.signals[i].result
	r.workflow.signals = slices.Delete(r.workflow.signals, i, i+1)
	ds.dirty.run(r)
	ds.tasks.endNode(t, &queue.Outcome{OK: true, Result: result}, "")
	return true
}

// decide applies a decision of the leader: for a workflow node, or for a task
// that a child run's result replaces.
func (ds *decisions) decide(c *command.Decide) command.Result {
	t := ds.taskTable.deciding[c.ID]
	if t != nil && t.held() && t.extra.decision.decisions == c.Resumes {
		return ds.decideNode(t, c)
	}
	if t == nil || t.held() || t.extra.resumes != c.Resumes {
		return *command.Refuse(command.CodeEnded, "no_decision_expected", c.ID)
	}
	ds.entry.Spend()
	if c.Version != 0 && !t.extra.deferral.replace {
		delete(ds.taskTable.deciding, t.id)
		t.spec = ds.tasks.withVersion(t.spec, c.Version)
		ds.tasks.resume(t)
		return command.Result{}
	}
	ds.attachBlobs(t, c.Blobs)
	state := queue.Success
	if !c.Outcome.OK {
		state = queue.Failure
	}
	c.Outcome.Started = t.extra.started
	ds.tasks.end(t, state, &c.Outcome, t.extra.worker)
	return command.Result{}
}
