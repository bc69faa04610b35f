package state

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/queue"
)

// pace applies the throttle and debounce keys of a new task's call. It starts
// the throttle's time and replaces the task that waits under the same debounce
// key.
func (m *Machine) pace(t *task, call *command.Call) {
	if call.Throttle.Key != "" {
		m.throttles.Start(t.spec.Namespace, call)
	}
	d := &call.Debounce
	if d.Key == "" {
		return
	}
	name := keyName(t.spec.Namespace, d.Key)
	since := m.entry.Now
	if old := m.tasks.debounced[name]; old != nil {
		since = old.extra.since
		m.entry.Spend()
		m.end(old, queue.Revoked, &queue.Outcome{Error: queue.NewError(queue.ErrReplaced, "debounced", t.id, d.Key)}, "")
	}
	due := m.entry.After(d.Wait)
	if d.MaxWait > 0 {
		due = min(due, entry.AddTime(since, d.MaxWait))
	}
	t.ready = max(t.ready, due)
	x := t.ensureExtra()
	x.debounce, x.since = d.Key, since
	m.tasks.debounced[name] = t
	m.dirty.task(t)
}

// endDebounce releases a task once its debounce time has passed. A newer
// call with the same key starts a new wait.
func (ts *tasks) endDebounce(t *task) {
	if t.extra == nil || t.extra.debounce == "" {
		return
	}
	ts.forgetDebounce(t)
	t.extra.debounce, t.extra.since = "", 0
	t.trim()
	ts.dirty.task(t)
}

func (ts *tasks) forgetDebounce(t *task) {
	if t.extra == nil || t.extra.debounce == "" {
		return
	}
	if name := keyName(t.spec.Namespace, t.extra.debounce); ts.debounced[name] == t {
		delete(ts.debounced, name)
	}
}
