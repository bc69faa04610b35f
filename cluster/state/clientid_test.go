package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

func TestClientID_isRefusedWhileInUse(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 1)
	named := func(call byte) func(*queue.Spec, *command.Call) {
		return func(_ *queue.Spec, c *command.Call) {
			c.Client = &queue.ClientID{Text: "mine", Call: [16]byte{call}}
		}
	}
	done := r.submit(1, named(1)).Effects.Assigned[0]
	if done.Client != "mine" {
		t.Errorf("the assignment has the client's id %q", done.Client)
	}
	r.complete(s, done, queue.Outcome{OK: true})
	if task, removed, err := DecodeAlias(r.sink[string(AliasKey("default", "mine"))]); task != id(1) || removed == 0 || err != nil {
		t.Errorf("the alias of an ended task leads to %s until %d, %v", task, removed, err)
	}
	for call, want := range map[byte]command.Code{1: command.CodeExists, 2: command.CodeIdempotency} {
		c := command.Call{ID: id(2), Payload: []byte{1, 0}}
		spec := queue.DefaultSpec("default", "mod", "main")
		named(call)(&spec, &c)
		got := r.entry(&command.Submit{Namespace: "default", Calls: command.Calls{Specs: []queue.Spec{spec}, List: []command.Call{c}}}).Results[0]
		if got.Code != want {
			t.Errorf("call %d: %+v, want %s", call, got, want)
		}
	}
}

func TestClientID_passesOnAfterTheEnd(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 1)
	again := func(_ *queue.Spec, c *command.Call) { c.Client = &queue.ClientID{Text: "mine", Reuse: true} }
	first := r.submit(1, again).Effects.Assigned[0]
	c := command.Call{ID: id(2), Payload: []byte{1, 0}, Client: &queue.ClientID{Text: "mine", Reuse: true}}
	submit := &command.Submit{Namespace: "default",
		Calls: command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}, List: []command.Call{c}}}
	if got := r.entry(submit).Results[0]; got.Code != command.CodeExists {
		t.Errorf("while the first task runs: %+v", got)
	}
	r.complete(s, first, queue.Outcome{OK: true})
	if got := r.entry(submit).Results[0]; got.Code != command.OK {
		t.Errorf("after its end: %+v", got)
	}
	if task, removed, err := DecodeAlias(r.sink[string(AliasKey("default", "mine"))]); task != id(2) || removed != 0 || err != nil {
		t.Errorf("the id leads to %s until %d, %v", task, removed, err)
	}
}
