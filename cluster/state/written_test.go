package state

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/queue/limit"
)

// checkWritten returns the first record that differs from its stored form although the
// machine does not know that it must be written. Such a change is lost in a restart, and the
// server then differs from the others.
func checkWritten(m *Machine, stored memory) error {
	w := writtenCheck{m: m, stored: stored, deleted: deletedSoon(m)}
	w.tasks()
	w.runs()
	w.queues()
	w.others()
	return w.err
}

type writtenCheck struct {
	m       *Machine
	stored  memory
	deleted map[string]bool
	err     error
}

// deletedSoon returns the keys that the next checkpoint deletes.
func deletedSoon(m *Machine) map[string]bool {
	d, keys := &m.dirty, map[string]bool{}
	for _, k := range slices.Concat(d.deletes, d.droppedQueues) {
		keys[string(k)] = true
	}
	for _, f := range d.droppedFlows {
		keys[string(flowKey(m.shard, f))] = true
	}
	for _, l := range d.droppedLimiters {
		keys[string(limiterKey(m.shard, l.Name))] = true
	}
	return keys
}

func (w *writtenCheck) get(key []byte) (record []byte, ok bool) {
	if w.deleted[string(key)] {
		return nil, false
	}
	record, ok = w.stored[string(key)]
	return record, ok
}

// same compares an object's record with the stored one, unless it is about to be written.
func (w *writtenCheck) same(dirty bool, key, record []byte, of string, args ...any) {
	if was, _ := w.get(key); w.err == nil && !dirty && !bytes.Equal(was, record) {
		w.err = fmt.Errorf("%s has changed but will not be written:\nstored %q\nnow    %q", fmt.Sprintf(of, args...), was, record)
	}
}

func (w *writtenCheck) tasks() {
	m := w.m
	for id, t := range m.tasks {
		w.same(t.flags&flagDirty != 0, LiveKey(m.shard, id), m.liveRecord(t), "task %s (%s)", id, t.state)
		w.limiter(t.spec.pace)
		if c := t.Claim; c != nil {
			w.limiter(c.Key)
			w.limiter(c.Rate)
			w.limiter(c.Run)
		}
		f := m.flowOf(t)
		w.number(m.dirty.flows[f], flowKey(m.shard, f), f.Tag, "fairness key %q", f.Key)
	}
}

// limiter checks a limiter whose limit does not follow from a document.
func (w *writtenCheck) limiter(l *limit.Limiter) {
	if l == nil {
		return
	}
	key := limiterKey(w.m.shard, l.Name)
	if _, ok := w.get(key); !ok && *l == (limit.Limiter{Name: l.Name, Used: l.Used, Woken: l.Woken, Refs: l.Refs, Place: l.Place}) {
		return
	}
	w.same(w.m.dirty.limiters[l], key, ints(int64(l.Limit), int64(l.Rate.N), l.Rate.Per, l.Next), "limiter %v", l.Name)
}

// number checks a record of one number that is missing while it is 0.
func (w *writtenCheck) number(dirty bool, key []byte, n int64, of string, args ...any) {
	if _, ok := w.get(key); ok || n != 0 {
		w.same(dirty, key, ints(n), of, args...)
	}
}

func (w *writtenCheck) runs() {
	m := w.m
	for id, r := range m.runs {
		w.same(r.dirty, LiveRunKey(m.shard, id), r.record(), "run %s", id)
	}
	for _, l := range m.runQueues {
		w.same(m.dirty.runQueues[l], runQueueKey(m.shard, l.runQueueName), l.record(), "run queue %v", l.runQueueName)
	}
	for _, list := range m.pasts {
		for _, p := range list {
			w.same(m.dirty.pasts[p], p.key(m.shard), p.record(), "past run %s", p.run)
		}
	}
	for root, f := range m.families {
		w.same(false, idKey(m.shard, kindFamily, root), ints(f.made), "family of %s", root)
	}
}

func (w *writtenCheck) queues() {
	m := w.m
	for n, q := range m.queues {
		l := m.matching.ReadyQueue(n.namespace, n.name)
		w.same(m.dirty.queues[l], queueKey(m.shard, n.namespace, n.name),
			ints(l.Virtual, l.RateNext(), int64(q.purge.to), int64(q.purge.done), int64(q.purge.order), q.idleAt), "queue %v", n)
		w.number(m.dirty.namespaces[l.Namespace], queueKey(m.shard, n.namespace, ""), l.Namespace.Tag, "namespace %s", n.namespace)
	}
}

func (w *writtenCheck) others() {
	m := w.m
	w.same(m.dirty.machine || len(m.dirty.namespaces) > 0, Prefix(m.shard, kindMachine), m.record(), "the machine")
	for id, s := range m.sessions {
		w.same(m.dirty.sessions[s], sessionKey(m.shard, id), s.record(), "session %s", id)
	}
	for n, s := range m.schedules {
		w.same(m.dirty.schedules[s], scheduleKey(m.shard, n), s.record(), "schedule %v", n)
	}
	for _, list := range m.hooks {
		for _, h := range list {
			w.same(m.dirty.hooks[h], hookKey(m.shard, h.namespace, h.name), h.record(), "webhook %s", h.name)
		}
	}
	for id, g := range m.stages {
		w.same(false, idKey(m.shard, kindStage, id), g.record(), "stage %s", id)
	}
	for n, a := range m.assets {
		w.same(false, AssetKey(m.shard, n), a.record(), "asset %v", n)
	}
	for id, x := range m.reopened {
		w.same(false, idKey(m.shard, kindReopened, id), ints(x.ended, x.due), "reopened run %s", id)
	}
}
