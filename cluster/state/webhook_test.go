package state

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

func outboxes(m *Machine) []command.Outbox {
	list := m.Outboxes()
	slices.SortFunc(list, func(a, b command.Outbox) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return list
}

func putHook(namespace, name string, f command.HookFilter) *command.PutDocument {
	return &command.PutDocument{Kind: command.KindWebhook, Namespace: namespace, Name: name, Body: []byte("{}"), Attributes: command.Attributes{Hook: f}}
}

func (g *generator) hookCommand() command.Command {
	all := g.hooks()
	verb := g.pick("hook", "put", "deliver", "deliver", "deliver", "deliver", "ping", "delete")
	if verb == "put" || len(all) == 0 {
		c := putHook(g.namespace(), g.pick("name", "h", "i"),
			command.HookFilter{Events: []string{g.pick("events", "task.", "task.failure", "run.", "schedule.")}, Tasks: g.pick("tasks", "", "mod.*", "other.*")})
		if g.pick("queues", "all", "a") == "a" {
			c.Attributes.Hook.Queues = []string{"a"}
		}
		c.Attributes.Paused = g.pick("paused", "no", "no", "yes") == "yes"
		return c
	}
	v := rapid.SampledFrom(all).Draw(g.t, "which")
	switch verb {
	case "ping":
		return &command.PingWebhook{Namespace: v.Namespace, Name: v.Name}
	case "delete":
		return &command.DeleteDocument{Kind: command.KindWebhook, Namespace: v.Namespace, Name: v.Name}
	}
	c := &command.RecordDeliveries{Namespace: v.Namespace, Name: v.Name, Version: v.Version}
	for range rapid.IntRange(1, 4).Draw(g.t, "attempts") {
		seq := v.First + rapid.Uint64Range(0, 4).Draw(g.t, "seq")
		c.Attempts = append(c.Attempts, command.DeliveryAttempt{Seq: seq, Attempt: uint32(rapid.IntRange(1, 3).Draw(g.t, "attempt")),
			End: command.DeliveryOutcome(rapid.IntRange(0, 3).Draw(g.t, "end")), Type: "task.failure"})
	}
	if g.pick("gone", "no", "no", "no", "yes") == "yes" {
		c.Disable = "410"
	}
	return c
}

// checkOutboxes compares the outboxes with the store: all pending events must
// be stored, and nothing else.
func checkOutboxes(t *rapid.T, m *Machine, s memory) {
	stored := map[string]int{}
	for k := range s {
		if k[0] == keys.KindOutbox {
			names, _, _ := keys.Names([]byte(k), 2)
			stored[names[0]+"/"+names[1]]++
		}
	}
	for _, v := range m.Outboxes() {
		h := hooksIn(m)[v.Namespace+"/"+v.Name].Elem()
		trash := h.FieldByName("trash").Uint() - h.FieldByName("low").Uint()
		for seq := v.First; seq < v.Next; seq++ {
			at := slices.IndexFunc(v.Slots, func(s command.OutboxSlot) bool { return s.Seq == seq })
			_, there := s[string(outbox.EventKey(v.Namespace, v.Name, seq))]
			if want := at < 0 || !v.Slots[at].Done; want != there {
				t.Fatalf("event %d of webhook %s: pending %v, stored %v", seq, v.Name, want, there)
			}
		}
		// Some of the events to delete were delivered before their webhook was
		// deleted.
		if n := stored[v.Namespace+"/"+v.Name]; n < int(v.Pending) || n > int(v.Pending)+int(trash) {
			t.Fatalf("webhook %s has %d events stored, %d pending and %d to go at the most", v.Name, n, v.Pending, trash)
		}
	}
}

// hooked returns a machine with a webhook for all events of tasks.
func hooked(t *testing.T) (*Machine, memory, *uint64) {
	t.Helper()
	sink := memory{}
	m := New(sink)
	index := uint64(1)
	m.Apply(index, firstEntry(Version))
	return m, sink, &index
}

func submitOne(n byte) *command.Submit {
	spec := queue.DefaultSpec("default", "mod", "main")
	return &command.Submit{Namespace: "default",
		Calls: command.Calls{Specs: []queue.Spec{spec}, List: []command.Call{{ID: queue.ID{1, 2, 3, 4, 5, 6, 0x70, 0, 0x80, n}, Payload: []byte{1, 0}}}}}
}

func TestOutboxDropsTheOldest(t *testing.T) {
	m, sink, index := hooked(t)
	m.hooks.Limit = 3
	apply := func(c command.Command) Applied {
		*index++
		return m.Apply(*index, entryOf(1e18, c))
	}
	apply(putHook("default", "h", command.HookFilter{Events: []string{"task."}}))
	before, _ := m.Outbox("default", "h")
	for n := range byte(5) {
		if a := apply(submitOne(n)); !a.Effects.Hooks {
			t.Fatalf("the leader is not told: %s", show(a))
		}
	}
	v, _ := m.Outbox("default", "h")
	if v.Pending != 3 || v.Dropped != 2 || v.First != before.First+2 {
		t.Errorf("after five events with room for three: %+v", v)
	}
	o, err := codec.Decode[outbox.Event](sink[string(outbox.EventKey("default", "h", v.First))])
	if err != nil || o.Type() != "task.pending" || o.Index != *index-2 || o.Task != "mod.main" {
		t.Errorf("the oldest that is left is %+v, %v", o, err)
	}
}

func TestRemovedWebhookIsNotTakenForItsSuccessor(t *testing.T) {
	m, _, index := hooked(t)
	apply := func(c command.Command) Applied {
		*index++
		return m.Apply(*index, entryOf(1e18, c))
	}
	apply(putHook("default", "h", command.HookFilter{Events: []string{"task."}}))
	apply(submitOne(1))
	old, _ := m.Outbox("default", "h")
	apply(&command.DeleteDocument{Kind: command.KindWebhook, Namespace: "default", Name: "h"})
	if len(hooksIn(m)) != 0 {
		t.Fatal("a removed webhook is still there")
	}
	apply(putHook("default", "h", command.HookFilter{Events: []string{"task."}}))
	apply(submitOne(2))
	apply(&command.RecordDeliveries{Namespace: "default", Name: "h", Version: old.Version, Disable: "410",
		Attempts: []command.DeliveryAttempt{{Seq: old.First, Attempt: 1, End: command.DeliveryDone}}})
	if v, _ := m.Outbox("default", "h"); v.Pending != 1 || v.Delivered != 0 || v.Disabled != "" {
		t.Errorf("what was told of the removed webhook counts for the new one: %+v", v)
	}
}

func TestNoMoreWebhooksThanANamespaceMayHave(t *testing.T) {
	m, _, index := hooked(t)
	for n := range outbox.MaxHooks + 1 {
		*index++
		a := m.Apply(*index, entryOf(1e18, putHook("default", fmt.Sprint("h", n), command.HookFilter{Events: []string{"run."}})))
		if refused := a.Results[0].Code == command.CodeTooManyWebhooks; refused != (n == outbox.MaxHooks) {
			t.Errorf("webhook %d: %+v", n+1, a.Results[0])
		}
	}
}

// TestLargeOutboxGoesInSteps deletes a webhook with more events than one entry
// may delete. It reloads the machine in between and creates another webhook
// with the same name before all events are deleted.
func TestLargeOutboxGoesInSteps(t *testing.T) {
	m, sink, index := hooked(t)
	apply := func(c command.Command) Applied {
		*index++
		return m.Apply(*index, entryOf(1e18, c))
	}
	count := func() (n int) {
		for k := range sink {
			if k[0] == keys.KindOutbox {
				n++
			}
		}
		return n
	}
	apply(putHook("default", "h", command.HookFilter{Events: []string{"task."}}))
	spec := queue.DefaultSpec("default", "mod", "main")
	id := queue.ID{1, 2, 3, 4, 5, 6, 0x70, 0, 0x80}
	for range 10 {
		c := &command.Submit{Namespace: "default", Calls: command.Calls{Specs: []queue.Spec{spec}}}
		for range 500 {
			id = id.Plus(1)
			c.Calls.List = append(c.Calls.List, command.Call{ID: id, Payload: []byte{1, 0}})
		}
		apply(c)
	}
	if n := count(); n != 5000 {
		t.Fatalf("%d events are stored", n)
	}
	apply(&command.DeleteDocument{Kind: command.KindWebhook, Namespace: "default", Name: "h"})
	left := count()
	if due, ok := m.Due(); left == 0 || left == 5000 || !ok || due != 0 {
		t.Fatalf("after one entry %d events are left, due %d %v", left, due, ok)
	}
	m.WriteChanges()
	m = New(sink)
	if err := m.Load(scanOf(sink)); err != nil {
		t.Fatal(err)
	}
	apply(putHook("default", "h", command.HookFilter{Events: []string{"task."}}))
	apply(&command.PingWebhook{Namespace: "default", Name: "h"})
	for range 5 * shareOfWork {
		apply(&command.Continue{})
	}
	if v, ok := m.Outbox("default", "h"); count() != 1 || !ok || v.Pending != 1 {
		t.Errorf("%d events are left, the new webhook has %+v", count(), v)
	}
	apply(&command.DeleteDocument{Kind: command.KindWebhook, Namespace: "default", Name: "h"})
	m.WriteChanges()
	for k := range sink {
		if k[0] == keys.KindHook || k[0] == keys.KindOutbox || k[0] == keys.KindHookLog {
			t.Errorf("%q is left", k)
		}
	}
}
