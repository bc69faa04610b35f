package state

import (
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Effects lists what one entry has changed, for the code around the machine. It
// is the same on every server, but only the leader acts on most of it.
type Effects struct {
	Assigned     []Assigned
	Kills        []Kill
	WorkerLimits []WorkerLimit
	Opened       []queue.Fence
	Closed       []queue.Fence
	Transitions  []Transition
	Blobs        []string // blobs that nothing referenced before
	Unsized      bool     // the leader must report the size of a blob
	Decide       bool     // a task waits for a decision
	Hooks        bool     // a webhook has events to deliver, or its settings changed
	// Assets lists the assets that have a new event.
	Assets   []workflow.AssetName
	Backfill bool // a backfill was created or changed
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

// Transition is a committed change of a task's state, a run's state or a
// schedule.
type Transition struct {
	ID        queue.ID
	Namespace string
	Queue     string
	Task      string // MODULE.TASK
	Shadow    string // display name, if set
	To        queue.State
	Attempt   uint32
	Error     string // error type
	InRun     bool   // the task belongs to the run ID.Run()
	Run       bool   // the transition is that of a run, and Task is the run's kind
	// Schedule is set for an event of a schedule. Task is then the schedule's
	// name, and ID the run it started, if any.
	Schedule ScheduleEvent
}

func (m *Machine) recordTransition(t *task, to queue.State, err *queue.Error) {
	m.recordTransitionAt(t, to, err, t.attempts())
}

func (m *Machine) recordTransitionAt(t *task, to queue.State, err *queue.Error, attempt uint32) {
	mv := Transition{ID: t.id, Namespace: t.spec.Namespace, Queue: t.spec.Queue, Task: t.spec.name, To: to, Attempt: attempt, InRun: t.flags&flagRun != 0}
	if t.extra != nil {
		mv.Shadow = t.extra.shadow
	}
	if err != nil {
		mv.Error = err.Type
	}
	m.addTransition(mv)
}

// addTransition adds a transition to the effects. It charges for the webhooks that may
// receive it.
func (m *Machine) addTransition(mv Transition) {
	if len(m.hooks) > 0 {
		m.charge(8 * len(m.hooks[mv.Namespace]))
	}
	m.effects.Transitions = append(m.effects.Transitions, mv)
}

func (m *Machine) assigned(t *task) Assigned {
	a := Assigned{
		Session: t.assignment.session.id, Fence: t.assignment.fence, ID: t.id, Spec: &t.spec.Spec,
		Attempt: t.ended() + 1, Delivery: uint32(t.delivery) + 1, Retries: t.retries, PayloadOf: t.id, Client: t.clientID(),
	}
	a.Root, a.Parent = m.originOf(t)
	if t.spec.module != nil {
		a.Digest = t.spec.module.Digest
	}
	return a
}

// ScheduleEvent is the result of a schedule's tick.
type ScheduleEvent uint8

// The events of schedules.
const (
	EventFired   ScheduleEvent = iota + 1 // a run was started
	EventSkipped                          // the overlap policy allowed no run
	EventMissed                           // no leader was there in time
	EventFailed                           // the run could not start
)

var scheduleEvents = [...]string{"", "fired", "skipped", "missed", "failed"}

// String returns the event's name in the API.
func (e ScheduleEvent) String() string {
	return scheduleEvents[min(int(e), len(scheduleEvents)-1)]
}

// recordScheduleEvent adds a schedule's event to the effects.
func (m *Machine) recordScheduleEvent(s *schedule, e ScheduleEvent, run queue.ID, fault string) {
	m.addTransition(Transition{ID: run, Namespace: s.name.Namespace, Task: s.name.Name, Error: fault, Schedule: e})
}
