package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/asset"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// schedules holds the states of all schedules, and starts a run for each tick.
type schedules struct {
	*ledger
	runTable  *runTable
	assets    *asset.Store
	admission *admission
	runs      *runs
	workflows *workflows

	byName       map[workflow.ScheduleName]*schedule
	buffered     map[queue.ID]map[*schedule]bool // by the run for which their ticks wait
	nextTickRuns map[queue.ID]*schedule          // by the run that computes the next tick
	planBytes    int                             // size of all run templates, in bytes
}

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
	buffered *waitingFire
	wants    bool     // needs a run of NextTickRun to compute its next tick
	asked    queue.ID // the run that computes the next tick
	fired    uint64
	skipped  uint64
	missed   uint64
	failed   uint64
	fault    *queue.Error // of the last start, if it failed
}

// waitingFire is a run that starts once another run has ended.
type waitingFire struct {
	after queue.ID // the run for which it waits
	tick  int64
	run   queue.ID
	meta  []byte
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
func (sc *schedules) admitSchedule(c *command.PutDocument, newest *command.Document) *command.Result {
	refused := sc.admitPlan(c.Namespace, c.Attributes.RunTemplate)
	if refused == nil && len(c.Attributes.NextTickRun) > 0 {
		refused = sc.admitPlan(c.Namespace, c.Attributes.NextTickRun)
	}
	if refused == nil && c.Attributes.Overlap > command.OverlapCancel {
		refused = command.Refuse(command.CodeConflict, "overlap_unknown", int(c.Attributes.Overlap))
	}
	if refused != nil {
		return refused
	}
	s := sc.byName[workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}]
	if refused := sc.admitScheduleSize(c, s, newest); refused != nil {
		return refused
	}
	schedules, bytes := sc.admission.upload.admitted()
	if s == nil && len(sc.byName)+schedules >= maxSchedules || sc.planBytes+bytes-storedScheduleSize(newest)+scheduleSize(c) > maxPlans {
		return command.Refuse(command.CodeTooManySchedules, "too_many_schedules", c.Name, maxSchedules, maxPlans>>20)
	}
	last := sc.lastTick(workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name})
	if next := c.Attributes.Next; next != 0 && last != 0 && next <= last {
		return command.Refuse(command.CodeConflict, "schedule_ticked", c.Name)
	}
	return nil
}

// lastTick returns the last handled tick of a schedule, also if an upload has removed it.
func (sc *schedules) lastTick(name workflow.ScheduleName) int64 {
	if s := sc.byName[name]; s != nil {
		return s.seen
	}
	if e := sc.catalog.Get(documentName(command.KindSchedule, name.Namespace, name.Name)); e != nil && e.Removed != nil {
		return e.Removed.LastTick
	}
	return 0
}

// admitPlan checks whether a run can be created from a run template now.
func (sc *schedules) admitPlan(namespace string, raw []byte) *command.Result {
	plan, err := codec.Decode[command.NewRun](raw)
	var graph workflow.Builder
	for i := 0; i < len(plan.Part.Nodes) && err == nil; i++ {
		err = graph.Add(&plan.Part.Nodes[i].Node)
	}
	if err != nil {
		return command.Refuse(command.CodeConflict, "run_template_invalid").Because(err)
	}
	if plan.Workflow != "" && !sc.admission.upload.hasWorkflow(plan.Workflow) && sc.versionOf(namespace, plan.Workflow, 0) == nil {
		return command.Refuse(command.CodeNotFound, "no_workflow", plan.Workflow, namespace)
	}
	return sc.admission.admitSpecs(plan.Part.Specs)
}

// applySchedule makes a schedule use its new document. It keeps the pause and
// the counters. was is set if an upload had removed the schedule.
func (sc *schedules) applySchedule(d *command.Document, was *catalog.Position) {
	name := workflow.ScheduleName{Namespace: d.Namespace, Name: d.Name}
	s := sc.byName[name]
	if s == nil {
		s = &schedule{name: name, paused: d.Attributes.Paused}
		sc.byName[name] = s
	}
	if was != nil {
		s.paused, s.seen, s.last = was.Paused, was.LastTick, was.LastRun
	}
	sc.countPlan(name.Namespace, storedScheduleSize(d)-storedScheduleSize(s.doc))
	sc.applyScheduleAssets(s, d)
	s.doc, s.next, s.fault = d, d.Attributes.Next, nil
	if s.buffered != nil && d.Attributes.Overlap != command.OverlapBuffer {
		sc.skipBuffered(s)
	}
	sc.unask(s)
	s.wants = len(d.Attributes.NextTickRun) > 0
	sc.scheduleChanged(s)
}

// dropSchedule deletes a schedule whose document is gone. Its runs continue.
func (sc *schedules) dropSchedule(name workflow.ScheduleName) {
	s := sc.byName[name]
	if s == nil {
		return
	}
	sc.countPlan(name.Namespace, -storedScheduleSize(s.doc))
	sc.unbuffer(s)
	sc.unask(s)
	delete(sc.byName, name)
	delete(sc.dirty.schedules, s)
	sc.dirty.deletes = append(sc.dirty.deletes, keys.Schedule(name))
	sc.effects.Schedules = append(sc.effects.Schedules, name)
}

func (sc *schedules) scheduleChanged(s *schedule) {
	sc.dirty.schedules[s] = true
	sc.effects.Schedules = append(sc.effects.Schedules, s.name)
}

// fire handles a tick of a schedule, or starts a run by hand.
func (sc *schedules) fire(c *command.Fire) command.Result {
	if r, done := sc.idem.Check(c.Namespace, c.Idem); done {
		return r
	}
	s := sc.byName[workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}]
	switch {
	case s == nil:
		return *command.Refuse(command.CodeNotFound, "no_schedule", c.Name, c.Namespace)
	case c.Manual:
		return sc.fireManually(s, c)
	case c.EventsSince != 0:
		return sc.fireForAssets(s, c)
	case s.doc.Version != c.Version || s.paused || s.next == 0 || s.next != c.Expected:
		return *command.Refuse(command.CodeConflict, "no_tick_expected", c.Name)
	case c.Next != 0 && c.Next <= s.next, // the order must be s.next <= c.Tick < c.Next
		c.Tick != 0 && c.Tick < s.next,
		c.Tick != 0 && c.Next != 0 && c.Next <= c.Tick:
		return *command.Refuse(command.CodeConflict, "ticks_out_of_order", c.Name)
	}
	sc.scheduleChanged(s)
	s.seen, s.next = max(c.Expected, c.Tick), c.Next
	s.wants = c.Next == 0 && len(s.doc.Attributes.NextTickRun) > 0
	s.missed += uint64(c.Missed)
	if c.Missed > 0 {
		sc.recordScheduleEvent(s, entry.EventMissed, queue.ID{}, "")
	}
	if c.Tick == 0 {
		return command.Result{}
	}
	return sc.tick(s, c)
}

// tick starts the run of a tick, or applies the overlap policy.
func (sc *schedules) tick(s *schedule, c *command.Fire) command.Result {
	if sc.isSuspended(s) {
		sc.skip(s, s.last)
		return command.Result{}
	}
	if other := sc.makeRoom(s); other != nil {
		if s.doc.Attributes.Overlap == command.OverlapBuffer && s.buffered == nil {
			sc.buffer(s, &waitingFire{after: other.id, tick: c.Tick, run: c.Run, meta: slices.Clone(c.Meta)})
		} else {
			sc.skip(s, other.id)
		}
		return command.Result{}
	}
	if refused := sc.beginTick(s, c.Tick, c.Run, c.Meta); refused != nil {
		sc.recordStartError(s, refused)
		return command.Result{}
	}
	return command.Result{IDs: []queue.ID{c.Run}}
}

// makeRoom applies a schedule's overlap policy before a new run. It returns a run that keeps the new one
// from starting, or nil. The policy counts the schedule's last run, and the runs of its workflow that
// belong to no schedule or backfill. It cancels only the former.
func (sc *schedules) makeRoom(s *schedule) *run {
	overlap := s.doc.Attributes.Overlap
	if overlap == command.OverlapAllow {
		return nil
	}
	if l := sc.runQueueOf(s); l != nil && l.unscheduled.Len() > 0 {
		return l.unscheduled.Top()
	}
	own := sc.runTable.byID[s.last]
	if own != nil && overlap == command.OverlapCancel {
		sc.runs.cancelRun(own)
		return nil
	}
	return own
}

// runQueueOf returns the run queue of a schedule's workflow, or nil if the schedule runs something else.
func (sc *schedules) runQueueOf(s *schedule) *runQueue {
	plan, err := codec.Decode[command.NewRun](s.doc.Attributes.RunTemplate)
	if err != nil || plan.Workflow == "" {
		return nil
	}
	return sc.runTable.ownQueue(s.name.Namespace, plan.Workflow)
}

// isSuspended reports whether a schedule's namespace is stopped or its workflow is
// paused. Its ticks are then skipped, as for a paused DAG in Airflow. They do
// not pile up until the schedule is resumed.
func (sc *schedules) isSuspended(s *schedule) bool {
	if sc.admission.admitStopped(s.name.Namespace, nil) != nil {
		return true
	}
	l := sc.runQueueOf(s)
	return l != nil && l.paused
}

// fireManually starts a run immediately. It respects the overlap policy but never
// buffers the run.
func (sc *schedules) fireManually(s *schedule, c *command.Fire) command.Result {
	if refused := sc.admission.admitStopped(s.name.Namespace, nil); refused != nil {
		return *refused
	}
	if other := sc.makeRoom(s); other != nil {
		return *command.Refuse(command.CodeRunning, "overlap_refused", other.id, s.name.Name).About(other.id)
	}
	if refused := sc.beginTick(s, sc.entry.Now, c.Run, c.Meta); refused != nil {
		return *refused
	}
	sc.scheduleChanged(s)
	ids := []queue.ID{c.Run}
	sc.idem.Remember(c.Namespace, c.Idem, ids)
	return command.Result{IDs: ids}
}

// beginTick creates a run from a schedule's run template.
func (sc *schedules) beginTick(s *schedule, tick int64, id queue.ID, meta []byte) *command.Result {
	plan, err := codec.Decode[command.NewRun](s.doc.Attributes.RunTemplate)
	if err != nil {
		return command.Refuse(command.CodeConflict, "run_template_damaged").Because(err)
	}
	plan.ID, plan.Meta = id, meta
	if refused := sc.beginPlan(s, &plan, tick); refused != nil {
		return refused
	}
	s.last, s.fault = id, nil
	s.fired++
	sc.recordScheduleEvent(s, entry.EventFired, id, "")
	return nil
}

func (sc *schedules) beginPlan(s *schedule, plan *command.NewRun, tick int64) *command.Result {
	if plan.Workflow != "" {
		start := &command.StartRun{Namespace: s.name.Namespace, Workflow: plan.Workflow, ID: plan.ID, LogicalDate: tick, Meta: plan.Meta}
		_, refused := sc.workflows.enqueue(start, runOrigin{scheduled: true})
		return refused
	}
	if refused := sc.admission.admitRun(plan, true); refused != nil {
		return refused
	}
	runs, refused := sc.runs.newRuns(s.name.Namespace, []command.NewRun{*plan})
	if refused != nil {
		return refused
	}
	sc.entry.Budget -= (len(plan.Part.Nodes) + 3) / 4
	sc.runs.beginRun(runs[0])
	return nil
}

// recordStartError records why no run started.
func (sc *schedules) recordStartError(s *schedule, refused *command.Result) {
	s.failed++
	s.fault = refused.AsError().Clip(maxFault)
	sc.recordScheduleEvent(s, entry.EventFailed, queue.ID{}, string(refused.Code))
}

// startBufferedRun starts the runs that waited for the end of another one.
func (sc *schedules) startBufferedRun(ended queue.ID) {
	if s := sc.nextTickRuns[ended]; s != nil {
		sc.scheduleChanged(s) // the leader reads the next tick from the run's result
	}
	for _, s := range sortedKeys(sc.buffered[ended], compareSchedules) {
		sc.entry.Spend()
		sc.retryBuffered(s)
	}
}

// retryBuffered starts the buffered run of a schedule, or lets it wait for the next run that overlaps.
func (sc *schedules) retryBuffered(s *schedule) {
	w := s.buffered
	sc.unbuffer(s)
	sc.scheduleChanged(s)
	if other := sc.makeRoom(s); other != nil {
		w.after = other.id
		sc.buffer(s, w)
		return
	}
	if refused := sc.beginTick(s, w.tick, w.run, w.meta); refused != nil {
		sc.recordStartError(s, refused)
	}
}

// skipBuffered drops the buffered run and counts it as skipped.
func (sc *schedules) skipBuffered(s *schedule) {
	sc.skip(s, s.buffered.after)
	sc.unbuffer(s)
}

// skip counts a tick that starts no run. cause is the run that its event names.
func (sc *schedules) skip(s *schedule, cause queue.ID) {
	s.skipped++
	sc.recordScheduleEvent(s, entry.EventSkipped, cause, "")
}

func (sc *schedules) buffer(s *schedule, w *waitingFire) {
	s.buffered = w
	if sc.buffered[w.after] == nil {
		sc.buffered[w.after] = map[*schedule]bool{}
	}
	sc.buffered[w.after][s] = true
}

func (sc *schedules) unbuffer(s *schedule) {
	if s.buffered == nil {
		return
	}
	after := s.buffered.after
	s.buffered = nil
	delete(sc.buffered[after], s)
	if len(sc.buffered[after]) == 0 {
		delete(sc.buffered, after)
	}
}

// controlSchedule pauses or resumes a schedule. A pause drops the buffered run.
func (sc *schedules) controlSchedule(c *command.ControlSchedule) command.Result {
	s := sc.byName[workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}]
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
		sc.skipBuffered(s)
	}
	if !c.Pause && !c.Keep {
		s.next = c.Next
	}
	if !c.Pause && s.heard != 0 {
		s.heard = sc.assets.LastEvent() + 1 // ignore events from the time of the pause
	}
	sc.scheduleChanged(s)
	return command.Result{}
}

func compareScheduleNames(a, b workflow.ScheduleName) int {
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
}

// startNextTickRun starts the run that computes the next tick of a schedule. If
// the run cannot start, the fault is recorded, and the leader tries again.
func (sc *schedules) startNextTickRun(c *command.RequestNextTick) command.Result {
	s := sc.byName[workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}]
	if s == nil || s.doc.Version != c.Version || s.paused || !s.wants || !s.asked.IsZero() {
		return *command.Refuse(command.CodeConflict, "no_next_tick_needed", c.Name)
	}
	plan, err := codec.Decode[command.NewRun](s.doc.Attributes.NextTickRun)
	if err != nil || len(plan.Part.Nodes) != 1 {
		return *command.Refuse(command.CodeConflict, "next_tick_task_damaged", c.Name).Because(err)
	}
	sc.scheduleChanged(s)
	plan.ID, plan.Meta = c.Run, slices.Clone(c.Meta)
	plan.Part.Nodes[0].Call.Payload = c.Payload
	if refused := sc.beginPlan(s, &plan, 0); refused != nil {
		sc.recordStartError(s, refused)
		return command.Result{}
	}
	s.asked = c.Run
	sc.nextTickRuns[c.Run] = s
	return command.Result{IDs: []queue.ID{c.Run}}
}

// setTick stores the next tick that this run has computed.
func (sc *schedules) setTick(c *command.SetNextTick) command.Result {
	s := sc.byName[workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}]
	if s == nil || c.Run.IsZero() || s.asked != c.Run {
		return *command.Refuse(command.CodeConflict, "no_run_expected", c.Name, c.Run)
	}
	sc.unask(s)
	sc.scheduleChanged(s)
	switch {
	case c.Fault != "":
		sc.recordStartError(s, &command.Result{Code: command.CodeNextTick, Detail: c.Fault}) // the words of the leader or the guest
	case c.Next != 0 && c.Next <= s.seen:
		sc.recordStartError(s, command.Refuse(command.CodeNextTick, "next_tick_not_later"))
	default:
		s.next, s.wants = c.Next, false
	}
	return command.Result{}
}

func (sc *schedules) unask(s *schedule) {
	delete(sc.nextTickRuns, s.asked)
	s.asked = queue.ID{}
}

// A schedule that waits for assets stores a second time beside its next tick:
// asset events count from this time on. The leader finds out whether these
// events suffice to start a run. Its Fire command then moves the time past the
// events that it used, so that each event counts once.

// applyScheduleAssets makes the events of a schedule's assets count from now
// on. If the new document names the same assets, earlier events still count.
func (sc *schedules) applyScheduleAssets(s *schedule, d *command.Document) {
	names := assetsOf(d)
	switch {
	case len(names) == 0:
		s.heard = 0
	case s.doc == nil || !slices.Equal(names, assetsOf(s.doc)):
		s.heard = sc.assets.LastEvent() + 1
	}
}

// assetsOf returns the assets whose events start runs of a schedule.
func assetsOf(d *command.Document) []string {
	plan, _ := codec.Decode[command.NewRun](d.Attributes.RunTemplate) // admitPlan has decoded it before
	return plan.Assets
}

// fireForAssets starts the run for the asset events up to c.Tick.
func (sc *schedules) fireForAssets(s *schedule, c *command.Fire) command.Result {
	if s.doc.Version != c.Version || s.paused || s.heard != c.EventsSince || c.Tick < c.EventsSince || c.Tick > sc.assets.LastEvent() {
		return *command.Refuse(command.CodeConflict, "no_events_expected", c.Name)
	}
	sc.scheduleChanged(s)
	s.heard = c.Tick + 1
	return sc.tick(s, c)
}

// recordScheduleEvent adds a schedule's event to the effects.
func (sc *schedules) recordScheduleEvent(s *schedule, e entry.ScheduleEvent, run queue.ID, fault string) {
	sc.addTransition(entry.Transition{ID: run, Namespace: s.name.Namespace, Task: s.name.Name, Error: fault, Schedule: e})
}

// admitScheduleSize refuses a schedule that exceeds the namespace's quota, or if
// the definitions of its schedules take more than a fourth of the cluster's
// limit.
func (sc *schedules) admitScheduleSize(c *command.PutDocument, s *schedule, newest *command.Document) *command.Result {
	schedules, bytes := sc.admission.upload.admitted()
	if s == nil {
		if refused := sc.quotas.Admit(c.Namespace, command.QuotaSchedules, int64(sc.catalog.Size(c.Kind, c.Namespace).Documents+schedules), 1); refused != nil {
			refused.Code = command.CodeTooManySchedules
			return refused
		}
	}
	more := scheduleSize(c) - storedScheduleSize(newest)
	if more > 0 && sc.quotas.Of(c.Namespace).Plans+int64(bytes+more) > maxPlans/4 {
		return command.Refuse(command.CodeTooManySchedules, "schedules_too_large", c.Namespace, maxPlans/4>>20)
	}
	return nil
}

// countPlan changes the recorded size of schedule definitions.
func (sc *schedules) countPlan(namespace string, bytes int) {
	sc.planBytes += bytes
	sc.quotas.Add(namespace, quota.Amounts{Plans: int64(bytes)})
}
