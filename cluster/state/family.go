package state

import (
	"fmt"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// family counts all runs that descend from one task or run. It exists while at
// least one of them is unfinished.
type family struct {
	root queue.ID
	made int64 // number of tasks, including those of ended runs
	runs int   // number of unfinished runs
}

// rootOf returns the task or run from which a task descends. A task that no
// other task has started is its own root.
func (m *Machine) rootOf(t *task) queue.ID {
	r := m.runOf(t)
	switch {
	case r == nil:
		return t.id
	case r.root.IsZero():
		return r.id
	}
	return r.root
}

// admitDescendants refuses child runs that would exceed the quota of
// descendants.
func (m *Machine) admitDescendants(t *task, runs ...*run) *command.Result {
	var used, more int64
	if f := m.families[m.rootOf(t)]; f != nil {
		used = f.made
	}
	for _, r := range runs {
		more += max(r.tasks, 1)
	}
	return m.overQuota(t.spec.Namespace, command.QuotaDescendants, used, more)
}

// adopt makes r a child run of the task t.
func (m *Machine) adopt(t *task, r *run) {
	r.parent, r.depth = t.id, m.depthBelow(t)
	m.dirty.run(r)
	if parent := m.runOf(t); parent != nil && parent.paused {
		r.paused = true
	}
	r.root = m.rootOf(t)
	f := m.joinFamily(r)
	f.made += max(r.tasks, 1)
	m.sink.Put(idKey(m.shard, kindFamily, f.root), ints(f.made))
}

// joinFamily adds an unfinished run to its family.
func (m *Machine) joinFamily(r *run) *family {
	f := m.families[r.root]
	if f == nil {
		f = &family{root: r.root}
		m.families[r.root] = f
	}
	f.runs++
	return f
}

// leaveFamily removes an ended run from its family, and the family with its
// last run.
func (m *Machine) leaveFamily(r *run) {
	f := m.families[r.root]
	if r.root.IsZero() || f == nil {
		return
	}
	if f.runs--; f.runs == 0 {
		delete(m.families, f.root)
		m.sink.Delete(idKey(m.shard, kindFamily, f.root))
	}
}

func (m *Machine) loadFamily(key, v []byte) error {
	if len(key) != 3+16 {
		return fmt.Errorf("%w: family key", command.ErrDamaged)
	}
	f := m.families[queue.ID(key[3:])]
	if f == nil {
		return fmt.Errorf("%w: family without runs", command.ErrDamaged)
	}
	return readInts(v, &f.made)
}
