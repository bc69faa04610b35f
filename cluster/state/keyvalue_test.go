package state

import (
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keyvalue"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

// stateCommand changes a few keys, for a client or an attempt.
func (g *generator) stateCommand() command.Command {
	c := &command.ChangeState{Namespace: g.namespace(), Task: g.pick("state task", "", "mod.main"), Changes: g.stateChanges()}
	if len(g.held) > 0 && g.pick("state attempt", "no", "yes") == "yes" {
		a := rapid.SampledFrom(g.held).Draw(g.t, "state holder")
		c.ID, c.Fence = a.ID, a.Fence
	}
	if g.pick("state idem", "no", "no", "yes") == "yes" {
		c.Idem = &command.Idempotency{Route: "state", Key: g.pick("key", "1", "2", "3")}
	}
	return c
}

func (g *generator) stateChanges() []queue.StateChange {
	list := make([]queue.StateChange, rapid.IntRange(1, 3).Draw(g.t, "state changes"))
	for i := range list {
		c := &list[i]
		c.Key, c.Shared = g.pick("state key", "a", "b", "c"), g.pick("shared", "no", "yes") == "yes"
		switch g.pick("state change", "set", "add", "add", "delete", "check") {
		case "set":
			c.Value = g.data("state value", g.pick("state small", "1", `"x"`), queue.MaxInline)
		case "add":
			c.Add = rapid.Int64Range(-2, 5).Draw(g.t, "add")
		case "delete":
			c.Delete = true
		case "check":
			c.Checked = true
		}
		if g.pick("ttl", "no", "no", "yes") == "yes" {
			c.TTL = rapid.Int64Range(1, 5e9).Draw(g.t, "state ttl")
		}
	}
	return list
}

// state changes the key-value state in each way, also with an attempt and its result.
func (w *goldenWriter) state(s queue.Fence) {
	_, a := w.submit()
	at := a.Effects.Assigned[0]
	w.do(&command.ChangeState{Namespace: storySpace, Task: "mod.main", Idem: w.idem("state"),
		Changes: []queue.StateChange{{Key: "a", Value: []byte("1")}, {Key: "a", Add: 2}, {Key: "b", Shared: true, Value: []byte("2"), TTL: 1e9},
			{Key: "none", Checked: true}}})
	version := w.m.seq
	w.do(&command.ChangeState{ID: at.ID, Fence: at.Fence, Changes: []queue.StateChange{{Key: "a", Checked: true, Version: version, Delete: true}}})
	w.attempt(&command.ChangeState{Namespace: storySpace, Changes: []queue.StateChange{{Key: "b", Checked: true}}})
	w.do(&command.Complete{Session: s, Results: []command.TaskResult{{ID: at.ID, Fence: at.Fence,
		Outcome: queue.Outcome{OK: true, Result: []byte("1"), Started: 1, Finished: 2, State: []queue.StateChange{{Key: "a", Add: 1}}}}}})
}

// valueOf returns the value of a key of mod.main, or of a shared key.
func (r *rig) valueOf(shared bool, key string) string {
	r.t.Helper()
	task := "mod.main"
	if shared {
		task = ""
	}
	stored := keyvalue.Key("default", task, key)
	raw, ok := r.sink[string(stored)]
	if !ok {
		return ""
	}
	v, err := codec.Decode[keyvalue.Value](raw)
	if err != nil {
		r.t.Fatal(err)
	}
	if v.Value != nil {
		return string(v.Value)
	}
	value, ok := keyvalue.LargeValue(r.sink[string(keyvalue.LargeKey(stored))], v.Version)
	if !ok || len(value) != int(v.Size) {
		r.t.Fatalf("the large value of %s is missing", key)
	}
	return string(value)
}

// change changes keys of mod.main.
func (r *rig) change(changes ...queue.StateChange) command.Result {
	return r.entry(&command.ChangeState{Namespace: "default", Task: "mod.main", Changes: changes}).Results[0]
}

// TestState_changesAllOrNone checks all operations, and that a refused change leaves
// everything as it was.
func TestState_changesAllOrNone(t *testing.T) {
	r := newRig(t)
	large := []byte(`"` + strings.Repeat("x", keyvalue.InlineValue) + `"`)
	if x := r.change(queue.StateChange{Key: "n", Add: 5}, queue.StateChange{Key: "n", Add: -7}, queue.StateChange{Key: "text", Value: large},
		queue.StateChange{Key: "n", Shared: true, Value: []byte("9")}); x.Code != command.OK {
		t.Fatal(x)
	}
	version := r.m.seq
	for _, c := range []struct {
		change queue.StateChange
		code   command.Code
	}{
		{queue.StateChange{Key: "text", Add: 1}, command.CodeNotNumber},
		{queue.StateChange{Key: "n", Add: -1 << 63}, command.CodeNotNumber},
		{queue.StateChange{Key: "n", Checked: true, Version: version + 1}, command.CodeConflict},
		{queue.StateChange{Key: "n", Checked: true, Value: []byte("1")}, command.CodeConflict},
		{queue.StateChange{Key: "missing", Checked: true, Version: 1}, command.CodeConflict},
		{queue.StateChange{Key: "", Add: 1}, command.CodeTooLarge},
		{queue.StateChange{Key: "big", Value: make([]byte, queue.MaxInline+1)}, command.CodeTooLarge},
	} {
		if x := r.change(queue.StateChange{Key: "n", Add: 1}, c.change); x.Code != c.code {
			t.Errorf("%+v: %+v, want %s", c.change, x, c.code)
		}
	}
	r.reload()
	if n, text, shared := r.valueOf(false, "n"), r.valueOf(false, "text"), r.valueOf(true, "n"); n != "-2" || text != string(large) || shared != "9" {
		t.Errorf("stored: n %s, text %.10s, shared n %s", n, text, shared)
	}
	r.change(queue.StateChange{Key: "n", Checked: true, Version: version, Delete: true}, queue.StateChange{Key: "text", Value: []byte("1")},
		queue.StateChange{Key: "n", Shared: true, Delete: true})
	if left := r.m.Namespace("default").Used; left[command.QuotaStateKeys] != 1 || r.valueOf(false, "text") != "1" || r.valueOf(false, "n") != "" {
		t.Errorf("%d keys are left", left[command.QuotaStateKeys])
	}
	if _, ok := r.sink[string(keyvalue.LargeKey(keyvalue.Key("default", "mod.main", "text")))]; ok {
		t.Error("the large value is still stored")
	}
}

// TestState_changesWithTheResult checks that only a successful attempt that still has its
// task changes the state, and that a conflict leads to a retry.
func TestState_changesWithTheResult(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 1)
	first := r.submit(1, nil).Effects.Assigned[0]
	with := func(o queue.Outcome, c queue.StateChange) queue.Outcome {
		o.State = []queue.StateChange{c}
		return o
	}
	r.complete(s, first, with(done("1"), queue.StateChange{Key: "n", Checked: true, Version: 7, Value: []byte("1")}))
	if v := r.state(1); v.State != queue.Retrying || v.Error.Type != queue.ErrStateConflict || r.valueOf(false, "n") != "" {
		t.Fatalf("after a conflict: %s, %+v", v.State, v.Error)
	}
	r.now += 100e9
	second := r.entry(&command.Continue{}).Effects.Assigned[0]
	late := &command.ChangeState{ID: first.ID, Fence: first.Fence, Changes: []queue.StateChange{{Key: "n", Add: 1}}}
	if x := r.entry(late).Results[0]; x.Code != command.CodeSession {
		t.Errorf("an earlier attempt is heard: %+v", x)
	}
	late.Fence = second.Fence
	r.do(late)
	r.complete(s, second, with(done("1"), queue.StateChange{Key: "n", Add: 1}))
	if got := r.valueOf(false, "n"); got != "2" {
		t.Errorf("n is %s", got)
	}
	third := r.submit(2, nil).Effects.Assigned[0]
	r.complete(s, third, with(done("1"), queue.StateChange{Key: "s", Value: []byte(`"x"`)}))
	fourth := r.submit(3, nil).Effects.Assigned[0]
	r.complete(s, fourth, with(done("1"), queue.StateChange{Key: "s", Add: 1}))
	if _, unfinished := r.m.Task(id(3)); unfinished || r.valueOf(false, "s") != `"x"` {
		t.Error("a task that adds to a text is retried, or succeeds")
	}
}

// TestState_expires checks that an expired key does not exist, and is deleted.
func TestState_expires(t *testing.T) {
	r := newRig(t)
	r.change(queue.StateChange{Key: "n", Add: 1, TTL: 10e9})
	r.now += 9e9
	r.change(queue.StateChange{Key: "n", Add: 1, TTL: 10e9}) // the time does not start again
	r.reload()
	r.now += 1e9
	if x := r.change(queue.StateChange{Key: "n", Checked: true}); x.Code != command.OK {
		t.Errorf("an expired key exists: %+v", x)
	}
	if r.valueOf(false, "n") != "" || describe(reflect.ValueOf(&r.m.keyValues)) != "{known:{} due:0 in a heap}" {
		t.Error("an expired key is still stored")
	}
}

// TestState_isLimited checks the quotas and the limit of the cluster.
func TestState_isLimited(t *testing.T) {
	r := newRig(t)
	r.limits("default", map[command.Quota]int64{command.QuotaStateKeys: 1})
	set := func(key string) command.Result { return r.change(queue.StateChange{Key: key, Value: []byte("1")}) }
	set("a")
	refuses(t, Applied{Results: []command.Result{set("b")}}, command.CodeQuota, command.QuotaStateKeys)
	if x := set("a"); x.Code != command.OK {
		t.Errorf("a full namespace cannot change a key: %+v", x)
	}
	r.limits("default", map[command.Quota]int64{command.QuotaStateBytes: 100})
	refuses(t, Applied{Results: []command.Result{r.change(queue.StateChange{Key: "b", Value: make([]byte, 100)})}}, command.CodeQuota, command.QuotaStateBytes)
	r.m.keyValues.Limit = 1
	if x := set("b"); x.Code != command.CodeQuota {
		t.Errorf("above the cluster's limit: %+v", x)
	}
}
