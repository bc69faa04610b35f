package state

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
)

// Nothing is left of the limits of a module, a pool and their tasks once they are deleted,
// in memory or stored.
func TestLimiters_areForgottenWithTheirModule(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 1)
	r.module("default", "gone")
	r.do(&command.PutDocument{Kind: command.KindPool, Namespace: "default", Name: "gone", Attributes: command.Attributes{PoolSlots: 1}})
	r.do(&command.PutDocument{Kind: command.KindModuleStop, Namespace: "default", Name: "gone"})
	a := r.submit(1, func(q *queue.Spec, _ *command.Call) {
		q.Module, q.Pool, q.PoolSlots, q.Rate = "gone", "gone", 1, queue.Rate{N: 1, Per: 3600e9}
	}).Effects.Assigned
	r.complete(s, a[0], done("1"))
	r.reload()
	if l := r.m.queues.limits.Get(limit.Name{Kind: limit.Rate, Namespace: "default", Name: "gone.main"}); l == nil || l.Next <= r.now {
		t.Fatalf("the rate of a module that exists is forgotten: %+v", l)
	}
	r.do(&command.PutDocument{Kind: command.KindModuleStop, Namespace: "default", Name: "gone", Attributes: command.Attributes{Paused: true}})
	for _, kind := range []string{command.KindModule, command.KindPool, command.KindModuleStop} {
		r.do(&command.DeleteDocument{Kind: kind, Namespace: "default", Name: "gone"})
	}
	for _, n := range []limit.Name{{Kind: limit.Rate, Name: "gone.main"}, {Kind: limit.Pace, Name: "gone.main"}, {Kind: limit.Module, Name: "gone"},
		{Kind: limit.Pool, Name: "gone"}} {
		n.Namespace = "default"
		if r.m.queues.limits.Get(n) != nil {
			t.Errorf("still in memory: %+v", n)
		}
	}
	r.m.WriteChanges()
	for k := range r.sink {
		if k[0] == keys.KindLimiter && strings.Contains(k, "gone") {
			t.Errorf("still stored: %q", k)
		}
	}
}

// A task's rate outlasts a version of its module, but not the last one that has the task.
func TestLimiters_outlastAVersion(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 1)
	rate := limit.Name{Kind: limit.Rate, Namespace: "default", Name: "mod.main"}
	r.complete(s, r.submit(1, func(q *queue.Spec, _ *command.Call) { q.Rate = queue.Rate{N: 1, Per: 3600e9} }).Effects.Assigned[0], done("1"))
	r.do(&command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "mod", Digest: "sha256:01",
		Attributes: command.Attributes{Tasks: []string{"main"}}})
	r.do(&command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "mod", Digest: "sha256:02",
		Attributes: command.Attributes{Tasks: []string{"other"}}})
	r.do(&command.DeleteDocument{Kind: command.KindModule, Namespace: "default", Name: "mod", Version: 1})
	if r.m.queues.limits.Get(rate) == nil {
		t.Error("the rate is forgotten while a version has the task")
	}
	r.do(&command.DeleteDocument{Kind: command.KindModule, Namespace: "default", Name: "mod", Version: 2})
	if r.m.queues.limits.Get(rate) != nil {
		t.Error("the rate is left though no version has the task")
	}
}
