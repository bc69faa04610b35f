package state

import (
	"encoding/binary"
	"maps"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
)

// memory is a keys.Sink that stores records in a map, from which Load can read them.
// Expiring tasks are stored under a separate key that sorts after all kinds.
type memory map[string][]byte

const memoryExpiry = "\xff\xffexpiry"

// Put refuses records that exceed the limits. The machine must never write one,
// whatever a test does.
func (s memory) Put(k, v []byte) {
	if err := keys.CheckRecord(k, v); err != nil {
		panic(err)
	}
	s[string(k)] = v
}
func (s memory) Delete(k []byte) { delete(s, string(k)) }

func (s memory) Expire(at int64, id queue.ID, attempts uint32) {
	s.expire(at, id, attempts, 0)
}

func (s memory) ExpireRun(at int64, id queue.ID, tasks uint32) {
	s.expire(at, id, tasks, 1)
}

// expiryNote is the length of an expiry: time, id, number of attempts, and
// whether it is a run.
const expiryNote = 8 + 16 + 4 + 1

func (s memory) expire(at int64, id queue.ID, n uint32, run byte) {
	b := binary.BigEndian.AppendUint64(s[memoryExpiry], uint64(at))
	b = binary.BigEndian.AppendUint32(append(b, id[:]...), n)
	s[memoryExpiry] = append(b, run)
}

// sweep deletes everything that expires by this time.
func (s memory) sweep(now int64) {
	var rest []byte
	for b := s[memoryExpiry]; len(b) > 0; b = b[expiryNote:] {
		if int64(binary.BigEndian.Uint64(b)) > now {
			rest = append(rest, b[:expiryNote]...)
			continue
		}
		id := queue.ID(b[8:])
		if b[expiryNote-1] == 0 {
			for _, k := range keys.OfTask(id, binary.BigEndian.Uint32(b[24:])) {
				delete(s, string(k))
			}
			continue
		}
		if s.staysOn(id, now) {
			continue
		}
		for _, prefix := range keys.OfRun(id) {
			maps.DeleteFunc(s, func(k string, _ []byte) bool { return strings.HasPrefix(k, string(prefix)) })
		}
	}
	s[memoryExpiry] = rest
	if rest == nil {
		delete(s, memoryExpiry)
	}
}

// staysOn reports whether an expiring run was reopened in the meantime.
func (s memory) staysOn(id queue.ID, now int64) bool {
	if s[string(keys.LiveRun(id))] != nil {
		return true
	}
	v, err := DecodeRun(s[string(keys.EndedRun(id))])
	return err == nil && v.RemovedAt > now
}

// rig applies entries to a machine one by one.
type rig struct {
	t     *testing.T
	sink  memory
	m     *Machine
	index uint64
	now   int64
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, sink: memory{}, now: 1e18}
	r.m = New(r.sink)
	r.do(&command.SetVersion{Version: Version})
	r.do(&command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "mod", Digest: "sha256:00",
		Attributes: command.Attributes{Tasks: []string{"main"}}})
	return r
}

func (r *rig) entry(cmds ...command.Command) Applied {
	r.index++
	r.sink.sweep(r.m.entry.Now) // expired since the last entry
	var encoded [][]byte
	for _, c := range cmds {
		encoded = append(encoded, command.Encode(c))
	}
	b := command.EncodeBatch(r.now, encoded...)
	return r.m.Apply(r.index, b)
}

// do applies a command that must be accepted.
func (r *rig) do(c command.Command) Applied {
	r.t.Helper()
	a := r.entry(c)
	if a.Results[0].Code != command.OK {
		r.t.Fatalf("%T refused: %+v", c, a.Results[0])
	}
	return a
}

func id(n byte) queue.ID { return queue.ID{0, 0, 0, 0, 0, 1, 0x70, 0, 0x80, 15: n} }

func (r *rig) submit(n byte, change func(*queue.Spec, *command.Call)) Applied {
	spec := queue.DefaultSpec("default", "mod", "main")
	call := command.Call{ID: id(n), Payload: (&queue.Payload{}).Append(nil)}
	if change != nil {
		change(&spec, &call)
	}
	return r.entry(&command.Submit{Namespace: "default", Calls: command.Calls{Specs: []queue.Spec{spec}, List: []command.Call{call}}})
}

func (r *rig) worker(name string, running uint32) queue.Fence {
	s := r.do(&command.OpenSession{Worker: name}).Results[0].Session
	r.do(&command.SetLimit{Session: s, Seq: 1, Running: running})
	return s
}

func (r *rig) complete(s queue.Fence, a Assigned, o queue.Outcome) Applied {
	return r.do(&command.Complete{Session: s, Results: []command.TaskResult{{ID: a.ID, Fence: a.Fence, Outcome: o}}})
}

func TestSubmitRunsToSuccess(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 1)
	a := r.submit(1, nil)
	if len(a.Effects.Assigned) != 1 {
		t.Fatalf("assigned %d tasks, want 1: %+v", len(a.Effects.Assigned), a)
	}
	b := r.submit(2, nil)
	if len(b.Effects.Assigned) != 0 {
		t.Fatal("a second task was assigned beyond the credit")
	}
	c := r.complete(s, a.Effects.Assigned[0], queue.Outcome{OK: true, Result: []byte("1"), Started: 5, Finished: 6})
	if len(c.Effects.Assigned) != 1 || c.Effects.Assigned[0].ID != id(2) {
		t.Fatalf("the freed slot went to %+v", c.Effects.Assigned)
	}
	v, result, err := DecodeTask(r.sink[string(keys.Finished(id(1)))])
	if err != nil || v.State != queue.Success || string(result) != "1" || v.Attempt != 1 || v.Delivery != 1 {
		t.Fatalf("stored %+v %q %v", v, result, err)
	}
	again := r.complete(s, a.Effects.Assigned[0], queue.Outcome{OK: true})
	if len(again.Results[0].Refused) != 1 {
		t.Fatal("a second completion of the same fence was accepted")
	}
}

func TestLoadGoesOn(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 1)
	a := r.submit(1, nil).Effects.Assigned[0]
	r.submit(2, func(q *queue.Spec, c *command.Call) { c.Countdown = 5e9 })
	r.submit(3, nil)
	r.m.WriteChanges()
	m := New(r.sink)
	if err := m.Load(scanOf(r.sink)); err != nil {
		t.Fatal(err)
	}
	r.m = m
	c := r.complete(s, a, queue.Outcome{OK: true})
	if len(c.Effects.Assigned) != 1 || c.Effects.Assigned[0].ID != id(3) {
		t.Fatalf("after the load: %+v", c.Effects)
	}
	if due, ok := m.Due(); !ok || due != 1e18+5e9 {
		t.Fatalf("due %d %v", due, ok)
	}
	r.now += 6e9
	c = r.complete(s, c.Effects.Assigned[0], queue.Outcome{OK: true})
	if len(c.Effects.Assigned) != 1 || c.Effects.Assigned[0].ID != id(2) {
		t.Fatalf("after its time: %+v", c.Effects)
	}
}

// emptyLike returns an empty machine with the limits of m.
func emptyLike(m *Machine, sink keys.Sink) *Machine {
	empty := New(sink)
	empty.max, empty.assets.Limit = m.max, m.assets.Limit
	return empty
}
