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
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

const (
	runPaused = 1 << iota
	runCancelled
	runStaged
	runWorkflow
	runBroken
	runLate
	runWaits
	runAgain // it was reopened, and waits for its turn
)

// record encodes an unfinished run. Its graph and its ended nodes have records
// of their own.
func (r *run) record() []byte {
	var flags byte
	if r.paused {
		flags |= runPaused
	}
	switch {
	case r.progress == nil && r.workflow == nil:
		flags |= runStaged
	case r.progress == nil:
		flags |= runWaits
	case r.progress.Cancelled():
		flags |= runCancelled
	}
	if r.workflow != nil {
		flags |= runWorkflow
	}
	if r.reopens() {
		flags |= runAgain
	}
	if r.progress != nil && r.progress.Aborted() {
		flags |= runBroken
	}
	if r.progress != nil && r.progress.MissedDeadline() {
		flags |= runLate
	}
	w := command.NewWriter(nil)
	w.Byte(flags)
	w.ID(r.id)
	w.String(r.namespace)
	w.String(r.kind)
	w.Bytes(r.meta)
	w.Int(r.ttl)
	w.Int(r.created)
	w.Int(r.keepUntil)
	w.ID(r.parent)
	w.Uint(uint64(r.depth))
	w.Uint(r.order)
	w.Int(r.due)
	w.Uint(uint64(r.retainedBlobs))
	var cancelled uint32
	if r.progress != nil {
		cancelled = r.progress.CancelPlace()
	}
	for _, n := range [...]uint32{cancelled, r.revoking.at, r.revoking.end} {
		w.Uint(uint64(n))
	}
	stage := queue.ID{}
	if r.stage != nil {
		stage = r.stage.id
	}
	w.ID(stage)
	if r.workflow != nil {
		r.appendWorkflow(w)
	}
	w.ID(r.root)
	w.String(r.parentFault)
	w.Uint(uint64(r.passing.node))
	w.Uint(uint64(r.passing.index))
	if r.ofFunction || !r.holder.IsZero() || len(r.early) > 0 {
		w.Bool(r.ofFunction)
		w.ID(r.holder)
	}
	for _, s := range r.early {
		s.write(w)
		w.ID(s.task)
	}
	return w.Done()
}

// loadRun restores a run without the states of its nodes. loadRuns adds those.
func (ld *loader) loadRun(v []byte, scan Scan) (*run, error) {
	rd := command.NewReader(v)
	flags := rd.Byte()
	r := &run{id: rd.ID(), namespace: rd.String(), kind: rd.String(), meta: slices.Clone(rd.Bytes()), ttl: rd.Int(), created: rd.Int(), keepUntil: rd.Int(),
		parent: rd.ID(),
		depth:  rd.Uint32(), order: rd.Uint(), due: rd.Int(), retainedBlobs: int(rd.Uint32()), paused: flags&runPaused != 0}
	cancelled := rd.Uint32()
	r.revoking = span{rd.Uint32(), rd.Uint32()}
	r.stage = ld.taskTable.stages[rd.ID()]
	var pinned []uint32
	if flags&runWorkflow != 0 {
		pinned = ld.readWorkflow(r, rd)
	}
	r.root, r.parentFault, r.passing = rd.ID(), rd.String(), nodeTask{rd.Uint32(), rd.Uint32()}
	if rd.HasMore() {
		r.ofFunction, r.holder = rd.Bool(), rd.ID()
	}
	for rd.HasMore() {
		s := earlySignal{readTaskSignal(rd), rd.ID()}
		r.early = append(r.early, s)
		ld.quotas.Add(r.namespace, quota.Amounts{Bytes: s.size})
	}
	if !r.root.IsZero() {
		ld.runTable.joinFamily(r)
	}
	if err := rd.Err("run"); err != nil {
		return nil, err
	}
	if r.workflow == nil {
		if err := ld.loadOwnPlan(r, scan); err != nil {
			return nil, fmt.Errorf("run %s: %w", r.id, err)
		}
	} else {
		r.workflow.again = flags&runAgain != 0
		ld.pinAgain(r, pinned)
	}
	ld.runTable.byID[r.id] = r
	ld.admission.measureRun(r)
	if r.stage != nil {
		r.stage.addRun(r)
	}
	if r.retainedBlobs > r.ownBlobs() {
		return nil, fmt.Errorf("run %s: %w", r.id, command.ErrDamaged)
	}
	ld.blobs.Unref(r.plan.namespace, r.plan.blobs[:r.retainedBlobs])
	if flags&(runStaged|runWaits) == 0 {
		r.progress = workflow.NewRun(r.plan.graph())
		r.progress.RestoreFate(flags&runBroken != 0, flags&runLate != 0)
		for n, times := range r.clears() { // order: nodes are independent
			r.progress.RestoreCleared(n, times)
		}
		if flags&runCancelled != 0 {
			r.progress.CancelFrom(cancelled)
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
	prefix := keys.Finished(ld.entry.Shard, r.id)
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
	err = scan(keys.ByID(ld.entry.Shard, keys.KindNode, r.id), func(key, v []byte) error {
		if len(key) != 3+16+4 {
			return fmt.Errorf("%w: node key", command.ErrDamaged)
		}
		state, cause, err := DecodeNode(v)
		r.progress.RestoreNode(binary.BigEndian.Uint32(key[19:]), state, cause)
		return err
	})
	r.progress.FinishRestore(cancelled)
	return err
}

// DecodeNode decodes the final state of a join or a map, and the ordinal of the
// task that made it fail, or workflow.NoNode.
func DecodeNode(v []byte) (queue.State, uint32, error) {
	var state, cause int64
	err := command.ReadInts(v, &state, &cause)
	return queue.State(state), uint32(cause), err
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

// appendRun encodes an ended run.
func appendRun(dst []byte, v *workflow.View) []byte {
	w := command.NewWriter(dst)
	w.ID(v.ID)
	w.String(v.Namespace)
	w.String(v.Kind)
	w.Byte(byte(v.State))
	w.Int(v.CreatedAt)
	w.Int(v.FinishedAt)
	w.Int(v.RemovedAt)
	w.Bytes(v.Meta)
	w.Uint(uint64(v.Nodes))
	w.Uint(uint64(v.Tasks))
	w.ID(v.Cause)
	w.ID(v.Parent)
	command.WriteOptionalError(w, v.Error)
	if w.String(v.Workflow); v.Workflow != "" {
		appendEndedWorkflow(w, v)
	}
	return w.Done()
}

// DecodeRun decodes an ended run. Meta aliases b.
func DecodeRun(b []byte) (workflow.View, error) {
	r := command.NewReader(b)
	v := workflow.View{ID: r.ID(), Namespace: r.String(), Kind: r.String(), State: workflow.RunState(r.Byte()), CreatedAt: r.Int(),
		FinishedAt: r.Int(), RemovedAt: r.Int(), Meta: r.Bytes(), Nodes: r.Uint32(), Tasks: r.Uint32(), Cause: r.ID()}
	v.Parent, v.Error = r.ID(), command.ReadOptionalError(r)
	if v.Workflow = r.String(); v.Workflow != "" {
		readEndedWorkflow(r, &v)
	}
	return v, r.Err("run")
}

// loadPlan loads the stored parts of a plan, and calls each, if it is not nil,
// for every part.
func (ld *loader) loadPlan(p *plan, scan Scan, each func(*command.GraphPart)) error {
	return scan(keys.ByID(ld.entry.Shard, keys.KindGraph, p.id), func(_, v []byte) error {
		part, err := command.DecodeGraphPart(slices.Clone(v))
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
			if l.waiting++; r.workflow.cancelPos == 0 { // it was cancelled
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

func (ld *loader) readWorkflow(r *run, rd *command.Reader) (pinned []uint32) {
	name, version, backfill := rd.String(), rd.Uint32(), rd.String()
	f := &workflowRun{doc: ld.versionOf(r.namespace, name, version), pos: -1, cancelPos: -1}
	f.ticket, f.logical, f.began, f.fault = rd.Uint(), rd.Int(), rd.Int(), rd.String()
	if rd.Bool() {
		f.cancelPos = 0 // the real place is set by loadRunQueues
	}
	f.passed = rd.Uint32()
	f.clears = readClears(rd)
	f.signals = make([]signal, rd.Count(2))
	for i := range f.signals {
		f.signals[i] = signal{rd.String(), slices.Clone(rd.Bytes())}
	}
	pinned = rd.Numbers()
	f.code = ld.readRunCode(r.namespace, rd)
	if f.doc == nil {
		rd.Fail()
		return nil
	}
	r.workflow, r.plan = f, ld.runTable.plans[f.doc.Workflow.Plan]
	f.runQueue = ld.runTable.runQueueOf(runQueueName{r.namespace, name, backfill})
	f.doc.Live++
	f.code.retain()
	return pinned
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

func (ld *loader) readRunCode(namespace string, rd *command.Reader) runCode {
	c := make(runCode, rd.Count(3))
	for i := range c {
		var v command.DocumentVersion
		v.Read(rd)
		if c[i] = ld.catalog.Get(documentName(v.Kind, namespace, v.Name)).Version(v.Version); c[i] == nil {
			rd.Fail()
			return nil
		}
	}
	return c
}
