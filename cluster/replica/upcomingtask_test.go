package replica

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// TestTaskAhead checks that a run's task can be read and waited for before it
// exists.
func TestTaskAhead(t *testing.T) {
	g := newGraphRig(t)
	run := g.begin(task(workflow.NoNode, 0), task(0, workflow.InputFirstArg, 0), task(1, workflow.InputWhole, 1))
	last := run.Plus(3)
	d, ok, err := g.Task("default", last)
	if err != nil || !ok || d.State != queue.Pending || d.WaitsFor != "upstream" || d.Run != run || string(d.Payload.Args) != "[1]" {
		t.Fatalf("%v %v %+v", ok, err, d)
	}
	if v, ok, err := g.TaskState("default", last); err != nil || !ok || v.ID != last {
		t.Errorf("%v %v %+v", ok, err, v)
	}
	for _, id := range []queue.ID{run, run.Plus(4), run.Plus(1 << 25)} {
		if _, ok, err := g.Task("default", id); ok || err != nil || g.Machine().IsUpcoming(id) {
			t.Errorf("%s is none of its tasks: %v %v", id, ok, err)
		}
	}
	if _, ok, _ := g.Task("other", last); ok {
		t.Error("another namespace sees it")
	}
	soon, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	if err := g.WaitTask(soon, last); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("the wait ended: %v", err)
	}
	done := make(chan error)
	go func() { done <- g.WaitTask(t.Context(), last) }()
	g.end(run.Plus(1), queue.Outcome{Error: &queue.Error{Type: "x"}})
	if err := <-done; err != nil {
		t.Error(err)
	}
	if v, ok, err := g.TaskState("default", last); err != nil || !ok || v.State != queue.UpstreamFailed {
		t.Errorf("%v %v %+v", ok, err, v)
	}
}

// Only arguments that contain results are reported as computed.
func TestPayload_computed(t *testing.T) {
	g := newGraphRig(t)
	run := g.begin(task(workflow.NoNode, 0), task(0, workflow.InputFirstArg, 0), task(workflow.NoNode, 0, 1))
	for n, want := range []struct {
		computed bool
		args     string
	}{{false, "[1]"}, {true, "[7,1]"}, {false, "[1]"}} {
		id := run.Plus(uint32(n) + 1)
		raw, computed, err := g.Payload(id)
		p, derr := queue.DecodePayload(raw)
		if err != nil || derr != nil || computed != want.computed || string(p.Args) != want.args {
			t.Errorf("task %d: computed %v, args %s, %v, %v; want %+v", n, computed, p.Args, err, derr, want)
		}
		g.end(id, queue.Outcome{OK: true, Result: []byte("7")})
	}
}

func TestUpcomingTasks_matchTheFilter(t *testing.T) {
	g := newGraphRig(t)
	g.do(&command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "mail", Digest: "sha256:01",
		Attributes: command.Attributes{Tasks: []string{"send"}}})
	slow := queue.DefaultSpec("default", "mod", "main")
	slow.Queue = "slow"
	p := command.GraphPart{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main"), slow, queue.DefaultSpec("default", "mail", "send")}}
	for i, c := range []struct {
		spec   uint32
		labels string
	}{{0, `{"customer":"1"}`}, {0, `{"customer":"1","region":"eu"}`}, {1, `{"customer":"2"}`}, {2, `{"customer":"1"}`}} {
		n := task(workflow.NoNode, 0)
		if i > 0 { // only the first task exists
			n.Ups = []uint32{0}
		}
		n.Call = command.Call{Spec: c.spec, Payload: (&queue.Payload{Labels: []byte(c.labels)}).Append(nil)}
		p.Nodes = append(p.Nodes, n)
	}
	g.do(&command.Submit{Namespace: "default", Runs: []command.NewRun{{ID: queue.ID{5: 7, 6: 0x70, 8: 0x80}, Kind: "chain", TTL: 1e12, Part: p}}})
	one := map[string]string{"customer": "1"}
	for _, c := range []struct {
		filter queue.Filter
		want   []uint32 // ordinals
	}{
		{queue.Filter{}, []uint32{2, 3, 4}},
		{queue.Filter{Labels: one}, []uint32{2, 4}},
		{queue.Filter{Labels: map[string]string{"customer": "1", "region": "eu"}}, []uint32{2}},
		{queue.Filter{Queue: "slow"}, []uint32{3}},
		{queue.Filter{Task: "mail.send"}, []uint32{4}},
		{queue.Filter{Task: "mod.main", Labels: one}, []uint32{2}},
		{queue.Filter{Queue: "slow", Labels: one}, nil},
	} {
		c.filter.Namespace = "default"
		list, next, err := g.UpcomingTasks(t.Context(), c.filter, queue.ID{})
		var got []uint32
		for _, x := range list {
			got = append(got, x.First.Ordinal())
		}
		if err != nil || !next.IsZero() || !slices.Equal(got, c.want) {
			t.Errorf("%+v selects %v, want %v; %v", c.filter, got, c.want, err)
		}
	}
}
