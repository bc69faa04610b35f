package state

import (
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/idempotency"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

// stage is a large batch that arrives in parts. Its tasks are hidden until the
// batch is accepted. All of them exist from then on, and a job makes them ready
// in steps.
type stage struct {
	id        queue.ID
	namespace string
	parts     uint32
	tasks     []*task // in the order of the batch; tasks[:done] are finished
	done      int
	accepted  bool
	dropped   bool
	expires   int64
	key       [16]byte              // hash of its idempotency key, zero for none
	runs      []*run                // runs that have not started, ordered by id
	order     uint64                // its place among the jobs
	documents []command.PutDocument // of an upload
}

func (g *stage) place() uint64 { return g.order }

// stage stores the next part of a batch. Parts must arrive in order. A part
// that was stored before changes nothing.
func (in *intake) stage(c *command.Stage) command.Result {
	g := in.taskTable.stages[c.Stage]
	if g == nil {
		if c.Part != 0 {
			return *command.Refuse(command.CodeStage, "batch_part_late")
		}
		if r, done := in.idem.Check(c.Namespace, c.Idem); done {
			return r
		}
		in.supersede(c)
		g = &stage{key: idempotency.HashOf(c.Namespace, c.Idem), id: c.Stage, namespace: c.Namespace, expires: in.entry.After(command.StageTTL)}
		in.taskTable.stages[g.id] = g
		in.timers.stage(g)
	}
	if c.Children {
		return in.stageChildren(g, c)
	}
	if c.Part < g.parts {
		return command.Result{}
	}
	if c.Part > g.parts || g.accepted || g.dropped {
		return *command.Refuse(command.CodeStage, "batch_part_unexpected", c.Part, g.parts)
	}
	refused := in.admission.admitClientIDs(c.Namespace, &c.Calls, c.Runs)
	if refused == nil {
		refused = in.stageCalls(g, c)
	}
	if refused == nil {
		refused = in.stageDocuments(g, c.Documents)
	}
	for i := range c.Runs {
		if refused == nil {
			refused = in.stageRun(g, &c.Runs[i])
		}
	}
	if refused != nil {
		in.drop(g)
		return *refused
	}
	in.countPart(g)
	return command.Result{}
}

// stageChildren stores a part with the children of an attempt. The result has the code of the first refused run.
func (in *intake) stageChildren(g *stage, c *command.Stage) (result command.Result) {
	if !g.hasOnlyRuns(c.Part) {
		in.drop(g)
		return *command.Refuse(command.CodeStage, "batch_part_unexpected", c.Part, g.parts)
	}
	for i := range c.Runs {
		refused := in.admission.admitClientIDs(c.Namespace, nil, c.Runs[i:i+1])
		if refused == nil {
			refused = in.stageRun(g, &c.Runs[i])
		}
		if refused == nil {
			continue
		}
		if at, found := slices.BinarySearchFunc(g.runs, c.Runs[i].ID, compareRunID); found {
			in.runs.dropRun(g.runs[at])
			g.runs = slices.Delete(g.runs, at, at+1)
		}
		if result.Code == command.OK {
			result = *refused
		}
		result.Refused = append(result.Refused, uint32(i))
	}
	in.countPart(g)
	return result
}

// hasOnlyRuns reports whether a stage is open, and has this many parts with nothing but canvas runs.
func (g *stage) hasOnlyRuns(parts uint32) bool {
	open := !g.accepted && !g.dropped && g.parts == parts
	return open && len(g.tasks) == 0 && !slices.ContainsFunc(g.runs, func(r *run) bool { return r.plan.shared })
}

// countPart notes that a part is stored. The time limit applies to each part, so that a large batch can be completed.
func (in *intake) countPart(g *stage) {
	g.parts++
	in.timers.unstage(g)
	g.expires = in.entry.After(command.StageTTL)
	in.timers.stage(g)
	in.stageChanged(g)
}

// accept starts the job that makes the tasks of a complete stage ready, and begins its runs.
func (in *intake) accept(g *stage) {
	g.accepted, g.order = true, in.nextJob()
	in.stageChanged(g)
	in.work.add(g)
}

// stageCalls creates the tasks of a part.
func (in *intake) stageCalls(g *stage, c *command.Stage) *command.Result {
	if len(c.Calls.List) == 0 {
		return nil
	}
	docs, refused := in.admission.resolve(&c.Calls)
	if refused == nil {
		refused = in.admission.admitWork(c.Namespace, &c.Calls, nil)
	}
	if refused == nil {
		refused = in.admit(c.Namespace, &c.Calls)
	}
	if refused != nil {
		return refused
	}
	encoded := encodeSpecs(c.Calls.Specs)
	for i := range c.Calls.List {
		call := &c.Calls.List[i]
		t := in.newTask(call, in.queues.specOf(encoded[call.Spec], &c.Calls.Specs[call.Spec], docs[call.Spec]))
		t.list.move(t, func() { t.flags |= flagStaged })
		t.ensureExtra().stage = g
		g.tasks = append(g.tasks, t)
		in.entry.Spend()
	}
	return nil
}

// stageDocuments adds workflows and schedules of an upload. They are checked when their module arrives.
func (in *intake) stageDocuments(g *stage, list []command.PutDocument) *command.Result {
	total := 0
	for i := range g.documents {
		total += g.documents[i].Size()
	}
	for i := range list {
		d := &list[i]
		record := codec.Encode(d)
		total += d.Size()
		switch {
		case len(record) > queue.MaxDocument:
			return command.Refuse(command.CodeTooLarge, "document_too_large", d.Kind, d.Name, len(record)>>10, queue.MaxDocument>>10)
		case total > queue.MaxStagedDocuments:
			return command.Refuse(command.CodeTooLarge, "document_too_large", "upload with", d.Name, total>>10, queue.MaxStagedDocuments>>10)
		}
		in.entry.Put(keys.StagedDocument(g.id, len(g.documents)), record)
		in.entry.Spend()
		own, _ := codec.Decode[command.PutDocument](record) // a copy, which does not refer to the log entry
		g.documents = append(g.documents, own)
	}
	return nil
}

// submitStaged accepts a complete stage in one step.
func (in *intake) submitStaged(c *command.SubmitStaged) command.Result {
	g := in.taskTable.stages[c.Stage]
	if r, done := in.idem.Check(c.Namespace, c.Idem); done {
		if g != nil && !g.accepted {
			in.drop(g)
		}
		return r
	}
	if g == nil || g.dropped || g.parts != c.Parts || slices.ContainsFunc(g.runs, func(r *run) bool { return r.plan.shared }) {
		return *command.Refuse(command.CodeStage, "batch_incomplete")
	}
	if g.accepted {
		return command.Result{}
	}
	if refused := in.admitStaged(g); refused != nil {
		in.drop(g)
		return *refused
	}
	ids := make([]queue.ID, 0, len(g.tasks)+len(g.runs))
	for _, t := range g.tasks {
		ids = append(ids, t.id)
	}
	for _, r := range g.runs {
		ids, r.holder = append(ids, r.id), in.taskTable.callOf(c.Holder)
		in.dirty.run(r)
	}
	in.timers.unstage(g)
	if len(ids) == 1 && len(g.runs) == 1 { // a single canvas starts immediately
		in.runs.beginRun(g.runs[0])
		in.taskTable.forgetStage(g)
	} else {
		in.accept(g)
	}
	in.idem.Remember(c.Namespace, c.Idem, ids)
	return command.Result{}
}

// admitStaged refuses runs that would take the quota that nodes wait for.
func (in *intake) admitStaged(g *stage) *command.Result {
	kept := in.admission.reservedForOthers(g.namespace, nil)
	if kept == (quotaShare{}) {
		return nil
	}
	var more quotaShare
	for _, r := range g.runs {
		more.tasks, more.bytes = more.tasks+r.tasks, more.bytes+r.bytes
	}
	return in.admission.checkQuotas(g.namespace, in.admission.used(g.namespace).minus(more), more, kept)
}

// stageRun adds the next part of a run's graph.
func (in *intake) stageRun(g *stage, c *command.NewRun) *command.Result {
	r := in.runTable.byID[c.ID]
	first := r == nil || r.stage != g
	if refused := in.admitStagedRun(c, first); refused != nil {
		return refused
	}
	if first {
		r = in.runTable.newRun(g.namespace, c)
		r.stage = g
		g.addRun(r)
	}
	in.entry.Budget -= (len(c.Part.Nodes) + 3) / 4 // a node costs much less than a transition
	return in.runs.extend(r, &c.Part)
}

// admitStagedRun checks a part of a run. The tasks of a workflow
// are checked when the workflow is stored: its module may be uploaded together with it.
func (in *intake) admitStagedRun(c *command.NewRun, first bool) *command.Result {
	workflow := c.Kind == command.KindWorkflow || !first && in.runTable.byID[c.ID].plan.shared
	if !workflow {
		return in.admission.admitRun(c, first)
	}
	if refused := in.runTable.admitRunID(c, first); refused != nil {
		return refused
	}
	return in.admission.admitQueues(c.Part.Specs)
}

// addRun inserts a run by id, which is also the order after a restart.
func (g *stage) addRun(r *run) {
	at, _ := slices.BinarySearchFunc(g.runs, r.id, func(r *run, id queue.ID) int { return r.id.Compare(id) })
	g.runs = slices.Insert(g.runs, at, r)
}

// supersede drops what an earlier attempt to send the same batch left.
func (in *intake) supersede(c *command.Stage) {
	if c.Idem == nil {
		return
	}
	key := idempotency.HashOf(c.Namespace, c.Idem)
	for _, g := range slices.Clone(in.timers.stages) {
		if g.key == key {
			in.drop(g)
		}
	}
}

// drop discards a stage that was refused or has timed out. Its unique keys are
// free immediately.
func (in *intake) drop(g *stage) {
	if g.dropped || g.accepted {
		return
	}
	for _, t := range g.tasks {
		in.taskTable.forgetUnique(t)
		if t.extra.client != nil {
			in.admission.dropAlias(g.namespace, t.extra.client, t.id)
		}
	}
	for _, r := range g.runs {
		in.admission.dropAliases(r)
	}
	in.entry.Charge(len(g.tasks))
	g.dropped, g.order = true, in.nextJob()
	in.timers.unstage(g)
	in.stageChanged(g)
	in.work.add(g)
}

// stepStage makes the next tasks of a stage ready and starts its runs. If the stage
// was dropped, it deletes them instead. It reports whether the stage is
// finished.
func (in *intake) stepStage(g *stage) bool {
	for g.done < len(g.tasks) && in.entry.Budget > 0 {
		t := g.tasks[g.done]
		g.tasks[g.done] = nil
		g.done++
		if g.dropped {
			in.entry.Spend()
			in.queues.unlinkTask(t)
			in.entry.Delete(keys.Input(t.id))
			in.entry.Delete(keys.Live(t.id))
			continue
		}
		t.extra.stage = nil
		t.trim()
		t.list.move(t, func() { t.flags &^= flagStaged })
		t.ready = max(t.ready, in.entry.Now)
		in.dirty.task(t)
		in.tasks.start(t)
	}
	for len(g.runs) > 0 && in.entry.Budget > 0 {
		r := g.runs[0]
		g.runs = g.runs[1:]
		in.entry.Spend()
		if g.dropped {
			in.runs.dropRun(r)
		} else {
			in.runs.beginRun(r)
		}
	}
	if g.done < len(g.tasks) || len(g.runs) > 0 {
		return false
	}
	in.taskTable.forgetStage(g)
	return true
}

func (tt *taskTable) forgetStage(g *stage) {
	delete(tt.stages, g.id)
	tt.dirty.deletes = append(tt.dirty.deletes, keys.ByID(keys.KindStage, g.id))
	for n := range g.documents {
		tt.dirty.deletes = append(tt.dirty.deletes, keys.StagedDocument(g.id, n))
	}
}

func (in *intake) stageChanged(g *stage) {
	in.entry.Put(keys.ByID(keys.KindStage, g.id), g.record())
}

func (tt *taskTable) loadStage(b []byte) error {
	record, err := codec.Decode[stageRecord](b)
	if err != nil {
		return err
	}
	tt.stages[record.ID] = &stage{
		id: record.ID, namespace: record.Namespace, parts: record.Parts, accepted: record.Accepted, dropped: record.Dropped,
		expires: record.Expires, order: record.Order, key: record.Key,
	}
	return nil
}

// loadStagedDocument adds the next document to its stage. Their keys are in order.
func (tt *taskTable) loadStagedDocument(key, b []byte) error {
	var id queue.ID
	copy(id[:], key[1:])
	g := tt.stages[id]
	if g == nil {
		return fmt.Errorf("a document belongs to the unknown stage %s", id)
	}
	d, err := codec.Decode[command.PutDocument](slices.Clone(b))
	g.documents = append(g.documents, d)
	return err
}
