package state

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// A cancellation continues at the same place after a reload, and takes the same
// number of steps. The places of all later jobs depend on it.
func TestCancelGoesOnAtItsPlace(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 600)
	run := childRun(1, 600, "mod")
	a := r.do(&command.Submit{Namespace: "default", Runs: []command.NewRun{run}}).Effects.Assigned
	for len(a) < 600 {
		a = append(a, r.do(&command.Continue{}).Effects.Assigned...)
	}
	r.do(&command.ControlRun{Namespace: "default", ID: run.ID, Action: command.ActionCancel})
	r.drain()
	r.m.WriteChanges()
	loaded := New(r.sink)
	if err := loaded.Load(scanOf(r.sink)); err != nil {
		t.Fatal(err)
	}
	for i := range a {
		e := entryOf(r.now, &command.Complete{Session: s, Results: []command.TaskResult{{ID: a[i].ID, Fence: a[i].Fence, Outcome: failed(queue.ErrRevoked)}}})
		r.index++
		r.m.Apply(r.index, bytes.Clone(e))
		loaded.Apply(r.index, bytes.Clone(e))
		if x, y := memoryOf(r.m), memoryOf(loaded); x != y {
			t.Fatalf("after %d ends: %s", i+1, firstDifference(x, y))
		}
	}
}

// smallMany is a large number of small operations in a run.
const smallMany = 64_000

// wideRun returns a run of a task, many joins with the given upstream nodes,
// and a last task that starts when all joins have ended.
func wideRun(ups []uint32) command.NewRun {
	run := childRun(1, 1, "mod")
	for range smallMany {
		run.Part.Nodes = append(run.Part.Nodes, command.GraphNode{Node: workflow.Node{Kind: workflow.Join, From: workflow.NoNode, Ups: ups}})
	}
	return run
}

// spent returns the part of its budget that an entry uses.
func (r *rig) spent(c command.Command) int {
	r.t.Helper()
	r.do(c)
	return maxTransitions - r.m.entry.Budget
}

// Lookups and counts of a run are charged, so that the work of an entry is
// limited.
func TestSmallThingsAreCharged(t *testing.T) {
	const atLeast = smallMany / entry.SmallSteps
	t.Run("begin", func(t *testing.T) {
		r := newRig(t)
		if n := r.spent(&command.Submit{Namespace: "default", Runs: []command.NewRun{wideRun([]uint32{0})}}); n < atLeast {
			t.Errorf("it took %d", n)
		}
	})
	t.Run("cancel", func(t *testing.T) {
		r := newRig(t)
		run := wideRun(nil)
		r.do(&command.Submit{Namespace: "default", Runs: []command.NewRun{run}})
		r.drain()
		if v, _ := r.m.Run(run.ID); v.Open != 1 {
			t.Fatalf("%d nodes are open", v.Open)
		}
		r.do(&command.ControlRun{Namespace: "default", ID: run.ID, Action: command.ActionPause})
		if n := r.spent(&command.ControlRun{Namespace: "default", ID: run.ID, Action: command.ActionCancel}); n < atLeast/2 {
			t.Errorf("looking over the ended nodes took %d", n)
		}
	})
	t.Run("end", func(t *testing.T) {
		r := newRig(t)
		s := r.worker("w", 1)
		run := wideRun([]uint32{0})
		r.do(&command.Submit{Namespace: "default", Runs: []command.NewRun{run}})
		r.drain()
		task, _ := r.m.Task(run.ID.Plus(1))
		c := &command.Complete{Session: s, Results: []command.TaskResult{{ID: task.ID, Fence: task.Fence, Outcome: done("1")}}}
		before := r.m.Runs()[0].Open
		r.do(c)
		if int(before-r.m.Runs()[0].Open) > maxTransitions-atLeast+1 {
			t.Errorf("telling those behind was free: %d nodes ended in the same entry", before-r.m.Runs()[0].Open)
		}
	})
}

// The blobs of a large canvas are retained in records of limited size. They are
// created step by step, and all are released at the end.
func TestManyBlobsOfARun(t *testing.T) {
	const parts, each = 20, 9000
	const blobs = parts * each
	r := newRig(t)
	s := r.worker("w", 20)
	run := childRun(1, 1, "mod")
	var digests []string
	for part := range uint32(parts) {
		var some []string
		for range each {
			some = append(some, fmt.Sprintf("sha256:%064d", len(digests)+len(some)))
		}
		digests = append(digests, some...)
		p := childRun(1, 1, "mod")
		p.Part.Nodes[0].Call.Blobs = some
		r.do(&command.Stage{Namespace: "default", Stage: id(99), Part: part, Runs: []command.NewRun{p}})
	}
	a := r.do(&command.SubmitStaged{Namespace: "default", Stage: id(99), Parts: parts}).Effects.Assigned
	for len(a) < parts {
		a = append(a, r.do(&command.Continue{}).Effects.Assigned...)
	}
	for i := range a {
		r.complete(s, a[i], done("1"))
	}
	entries := 0
	for ; len(r.m.Runs()) > 0; entries++ {
		if entries%25 == 0 { // a reload of so many blobs takes long
			r.reload()
		}
		r.entry(&command.Continue{})
	}
	if entries == 0 {
		t.Error("all in one entry")
	}
	for k, v := range r.sink {
		if k[0] == keys.KindBlob && len(v) > 64<<10 {
			t.Fatalf("a record of %d bytes", len(v))
		}
	}
	r.reload()
	if !r.m.Referenced(digests[0]) || !r.m.Referenced(digests[blobs-1]) || len(r.m.Blobs()) != blobs+1 {
		t.Fatalf("%d blobs are referred to", len(r.m.Blobs()))
	}
	r.now += run.TTL
	r.drain()
	for len(r.m.Blobs()) > 1 {
		r.entry(&command.Continue{})
		entries++
		if entries > 1000 {
			t.Fatalf("%d blobs stay", len(r.m.Blobs()))
		}
	}
}
