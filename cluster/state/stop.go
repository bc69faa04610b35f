package state

import (
	"slices"

	"github.com/windrow-dev/windrow/queue"
)

// stopping is a job that stops the assigned attempts of stopped namespaces and
// modules. It visits the worker sessions one by one, in steps within the budget.
// Another stop makes it start again.
type stopping struct {
	order uint64      // position among the jobs; 0 if it has nothing to do
	next  queue.Fence // next session to visit
}

func (s *stopping) place() uint64 { return s.order }

// stopRunning starts to stop the attempts of what was just stopped.
func (m *Machine) stopRunning() {
	m.stopping.next = queue.Fence{}
	if m.stopping.order == 0 {
		m.stopping.order = m.nextJob()
		m.work.add(&m.stopping)
	}
	m.dirty.machine = true
}

// step implements job.
func (s *stopping) step(m *Machine) bool {
	m.dirty.machine = true
	list := m.sessions.inOrder()
	at, _ := slices.BinarySearchFunc(list, s.next, func(x *session, id queue.Fence) int { return x.id.Compare(id) })
	for _, x := range list[at:] {
		if s.next = x.id; m.entry.Budget <= 0 {
			return false
		}
		m.entry.Spend()
		m.stopSession(x)
	}
	*s = stopping{}
	return true
}

// stopSession stops a session's attempts that may not run any more. Their tasks
// return to their queues when the worker has reported.
func (m *Machine) stopSession(s *session) {
	if s.ending != nil {
		return
	}
	for t := s.head; t != nil; t = t.assignment.next {
		if !m.mustStop(t) || t.flags&(flagRevoked|flagTerminate) != 0 {
			continue
		}
		m.entry.Spend()
		t.flags |= flagTerminate
		m.dirty.task(t)
		m.effects.Kills = append(m.effects.Kills, Kill{Session: s.id, Fence: t.assignment.fence, ID: t.id, Terminate: true})
	}
}

// mustStop reports whether the task's namespace or module is stopped.
func (m *Machine) mustStop(t *task) bool {
	return m.quotas.Of(t.spec.Namespace).Stopped || t.spec.claim.Module.Limit == 0
}

// stopped reports whether the task's attempt was stopped without revoking the
// task.
func (t *task) stopped() bool { return t.flags&(flagRevoked|flagTerminate) == flagTerminate }

// requeueStopped returns a task to its queue after its attempt was stopped. A task
// with early ack may run at most once, so it is revoked instead.
func (m *Machine) requeueStopped(t *task, o *queue.Outcome, worker string) {
	t.flags &^= flagTerminate
	if t.spec.AckEarly {
		m.end(t, queue.Revoked, &queue.Outcome{Error: queue.NewError(queue.ErrRevoked, "stopped_with_early_ack"), Usage: o.Usage, Started: o.Started}, worker)
		return
	}
	m.requeue(t)
}
