package state

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/workflow"
)

// loadRun restores a run without the states of its nodes. loadRuns adds those.
func (ld *loader) loadRun(v []byte, scan Scan) (*run, error) {
	record, err := codec.Decode[runRecord](v)
	if err != nil {
		return nil, err
	}
	r := record.restore()
	r.stage = ld.taskTable.stages[record.Stage]
	ld.quotas.Add(r.namespace, quota.Amounts{Bytes: r.stored})
	for _, s := range r.early {
		ld.quotas.Add(r.namespace, quota.Amounts{Bytes: s.size})
	}
	if r.tied {
		ld.runTable.indexTied(r.id, r.starter())
	}
	if !r.root.IsZero() {
		ld.runTable.joinFamily(r)
	}
	if record.Workflow == nil {
		err = ld.loadOwnPlan(r, scan)
	} else {
		err = ld.loadWorkflowRun(r, record.Workflow)
	}
	if err != nil {
		return nil, fmt.Errorf("run %s: %w", r.id, err)
	}
	ld.runTable.byID[r.id] = r
	ld.admission.measureRun(r)
	if r.stage != nil {
		r.stage.addRun(r)
	}
	if r.retainedBlobs > r.ownBlobs() {
		return nil, fmt.Errorf("run %s: %w", r.id, codec.ErrDamaged)
	}
	ld.blobs.Unref(r.plan.namespace, r.plan.blobs[:r.retainedBlobs])
	if p := record.Progress; p != nil {
		r.progress = workflow.NewRun(r.plan.graph())
		r.progress.RestoreFate(p.Aborted, p.MissedDeadline)
		for n, times := range r.clears() { // order: nodes are independent
			r.progress.RestoreCleared(n, times)
		}
		if p.Cancelled {
			r.progress.CancelFrom(p.CancelPlace)
		}
	}
	return r, nil
}

// loadOwnPlan loads the graph of a canvas run, or of a workflow version that is
// not complete.
func (ld *loader) loadOwnPlan(r *run, scan Scan) error {
	r.plan = &plan{id: r.id, shared: r.kind == command.KindWorkflow}
	if !r.plan.shared {
		return ld.loadPlan(r.plan, scan, func(p *command.GraphPart) { ld.runs.pin(r, p.Specs) })
	}
	return ld.loadPlan(r.plan, scan, nil)
}

// loadProgress restores the states of a run's ended tasks, joins and maps. The
// unfinished tasks were restored before.
func (ld *loader) loadProgress(r *run, scan Scan) error {
	cancelled := r.progress.Cancelled()
	prefix := keys.Finished(r.id)
	err := scan(prefix[:len(prefix)-4], func(_, v []byte) error {
		t, _, err := DecodeTask(v)
		if err == nil && ld.taskTable.byID[t.ID] == nil {
			r.progress.RestoreTask(t.ID.Ordinal()-1, t.State, t.Cause.Ordinal()-1)
		}
		return err
	})
	if err != nil {
		return err
	}
	err = scan(keys.ByID(keys.KindNode, r.id), func(key, v []byte) error {
		if len(key) != 1+16+4 {
			return fmt.Errorf("%w: node key", codec.ErrDamaged)
		}
		state, cause, err := DecodeNode(v)
		r.progress.RestoreNode(binary.BigEndian.Uint32(key[17:]), state, cause)
		return err
	})
	r.progress.FinishRestore(cancelled)
	return err
}

// loadRuns restores the progress of the loaded runs.
func (ld *loader) loadRuns(tasks []*task, scan Scan) error {
	for _, t := range tasks {
		if r := ld.runTable.byID[t.id.Run()]; t.flags&flagRun != 0 && r != nil && r.progress != nil {
			r.progress.RestoreTask(t.id.Ordinal()-1, t.state, workflow.NoNode)
		}
	}
	for _, r := range ld.runTable.inOrder() {
		if r.progress == nil {
			continue
		}
		if err := ld.loadProgress(r, scan); err != nil {
			return fmt.Errorf("run %s: %w", r.id, err)
		}
		if r.order != 0 {
			ld.work.jobs = append(ld.work.jobs, r)
		}
	}
	return nil
}

func (rt *runTable) inOrder() []*run {
	return slices.SortedFunc(maps.Values(rt.byID), func(a, b *run) int { return a.id.Compare(b.id) })
}

// loadPlan loads the stored parts of a plan, and calls each, if it is not nil,
// for every part.
func (ld *loader) loadPlan(p *plan, scan Scan, each func(*command.GraphPart)) error {
	return scan(keys.ByID(keys.KindGraph, p.id), func(_, v []byte) error {
		part, err := codec.Decode[command.GraphPart](slices.Clone(v))
		if err != nil {
			return err
		}
		p.bytes += int64(len(v))
		if each != nil {
			each(&part)
		}
		return ld.runs.addPart(p, &part)
	})
}

// loadRunQueues adds the loaded runs to their run queues.
func (ld *loader) loadRunQueues() {
	for _, r := range ld.runTable.inOrder() {
		switch {
		case r.workflow == nil:
		case !r.begun():
			l := r.workflow.runQueue
			l.queue = append(l.queue, r)
			l.waiting++
			if r.workflow.cancelPos == 0 { // it was cancelled
				r.workflow.cancelPos = -1
				l.cancelled.Push(r)
			}
		default:
			r.workflow.runQueue.start(r)
			ld.setRunTimer(r)
		}
	}
	for _, l := range ld.runTable.queues { // order: a set
		slices.SortFunc(l.queue, func(a, b *run) int { return cmp.Compare(a.workflow.ticket, b.workflow.ticket) })
	}
	for _, l := range ld.runTable.queues { // order: a map queue updates its workflow's queue again
		ld.workflows.updateRunQueue(l)
	}
}

// loadWorkflowRun connects a run with its workflow and its code, which are already loaded.
func (ld *loader) loadWorkflowRun(r *run, record *workflowRunRecord) error {
	w := &workflowRun{
		doc: ld.versionOf(r.namespace, record.Name, record.Version), pos: -1, cancelPos: -1, unscheduledPos: -1,
		ticket: record.Ticket, logical: record.LogicalDate, began: record.Began, fault: record.Fault,
		again: record.Reopens, passed: record.Passed, clears: restoreClears(record.Clears),
		code: make(runCode, len(record.Code)), keepsCode: record.KeepsCode, scheduled: record.Scheduled,
	}
	if record.Cancelling {
		w.cancelPos = 0 // the real place is set by loadRunQueues
	}
	for _, s := range record.Signals {
		w.signals = append(w.signals, signal{s.Name, slices.Clone(s.Result)})
	}
	for i, v := range record.Code {
		w.code[i] = ld.catalog.Get(documentName(v.Kind, r.namespace, v.Name)).Version(v.Version)
	}
	if w.doc == nil || slices.Contains(w.code, nil) {
		return fmt.Errorf("%w: its workflow or one of its modules is missing", codec.ErrDamaged)
	}
	r.workflow, r.plan = w, ld.runTable.plans[w.doc.Workflow.Plan]
	w.runQueue = ld.runTable.runQueueOf(runQueueName{r.namespace, record.Name, record.Backfill})
	ld.runTable.addUnscheduled(r)
	w.doc.Live++
	w.code.retain()
	ld.pinAgain(r, record.Pinned)
	return nil
}

// pinAgain pins the same module versions as before the restart.
func (ld *loader) pinAgain(r *run, versions []uint32) {
	specs := slices.Clone(r.plan.specs)
	for i := range specs {
		if i < len(versions) {
			specs[i].Version = versions[i]
		}
	}
	ld.runs.pin(r, specs)
}
