package state

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
)

// maxThrottles is the limit of known throttle keys in all namespaces. Above it,
// calls with new keys are refused. Forgetting a key early instead would accept
// two calls where one is allowed.
const maxThrottles = 1_000_000

// throttle is a throttle key that has accepted a call and refuses others until
// its time has passed.
type throttle struct {
	namespace, key string
	until          int64
	id             queue.ID // the accepted task
	place          int32
}

// throttles holds the active throttle keys.
type throttles struct {
	known map[string]*throttle
	of    map[string]int // number of keys by namespace
	due   heap.Heap[*throttle]
	limit int
}

func newThrottles() throttles {
	return throttles{known: map[string]*throttle{}, of: map[string]int{}, limit: maxThrottles,
		due: heap.New(throttleBefore, func(h *throttle) *int32 { return &h.place })}
}

func throttleBefore(a, b *throttle) bool {
	return cmp.Or(cmp.Compare(a.until, b.until), cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.key, b.key)) < 0
}

// admitThrottled refuses the calls if a throttle key blocks one of them.
func (m *Machine) admitThrottled(namespace string, calls *command.Calls) *command.Result {
	var seen []string
	for i := range calls.List {
		key := calls.List[i].Throttle.Key
		if key == "" {
			continue
		}
		name := keyName(namespace, key)
		h := m.throttles.known[name]
		switch {
		case h != nil && h.until > m.now:
			return command.Refuse(command.CodeThrottled, "throttled", h.id, key, time.Unix(0, h.until).UTC().Format(time.RFC3339Nano)).About(h.id)
		case slices.Contains(seen, name):
			return command.Refuse(command.CodeThrottled, "throttle_key_repeated", key)
		case h == nil && m.overQuota(namespace, command.QuotaThrottleKeys, int64(m.throttles.of[namespace]+len(seen)), 1) != nil:
			refused := m.overQuota(namespace, command.QuotaThrottleKeys, int64(m.throttles.of[namespace]+len(seen)), 1)
			refused.Code = command.CodeThrottleFull
			return refused
		case h == nil && len(m.throttles.known)+len(seen) >= m.throttles.limit:
			return command.Refuse(command.CodeThrottleFull, "too_many_throttle_keys", len(m.throttles.known))
		}
		seen = append(seen, name)
	}
	return nil
}

// pace applies the throttle and debounce keys of a new task's call. It starts
// the throttle's time and replaces the task that waits under the same debounce
// key.
func (m *Machine) pace(t *task, call *command.Call) {
	if call.Throttle.Key != "" {
		m.throttled(&throttle{namespace: t.spec.Namespace, key: call.Throttle.Key, until: satAdd(m.now, call.Throttle.Every), id: t.id, place: -1})
	}
	d := &call.Debounce
	if d.Key == "" {
		return
	}
	name := keyName(t.spec.Namespace, d.Key)
	since := m.now
	if old := m.debounced[name]; old != nil {
		since = old.extra.since
		m.spendBudget()
		m.end(old, queue.Revoked, &queue.Outcome{Error: queue.NewError(queue.ErrReplaced, "debounced", t.id, d.Key)}, "")
	}
	due := satAdd(m.now, d.Wait)
	if d.MaxWait > 0 {
		due = min(due, satAdd(since, d.MaxWait))
	}
	t.ready = max(t.ready, due)
	x := t.ensureExtra()
	x.debounce, x.since = d.Key, since
	m.debounced[name] = t
	m.dirty.task(t)
}

// endDebounce releases a task once its debounce time has passed. A newer
// call with the same key starts a new wait.
func (m *Machine) endDebounce(t *task) {
	if t.extra == nil || t.extra.debounce == "" {
		return
	}
	m.forgetDebounce(t)
	t.extra.debounce, t.extra.since = "", 0
	t.trim()
	m.dirty.task(t)
}

func (m *Machine) forgetDebounce(t *task) {
	if t.extra == nil || t.extra.debounce == "" {
		return
	}
	if name := keyName(t.spec.Namespace, t.extra.debounce); m.debounced[name] == t {
		delete(m.debounced, name)
	}
}

func (m *Machine) throttled(h *throttle) {
	m.addThrottle(h)
	w := command.NewWriter(nil)
	w.Int(h.until)
	w.ID(h.id)
	m.sink.Put(namedKey(m.shard, kindThrottle, h.namespace, h.key), w.Done())
}

func (m *Machine) addThrottle(h *throttle) {
	name := keyName(h.namespace, h.key)
	if old := m.throttles.known[name]; old != nil {
		m.throttles.due.Remove(old)
	} else {
		m.throttles.of[h.namespace]++
	}
	m.throttles.known[name] = h
	m.throttles.due.Push(h)
}

func (m *Machine) loadThrottle(key, v []byte) error {
	names, rest, ok := namesOf(key, 2)
	if !ok || len(rest) != 0 {
		return fmt.Errorf("%w: throttle key", command.ErrDamaged)
	}
	r := command.NewReader(v)
	h := &throttle{namespace: names[0], key: names[1], until: r.Int(), id: r.ID(), place: -1}
	if err := r.Err("throttle record"); err != nil {
		return err
	}
	m.addThrottle(h)
	return nil
}

// sweepThrottles deletes expired throttle keys within the budget. Expiry starts
// no work of its own, because a key that stays known for longer does no harm.
func (m *Machine) sweepThrottles() {
	due := &m.throttles.due
	for m.budget > 0 && due.Len() > 0 && due.Top().until <= m.now {
		h := due.Top()
		m.spendBudget()
		due.Remove(h)
		delete(m.throttles.known, keyName(h.namespace, h.key))
		if m.throttles.of[h.namespace]--; m.throttles.of[h.namespace] == 0 {
			delete(m.throttles.of, h.namespace)
		}
		m.sink.Delete(namedKey(m.shard, kindThrottle, h.namespace, h.key))
	}
}
