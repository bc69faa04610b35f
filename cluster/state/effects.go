package state

import (
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Effects lists what one entry has changed, for the code around the machine. It
// is the same on every server, but only the leader acts on most of it.
type Effects struct {
	entry.Notices
	Assigned     []Assigned
	Kills        []Kill
	WorkerLimits []WorkerLimit
	Opened       []queue.Fence
	Closed       []queue.Fence
	Transitions  []entry.Transition
	Decide       bool // a task waits for a decision
	Backfill     bool // a backfill was created or changed
	// Schedules lists the schedules that were created, changed or deleted.
	Schedules []workflow.ScheduleName
}

// Assigned is a new assignment, which the leader sends to the session's worker.
type Assigned struct {
	Session  queue.Fence
	Fence    queue.Fence
	ID       queue.ID
	Spec     *queue.Spec // shared and read-only
	Digest   string      // of the module
	Attempt  uint32      // counts from 1
	Delivery uint32
	Retries  uint32 // attempts that ended in a retry
	// PayloadOf is the id of the task whose stored arguments are used.
	PayloadOf queue.ID
	Client    string // the id that the client chose, or empty
	// Root and Parent are described at originOf.
	Root, Parent Ancestor
	// Files is described at queue.Payload.
	Files []string
}

// Kill asks a worker to drop an attempt that has not started. If Terminate is
// set, the worker also stops a running one.
type Kill struct {
	Session   queue.Fence
	Fence     queue.Fence
	ID        queue.ID
	Terminate bool
}

// WorkerLimit tells a worker how many attempts it may run concurrently. 0 means
// its own setting.
type WorkerLimit struct {
	Session     queue.Fence
	Concurrency uint32
}

func (m *Machine) recordTransition(t *task, to queue.State, err *queue.Error) {
	m.recordTransitionAt(t, to, err, t.attempts())
}

func (m *Machine) recordTransitionAt(t *task, to queue.State, err *queue.Error, attempt uint32) {
	mv := entry.Transition{ID: t.id, Namespace: t.spec.Namespace, Queue: t.spec.Queue, Task: t.spec.name, To: to, Attempt: attempt, InRun: t.flags&flagRun != 0}
	if t.extra != nil {
		mv.Shadow = t.extra.shadow
	}
	if err != nil {
		mv.Error, mv.Repeats = err.Type, t.spec.IsNode() && err.Reason.IsOfItem()
	}
	m.addTransition(mv)
}

// addTransition adds a transition to the effects. It charges for the webhooks that may
// receive it.
func (m *Machine) addTransition(mv entry.Transition) {
	m.entry.Charge(8 * m.hooks.Count(mv.Namespace))
	m.effects.Transitions = append(m.effects.Transitions, mv)
}

func (m *Machine) assigned(t *task) Assigned {
	a := Assigned{
		Session: t.assignment.session.id, Fence: t.assignment.fence, ID: t.id, Spec: &t.spec.Spec,
		Attempt: t.ended() + 1, Delivery: uint32(t.delivery) + 1, Retries: t.retries, PayloadOf: t.id, Client: t.clientID(),
	}
	if t.lastWait() != nil { // delivery can have wrapped
		a.Delivery = a.Attempt + uint32(t.delivery-uint16(t.ended()))
	}
	a.Root, a.Parent = m.originOf(t)
	if r := t.sharing(m); r != nil {
		if a.Files = m.blobs.Retained(r.id).Digests(); a.Files == nil {
			a.Files = []string{}
		}
	}
	if t.spec.module != nil {
		a.Digest = t.spec.module.Digest
	}
	return a
}

// recordScheduleEvent adds a schedule's event to the effects.
func (m *Machine) recordScheduleEvent(s *schedule, e entry.ScheduleEvent, run queue.ID, fault string) {
	m.addTransition(entry.Transition{ID: run, Namespace: s.name.Namespace, Task: s.name.Name, Error: fault, Schedule: e})
}

// Servers compare a checksum of everything that the state machine has done.
// Each entry adds the records that it wrote, its transitions and its
// assignments, in any order. The entries are chained. So two servers have the
// same checksum at an index only if all entries had the same effects on both. A
// difference in memory shows with the first entry whose effects differ.

// Checksum returns the checksum after the last entry.
func (m *Machine) Checksum() uint64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.sum
}

// chain adds the current entry to the checksum.
func (m *Machine) chain() {
	sum := m.entry.Sum()
	for i := range m.effects.Transitions {
		mv := &m.effects.Transitions[i]
		sum += entry.Mix(entry.IDSum(mv.ID), uint64(mv.To)<<32|uint64(mv.Attempt))
	}
	for i := range m.effects.Assigned {
		a := &m.effects.Assigned[i]
		sum += entry.Mix(entry.IDSum(a.ID), entry.Mix(a.Session.Index, a.Fence.Index<<20|uint64(a.Fence.Ord)))
	}
	m.sum = max(entry.Mix(m.sum+m.entry.Index, sum), 1)
	m.dirty.machine = true
}
