// Package throttle is the part of the state machine that accepts one call for each throttle key and interval.
package throttle

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/cluster/state/shrink"
	"github.com/windrow-dev/windrow/internal/codec"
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

// Keys holds the active throttle keys.
type Keys struct {
	Limit  int // of keys in the cluster
	entry  *entry.Entry
	quotas *quota.Table
	known  map[string]*throttle
	of     map[string]int // number of keys by namespace
	due    heap.Heap[*throttle]
	peak   int
}

// New creates an empty set of keys.
func New(e *entry.Entry, q *quota.Table) Keys {
	return Keys{Limit: maxThrottles, entry: e, quotas: q, known: map[string]*throttle{}, of: map[string]int{},
		due: heap.New(throttleBefore, func(h *throttle) *int32 { return &h.place })}
}

// Count returns the number of keys of a namespace.
func (x *Keys) Count(namespace string) int64 { return int64(x.of[namespace]) }

// Shrink releases memory.
func (x *Keys) Shrink() { x.known = shrink.Map(x.known, &x.peak) }

func throttleBefore(a, b *throttle) bool {
	return cmp.Or(cmp.Compare(a.until, b.until), cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.key, b.key)) < 0
}

// Admit refuses the calls if a throttle key blocks one of them.
func (x *Keys) Admit(namespace string, calls *command.Calls) *command.Result {
	var seen []string
	for i := range calls.List {
		key := calls.List[i].Throttle.Key
		if key == "" {
			continue
		}
		name := namespace + "\x00" + key
		h := x.known[name]
		switch {
		case h != nil && h.until > x.entry.Now:
			return command.Refuse(command.CodeThrottled, "throttled", h.id, key, time.Unix(0, h.until).UTC().Format(time.RFC3339Nano)).About(h.id)
		case slices.Contains(seen, name):
			return command.Refuse(command.CodeThrottled, "throttle_key_repeated", key)
		case h == nil && x.quotas.Admit(namespace, command.QuotaThrottleKeys, int64(x.of[namespace]+len(seen)), 1) != nil:
			refused := x.quotas.Admit(namespace, command.QuotaThrottleKeys, int64(x.of[namespace]+len(seen)), 1)
			refused.Code = command.CodeThrottleFull
			return refused
		case h == nil && len(x.known)+len(seen) >= x.Limit:
			return command.Refuse(command.CodeThrottleFull, "too_many_throttle_keys", len(x.known))
		}
		seen = append(seen, name)
	}
	return nil
}

// throttleRecord is the stored form of a throttle.
type throttleRecord struct {
	Until int64
	Task  queue.ID
}

// Start starts the time of the key of a call that Admit has accepted.
func (x *Keys) Start(namespace string, call *command.Call) {
	h := &throttle{namespace: namespace, key: call.Throttle.Key, until: x.entry.After(call.Throttle.Every), id: call.ID, place: -1}
	x.add(h)
	x.entry.Put(keys.ByNames(keys.KindThrottle, h.namespace, h.key), codec.Encode(&throttleRecord{Until: h.until, Task: h.id}))
}

func (x *Keys) add(h *throttle) {
	name := h.namespace + "\x00" + h.key
	if old := x.known[name]; old != nil {
		x.due.Remove(old)
	} else {
		x.of[h.namespace]++
	}
	x.known[name] = h
	x.due.Push(h)
}

// Load restores a key from its record.
func (x *Keys) Load(key, v []byte) error {
	names, rest, ok := keys.Names(key, 2)
	if !ok || len(rest) != 0 {
		return fmt.Errorf("%w: throttle key", codec.ErrDamaged)
	}
	record, err := codec.Decode[throttleRecord](v)
	if err != nil {
		return err
	}
	x.add(&throttle{namespace: names[0], key: names[1], until: record.Until, id: record.Task, place: -1})
	return nil
}

// Sweep deletes expired throttle keys within the budget. Expiry starts
// no work of its own, because a key that stays known for longer does no harm.
func (x *Keys) Sweep() {
	due := &x.due
	for x.entry.Budget > 0 && due.Len() > 0 && due.Top().until <= x.entry.Now {
		h := due.Top()
		x.entry.Spend()
		due.Remove(h)
		delete(x.known, h.namespace+"\x00"+h.key)
		x.of[h.namespace]--
		if x.of[h.namespace] == 0 {
			delete(x.of, h.namespace)
		}
		x.entry.Delete(keys.ByNames(keys.KindThrottle, h.namespace, h.key))
	}
}
