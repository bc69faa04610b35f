package state

import "github.com/windrow-dev/windrow/queue"

// nodeTask is a position among the tasks of a run's nodes. The zero value is no
// position.
type nodeTask struct {
	node  uint32 // from 1 on
	index uint32 // of the task, for a map
}

// pauseRun pauses or resumes a run. It includes the
// child runs that its tasks wait for, such as map runs. passPause does this in
// steps, because a run can have hundreds of thousands of tasks.
func (m *Machine) pauseRun(r *run, pause bool) {
	m.dirty.run(r)
	r.paused = pause
	if r.progress == nil {
		return
	}
	r.passing = nodeTask{node: 1}
	m.wakeRun(r)
}

// passPause pauses or resumes the child runs of the next tasks, at the cost of a
// transition. It returns false if nothing is left to do.
func (r *run) passPause(m *Machine) bool {
	p := &r.passing
	if p.node == 0 {
		return false
	}
	m.entry.Spend()
	m.dirty.run(r)
	for range m.max.idleVisits {
		n := p.node - 1
		if n >= uint32(r.plan.size()) {
			*p = nodeTask{}
			return true
		}
		state, made, _ := r.progress.State(n)
		if state != queue.Pending || p.index >= made {
			*p = nodeTask{node: p.node + 1}
			continue
		}
		m.pauseChildren(m.tasks.byID[r.id.Plus(r.progress.Place(n)+p.index+1)], r.paused)
		p.index++
	}
	return true
}

// pauseChildren pauses or resumes the child runs that a task waits for.
func (m *Machine) pauseChildren(t *task, pause bool) {
	if t == nil || t.extra == nil || t.extra.deferral == nil {
		return
	}
	for _, id := range t.extra.deferral.wait {
		if child := m.runs.byID[id]; child != nil && child.parent == t.id && child.paused != pause {
			m.entry.Spend()
			m.pauseRun(child, pause)
		}
	}
}
