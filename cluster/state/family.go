package state

import (
	"fmt"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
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
func (rt *runTable) rootOf(t taskRef) queue.ID {
	r := rt.runOf(t)
	switch {
	case r == nil:
		return t.id
	case r.root.IsZero():
		return r.id
	}
	return r.root
}

// adopt makes r a child run of the task t.
func (rt *runTable) adopt(t *task, r *run) {
	r.parent, r.depth = t.id, rt.depthBelow(t.ref())
	if call := t.ref().call; call != t.id {
		r.holder = call
	}
	rt.dirty.run(r)
	if parent := rt.runOf(t.ref()); parent != nil {
		r.paused, r.ofFunction = r.paused || parent.pauses(t.id) && t.extra.cancelling() == nil, parent.ofFunction
		if r.kind == command.KindItems { // in case it ends after its parent
			r.ttl = max(r.ttl, parent.ttl)
		}
	}
	r.root = rt.rootOf(t.ref())
	f := rt.joinFamily(r)
	f.made += max(r.tasks, 1)
	rt.entry.Put(keys.ByID(keys.KindFamily, f.root), f.record())
}

// joinFamily adds an unfinished run to its family.
func (rt *runTable) joinFamily(r *run) *family {
	f := rt.families[r.root]
	if f == nil {
		f = &family{root: r.root}
		rt.families[r.root] = f
	}
	f.runs++
	return f
}

// leaveFamily removes an ended run from its family, and the family with its
// last run. A function can take any number of steps, so its descendants count only while they are unfinished.
func (rt *runTable) leaveFamily(r *run) {
	f := rt.families[r.root]
	if r.root.IsZero() || f == nil {
		return
	}
	f.runs--
	if f.runs == 0 {
		delete(rt.families, f.root)
		rt.entry.Delete(keys.ByID(keys.KindFamily, f.root))
	} else if r.ofFunction {
		f.made -= max(r.tasks, 1)
		rt.entry.Put(keys.ByID(keys.KindFamily, f.root), f.record())
	}
}

func (rt *runTable) loadFamily(key, v []byte) error {
	if len(key) != 1+16 {
		return fmt.Errorf("%w: family key", codec.ErrDamaged)
	}
	f := rt.families[queue.ID(key[1:])]
	if f == nil {
		return fmt.Errorf("%w: family without runs", codec.ErrDamaged)
	}
	record, err := codec.Decode[familyRecord](v)
	f.made = record.Descendants
	return err
}
