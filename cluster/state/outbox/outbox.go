// Package outbox is the part of the state machine that holds the events of webhooks until they are delivered.
package outbox

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
)

const (
	// MaxHooks is the limit of webhooks in a namespace. It bounds the cost of a
	// transition.
	MaxHooks = 20
	// maxOutbox is the limit of pending events of a webhook. A new event above
	// it removes the oldest one.
	maxOutbox = 100_000
	// hookLog is the number of delivery attempts stored for each webhook.
	hookLog = 100
)

// Outboxes holds all webhooks.
type Outboxes struct {
	Limit   uint64 // of pending events of a webhook
	entry   *entry.Entry
	hooks   map[string][]*Hook // by namespace, sorted by name
	dirty   map[*Hook]bool
	nextJob func() uint64
	addJob  func(*Hook)
}

// New creates empty outboxes. Deleting many events is a job of the machine: nextJob returns its
// place, and after addJob the machine must call Step until it is done.
func New(e *entry.Entry, nextJob func() uint64, addJob func(*Hook)) Outboxes {
	return Outboxes{Limit: maxOutbox, entry: e, hooks: map[string][]*Hook{}, dirty: map[*Hook]bool{}, nextJob: nextJob, addJob: addJob}
}

// Count returns the number of webhooks that check each transition of a namespace.
func (x *Outboxes) Count(namespace string) int { return len(x.hooks[namespace]) }

// Reencrypted replaces the document of a webhook. One that was disabled stays disabled.
func (x *Outboxes) Reencrypted(d *command.Document) {
	if h := x.find(d.Namespace, d.Name); h != nil {
		h.doc, x.entry.Notices.Hooks = d, true // the leader sends the secrets
	}
}

// WriteChanges writes the records of the webhooks that have changed.
func (x *Outboxes) WriteChanges() {
	byName := func(a, b *Hook) int {
		return cmp.Or(cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.name, b.name))
	}
	for _, h := range slices.SortedFunc(maps.Keys(x.dirty), byName) {
		x.entry.Put(hookKey(h.namespace, h.name), h.record())
	}
	clear(x.dirty)
}

// Hook is a webhook with its outbox. The store holds the events, each under its
// number. Only the numbers are in memory.
type Hook struct {
	outboxes        *Outboxes
	namespace, name string
	doc             *command.Document // nil once it is deleted

	first, next uint64               // number of the oldest pending event, and of the next new one
	slots       []command.OutboxSlot // state of tried events from first on, sorted
	done        uint64               // number of slots that are Done

	delivered, givenUp, dropped, logged uint64
	disabled                            string

	// A job deletes the events of a deleted webhook in steps: those from low up
	// to trash.
	low, trash uint64
	order      uint64 // its place among the jobs
}

// Place returns its place among the jobs.
func (h *Hook) Place() uint64 { return h.order }

func (h *Hook) pending() uint64 { return h.next - h.first - h.done }

// takes reports whether a webhook receives the event of a transition.
func (h *Hook) takes(mv *entry.Transition) bool {
	if h.doc == nil || h.disabled != "" || h.doc.Attributes.Paused || mv.Repeats {
		return false
	}
	f := &h.doc.Attributes.Hook
	if !mv.Run && mv.Schedule == 0 {
		if len(f.Queues) > 0 && !slices.Contains(f.Queues, mv.Queue) {
			return false
		}
		if f.Tasks != "" {
			if hit, err := path.Match(f.Tasks, mv.Task); err != nil || !hit {
				return false
			}
		}
	}
	return Selects(f.Events, mv.Type())
}

// Selects reports whether a list of event types and prefixes, such as "task.", includes a type.
func Selects(events []string, kind string) bool {
	return slices.ContainsFunc(events, func(e string) bool {
		return e == kind || strings.HasSuffix(e, ".") && strings.HasPrefix(kind, e)
	})
}

func (x *Outboxes) hookAt(namespace, name string) (at int, found bool) {
	return slices.BinarySearchFunc(x.hooks[namespace], name, func(h *Hook, name string) int { return cmp.Compare(h.name, name) })
}

func (x *Outboxes) find(namespace, name string) *Hook {
	if at, ok := x.hookAt(namespace, name); ok {
		return x.hooks[namespace][at]
	}
	return nil
}

// Admit refuses a new webhook above the limit of the namespace.
func (x *Outboxes) Admit(namespace, name string) *command.Result {
	if h := x.find(namespace, name); h != nil && h.doc != nil {
		return nil
	}
	n := 0
	for _, h := range x.hooks[namespace] {
		if h.doc != nil {
			n++
		}
	}
	if n >= MaxHooks {
		return command.Refuse(command.CodeTooManyWebhooks, "too_many_webhooks", MaxHooks)
	}
	return nil
}

// Put makes a new or updated webhook take effect. It enables one that
// was disabled because of its receiver.
func (x *Outboxes) Put(d *command.Document) {
	h := x.find(d.Namespace, d.Name)
	if h == nil {
		// Event numbers under a name are never reused, so that a leader's
		// report about a deleted webhook cannot affect its successor. No entry
		// produces 1<<24 events.
		first := x.entry.Index << 24
		h = &Hook{outboxes: x, namespace: d.Namespace, name: d.Name, first: first, next: first, low: first, trash: first}
		x.addHook(h)
	}
	h.doc, h.disabled = d, ""
	x.hookChanged(h)
}

func (x *Outboxes) addHook(h *Hook) {
	at, _ := x.hookAt(h.namespace, h.name)
	x.hooks[h.namespace] = slices.Insert(x.hooks[h.namespace], at, h)
}

func (x *Outboxes) hookChanged(h *Hook) {
	x.dirty[h] = true
	x.entry.Notices.Hooks = true
}

// Delete deletes a webhook with its outbox.
func (x *Outboxes) Delete(namespace, name string) {
	h := x.find(namespace, name)
	for n := range min(h.logged, hookLog) {
		x.entry.Delete(logKey(namespace, name, n))
	}
	if h.low == h.trash {
		h.low = h.first
	}
	h.trash, h.first, h.slots = h.next, h.next, nil
	h.doc, h.disabled = nil, ""
	h.done = 0
	h.delivered = 0
	h.givenUp = 0
	h.dropped = 0
	h.logged = 0
	x.hookChanged(h)
	if h.order == 0 {
		h.order = x.nextJob()
		x.addJob(h)
	}
}

// Step deletes, within the budget, the events of a deleted webhook. It reports whether it is done.
func (h *Hook) Step() bool {
	x := h.outboxes
	for h.low < h.trash && x.entry.Budget > 0 {
		x.entry.Delete(EventKey(h.namespace, h.name, h.low))
		h.low++
		x.entry.Spend()
	}
	x.dirty[h] = true
	if h.low < h.trash {
		return false
	}
	h.order = 0
	if h.doc == nil {
		x.forgetHook(h)
	}
	return true
}

func (x *Outboxes) forgetHook(h *Hook) {
	delete(x.dirty, h)
	x.entry.Delete(hookKey(h.namespace, h.name))
	at, _ := x.hookAt(h.namespace, h.name)
	x.hooks[h.namespace] = slices.Delete(x.hooks[h.namespace], at, at+1)
	if len(x.hooks[h.namespace]) == 0 {
		delete(x.hooks, h.namespace)
	}
}

// Enqueue adds the entry's transitions to the outboxes of the
// webhooks that select them.
func (x *Outboxes) Enqueue(transitions []entry.Transition) {
	if len(x.hooks) == 0 {
		return
	}
	for n := range transitions {
		mv := &transitions[n]
		for _, h := range x.hooks[mv.Namespace] {
			if h.takes(mv) {
				x.post(h, &Event{Index: x.entry.Index, N: uint32(n), Time: x.entry.Now, Transition: *mv})
			}
		}
	}
}

// post adds an event to an outbox.
func (x *Outboxes) post(h *Hook, o *Event) {
	x.entry.Put(EventKey(h.namespace, h.name, h.next), codec.Encode(o))
	h.next++
	if h.pending() > x.Limit {
		x.entry.Delete(EventKey(h.namespace, h.name, h.first))
		h.dropped++
		h.markDone(h.first)
	}
	x.hookChanged(h)
}

// markDone removes a pending event from an outbox.
func (h *Hook) markDone(seq uint64) {
	at, found := h.slot(seq)
	if !found {
		h.slots = slices.Insert(h.slots, at, command.OutboxSlot{Seq: seq})
	}
	h.slots[at].Done = true
	h.done++
	for len(h.slots) > 0 && h.slots[0].Seq == h.first && h.slots[0].Done {
		h.slots = slices.Delete(h.slots, 0, 1)
		h.first++
		h.done--
	}
}

func (h *Hook) slot(seq uint64) (at int, found bool) {
	return slices.BinarySearchFunc(h.slots, seq, func(s command.OutboxSlot, seq uint64) int { return cmp.Compare(s.Seq, seq) })
}

// RecordDeliveries records the results of delivery attempts.
func (x *Outboxes) RecordDeliveries(c *command.RecordDeliveries) command.Result {
	h := x.find(c.Namespace, c.Name)
	if h == nil || h.doc == nil {
		return *command.Refuse(command.CodeNotFound, "no_webhook", c.Name, c.Namespace)
	}
	for i := range c.Attempts {
		x.attempted(h, &c.Attempts[i])
	}
	if c.Disable != "" && c.Version == h.doc.Version {
		h.disabled = c.Disable
	}
	x.hookChanged(h)
	return command.Result{}
}

// attempted records one delivery attempt. It ignores events that are done
// and attempts that are already recorded, because a leader repeats its report
// if it gets no response.
func (x *Outboxes) attempted(h *Hook, a *command.DeliveryAttempt) {
	if a.Seq < h.first || a.Seq >= h.next {
		return
	}
	at, found := h.slot(a.Seq)
	if found && (h.slots[at].Done || a.End == command.DeliveryFailed && h.slots[at].Tries >= a.Attempt) {
		return
	}
	x.entry.Spend()
	if a.End != command.DeliveryFiltered {
		x.entry.Put(logKey(h.namespace, h.name, h.logged%hookLog), codec.Encode(a))
		h.logged++
	}
	switch a.End {
	case command.DeliveryFiltered:
	case command.DeliveryDone:
		h.delivered++
	case command.DeliveryGivenUp:
		h.givenUp++
	default:
		if !found {
			h.slots = slices.Insert(h.slots, at, command.OutboxSlot{Seq: a.Seq})
		}
		h.slots[at].Tries = a.Attempt
		return
	}
	x.entry.Delete(EventKey(h.namespace, h.name, a.Seq))
	h.markDone(a.Seq)
}

// Ping adds a test event to a webhook's outbox.
func (x *Outboxes) Ping(c *command.PingWebhook) command.Result {
	h := x.find(c.Namespace, c.Name)
	switch {
	case h == nil || h.doc == nil:
		return *command.Refuse(command.CodeNotFound, "no_webhook", c.Name, c.Namespace)
	case h.disabled != "" || h.doc.Attributes.Paused:
		return *command.Refuse(command.CodeConflict, "webhook_stopped", c.Name)
	}
	id := x.entry.Fence()
	x.post(h, &Event{Index: id.Index, N: pingN + id.Ord, Time: x.entry.Now, Ping: true, Transition: entry.Transition{Namespace: c.Namespace}})
	return command.Result{}
}

func hookKey(namespace, name string) []byte {
	return keys.ByNames(keys.KindHook, namespace, name)
}

// EventKey returns the key of a pending event of a webhook.
func EventKey(namespace, name string, seq uint64) []byte {
	return binary.BigEndian.AppendUint64(keys.ByNames(keys.KindOutbox, namespace, name), seq)
}

// LogKeys returns the keys of the deliveries that are stored for a webhook.
func LogKeys(namespace, name string) (keys [][]byte) {
	for n := range uint64(hookLog) {
		keys = append(keys, logKey(namespace, name, n))
	}
	return keys
}

func logKey(namespace, name string, n uint64) []byte {
	return append(keys.ByNames(keys.KindHookLog, namespace, name), byte(n))
}

// Event is an event in the outbox of a webhook.
type Event struct {
	Index uint64 // the event's id is INDEX-N, as in the event stream
	N     uint32
	Time  int64 // in Unix nanoseconds
	Ping  bool  // test event without a transition
	entry.Transition
}

// pingN is the first number of events that exist only in outboxes.
const pingN = 1 << 31

// TypePing is the type of the event that tests a webhook.
const TypePing = "webhook.test"

// Type returns the event's type in the API.
func (o *Event) Type() string {
	if o.Ping {
		return TypePing
	}
	return o.Transition.Type()
}

// HookReader has the methods that are safe for concurrent use.
type HookReader struct {
	mu *sync.RWMutex
	of *Outboxes
}

// NewReader creates a HookReader. Whoever changes of must hold mu.
func NewReader(mu *sync.RWMutex, of *Outboxes) HookReader { return HookReader{mu, of} }

// Outboxes returns the state of all webhooks, in no particular order.
func (r HookReader) Outboxes() []command.Outbox {
	r.mu.RLock()
	defer r.mu.RUnlock()
	var out []command.Outbox
	for _, list := range r.of.hooks { // order: the caller sorts if it needs to
		for _, h := range list {
			if h.doc != nil {
				out = append(out, h.view())
			}
		}
	}
	return out
}

// Outbox returns the state of a webhook.
func (r HookReader) Outbox(namespace, name string) (command.Outbox, bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	h := r.of.find(namespace, name)
	if h == nil || h.doc == nil {
		return command.Outbox{}, false
	}
	return h.view(), true
}

func (h *Hook) view() command.Outbox {
	return command.Outbox{
		Namespace: h.namespace, Name: h.name, Version: h.doc.Version, Paused: h.doc.Attributes.Paused, Disabled: h.disabled,
		First: h.first, Next: h.next, Slots: append([]command.OutboxSlot(nil), h.slots...),
		Pending: h.pending(), Delivered: h.delivered, GivenUp: h.givenUp, Dropped: h.dropped,
	}
}

// hookRecord is the stored form of a Hook.
type hookRecord struct {
	First, Next                         uint64
	Slots                               []command.OutboxSlot
	Delivered, GivenUp, Dropped, Logged uint64
	Disabled                            string
	Low, Trash, Order                   uint64
}

func (h *Hook) record() []byte {
	return codec.Encode(&hookRecord{
		First: h.first, Next: h.next, Slots: h.slots,
		Delivered: h.delivered, GivenUp: h.givenUp, Dropped: h.dropped, Logged: h.logged,
		Disabled: h.disabled, Low: h.low, Trash: h.trash, Order: h.order,
	})
}

// Load restores a webhook from its record. The catalog has its document.
func (x *Outboxes) Load(documents *catalog.Catalog, key, v []byte) error {
	names, _, ok := keys.Names(key, 2)
	if !ok {
		return fmt.Errorf("%w: webhook key", codec.ErrDamaged)
	}
	record, err := codec.Decode[hookRecord](v)
	if err != nil {
		return err
	}
	h := &Hook{
		outboxes: x, namespace: names[0], name: names[1],
		first: record.First, next: record.Next, slots: record.Slots,
		delivered: record.Delivered, givenUp: record.GivenUp, dropped: record.Dropped, logged: record.Logged,
		disabled: record.Disabled, low: record.Low, trash: record.Trash, order: record.Order,
	}
	h.doc = documents.Get(catalog.Key{Kind: command.KindWebhook, Namespace: h.namespace, Name: h.name}).Newest()
	for _, s := range h.slots {
		if s.Done {
			h.done++
		}
	}
	if h.order != 0 {
		x.addJob(h)
	}
	x.addHook(h)
	return nil
}
