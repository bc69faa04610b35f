package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/match"
)

// session is a worker's open session, with its credit and its assignments.
type session struct {
	match.Session
	id          queue.Fence
	worker      string
	incarnation uint64
	queues      []string // sorted
	labels      []string
	seq         uint64 // of the last SetLimit
	opened      int64
	running     uint32 // credit that the worker asked for
	prefetch    uint32
	head, tail  *task // assigned tasks in the order of assignment
	ending      *ending
}

// ending releases the assignments of an ended session, in steps.
type ending struct {
	s     *session
	begun map[queue.Fence]bool
	order uint64
}

func (e *ending) place() uint64 { return e.order }

// openSession opens a session and closes the worker's older one.
func (m *Machine) openSession(c *command.OpenSession) command.Result {
	if old := m.sessions.byWorker[c.Worker]; old != nil {
		m.close(old, c.Begun)
	}
	queues := slices.Clone(c.Queues)
	slices.Sort(queues)
	s := &session{id: m.entry.Fence(), worker: c.Worker, incarnation: c.Incarnation,
		queues: slices.Compact(queues), labels: c.Labels, opened: m.entry.Now}
	s.ID = s.id
	s.Namespaces = slices.Compact(slices.Sorted(slices.Values(c.Namespaces)))
	m.sessions.byID[s.id] = s
	m.sessions.byWorker[s.worker] = s
	m.lost.Forget(s.worker)
	m.matching.Open(&s.Session, s.queues, m.entry.Now)
	m.dirty.sessions[s] = true
	m.effects.Opened = append(m.effects.Opened, s.id)
	return command.Result{Session: s.id}
}

func (m *Machine) endSession(c *command.EndSession) command.Result {
	s := m.sessions.byID[c.Session]
	if s == nil || s.ending != nil {
		return *command.Refuse(command.CodeSession, "session_ended", c.Session)
	}
	m.close(s, c.Begun)
	if c.Reason != command.ReasonLeft {
		m.lost.Add(&queue.WorkerView{Worker: s.worker, Queues: s.queues, Namespaces: s.Namespaces, Labels: s.labels, RequestedSlots: s.running, OpenedAt: s.opened})
	}
	return command.Result{}
}

// close removes a session from matching immediately. A job releases its
// assignments later.
func (m *Machine) close(s *session, begun []queue.Fence) {
	if s.ending != nil {
		return
	}
	m.matching.Close(&s.Session)
	if m.sessions.byWorker[s.worker] == s {
		delete(m.sessions.byWorker, s.worker)
	}
	s.ending = &ending{s: s, begun: map[queue.Fence]bool{}, order: m.nextJob()}
	for _, f := range begun {
		s.ending.begun[f] = true
	}
	m.dirty.sessions[s] = true
	m.effects.Closed = append(m.effects.Closed, s.id)
	m.work.add(s.ending)
}

// step implements job.
func (e *ending) step(m *Machine) bool {
	for e.s.head != nil && m.entry.Budget > 0 {
		m.entry.Spend()
		t := e.s.head
		m.releaseLostAssignment(t, e.begun[t.assignment.fence])
	}
	if e.s.head != nil {
		return false
	}
	delete(m.sessions.byID, e.s.id)
	delete(m.dirty.sessions, e.s)
	m.dirty.deletes = append(m.dirty.deletes, keys.Session(m.entry.Shard, e.s.id))
	return true
}

// releaseLostAssignment releases a task whose worker is lost. Only an attempt
// that is known to have begun counts as a delivery. A task with AckEarly fails
// in any case, because it must run at most once.
func (m *Machine) releaseLostAssignment(t *task, begun bool) {
	worker := t.assignment.session.worker
	m.unassign(t)
	lost := queue.NewError(queue.ErrWorkerLost, "worker_lost")
	switch {
	case t.flags&flagRevoked != 0:
		m.end(t, queue.Revoked, &queue.Outcome{Error: m.runs.whyRevoked(t)}, worker)
	case t.stopped():
		m.requeueStopped(t, &queue.Outcome{}, worker)
	case t.spec.AckEarly:
		m.end(t, queue.Failure, &queue.Outcome{Error: lost}, worker)
	case begun:
		t.delivery++
		// delivery also counts attempts that ended. It may wrap if a task is
		// deferred very often, but the difference of the two uint16 values is
		// still right.
		if t.delivery-uint16(t.ended()) >= t.spec.MaxDeliveries {
			t.ensureExtra().worker = worker
			m.deadLetter(t, lost)
			return
		}
		m.requeue(t)
	default:
		m.requeue(t)
	}
}

// requeue returns a task to its old place in the queue.
func (m *Machine) requeue(t *task) {
	t.list.move(t, func() { t.state = queue.Pending })
	m.recordTransition(t, queue.Pending, nil)
	m.makeReady(t)
}

func (m *Machine) markSessionSilent(c *command.MarkSessionSilent) command.Result {
	s := m.sessions.byID[c.Session]
	if s == nil || s.ending != nil {
		return *command.Refuse(command.CodeSession, "session_ended", c.Session)
	}
	if s.Silent != c.Silent {
		s.Silent = c.Silent
		m.matching.Update(&s.Session)
		m.dirty.sessions[s] = true
	}
	return command.Result{}
}

func (m *Machine) setLimit(c *command.SetLimit) command.Result {
	s := m.sessions.byID[c.Session]
	if s == nil || s.ending != nil {
		return *command.Refuse(command.CodeSession, "session_ended", c.Session)
	}
	if c.Seq > s.seq {
		s.seq, s.running, s.prefetch = c.Seq, c.Running, c.Prefetch
		m.grant(s)
		m.matching.Update(&s.Session)
		m.dirty.sessions[s] = true
	}
	return command.Result{}
}

// assign gives a task to the session that the matching index has chosen.
func (m *Machine) assign(t *task, s *session) {
	m.unwait(t)
	t.list.move(t, func() {
		t.assignment = &assignment{session: s, fence: m.entry.Fence(), prev: s.tail}
		t.state = queue.Received
	})
	if s.tail == nil {
		s.head = t
	} else {
		s.tail.assignment.next = t
	}
	s.tail = t
	m.dirty.task(t)
	m.effects.Assigned = append(m.effects.Assigned, m.assigned(t))
	m.recordTransition(t, queue.Received, nil)
}

// unassign removes a task from its session and releases its slot and its
// limits.
func (m *Machine) unassign(t *task) {
	a := t.assignment
	s := a.session
	if a.prev == nil {
		s.head = a.next
	} else {
		a.prev.assignment.next = a.next
	}
	if a.next == nil {
		s.tail = a.prev
	} else {
		a.next.assignment.prev = a.prev
	}
	t.list.move(t, func() { t.assignment = nil })
	m.matching.Return(&s.Session, &t.Item)
	if t.Claim != nil {
		m.matching.GiveBack(t.Claim)
	}
	m.dirty.task(t)
}

// pair assigns tasks to sessions until none match or the budget is spent. Package
// match chooses the task and the session.
func (m *Machine) pair() {
	for m.entry.Budget > 0 {
		m.entry.Budget -= m.matching.WakeDue(m.entry.Now, m.entry.Budget)
		p := m.matching.Pair(m.entry.Now)
		if p.Item == nil {
			return
		}
		m.entry.Spend()
		t := taskOf(p.Item)
		if l := p.Item.Claim; l != nil && l.Rate != nil && m.matching.Waiting(l.Rate) > 0 {
			m.rateWaits(l.Rate)
		}
		if p.Parked {
			continue
		}
		if t.ReadyQueue.RateLimited() {
			m.startRateTimer(t.ReadyQueue)
		}
		m.assign(t, m.sessions.byID[p.Session.ID])
	}
}

func (s *session) record() []byte {
	w := command.NewWriter(nil)
	w.Fence(s.id)
	w.String(s.worker)
	w.Uint(s.incarnation)
	w.Strings(s.queues)
	w.Strings(s.labels)
	w.Uint(s.seq)
	w.Uint(uint64(s.running))
	w.Uint(uint64(s.prefetch))
	w.Bool(s.Silent)
	w.Int(s.opened)
	w.Bool(s.ending != nil)
	if s.ending != nil {
		w.Uint(s.ending.order)
		w.Fences(sortedKeys(s.ending.begun, queue.Fence.Compare))
	}
	w.Strings(s.Namespaces)
	return w.Done()
}

func (m *Machine) loadSession(b []byte) error {
	r := command.NewReader(b)
	s := &session{id: r.Fence(), worker: r.String(), incarnation: r.Uint(), queues: r.Strings(), labels: r.Strings(), seq: r.Uint()}
	s.ID = s.id
	s.running, s.prefetch, s.Silent, s.opened = r.Uint32(), r.Uint32(), r.Bool(), r.Int()
	m.grant(s)
	if r.Bool() {
		s.ending = &ending{s: s, begun: map[queue.Fence]bool{}, order: r.Uint()}
		for _, f := range r.Fences() {
			s.ending.begun[f] = true
		}
	}
	s.Namespaces = r.Strings()
	if err := r.Err("session"); err != nil {
		return err
	}
	m.sessions.byID[s.id] = s
	if s.ending == nil {
		m.sessions.byWorker[s.worker] = s
	}
	return nil
}

// The settings of a worker limit its credit. Paused gives it none, and Slots is
// an upper bound. If the worker could run more, up to Slots, the leader asks it to request
// more. Settings outlive the session.

// workerSettings returns the settings of the worker with this name.
func (m *Machine) workerSettings(name string) command.Attributes {
	d := m.catalog.Get(catalog.Key{Kind: command.KindWorker, Name: name}).Newest()
	if d == nil {
		return command.Attributes{}
	}
	return d.Attributes
}

// grant sets a session's credit to what the worker asked for, within the
// worker's settings.
func (m *Machine) grant(s *session) {
	a := m.workerSettings(s.worker)
	s.Running, s.Prefetch = s.running, s.prefetch
	switch {
	case a.Paused:
		s.Running, s.Prefetch = 0, 0
	case a.Slots > 0 && a.Slots < s.running:
		s.Running, s.Prefetch = a.Slots, 0 // no prefetch: the worker would start prefetched tasks itself, above the limit
	}
}

// applyWorkerSettings applies changed settings to a worker's session. If the
// worker holds more tasks than its new credit, it is asked to return those that
// have not started.
func (m *Machine) applyWorkerSettings(name string) {
	s := m.sessions.byWorker[name]
	if s == nil {
		return
	}
	m.grant(s)
	m.effects.WorkerLimits = append(m.effects.WorkerLimits, WorkerLimit{Session: s.id, Concurrency: m.workerSettings(name).Slots})
	m.matching.Update(&s.Session)
	m.dirty.sessions[s] = true
	if s.Outstanding <= s.Running+s.Prefetch {
		return
	}
	for t := s.head; t != nil; t = t.assignment.next {
		m.entry.Spend()
		m.effects.Kills = append(m.effects.Kills, Kill{Session: s.id, Fence: t.assignment.fence, ID: t.id})
	}
}
