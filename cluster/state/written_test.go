package state

import (
	"bytes"
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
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
	w.parts()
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
	d, deleted := &m.dirty, map[string]bool{}
	for _, k := range slices.Concat(d.deletes, d.droppedQueues) {
		deleted[string(k)] = true
	}
	for _, f := range d.droppedFlows {
		deleted[string(keys.Flow(f))] = true
	}
	for _, l := range d.droppedLimiters {
		deleted[string(keys.Limiter(l.Name))] = true
	}
	return deleted
}

func (w *writtenCheck) get(key []byte) (taskRecord []byte, ok bool) {
	if w.deleted[string(key)] {
		return nil, false
	}
	taskRecord, ok = w.stored[string(key)]
	return taskRecord, ok
}

// same compares an object's record with the stored one, unless it is about to be written.
func (w *writtenCheck) same(dirty bool, key, record []byte, of string, args ...any) {
	if was, _ := w.get(key); w.err == nil && !dirty && !bytes.Equal(was, record) {
		w.err = fmt.Errorf("%s has changed but will not be written:\nstored %q\nnow    %q", fmt.Sprintf(of, args...), was, record)
	}
}

func (w *writtenCheck) tasks() {
	m := w.m
	for id, t := range m.taskTable.byID {
		w.same(t.flags&flagDirty != 0, keys.Live(id), m.checkpointer.liveRecord(t), "task %s (%s)", id, t.state)
		w.limiter(t.spec.speedHint)
		if c := t.Claim; c != nil {
			w.limiter(c.Key)
			w.limiter(c.Rate)
			w.limiter(c.Run)
		}
		f := m.queues.flowOf(t)
		w.number(m.dirty.flows[f], keys.Flow(f), f.Tag, "fairness key %q", f.Key)
	}
}

// limiter checks a limiter whose limit does not follow from a document.
func (w *writtenCheck) limiter(l *limit.Limiter) {
	if l == nil {
		return
	}
	key := keys.Limiter(l.Name)
	if _, ok := w.get(key); !ok && *l == (limit.Limiter{Name: l.Name, Used: l.Used, Woken: l.Woken, Refs: l.Refs, Place: l.Place}) {
		return
	}
	w.same(w.m.dirty.limiters[l], key, encodeLimiter(l), "limiter %v", l.Name)
}

// number checks a record of one number that is missing while it is 0.
func (w *writtenCheck) number(dirty bool, key []byte, n int64, of string, args ...any) {
	if _, ok := w.get(key); ok || n != 0 {
		w.same(dirty, key, codec.Encode(&fairnessRecord{Tag: n}), of, args...)
	}
}

func (w *writtenCheck) runs() {
	m := w.m
	for id, r := range m.runTable.byID {
		w.same(r.dirty, keys.LiveRun(id), r.record(), "run %s", id)
	}
	for _, l := range m.runTable.queues {
		w.same(m.dirty.runQueues[l], runQueueKey(l.runQueueName), l.record(), "run queue %v", l.runQueueName)
	}
	for _, list := range m.runTable.pasts {
		for _, p := range list {
			w.same(m.dirty.pasts[p], p.key(), p.record(), "past run %s", p.run)
		}
	}
	for root, f := range m.runTable.families {
		w.same(false, keys.ByID(keys.KindFamily, root), f.record(), "family of %s", root)
	}
}

func (w *writtenCheck) queues() {
	m := w.m
	for n, q := range m.taskTable.queues {
		l := m.queues.matching.ReadyQueue(n.namespace, n.name)
		w.same(m.dirty.queues[l], keys.Queue(n.namespace, n.name),
			encodeQueue(l, q), "queue %v", n)
		w.number(m.dirty.namespaces[l.Namespace], keys.Queue(n.namespace, ""), l.Namespace.Tag, "namespace %s", n.namespace)
	}
}

func (w *writtenCheck) others() {
	m := w.m
	w.same(m.dirty.machine || len(m.dirty.namespaces) > 0, keys.Prefix(keys.KindMachine), m.checkpointer.machineRecord(), "the machine")
	for id, s := range m.sessions.byID {
		w.same(m.dirty.sessions[s], keys.Session(id), s.record(), "session %s", id)
	}
	for n, s := range m.schedules.byName {
		w.same(m.dirty.schedules[s], keys.Schedule(n), s.record(), "schedule %v", n)
	}
	for id, g := range m.taskTable.stages {
		w.same(false, keys.ByID(keys.KindStage, id), g.record(), "stage %s", id)
	}
	for id, x := range m.runTable.reopened {
		w.same(false, keys.ByID(keys.KindReopened, id), x.record(), "reopened run %s", id)
	}
}

// parts compares the assets and webhooks with those that their records lead to.
func (w *writtenCheck) parts() {
	m, loaded := w.m, New(memory{})
	for key, value := range w.stored {
		switch key[0] {
		case keys.KindAsset:
			w.err = cmp.Or(w.err, loaded.assets.Load([]byte(key), value))
		case keys.KindHook:
			w.err = cmp.Or(w.err, loaded.hooks.Load(m.catalog, []byte(key), value))
		}
	}
	same := func(now, stored reflect.Value) {
		if a, b := describe(now), describe(stored); w.err == nil && a != b {
			w.err = fmt.Errorf("it has changed but will not be written:\nstored %s\nnow    %s", b, a)
		}
	}
	same(reflect.ValueOf(&m.assets), reflect.ValueOf(&loaded.assets))
	stored, dirty := hooksIn(loaded), map[uintptr]bool{}
	for h := range inside(&m.hooks, "dirty").Seq() {
		dirty[h.Pointer()] = true
	}
	for name, h := range hooksIn(m) {
		if !dirty[h.Pointer()] {
			same(h, stored[name])
		}
	}
}
