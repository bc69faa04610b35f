package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/queue"
)

// taskSignal is a signal in the inbox of a task. It stays there until an attempt that has received it succeeds or waits again.
type taskSignal struct {
	name   string
	number uint64 // in the key of its value; never 0
	size   int64  // of name and value
}

func (s taskSignal) store(lg *ledger, call queue.ID, c *command.SignalTask) {
	lg.entry.Spend()
	lg.quotas.Add(c.Namespace, quota.Amounts{Bytes: s.size})
	lg.entry.Put(keys.Signal(call, s.number), c.Value)
}

func (s taskSignal) drop(lg *ledger, namespace string, task queue.ID) {
	lg.quotas.Add(namespace, quota.Amounts{Bytes: -s.size})
	lg.entry.Delete(keys.Signal(task, s.number))
}

// signal adds a signal to the inbox of a task, and ends a wait for it. The id of a run with a single task stands for that task.
func (rs *runs) signal(c *command.SignalTask) command.Result {
	if r := rs.runTable.byID[c.ID]; r != nil && r.namespace == c.Namespace {
		if r.tasks != 1 || r.workflow != nil {
			return *command.Refuse(command.CodeConflict, "signal_to_many_tasks", c.ID)
		}
		c = &command.SignalTask{Namespace: c.Namespace, ID: r.id.Plus(1), Name: c.Name, Value: c.Value}
	}
	runner := rs.taskTable.runnerOf(c.ID) // senders may know only the task that began the call
	if runner == nil {
		return rs.signalUpcoming(c)
	}
	t, refused := rs.taskTable.unfinished(c.Namespace, runner.id)
	if refused != nil {
		return *refused
	}
	if t.spec.IsNode() {
		return *command.Refuse(command.CodeConflict, "signal_without_code", c.ID)
	}
	s := taskSignal{c.Name, 1, int64(len(c.Name) + len(c.Value))}
	w := t.extra.lastWait()
	awaited := w != nil && t.state == queue.Deferred && !t.held() && slices.Contains(w.signals, c.Name) // others in a full inbox must not keep it out
	if f := t.extra.continuationOrNil(); f != nil && len(f.inbox) > 0 {
		room := len(f.inbox) < maxSignals && f.inboxSize()+s.size <= queue.MaxSignals
		if !room && (!awaited || len(f.inbox) >= 2*maxSignals) {
			return *command.Refuse(command.CodeConflict, "inbox_full", c.ID, maxSignals, queue.MaxSignals>>10)
		}
		s.number += f.inbox[len(f.inbox)-1].number
	}
	if refused := rs.admission.admitTasks(c.Namespace, 0, s.size); refused != nil && !awaited {
		return *refused
	}
	f := t.ensureContinuation()
	f.inbox = append(f.inbox, s)
	s.store(rs.ledger, t.ref().call, c)
	rs.dirty.task(t)
	if awaited && f.chooseSignal() {
		rs.tasks.resume(t)
	}
	return command.Result{}
}

// unreadSignals returns the names of the signals that no wait has received, oldest first. f can be nil.
func (f *continuation) unreadSignals() (names []string) {
	if f == nil {
		return nil
	}
	for _, s := range f.inbox {
		if f.wait == nil || f.wait.signal != s.number {
			names = append(names, s.name)
		}
	}
	return names
}

func (f *continuation) inboxSize() (n int64) {
	for _, s := range f.inbox {
		n += s.size
	}
	return n
}

// chooseSignal answers the wait with the oldest signal that it names, and reports whether there is one.
func (f *continuation) chooseSignal() bool {
	i := slices.IndexFunc(f.inbox, func(s taskSignal) bool { return slices.Contains(f.wait.signals, s.name) })
	if i >= 0 {
		f.wait.signal = f.inbox[i].number
	}
	return i >= 0
}

// consumeSignal deletes the signal that has answered the last wait, if any.
func (f *continuation) consumeSignal(lg *ledger, t taskRef) {
	if i := slices.IndexFunc(f.inbox, func(s taskSignal) bool { return f.wait != nil && s.number == f.wait.signal }); i >= 0 {
		f.inbox[i].drop(lg, t.spec.Namespace, t.call)
		f.inbox = slices.Delete(f.inbox, i, i+1)
	}
}

// earlySignal is a signal for a task that its run has not created yet. All such tasks of a run share the limits of one inbox.
type earlySignal struct {
	taskSignal
	task queue.ID
}

func (rs *runs) signalUpcoming(c *command.SignalTask) command.Result {
	r, n, refused := rs.upcoming(c.Namespace, c.ID)
	if refused != nil {
		return *refused
	}
	if rs.failedCalls.has(c.Namespace, c.ID) { // the task will take over another inbox
		return *command.Refuse(command.CodeNotFound, "no_open_task", c.ID)
	}
	if at := int(r.plan.calls[n].spec); at >= len(r.specs) || r.specs[at].IsNode() {
		return *command.Refuse(command.CodeConflict, "signal_without_code", c.ID)
	}
	s := taskSignal{c.Name, 1, int64(len(c.Name) + len(c.Value))}
	size := s.size
	for _, other := range r.early {
		s.number, size = other.number+1, size+other.size
	}
	if len(r.early) >= maxSignals || size > queue.MaxSignals {
		return *command.Refuse(command.CodeConflict, "inbox_full", c.ID, maxSignals, queue.MaxSignals>>10)
	}
	if refused := rs.admission.admitTasks(c.Namespace, 0, s.size); refused != nil {
		return *refused
	}
	s.store(rs.ledger, c.ID, c)
	r.early = append(r.early, earlySignal{s, c.ID})
	rs.dirty.run(r)
	return command.Result{}
}
