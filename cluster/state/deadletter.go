package state

import (
	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
)

// deadLetter turns a task into a dead letter. The task has failed, but stays in
// memory so that it can be replayed until the queue's dead_letter_ttl is over.
func (m *Machine) deadLetter(t *task, e *queue.Error) {
	m.matching.Remove(&t.Item, m.entry.Now)
	m.unwait(t)
	m.recordTransition(t, queue.Failure, e)
	m.countEnd(t, queue.Failure)
	m.countsOf(t).Count(history.Dead)
	m.tasks.forgetUnique(t)
	m.dropTaskCheckpoint(t)
	t.endFunction(m)
	lapses := m.entry.After(m.deadTTL(t.list))
	x := t.ensureExtra()
	x.lastError, x.finished, x.removedAt = e, m.entry.Now, max(lapses, m.entry.After(t.spec.ResultTTL))
	removed := x.removedAt
	if t.flags&flagRun != 0 {
		removed = 0
	}
	m.recordFailure(t.id, &t.spec.Spec, e, removed)
	t.list.move(t, func() {
		t.state = queue.Failure
		t.flags |= flagDead
	})
	t.list.skipDead()
	m.leaveRun(t)
	m.quotas.Add(t.spec.Namespace, quota.Amounts{Live: -1})
	m.tasks.dead[t.id] = t
	m.wait(t, lapses)
	if r := m.runs.runOf(t); r != nil {
		r.keepUntil = max(r.keepUntil, entry.AddTime(x.removedAt, deadGrace))
		m.dirty.run(r)
		m.runTaskEnded(r, t, queue.Failure)
	}
}

func (m *Machine) deadTTL(l *taskList) int64 {
	d := m.catalog.Get(catalog.Key{Kind: command.KindQueue, Namespace: l.namespace, Name: l.name}).Newest()
	if d == nil || d.Attributes.DeadTTL == 0 {
		return queue.DefaultDeadTTL
	}
	return d.Attributes.DeadTTL
}

// deadGrace is the time in nanoseconds for which a run is stored after its last
// dead letter. The dead letters expire one by one, and each leaves a record
// that must expire with the run.
const deadGrace = int64(3600e9)

// expireDeadLetter turns a dead letter into an ordinary failed task, which
// cannot be replayed. Its record expires at the given time, or with its run.
func (m *Machine) expireDeadLetter(t *task, removed int64) {
	m.unwait(t)
	m.entry.Delete(keys.Live(m.entry.Shard, t.id))
	v := t.view()
	if t.flags&flagRun != 0 {
		m.retireOfRun(t, v)
		return
	}
	v.RemovedAt = removed
	r := record{View: v}
	m.entry.Put(keys.Finished(m.entry.Shard, t.id), r.append(nil, false))
	m.entry.Expire(removed, t.id, t.ended()+1)
	if v.Client != nil {
		m.expireAlias(v.Spec.Namespace, v.Client, t.id, removed)
	}
	m.holdBlobs(t, removed)
	m.unlinkTask(t)
}

// retireOfRun does the work of expireDeadLetter for a task of a run. The run
// needs the task's record to compute its result, so the record stays as long as
// the run.
func (m *Machine) retireOfRun(t *task, v queue.View) {
	kept := entry.AddTime(t.extra.removedAt, deadGrace)
	v.RemovedAt = 0
	if r := m.runs.runOf(t); r != nil || m.entry.Now < kept {
		m.entry.Put(keys.Finished(m.entry.Shard, t.id), (&record{View: v}).append(nil, false))
		if r != nil {
			r.hold(m, t)
		} else {
			m.holdBlobs(t, kept)
		}
	}
	m.unlinkTask(t)
}

// DeadOfRun returns the dead letters of a run, in no particular order.
func (m *Machine) DeadOfRun(run queue.ID) (ids []queue.ID) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for id, t := range m.tasks.dead { // order: it does not matter
		if t.flags&flagRun != 0 && id.Run() == run {
			ids = append(ids, id)
		}
	}
	return ids
}
