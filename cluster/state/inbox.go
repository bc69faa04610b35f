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

func (s taskSignal) store(m *Machine, c *command.SignalTask) {
	m.entry.Spend()
	m.quotas.Add(c.Namespace, quota.Amounts{Bytes: s.size})
	m.entry.Put(keys.Signal(m.entry.Shard, c.ID, s.number), c.Value)
}

func (s taskSignal) drop(m *Machine, namespace string, task queue.ID) {
	m.quotas.Add(namespace, quota.Amounts{Bytes: -s.size})
	m.entry.Delete(keys.Signal(m.entry.Shard, task, s.number))
}

func (s taskSignal) write(w *command.Writer) {
	w.String(s.name)
	w.Uint(s.number)
	w.Int(s.size)
}

func readTaskSignal(r *command.Reader) taskSignal { return taskSignal{r.String(), r.Uint(), r.Int()} }

// signal adds a signal to the inbox of a task, and ends a wait for it.
func (ts *tasks) signal(m *Machine, c *command.SignalTask) command.Result {
	if ts.byID[c.ID] == nil {
		return m.runs.signalUpcoming(m, c)
	}
	t, refused := ts.unfinished(c.Namespace, c.ID)
	if refused != nil {
		return *refused
	}
	if t.spec.IsNode() {
		return *command.Refuse(command.CodeConflict, "signal_without_code", c.ID)
	}
	s := taskSignal{c.Name, 1, int64(len(c.Name) + len(c.Value))}
	w := t.lastWait()
	awaited := w != nil && t.state == queue.Deferred && slices.Contains(w.signals, c.Name) // others in a full inbox must not keep it out
	if f := t.function(); f != nil && len(f.inbox) > 0 {
		room := len(f.inbox) < maxSignals && f.inboxSize()+s.size <= queue.MaxSignals
		if !room && (!awaited || len(f.inbox) >= 2*maxSignals) {
			return *command.Refuse(command.CodeConflict, "inbox_full", c.ID, maxSignals, queue.MaxSignals>>10)
		}
		s.number += f.inbox[len(f.inbox)-1].number
	}
	if refused := m.admitTasks(c.Namespace, 0, s.size); refused != nil && !awaited {
		return *refused
	}
	f := t.ensureFunction()
	f.inbox = append(f.inbox, s)
	s.store(m, c)
	if m.dirty.task(t); awaited && f.chooseSignal() {
		m.resume(t)
	}
	return command.Result{}
}

func (f *function) inboxSize() (n int64) {
	for _, s := range f.inbox {
		n += s.size
	}
	return n
}

// chooseSignal answers the wait with the oldest signal that it names, and reports whether there is one.
func (f *function) chooseSignal() bool {
	i := slices.IndexFunc(f.inbox, func(s taskSignal) bool { return slices.Contains(f.wait.signals, s.name) })
	if i >= 0 {
		f.wait.signal = f.inbox[i].number
	}
	return i >= 0
}

func (f *function) dropSignals(m *Machine, t *task, selected func(taskSignal) bool) {
	for _, s := range f.inbox {
		if selected(s) {
			s.drop(m, t.spec.Namespace, t.id)
		}
	}
	f.inbox = slices.DeleteFunc(f.inbox, selected)
}

// earlySignal is a signal for a task that its run has not created yet. All such tasks of a run share the limits of one inbox.
type earlySignal struct {
	taskSignal
	task queue.ID
}

func (rs *runs) signalUpcoming(m *Machine, c *command.SignalTask) command.Result {
	r, n, refused := rs.upcoming(m, c.Namespace, c.ID)
	if refused != nil {
		return *refused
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
	if refused := m.admitTasks(c.Namespace, 0, s.size); refused != nil {
		return *refused
	}
	s.store(m, c)
	r.early = append(r.early, earlySignal{s, c.ID})
	m.dirty.run(r)
	return command.Result{}
}

// passSignals moves early signals to the inbox of their new task.
func (r *run) passSignals(m *Machine, t *task) {
	for _, s := range r.early {
		if s.task == t.id {
			f := t.ensureFunction()
			f.inbox = append(f.inbox, s.taskSignal)
			m.dirty.run(r)
		}
	}
	r.early = slices.DeleteFunc(r.early, func(s earlySignal) bool { return s.task == t.id })
}
