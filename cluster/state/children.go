package state

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// children carries out what an attempt asks of other tasks: it starts and cancels child runs, and
// sends signals. All of it happens in the entry that accepts the attempt's outcome, and so only once.
type children struct {
	*ledger
	taskTable *taskTable
	runTable  *runTable
	admission *admission
	runs      *runs
	workflows *workflows
	intake    *intake
}

// childBatch is the state of starting the children of one attempt.
type childBatch struct {
	parent  *task
	started []queue.ID
	refusal *queue.Error // of the first child that could not start
}

func (b *childBatch) add(id queue.ID, refused *command.Result) {
	switch {
	case refused == nil:
		b.started = append(b.started, id)
	case b.refusal == nil:
		b.refusal = queue.NewError(string(refused.Code), "child_run_refused", refused.Reason)
	}
}

// start starts the children of an attempt. One that is refused does not affect the others.
// It returns the error of the first such child. rejected reports that the cluster has rejected the attempt's other requests.
func (cs *children) start(t *task, r *command.TaskResult, rejected bool) *queue.Error {
	if len(r.Runs)+len(r.Workflows) == 0 && r.StagedParts == 0 {
		return r.ChildError
	}
	if e := cs.runTable.tooDeep(t.ref()); e != nil {
		return e
	}
	b := &childBatch{parent: t, refusal: r.ChildError}
	if r.StagedParts > 0 {
		cs.startStaged(b, r.StagedParts)
	}
	for i := range r.Runs {
		b.add(r.Runs[i].ID, cs.runs.beginChildren(t, r.Runs[i:i+1]))
	}
	for i := range r.Workflows {
		b.add(r.Workflows[i].ID, cs.startWorkflow(b, &r.Workflows[i]))
	}

	o := &r.Outcome
	t.noteChildren(o, b.started, cs.entry.Now)
	fails := !o.OK || rejected || b.refusal != nil
	parent, calls, earlier := cs.runTable.lineageOf(t.ref()), t.ended(), uint32(0)
	if f := t.extra.continuationOrNil(); f != nil {
		calls, earlier = calls-f.skipped, f.children
		f.children += uint32(len(b.started))
		f.startedChildren = f.startedChildren || len(b.started) > 0
	}
	for i, id := range b.started {
		child := cs.runTable.byID[id]
		child.lineage = descend(parent, "", calls, earlier+uint32(i))
		if child.paused && (o.Defer == nil || !slices.Contains(o.Defer.Wait, id)) {
			child.paused = false // a resume reaches only the runs that a task waits for
		}
		if o.Waits() || fails && t.extra.isDurable() { // a failed call can be resumed
			child.holder, child.ofFunction = t.ref().call, true
		}
		// The only child of a task that has returned takes its place. Only the quota of descendants limits such a sequence.
		if o.OK && o.Defer == nil && len(b.started) == 1 && child.tasks == 1 {
			child.depth--
			child.ofFunction = false
		}
	}
	return b.refusal
}

// startStaged accepts the runs that the leader has sent ahead. A job begins them.
func (cs *children) startStaged(b *childBatch, parts uint32) {
	g := cs.taskTable.stages[b.parent.id]
	if g == nil || !g.hasOnlyRuns(parts) {
		b.add(queue.ID{}, command.Refuse(command.CodeStage, "batch_incomplete"))
		return
	}
	cs.entry.Charge(len(g.runs))
	g.runs = slices.DeleteFunc(g.runs, func(r *run) bool {
		refused := cs.admission.admitDescendants(b.parent.ref(), r)
		b.add(r.id, refused)
		if refused != nil {
			cs.runs.dropRun(r)
			return true
		}
		cs.runTable.adopt(b.parent, r)
		return false
	})
	cs.timers.unstage(g)
	cs.intake.accept(g)
}

func (cs *children) startWorkflow(b *childBatch, c *command.StartRun) *command.Result {
	parent := b.parent.ref()
	r, refused := cs.workflows.enqueue(c, runOrigin{parent: cs.codeAbove(parent)})
	if refused != nil {
		return refused
	}
	if refused := cs.admission.admitDescendants(parent, r); refused != nil {
		cs.runs.cancelRun(r)
		return refused
	}
	cs.runTable.adopt(b.parent, r)
	return nil
}

// codeAbove returns the code of the workflow run from which a task descends, or nil.
func (cs *children) codeAbove(t taskRef) runCode {
	if w := workflowAbove(cs.taskTable, cs.runTable, t); w != nil {
		return w.code
	}
	return nil
}

// control cancels the child and sends the signal that a wait names. It returns the error of a refusal.
func (cs *children) control(t taskRef, d *queue.Deferral) *queue.Error {
	var refused *command.Result
	if r := cs.runTable.byID[d.CancelRun]; r != nil { // otherwise it has ended
		if r.starter() == t.call {
			cs.runs.cancelRun(r)
		} else {
			refused = command.Refuse(command.CodeConflict, "not_a_child", r.id)
		}
	}
	if d.Send != nil {
		refused = cmp.Or(refused, cs.send(t.spec.Namespace, d.Send))
	}
	if refused != nil {
		return refused.AsError()
	}
	return nil
}

func (cs *children) send(namespace string, s *queue.Signal) *command.Result {
	result := cs.runs.signal(&command.SignalTask{Namespace: namespace, ID: s.To, Name: s.Name, Value: s.Value})
	if result.Code != command.OK {
		return &result
	}
	return nil
}

// lineageOf returns a name of a task that survives a restore from a backup. A parent that is restored starts its
// children again with new ids, so a child is named after its parent and its place among its siblings.
func (rt *runTable) lineageOf(t taskRef) queue.ID {
	if r := rt.runOf(t); r != nil && !r.lineage.IsZero() {
		return descend(r.lineage, t.spec.name, t.id.Ordinal())
	}
	return t.id
}

func descend(parent queue.ID, name string, place ...uint32) queue.ID {
	b := parent[:]
	for _, n := range place {
		b = binary.BigEndian.AppendUint32(b, n)
	}
	sum := sha256.Sum256(append(b, name...))
	return queue.ID(sum[:len(parent)])
}
