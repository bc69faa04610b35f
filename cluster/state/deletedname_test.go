package state

import (
	"fmt"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/workflow"
)

// TestDeletedNames_areForgotten checks that names which are used once leave
// nothing behind. For a while, a new
// document with a deleted name continues the version numbers.
func TestDeletedNames_areForgotten(t *testing.T) {
	r := newRig(t)
	r.m.WriteChanges()
	keys := len(r.sink)
	const n = 3000
	use := func(kind, name string) uint32 {
		v := r.do(&command.PutDocument{Kind: kind, Namespace: "default", Name: name, Digest: "1", Body: []byte("{}")}).Results[0].Version
		r.do(&command.DeleteDocument{Kind: kind, Namespace: "default", Name: name})
		return v
	}
	for i := range n {
		use(command.KindBackfill, fmt.Sprintf("once-%d", i))
	}
	use(command.KindModule, "again")
	r.now += nameKept / 2
	r.reload()
	if v := use(command.KindModule, "again"); v != 2 {
		t.Errorf("a document that comes back has version %d, want 2", v)
	}
	r.now += nameKept/2 + 1
	for range 1 + shareOfWork*n/maxTransitions { // timers get only a part of each entry
		r.entry(&command.Continue{})
	}
	r.m.WriteChanges()
	if left := len(r.sink) - keys; left > 1 {
		t.Errorf("%d deleted names left %d records", n, left)
	}
	if v := use(command.KindModule, "again"); v != 3 {
		t.Errorf("it has version %d, want 3", v)
	}
	r.now += 2 * nameKept
	r.entry(&command.Continue{})
	if v := use(command.KindModule, "again"); v != 1 {
		t.Errorf("long after it has version %d, want 1", v)
	}
}

// TestPasts_takeLittleMemory limits the memory for the node states of a run on
// which later runs depend.
func TestPasts_takeLittleMemory(t *testing.T) {
	const nodes, runs = 500, 90
	var list []command.GraphNode
	for i := range nodes {
		n := step(fmt.Sprintf("a-name-of-middling-length-%d", i))
		n.Call.Payload = nil
		list = append(list, n)
	}
	list[0].Past = workflow.PastSame
	r := newFlowRig(t, command.WorkflowOptions{TTL: 1e9}, list...)
	r.sink = memory{} // do not count what is stored
	begin := func(n byte) {
		r.start(n)
		r.do(&command.ControlRun{Namespace: "default", ID: runNo(n), Action: command.ActionCancel})
		r.drain()
		r.m.WriteChanges()
		r.now += 10e9
		clear(r.sink)
	}
	begin(1)
	before := heapBytes()
	for n := range byte(runs) {
		begin(n + 2)
	}
	if took := (heapBytes() - before) / runs; took > 4*nodes {
		t.Errorf("an ended run of %d nodes keeps %d bytes in memory", nodes, took)
	}
}

// Deleting very many documents uses a limited amount of memory.
func TestDeletedNames_areBounded(t *testing.T) {
	r := newRig(t)
	r.m.max.deletedNames = 10
	for i := range 100 {
		r.do(&command.PutDocument{Kind: command.KindPool, Namespace: "default", Name: fmt.Sprint(i), Attributes: command.Attributes{PoolSlots: 1}})
		r.do(&command.DeleteDocument{Kind: command.KindPool, Namespace: "default", Name: fmt.Sprint(i)})
	}
	if n := len(r.m.documents.deletedNames); n != r.m.max.deletedNames {
		t.Errorf("%d deleted names are remembered, want %d", n, r.m.max.deletedNames)
	}
	r.reload()
}

func TestDeletedNames_areTheSameAfterARestart(t *testing.T) {
	r := newRig(t)
	put := &command.PutDocument{Kind: command.KindBackfill, Namespace: "default", Name: "a", Digest: "1", Body: []byte("{}")}
	remove := &command.DeleteDocument{Kind: put.Kind, Namespace: put.Namespace, Name: put.Name}
	for i, c := range []command.Command{put, remove, put, remove, put, &command.Continue{}, &command.Continue{}, remove} {
		r.now += nameKept / 3
		r.do(c)
		before := slices.Clone(r.m.documents.deletedNames)
		r.reload()
		if !slices.Equal(before, r.m.documents.deletedNames) {
			t.Errorf("after command %d: %v, but %v after a restart", i, before, r.m.documents.deletedNames)
		}
	}
}
