package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/cluster/state/stats"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// task is an unfinished or dead-lettered task, with the fields that Apply needs
// for decisions. It is kept small; fields that only readers need are in the
// store.
type task struct {
	match.Item
	id         queue.ID
	spec       *spec
	list       *taskList
	prev       *task // neighbours in the queue's task list
	next       *task
	assignment *assignment // nil unless the task is assigned
	extra      *extra      // fields that few tasks need
	created    int64
	ready      int64 // earliest start: its ETA or the time of its next attempt
	due        int64 // when its timer fires
	expires    int64 // 0 for never
	timerPos   int32
	size       uint32 // bytes that it occupies, see sizeTask
	retries    uint32
	delivery   uint16
	state      queue.State
	flags      taskFlags
}

type taskFlags uint8

const (
	flagRevoked        taskFlags = 1 << iota // revoked while it was assigned
	flagTerminate                            // the running attempt must stop: its task was revoked, or its namespace or module was stopped
	flagDead                                 // dead-lettered
	flagStaged                               // part of a stage that is not accepted yet
	flagDirty                                // must be written at the next checkpoint
	flagScheduled                            // waits for its start time, not for a slot
	flagRun                                  // belongs to a run, see queue.ID.Run
	flagTaskCheckpoint                       // has a task checkpoint
)

// extra holds the fields that few tasks need.
type extra struct {
	fairness   string
	unique     string
	key        string
	keyLimit   uint32
	blobs      []string
	stage      *stage
	replayOf   queue.ID
	replayedAs queue.ID
	lastError  *queue.Error // of the last failed attempt, until the next one ends
	worker     string       // of the last assignment
	started    int64        // start of the last attempt
	removedAt  int64        // when a dead letter is deleted
	finished   int64
	usage      queue.Usage
	deferral   *deferral        // set while it waits without a slot
	decision   *pendingDecision // set for a node that needs a decision by the leader
	function   *function        // set once it has a record or a signal
	resumes    uint32           // number of times that it was deferred
	shadow     string           // name shown to people
	client     *queue.ClientID  // id that the client chose
	debounce   string           // set while a newer call with the same key can replace it
	since      int64            // time of the first call that it replaces
	blocked    bool             // see countBlocked
}

// assignment links a task to a session.
type assignment struct {
	session    *session
	fence      queue.Fence
	prev, next *task // neighbours in the session's list
}

// spec is an interned queue.Spec with pointers to the objects that it names.
type spec struct {
	queue.Spec
	key        string // its encoding
	name       string // see queue.Spec.Name
	refs       int
	readyQueue *match.ReadyQueue
	flow       *match.Flow  // of the empty fairness key
	claim      *limit.Claim // shared by tasks without a concurrency key
	pace       *limit.Limiter
	module     *command.Document
	series     stats.Series
}

func (m *Machine) internSpec(s *queue.Spec, doc *command.Document) *spec {
	return m.specOf(string(command.AppendSpec(nil, s)), s, doc)
}

// specOf works like internSpec for a spec whose encoding is known.
func (m *Machine) specOf(enc string, s *queue.Spec, doc *command.Document) *spec {
	if known := m.tasks.specs[enc]; known != nil {
		return known
	}
	made := &spec{Spec: *s, key: enc, name: s.Name(), module: doc}
	made.series.Name = history.Name{Namespace: s.Namespace, Task: made.name, Queue: s.Queue}
	task := s.Module + "." + s.Task // also if the task has a full name, because the limits are deleted with the module
	made.readyQueue = m.matching.ReadyQueue(s.Namespace, s.Queue)
	made.flow = made.readyQueue.Flow("")
	made.claim = &limit.Claim{PoolSlots: s.PoolSlots, Module: m.moduleLimiter(s.Namespace, s.Module)}
	if s.Pool != "" {
		made.claim.Pool = m.limits.Need(limit.Name{Kind: limit.Pool, Namespace: s.Namespace, Name: s.Pool})
	}
	if s.Rate.N > 0 {
		made.claim.Rate = m.limits.Need(limit.Name{Kind: limit.Rate, Namespace: s.Namespace, Name: task})
	}
	made.pace = m.limits.Need(paceOf(s.Namespace, task))
	made.claim.Module.Refs++
	m.tasks.specs[enc] = made
	return made
}

func (m *Machine) holdSpec(s *spec) {
	s.refs++
	if s.claim.Pool != nil {
		s.claim.Pool.Refs++
	}
	if s.module != nil {
		s.module.Live++
	}
}

func (m *Machine) releaseSpec(s *spec) {
	s.refs--
	if s.claim.Pool != nil {
		s.claim.Pool.Refs--
	}
	if s.module != nil {
		s.module.Live--
	}
	if s.refs == 0 {
		l := s.claim.Module
		if l.Refs--; l.Refs == 0 {
			m.limits.Forget(l.Name)
		}
		delete(m.tasks.specs, s.key)
	}
}

// claimOf returns the limits that a task must claim before it runs. Tasks share
// the claim of their spec, unless they have a concurrency key or their run has
// a limit.
func (m *Machine) claimOf(t *task) *limit.Claim {
	run := m.runLimit(t)
	if (t.extra == nil || t.extra.key == "") && run == nil {
		return t.spec.claim
	}
	c := &limit.Claim{PoolSlots: t.spec.PoolSlots, Run: run}
	if t.extra != nil && t.extra.key != "" {
		c.Key = m.limits.Need(limit.Name{Kind: limit.Key, Namespace: t.spec.Namespace, Name: t.extra.key})
	}
	c.Pool, c.Rate, c.Module = t.spec.claim.Pool, t.spec.claim.Rate, t.spec.claim.Module
	return c
}

// runLimit returns the limiter for concurrent tasks of a workflow run, or nil.
func (m *Machine) runLimit(t *task) *limit.Limiter {
	r := m.runs.runOf(t)
	if r == nil || r.workflow == nil || r.workflow.doc.Workflow.MaxTasks == 0 || t.spec.IsNode() || t.flags&flagDead != 0 || r.outdated(t) {
		return nil
	}
	l := m.limits.Need(limit.Name{Kind: limit.Run, Namespace: r.namespace, Name: r.id.String()})
	if l.Limit != r.workflow.doc.Workflow.MaxTasks {
		l.Limit = r.workflow.doc.Workflow.MaxTasks
		m.LimiterChanged(l)
	}
	return l
}

func (m *Machine) flowOf(t *task) *match.Flow {
	if t.extra == nil || t.extra.fairness == "" {
		return t.spec.flow
	}
	return t.spec.readyQueue.Flow(t.extra.fairness)
}

func (t *task) ensureExtra() *extra {
	if t.extra == nil {
		t.extra = &extra{}
	}
	return t.extra
}

// trim releases an extra whose fields are all empty.
func (t *task) trim() {
	x := t.extra
	if x.fairness == "" && x.unique == "" && x.key == "" && len(x.blobs) == 0 && x.stage == nil && x.function == nil &&
		x.replayOf.IsZero() && x.lastError == nil && x.worker == "" && x.resumes == 0 && x.client == nil && x.shadow == "" && x.debounce == "" && x.decision == nil {
		t.extra = nil
	}
}

// attempts returns the number of attempts that the log knows, including the
// assigned one.
func (t *task) attempts() uint32 {
	if t.assignment != nil {
		return t.ended() + 1
	}
	return t.ended()
}

// ended returns the number of attempts that have ended in a retry, a deferral
// or a decision.
func (t *task) ended() uint32 {
	n := t.retries + t.resumes()
	if t.extra != nil && t.extra.decision != nil {
		n += t.extra.decision.evaluatedAttempts
	}
	return n
}

// linkTask adds a new or loaded task to all indexes and counters.
func (m *Machine) linkTask(t *task) {
	m.tasks.byID[t.id] = t
	m.holdSpec(t.spec)
	t.list = m.queueList(t.spec.Namespace, t.spec.Queue)
	m.markQueueUsed(t.list)
	t.list.append(t)
	t.ReadyQueue, t.LongTimeout, t.Pace = t.spec.readyQueue, t.spec.Timeout >= match.Long, t.spec.pace
	m.countTask(t, 1)
	if t.extra != nil {
		dropped := t.extra.stage != nil && t.extra.stage.dropped
		if t.extra.unique != "" && t.flags&flagDead == 0 && !dropped {
			m.tasks.unique[keyName(t.spec.Namespace, t.extra.unique)] = t
		}
		if t.extra.debounce != "" {
			m.tasks.debounced[keyName(t.spec.Namespace, t.extra.debounce)] = t
		}
		m.blobs.Ref(t.spec.Namespace, t.extra.blobs)
	}
	t.Claim = m.claimOf(t)
	if t.Claim != nil {
		for _, l := range []*limit.Limiter{t.Claim.Key, t.Claim.Run} {
			if l != nil {
				l.Refs++
			}
		}
	}
	m.matching.Hold(m.flowOf(t))
}

// unlinkTask undoes linkTask.
func (m *Machine) unlinkTask(t *task) {
	delete(m.tasks.byID, t.id)
	delete(m.tasks.dead, t.id)
	m.releaseQuota(t)
	if t.extra != nil && t.extra.blocked {
		m.quotas.Add(t.spec.Namespace, quota.Amounts{Blocked: -1})
	}
	m.countTask(t, -1)
	t.list.remove(t)
	m.tasks.forgetUnique(t)
	m.tasks.forgetDebounce(t)
	m.tasks.forgetAwait(t)
	m.runs.forgetHeldBack(t)
	m.unlisten(t)
	delete(m.tasks.deciding, t.id)
	if t.extra != nil {
		m.blobs.Unref(t.spec.Namespace, t.extra.blobs)
	}
	if t.Claim != nil {
		m.unclaim(t.Claim.Key)
		m.unclaim(t.Claim.Run)
	}
	m.matching.Release(m.flowOf(t))
	m.releaseSpec(t.spec)
	m.markQueueIdle(t.list)
}

// unclaim removes a limiter once no task references it.
func (m *Machine) unclaim(l *limit.Limiter) {
	if l == nil {
		return
	}
	if l.Refs--; l.Refs == 0 {
		m.limits.Forget(l.Name)
		m.dirty.dropLimiter(l)
	}
}

// leaveRun releases a task's place in its run's task limit. It is called for
// dead letters and for tasks that were cleared while they were assigned.
func (m *Machine) leaveRun(t *task) {
	if t.Claim == nil || t.Claim.Run == nil {
		return
	}
	l := t.Claim.Run
	if t.assignment != nil {
		l.Used--
		m.matching.Wake(l)
	}
	m.unclaim(l)
	t.Claim = m.claimOf(t)
}

func (ts *tasks) forgetUnique(t *task) {
	if t.extra == nil || t.extra.unique == "" {
		return
	}
	name := keyName(t.spec.Namespace, t.extra.unique)
	if ts.unique[name] == t {
		delete(ts.unique, name)
	}
}

func keyName(namespace, key string) string { return namespace + "\x00" + key }

// paceOf names the record that stores whether the last attempt of a task was
// quick. task has the form "MODULE.TASK".
func paceOf(namespace, task string) limit.Name {
	return limit.Name{Kind: limit.Pace, Namespace: namespace, Name: task}
}

// learnPace records whether an attempt was quick. An attempt that fails quickly
// is ignored, because it says nothing about normal attempts.
func (m *Machine) learnPace(t *task, o *queue.Outcome) {
	quick, was := o.Usage.WallNanos < match.Quick, t.spec.pace.Limit == 1
	if quick == was || quick && !o.OK {
		return
	}
	t.spec.pace.Limit = 0
	if quick {
		t.spec.pace.Limit = 1
	}
	m.LimiterChanged(t.spec.pace)
}

// forgetTaskLimits forgets the rate limits and the pace of a deleted module's
// tasks, except for tasks that another version still has.
func (m *Machine) forgetTaskLimits(d *command.Document) {
	if d.Kind != command.KindModule {
		return
	}
	left := m.catalog.Get(catalog.Key{Kind: d.Kind, Namespace: d.Namespace, Name: d.Name}).Versions
	for _, task := range d.Attributes.Tasks {
		if slices.ContainsFunc(left, func(o *command.Document) bool { return slices.Contains(o.Attributes.Tasks, task) }) {
			continue
		}
		pace := paceOf(d.Namespace, d.Name+"."+task)
		m.forgetLimiter(pace)
		pace.Kind = limit.Rate
		m.forgetLimiter(pace)
	}
}

// forgetLimiter deletes a limiter that nothing refers to.
func (m *Machine) forgetLimiter(n limit.Name) {
	l := m.limits.Get(n)
	if l == nil {
		return
	}
	if timer := m.timers.rates.of[l]; timer != nil {
		m.timers.rates.remove(timer)
	}
	m.limits.Forget(n)
	m.dirty.dropLimiter(l)
}
