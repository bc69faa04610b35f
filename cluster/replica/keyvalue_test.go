package replica

import (
	"fmt"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// TestStateEntries checks pages, prefixes and large values, with keys of two tasks and shared
// ones. The order is that of the store: shared keys first.
func TestStateEntries(t *testing.T) {
	r := newRig(t)
	large := []byte(`"` + strings.Repeat("x", 5000) + `"`)
	set := func(namespace, task string, value []byte, keys ...string) {
		for _, key := range keys {
			r.do(&command.ChangeState{Namespace: namespace, Task: task, Changes: []queue.StateChange{{Key: key, Value: value}}})
		}
	}
	set("default", "", []byte("1"), "b", "a")
	set("default", "m.t", large, "a/1", "a/2", "b")
	set("default", "long.name", []byte("1"), "a/3")
	set("other", "m.t", []byte("1"), "a/4")
	r.do(&command.ChangeState{Namespace: "default", Changes: []queue.StateChange{{Key: "gone", Value: []byte("1"), TTL: 1}}})
	r.do(&command.Continue{}) // the same time: the key has not expired yet
	for _, c := range []struct {
		q    command.StateQuery
		want string
		more bool
	}{
		{command.StateQuery{Limit: 9}, ".a .b .gone m.t.a/1 m.t.a/2 m.t.b long.name.a/3", false},
		{command.StateQuery{Limit: 4}, ".a .b .gone m.t.a/1", true},
		{command.StateQuery{Limit: 9, AfterTask: "m.t", AfterKey: "a/1"}, "m.t.a/2 m.t.b long.name.a/3", false},
		{command.StateQuery{Limit: 9, Prefix: "a/"}, "m.t.a/1 m.t.a/2 long.name.a/3", false},
		{command.StateQuery{Limit: 1, Task: "m.t", Prefix: "a/"}, "m.t.a/1", true},
		{command.StateQuery{Limit: 1, Task: "m.t", Prefix: "a/", AfterTask: "m.t", AfterKey: "a/1"}, "m.t.a/2", false},
	} {
		c.q.Namespace = "default"
		list, more, err := r.StateEntries(&c.q)
		var names []string
		for _, e := range list {
			names = append(names, e.Task+"."+e.Key)
			if (e.Task == "m.t") != (e.Value == nil) {
				t.Errorf("%s has the value %q", e.Key, e.Value)
			}
		}
		if got := fmt.Sprint(names); err != nil || got != "["+c.want+"]" || more != c.more {
			t.Errorf("%+v: %s, more %v, %v", c.q, got, more, err)
		}
	}
	if e, ok, err := r.StateEntry("default", "m.t", "b"); !ok || err != nil || string(e.Value) != string(large) || e.Version == 0 {
		t.Errorf("%+v, %v, %v", e, ok, err)
	}
	if _, ok, err := r.StateEntry("default", "m.t", "a/4"); ok || err != nil {
		t.Errorf("a key of another namespace is found, or %v", err)
	}
}
