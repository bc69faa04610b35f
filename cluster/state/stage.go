package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/idempotency"
	"github.com/windrow-dev/windrow/cluster/state/keys"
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
	key       [16]byte // hash of its idempotency key, zero for none
	runs      []*run   // runs that have not started, ordered by id
	order     uint64   // its place among the jobs
}

func (g *stage) place() uint64 { return g.order }

// stage stores the next part of a batch. Parts must arrive in order. A part
// that was stored before changes nothing.
func (m *Machine) stage(c *command.Stage) command.Result {
	g := m.tasks.stages[c.Stage]
	if g == nil {
		if c.Part != 0 {
			return *command.Refuse(command.CodeStage, "batch_part_late")
		}
		if r, done := m.idem.Check(c.Namespace, c.Idem); done {
			return r
		}
		m.supersede(c)
		g = &stage{key: idempotency.HashOf(c.Namespace, c.Idem), id: c.Stage, namespace: c.Namespace, expires: m.entry.After(command.StageTTL)}
		m.tasks.stages[g.id] = g
		m.timers.stage(g)
	}
	if c.Part < g.parts {
		return command.Result{}
	}
	if c.Part > g.parts || g.accepted || g.dropped {
		return *command.Refuse(command.CodeStage, "batch_part_unexpected", c.Part, g.parts)
	}
	refused := m.admitClientIDs(c.Namespace, &c.Calls, c.Runs)
	if refused == nil {
		refused = m.stageCalls(g, c)
	}
	for i := range c.Runs {
		if refused == nil {
			refused = m.stageRun(g, &c.Runs[i])
		}
	}
	if refused != nil {
		m.drop(g)
		return *refused
	}
	g.parts++
	// the time limit applies to each part, so that a large batch can be completed
	m.timers.unstage(g)
	g.expires = m.entry.After(command.StageTTL)
	m.timers.stage(g)
	m.stageChanged(g)
	return command.Result{}
}

// stageCalls creates the tasks of a part.
func (m *Machine) stageCalls(g *stage, c *command.Stage) *command.Result {
	if len(c.Calls.List) == 0 {
		return nil
	}
	docs, refused := m.resolve(&c.Calls)
	if refused == nil {
		refused = m.admitWork(c.Namespace, &c.Calls, nil)
	}
	if refused == nil {
		refused = m.admit(c.Namespace, &c.Calls)
	}
	if refused != nil {
		return refused
	}
	for i := range c.Calls.List {
		call := &c.Calls.List[i]
		t := m.newTask(call, m.internSpec(&c.Calls.Specs[call.Spec], docs[call.Spec]))
		t.list.move(t, func() { t.flags |= flagStaged })
		t.ensureExtra().stage = g
		g.tasks = append(g.tasks, t)
		m.entry.Spend()
	}
	return nil
}

// submitStaged accepts a complete stage in one step.
func (m *Machine) submitStaged(c *command.SubmitStaged) command.Result {
	g := m.tasks.stages[c.Stage]
	if r, done := m.idem.Check(c.Namespace, c.Idem); done {
		if g != nil && !g.accepted {
			m.drop(g)
		}
		return r
	}
	if g == nil || g.dropped || g.parts != c.Parts || slices.ContainsFunc(g.runs, func(r *run) bool { return r.plan.shared }) {
		return *command.Refuse(command.CodeStage, "batch_incomplete")
	}
	if g.accepted {
		return command.Result{}
	}
	if refused := m.admitStaged(g); refused != nil {
		m.drop(g)
		return *refused
	}
	ids := make([]queue.ID, 0, len(g.tasks)+len(g.runs))
	for _, t := range g.tasks {
		ids = append(ids, t.id)
	}
	for _, r := range g.runs {
		ids, r.holder = append(ids, r.id), c.Holder
		m.dirty.run(r)
	}
	m.timers.unstage(g)
	if len(ids) == 1 && len(g.runs) == 1 { // a single canvas starts immediately
		m.beginRun(g.runs[0])
		m.tasks.forgetStage(g)
	} else {
		g.accepted, g.order = true, m.nextJob()
		m.stageChanged(g)
		m.work.add(g)
	}
	m.idem.Remember(c.Namespace, c.Idem, ids)
	return command.Result{}
}

// admitStaged refuses runs that would take the quota that nodes wait for.
func (m *Machine) admitStaged(g *stage) *command.Result {
	kept := m.keptFree(g.namespace, nil)
	if kept == (quotaShare{}) {
		return nil
	}
	var more quotaShare
	for _, r := range g.runs {
		more.tasks, more.bytes = more.tasks+r.tasks, more.bytes+r.bytes
	}
	return m.overQuotas(g.namespace, m.used(g.namespace).minus(more), more, kept)
}

// stageRun adds the next part of a run's graph.
func (m *Machine) stageRun(g *stage, c *command.NewRun) *command.Result {
	r := m.runs.byID[c.ID]
	first := r == nil || r.stage != g
	if refused := m.admitStagedRun(c, first); refused != nil {
		return refused
	}
	if first {
		r = m.runs.newRun(g.namespace, c)
		r.stage = g
		g.addRun(r)
	}
	m.entry.Budget -= (len(c.Part.Nodes) + 3) / 4 // a node costs much less than a transition
	return m.extend(r, &c.Part)
}

// admitStagedRun checks a part of a run. The tasks of a workflow
// are checked when the workflow is stored: its module may be uploaded together with it.
func (m *Machine) admitStagedRun(c *command.NewRun, first bool) *command.Result {
	workflow := c.Kind == command.KindWorkflow || !first && m.runs.byID[c.ID].plan.shared
	if !workflow {
		return m.admitRun(c, first)
	}
	if refused := m.runs.admitRunID(c, first); refused != nil {
		return refused
	}
	return m.admitQueues(c.Part.Specs)
}

// addRun inserts a run by id, which is also the order after a restart.
func (g *stage) addRun(r *run) {
	at, _ := slices.BinarySearchFunc(g.runs, r.id, func(r *run, id queue.ID) int { return r.id.Compare(id) })
	g.runs = slices.Insert(g.runs, at, r)
}

// beginStaged starts a run of an accepted batch before its turn, because
// somebody controls it.
func (m *Machine) beginStaged(r *run) {
	r.stage.runs = slices.DeleteFunc(r.stage.runs, func(o *run) bool { return o == r })
	m.entry.Spend()
	m.beginRun(r)
}

// supersede drops what an earlier attempt to send the same batch left.
func (m *Machine) supersede(c *command.Stage) {
	if c.Idem == nil {
		return
	}
	key := idempotency.HashOf(c.Namespace, c.Idem)
	for _, g := range slices.Clone(m.timers.stages) {
		if g.key == key {
			m.drop(g)
		}
	}
}

// drop discards a stage that was refused or has timed out. Its unique keys are
// free immediately.
func (m *Machine) drop(g *stage) {
	if g.dropped || g.accepted {
		return
	}
	for _, t := range g.tasks {
		m.tasks.forgetUnique(t)
		if t.extra.client != nil {
			m.dropAlias(g.namespace, t.extra.client, t.id)
		}
	}
	for _, r := range g.runs {
		m.dropAliases(r)
	}
	m.entry.Charge(len(g.tasks))
	g.dropped, g.order = true, m.nextJob()
	m.timers.unstage(g)
	m.stageChanged(g)
	m.work.add(g)
}

// step makes the next tasks of a stage ready and starts its runs. If the stage
// was dropped, it deletes them instead. It reports whether the stage is
// finished.
func (g *stage) step(m *Machine) bool {
	for g.done < len(g.tasks) && m.entry.Budget > 0 {
		t := g.tasks[g.done]
		g.tasks[g.done] = nil
		g.done++
		if g.dropped {
			m.entry.Spend()
			m.unlinkTask(t)
			m.entry.Delete(keys.Input(m.entry.Shard, t.id))
			m.entry.Delete(keys.Live(m.entry.Shard, t.id))
			continue
		}
		t.extra.stage = nil
		t.trim()
		t.list.move(t, func() { t.flags &^= flagStaged })
		t.ready = max(t.ready, m.entry.Now)
		m.dirty.task(t)
		m.start(t)
	}
	for len(g.runs) > 0 && m.entry.Budget > 0 {
		r := g.runs[0]
		g.runs = g.runs[1:]
		m.entry.Spend()
		if g.dropped {
			m.dropRun(r)
		} else {
			m.beginRun(r)
		}
	}
	if g.done < len(g.tasks) || len(g.runs) > 0 {
		return false
	}
	m.tasks.forgetStage(g)
	return true
}

func (ts *tasks) forgetStage(g *stage) {
	delete(ts.stages, g.id)
	ts.dirty.deletes = append(ts.dirty.deletes, keys.ByID(ts.entry.Shard, keys.KindStage, g.id))
}

func (m *Machine) stageChanged(g *stage) {
	m.entry.Put(keys.ByID(m.entry.Shard, keys.KindStage, g.id), g.record())
}

func (g *stage) record() []byte {
	w := command.NewWriter(nil)
	w.ID(g.id)
	w.String(g.namespace)
	w.Uint(uint64(g.parts))
	w.Bool(g.accepted)
	w.Bool(g.dropped)
	w.Int(g.expires)
	w.Uint(g.order)
	w.Bytes(g.key[:])
	return w.Done()
}

func (ts *tasks) loadStage(b []byte) error {
	r := command.NewReader(b)
	g := &stage{id: r.ID(), namespace: r.String(), parts: r.Uint32(), accepted: r.Bool(), dropped: r.Bool(), expires: r.Int(), order: r.Uint()}
	copy(g.key[:], r.Bytes())
	if err := r.Err("stage"); err != nil {
		return err
	}
	ts.stages[g.id] = g
	return nil
}
