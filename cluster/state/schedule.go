package state

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

const (
	// maxSchedules is the limit of schedules in the cluster. maxPlans is the
	// limit in bytes of all their definitions together, because all are in
	// memory.
	maxSchedules = 50_000
	maxPlans     = 128 << 20
	// maxFault is the limit in bytes of the stored error of a failed start.
	maxFault = 1024
)

// schedule is the state of a schedule. Its document holds the user's settings.
type schedule struct {
	name     workflow.ScheduleName
	doc      *command.Document
	paused   bool
	next     int64 // time of the next expected tick, 0 for none
	seen     int64 // time of the last handled tick
	heard    int64 // asset events count from this time on; 0 if the schedule waits for no assets
	last     queue.ID
	buffered *waitingFire // waits until the run last ends
	wants    bool         // needs a run of NextTickRun to compute its next tick
	asked    queue.ID     // the run that computes the next tick
	fired    uint64
	skipped  uint64
	missed   uint64
	failed   uint64
	fault    *queue.Error // of the last start, if it failed
}

// waitingFire is a run that starts once the previous run has ended.
type waitingFire struct {
	tick int64
	run  queue.ID
	meta []byte
}

func compareSchedules(a, b *schedule) int {
	return compareScheduleNames(a.name, b.name)
}

// storedScheduleSize returns the size in bytes of a schedule's document.
func storedScheduleSize(d *command.Document) int {
	if d == nil {
		return 0
	}
	return len(d.Body) + len(d.Attributes.RunTemplate) + len(d.Attributes.NextTickRun)
}

// scheduleSize returns the size in bytes that the document of a command will
// have.
func scheduleSize(c *command.PutDocument) int {
	return len(c.Body) + len(c.Attributes.RunTemplate) + len(c.Attributes.NextTickRun)
}

// admitSchedule checks whether a schedule can be created or updated as the
// document says.
func (m *Machine) admitSchedule(c *command.PutDocument, newest *command.Document) *command.Result {
	refused := m.admitPlan(c.Namespace, c.Attributes.RunTemplate)
	if refused == nil && len(c.Attributes.NextTickRun) > 0 {
		refused = m.admitPlan(c.Namespace, c.Attributes.NextTickRun)
	}
	if refused == nil && c.Attributes.Overlap > command.OverlapCancel {
		refused = command.Refuse(command.CodeConflict, "overlap_unknown", int(c.Attributes.Overlap))
	}
	if refused != nil {
		return refused
	}
	s := m.schedules.byName[workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}]
	if refused := m.admitScheduleSize(c, s, newest); refused != nil {
		return refused
	}
	schedules, bytes := m.upload.admitted()
	if s == nil && len(m.schedules.byName)+schedules >= maxSchedules || m.schedules.planBytes+bytes-storedScheduleSize(newest)+scheduleSize(c) > maxPlans {
		return command.Refuse(command.CodeTooManySchedules, "too_many_schedules", c.Name, maxSchedules, maxPlans>>20)
	}
	if s != nil && c.Attributes.Next != 0 && c.Attributes.Next <= s.seen {
		return command.Refuse(command.CodeConflict, "schedule_ticked", c.Name)
	}
	return nil
}

// admitPlan checks whether a run can be created from a run template now.
func (m *Machine) admitPlan(namespace string, raw []byte) *command.Result {
	plan, err := command.DecodeRunTemplate(raw)
	var graph workflow.Builder
	for i := 0; i < len(plan.Part.Nodes) && err == nil; i++ {
		err = graph.Add(&plan.Part.Nodes[i].Node)
	}
	if err != nil {
		return command.Refuse(command.CodeConflict, "run_template_invalid").Because(err)
	}
	if plan.Workflow != "" && !m.upload.hasWorkflow(plan.Workflow) && m.versionOf(namespace, plan.Workflow, 0) == nil {
		return command.Refuse(command.CodeNotFound, "no_workflow", plan.Workflow, namespace)
	}
	return m.admitSpecs(plan.Part.Specs)
}

// applySchedule makes a schedule use its new document. It keeps the pause and
// the counters.
func (m *Machine) applySchedule(d *command.Document) {
	name := workflow.ScheduleName{Namespace: d.Namespace, Name: d.Name}
	s := m.schedules.byName[name]
	if s == nil {
		s = &schedule{name: name, paused: d.Attributes.Paused}
		m.schedules.byName[name] = s
	}
	m.countPlan(name.Namespace, storedScheduleSize(d)-storedScheduleSize(s.doc))
	m.applyScheduleAssets(s, d)
	s.doc, s.next, s.fault = d, d.Attributes.Next, nil
	if s.buffered != nil && d.Attributes.Overlap != command.OverlapBuffer {
		m.passOver(s)
	}
	m.schedules.unask(s)
	s.wants = len(d.Attributes.NextTickRun) > 0
	m.scheduleChanged(s)
}

// dropSchedule deletes a schedule whose document is gone. Its runs continue.
func (m *Machine) dropSchedule(name workflow.ScheduleName) {
	s := m.schedules.byName[name]
	if s == nil {
		return
	}
	m.countPlan(name.Namespace, -storedScheduleSize(s.doc))
	m.schedules.unbuffer(s)
	m.schedules.unask(s)
	delete(m.schedules.byName, name)
	delete(m.dirty.schedules, s)
	m.dirty.deletes = append(m.dirty.deletes, keys.Schedule(m.entry.Shard, name))
	m.effects.Schedules = append(m.effects.Schedules, name)
}

// deleteScheduleOf deletes the schedule that belongs to a workflow, if there is one. It has the
// workflow's name and starts its runs.
func (m *Machine) deleteScheduleOf(namespace, name string) {
	s := m.schedules.byName[workflow.ScheduleName{Namespace: namespace, Name: name}]
	if s == nil {
		return
	}
	if run, err := command.DecodeRunTemplate(s.doc.Attributes.RunTemplate); err == nil && run.Workflow == name {
		m.deleteDocument(&command.DeleteDocument{Kind: command.KindSchedule, Namespace: namespace, Name: name})
	}
}

func (m *Machine) scheduleChanged(s *schedule) {
	m.dirty.schedules[s] = true
	m.effects.Schedules = append(m.effects.Schedules, s.name)
}

// fire handles a tick of a schedule, or starts a run by hand.
func (m *Machine) fire(c *command.Fire) command.Result {
	if r, done := m.idem.Check(c.Namespace, c.Idem); done {
		return r
	}
	s := m.schedules.byName[workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}]
	switch {
	case s == nil:
		return *command.Refuse(command.CodeNotFound, "no_schedule", c.Name, c.Namespace)
	case c.Manual:
		return m.fireByHand(s, c)
	case c.EventsSince != 0:
		return m.fireForAssets(s, c)
	case s.doc.Version != c.Version || s.paused || s.next == 0 || s.next != c.Expected:
		return *command.Refuse(command.CodeConflict, "no_tick_expected", c.Name)
	case c.Next != 0 && c.Next <= s.next || c.Tick != 0 && (c.Tick < s.next || c.Next != 0 && c.Next <= c.Tick):
		return *command.Refuse(command.CodeConflict, "ticks_out_of_order", c.Name)
	}
	m.scheduleChanged(s)
	s.seen, s.next = max(c.Expected, c.Tick), c.Next
	s.wants = c.Next == 0 && len(s.doc.Attributes.NextTickRun) > 0
	s.missed += uint64(c.Missed)
	if c.Missed > 0 {
		m.recordScheduleEvent(s, entry.EventMissed, queue.ID{}, "")
	}
	if c.Tick == 0 {
		return command.Result{}
	}
	return m.tick(s, c)
}

// tick starts the run of a tick, or applies the overlap policy.
func (m *Machine) tick(s *schedule, c *command.Fire) command.Result {
	alive := m.runs.byID[s.last]
	switch overlap := s.doc.Attributes.Overlap; {
	case m.rests(s):
		m.skip(s)
		return command.Result{}
	case alive == nil || overlap == command.OverlapAllow:
	case overlap == command.OverlapCancel:
		m.cancelRun(alive)
	case overlap == command.OverlapBuffer && s.buffered == nil:
		s.buffered = &waitingFire{tick: c.Tick, run: c.Run, meta: slices.Clone(c.Meta)}
		m.schedules.buffered[s.last] = s
		return command.Result{}
	default:
		m.skip(s)
		return command.Result{}
	}
	if refused := m.beginTick(s, c.Tick, c.Run, c.Meta); refused != nil {
		m.faulty(s, refused)
		return command.Result{}
	}
	return command.Result{IDs: []queue.ID{c.Run}}
}

// rests reports whether a schedule's namespace is stopped or its workflow is
// paused. Its ticks are then skipped, as for a paused DAG in Airflow. They do
// not pile up until the schedule is resumed.
func (m *Machine) rests(s *schedule) bool {
	if m.admitStopped(s.name.Namespace, nil) != nil {
		return true
	}
	plan, err := command.DecodeRunTemplate(s.doc.Attributes.RunTemplate)
	if err != nil || plan.Workflow == "" {
		return false
	}
	l := m.runs.queues[runQueueName{s.name.Namespace, plan.Workflow, ""}]
	return l != nil && l.paused
}

// fireByHand starts a run immediately. It respects the overlap policy but never
// buffers the run.
func (m *Machine) fireByHand(s *schedule, c *command.Fire) command.Result {
	if refused := m.admitStopped(s.name.Namespace, nil); refused != nil {
		return *refused
	}
	alive := m.runs.byID[s.last]
	switch overlap := s.doc.Attributes.Overlap; {
	case alive == nil || overlap == command.OverlapAllow:
	case overlap == command.OverlapCancel:
		m.cancelRun(alive)
	default:
		return *command.Refuse(command.CodeRunning, "overlap_refused", s.last, s.name.Name).About(s.last)
	}
	if refused := m.beginTick(s, m.entry.Now, c.Run, c.Meta); refused != nil {
		return *refused
	}
	m.scheduleChanged(s)
	ids := []queue.ID{c.Run}
	m.idem.Remember(c.Namespace, c.Idem, ids)
	return command.Result{IDs: ids}
}

// beginTick creates a run from a schedule's run template.
func (m *Machine) beginTick(s *schedule, tick int64, id queue.ID, meta []byte) *command.Result {
	plan, err := command.DecodeRunTemplate(s.doc.Attributes.RunTemplate)
	if err != nil {
		return command.Refuse(command.CodeConflict, "run_template_damaged").Because(err)
	}
	plan.ID, plan.Meta = id, meta
	if refused := m.beginPlan(s, &plan, tick); refused != nil {
		return refused
	}
	s.last, s.fault = id, nil
	s.fired++
	m.recordScheduleEvent(s, entry.EventFired, id, "")
	return nil
}

func (m *Machine) beginPlan(s *schedule, plan *command.NewRun, tick int64) *command.Result {
	if plan.Workflow != "" {
		_, refused := m.enqueue(&command.StartRun{Namespace: s.name.Namespace, Workflow: plan.Workflow, ID: plan.ID, LogicalDate: tick, Meta: plan.Meta}, nil)
		return refused
	}
	if refused := m.admitRun(plan, true); refused != nil {
		return refused
	}
	runs, refused := m.newRuns(s.name.Namespace, []command.NewRun{*plan})
	if refused != nil {
		return refused
	}
	m.entry.Budget -= (len(plan.Part.Nodes) + 3) / 4
	m.beginRun(runs[0])
	return nil
}

// faulty records why no run started.
func (m *Machine) faulty(s *schedule, refused *command.Result) {
	s.failed++
	s.fault = refused.AsError().Clip(maxFault)
	m.recordScheduleEvent(s, entry.EventFailed, queue.ID{}, string(refused.Code))
}

// scheduleGoesOn starts the run that waited for the end of another one.
func (m *Machine) scheduleGoesOn(ended queue.ID) {
	if s := m.schedules.nextTickRuns[ended]; s != nil {
		m.scheduleChanged(s) // the leader reads the next tick from the run's result
	}
	s := m.schedules.buffered[ended]
	if s == nil {
		return
	}
	w := s.buffered
	m.schedules.unbuffer(s)
	m.scheduleChanged(s)
	if refused := m.beginTick(s, w.tick, w.run, w.meta); refused != nil {
		m.faulty(s, refused)
	}
}

// passOver drops the buffered run and counts it as skipped.
func (m *Machine) passOver(s *schedule) {
	m.schedules.unbuffer(s)
	m.skip(s)
}

func (m *Machine) skip(s *schedule) {
	s.skipped++
	m.recordScheduleEvent(s, entry.EventSkipped, s.last, "")
}

func (ss *schedules) unbuffer(s *schedule) {
	if s.buffered != nil {
		s.buffered = nil
		delete(ss.buffered, s.last)
	}
}

// controlSchedule pauses or resumes a schedule. A pause drops the buffered run.
func (m *Machine) controlSchedule(c *command.ControlSchedule) command.Result {
	s := m.schedules.byName[workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}]
	switch {
	case s == nil:
		return *command.Refuse(command.CodeNotFound, "no_schedule", c.Name, c.Namespace)
	case c.Pause == s.paused:
		return command.Result{}
	case !c.Pause && !c.Keep && c.Next != 0 && c.Next <= s.seen:
		return *command.Refuse(command.CodeConflict, "schedule_ticked", c.Name)
	}
	s.paused = c.Pause
	if c.Pause && s.buffered != nil {
		m.passOver(s)
	}
	if !c.Pause && !c.Keep {
		s.next = c.Next
	}
	if !c.Pause && s.heard != 0 {
		s.heard = m.assets.LastEvent() + 1 // ignore events from the time of the pause
	}
	m.scheduleChanged(s)
	return command.Result{}
}

func (s *schedule) record() []byte {
	w := command.NewWriter(nil)
	w.Bool(s.paused)
	w.Int(s.next)
	w.Int(s.seen)
	w.ID(s.last)
	for _, n := range [...]uint64{s.fired, s.skipped, s.missed, s.failed} {
		w.Uint(n)
	}
	command.WriteOptionalError(w, s.fault)
	w.Bool(s.wants)
	w.ID(s.asked)
	w.Bool(s.buffered != nil)
	if s.buffered != nil {
		w.Int(s.buffered.tick)
		w.ID(s.buffered.run)
		w.Bytes(s.buffered.meta)
	}
	w.Int(s.heard)
	return w.Done()
}

// loadSchedule restores the state of a schedule. Its document is already
// loaded.
func (m *Machine) loadSchedule(key, v []byte) error {
	names, _, ok := keys.Names(key, 2)
	if !ok {
		return fmt.Errorf("%w: schedule key", command.ErrDamaged)
	}
	r := command.NewReader(v)
	name := workflow.ScheduleName{Namespace: names[0], Name: names[1]}
	s := &schedule{name: name, paused: r.Bool(), next: r.Int(), seen: r.Int(), last: r.ID(),
		fired: r.Uint(), skipped: r.Uint(), missed: r.Uint(), failed: r.Uint()}
	s.fault, s.wants, s.asked = command.ReadOptionalError(r), r.Bool(), r.ID()
	if !s.asked.IsZero() {
		m.schedules.nextTickRuns[s.asked] = s
	}
	if r.Bool() {
		s.buffered = &waitingFire{tick: r.Int(), run: r.ID(), meta: slices.Clone(r.Bytes())}
		m.schedules.buffered[s.last] = s
	}
	s.heard = r.Int()
	s.doc = m.catalog.Get(catalog.Key{Kind: command.KindSchedule, Namespace: name.Namespace, Name: name.Name}).Newest()
	if s.doc == nil {
		r.Fail()
	}
	m.schedules.byName[name] = s
	m.countPlan(s.name.Namespace, storedScheduleSize(s.doc))
	return r.Err("schedule")
}

func (m *Machine) scheduleView(s *schedule) workflow.ScheduleView {
	v := workflow.ScheduleView{ScheduleName: s.name, Version: s.doc.Version, Body: s.doc.Body, CreatedAt: s.doc.CreatedAt,
		RunTemplate: s.doc.Attributes.RunTemplate,
		NextTickRun: s.doc.Attributes.NextTickRun, Wants: s.wants, Asked: s.asked, Asking: m.runs.byID[s.asked] != nil, Paused: s.paused, Next: s.next,
		LastTick: s.seen, LastRun: s.last,
		Fired: s.fired, Skipped: s.skipped, Missed: s.missed, Failed: s.failed, EventsSince: s.heard}
	if s.fault != nil {
		v.LastError = queue.ClipText(s.fault.Summary(), maxFault)
	}
	if s.buffered != nil {
		v.Buffered = s.buffered.tick
	}
	return v
}

// Schedule returns one schedule, and false if there is none with this name.
func (m *Machine) Schedule(name workflow.ScheduleName) (workflow.ScheduleView, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	s := m.schedules.byName[name]
	if s == nil {
		return workflow.ScheduleView{}, false
	}
	return m.scheduleView(s), true
}

// Schedules returns the schedules of a namespace, or of all if namespace is
// empty, ordered by namespace and name.
func (m *Machine) Schedules(namespace string) []workflow.ScheduleView {
	return readInParts(m, func() map[workflow.ScheduleName]*schedule { return m.schedules.byName },
		func(n workflow.ScheduleName, _ *schedule) bool { return namespace == "" || n.Namespace == namespace },
		compareScheduleNames, m.scheduleView)
}

func compareScheduleNames(a, b workflow.ScheduleName) int {
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
}

// startNextTickRun starts the run that computes the next tick of a schedule. If
// the run cannot start, the fault is recorded, and the leader tries again.
func (m *Machine) startNextTickRun(c *command.RequestNextTick) command.Result {
	s := m.schedules.byName[workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}]
	if s == nil || s.doc.Version != c.Version || s.paused || !s.wants || !s.asked.IsZero() {
		return *command.Refuse(command.CodeConflict, "no_next_tick_needed", c.Name)
	}
	plan, err := command.DecodeRunTemplate(s.doc.Attributes.NextTickRun)
	if err != nil || len(plan.Part.Nodes) != 1 {
		return *command.Refuse(command.CodeConflict, "next_tick_task_damaged", c.Name).Because(err)
	}
	m.scheduleChanged(s)
	plan.ID, plan.Meta = c.Run, slices.Clone(c.Meta)
	plan.Part.Nodes[0].Call.Payload = c.Payload
	if refused := m.beginPlan(s, &plan, 0); refused != nil {
		m.faulty(s, refused)
		return command.Result{}
	}
	s.asked = c.Run
	m.schedules.nextTickRuns[c.Run] = s
	return command.Result{IDs: []queue.ID{c.Run}}
}

// setTick stores the next tick that this run has computed.
func (m *Machine) setTick(c *command.SetNextTick) command.Result {
	s := m.schedules.byName[workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}]
	if s == nil || c.Run.IsZero() || s.asked != c.Run {
		return *command.Refuse(command.CodeConflict, "no_run_expected", c.Name, c.Run)
	}
	m.schedules.unask(s)
	m.scheduleChanged(s)
	switch {
	case c.Fault != "":
		m.faulty(s, &command.Result{Code: command.CodeNextTick, Detail: c.Fault}) // the words of the leader or the guest
	case c.Next != 0 && c.Next <= s.seen:
		m.faulty(s, command.Refuse(command.CodeNextTick, "next_tick_not_later"))
	default:
		s.next, s.wants = c.Next, false
	}
	return command.Result{}
}

func (ss *schedules) unask(s *schedule) {
	delete(ss.nextTickRuns, s.asked)
	s.asked = queue.ID{}
}
