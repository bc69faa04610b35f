package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// signal is a signal that arrived before a node waited for it.
type signal struct {
	name   string
	result []byte
}

// maxSignals is the number of signals that a run stores for nodes that do not
// wait yet.
const maxSignals = 100

// answer finishes the node that waits for an approval or a signal, with the
// answer as its result. A signal for which no node waits yet is stored in the
// run.
func (m *Machine) answer(c *command.Answer) command.Result {
	r := m.runs.byID[c.Run]
	if r == nil || r.namespace != c.Namespace || r.workflow == nil {
		return *command.Refuse(command.CodeNotFound, "no_open_workflow_run", c.Run)
	}
	t := m.tasks.byID[c.Task]
	if c.Signal != "" {
		t = m.waitsForSignal(r, c.Signal)
	}
	switch {
	case t != nil && t.waitsForAnswer(c.Signal) && t.id.Run() == r.id && t.extra.decision.request == c.Request:
		m.entry.Spend()
		by := ""
		if c.Signal == "" {
			by = c.By
		}
		o := &queue.Outcome{OK: true, Result: slices.Clone(c.Result)}
		if c.Skip {
			o = &queue.Outcome{Error: queue.NewError(queue.ErrSkipped, "rejected")}
		}
		m.endNodeBy(t, o, by)
		return command.Result{IDs: []queue.ID{t.id}}
	case c.Signal == "":
		return *command.Refuse(command.CodeConflict, "no_answer_expected", c.Task)
	case len(r.workflow.signals) >= maxSignals:
		return *command.Refuse(command.CodeConflict, "too_many_signals", maxSignals, r.id)
	case r.workflow.signalSize()+len(c.Signal)+len(c.Result) > queue.MaxSignals:
		return *command.Refuse(command.CodeConflict, "signals_too_large", r.id, queue.MaxSignals>>10)
	}
	r.workflow.signals = append(r.workflow.signals, signal{c.Signal, slices.Clone(c.Result)})
	m.dirty.run(r)
	return command.Result{}
}

// signalSize returns the size in bytes of all stored signals.
func (f *workflowRun) signalSize() (n int) {
	for i := range f.signals {
		n += len(f.signals[i].name) + len(f.signals[i].result)
	}
	return n
}

func (t *task) waitsForAnswer(signal string) bool {
	return t.held() && t.extra.decision.open && t.extra.decision.signal == signal
}

// waitsForSignal returns the first node of a run that waits for the signal, or
// nil.
func (m *Machine) waitsForSignal(r *run, name string) (first *task) {
	least := workflow.NoNode
	for _, t := range r.workflow.listeners[name] {
		if n, _ := r.plan.graph().At(t.id.Ordinal() - 1); n < least {
			first, least = t, n
		}
	}
	return first
}

// listen adds a node that waits for an answer or a signal to the indexes.
func (m *Machine) listen(t *task) {
	if d := t.extra.decision; d != nil && d.waitsForPerson() {
		m.tasks.approvals[t.id] = t
	}
	if r := m.runs.runOf(t); r != nil && r.workflow != nil && t.listens() {
		if r.workflow.listeners == nil {
			r.workflow.listeners = map[string][]*task{}
		}
		name := t.extra.decision.signal
		r.workflow.listeners[name] = append(r.workflow.listeners[name], t)
	}
}

// unlisten undoes listen.
func (m *Machine) unlisten(t *task) {
	delete(m.tasks.approvals, t.id)
	if r := m.runs.runOf(t); r != nil && r.workflow != nil && t.listens() {
		name := t.extra.decision.signal
		list := slices.DeleteFunc(r.workflow.listeners[name], func(o *task) bool { return o == t })
		if r.workflow.listeners[name] = list; len(list) == 0 {
			delete(r.workflow.listeners, name)
		}
	}
}

func (t *task) listens() bool {
	return t.extra != nil && t.extra.decision != nil && t.extra.decision.open && t.extra.decision.signal != ""
}

// takeSignal finishes a node that starts to wait if its signal is already
// stored. It reports whether it was.
func (m *Machine) takeSignal(t *task) bool {
	r := m.runs.runOf(t)
	name := t.extra.decision.signal
	if r == nil || r.workflow == nil || name == "" {
		return false
	}
	i := slices.IndexFunc(r.workflow.signals, func(s signal) bool { return s.name == name })
	if i < 0 {
		return false
	}
	result := r.workflow.signals[i].result
	r.workflow.signals = slices.Delete(r.workflow.signals, i, i+1)
	m.dirty.run(r)
	m.endNode(t, &queue.Outcome{OK: true, Result: result})
	return true
}
