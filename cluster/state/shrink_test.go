package state

import (
	"runtime"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/idempotency"
	"github.com/windrow-dev/windrow/queue"
)

// heapBytes returns the memory in use after a garbage collection.
func heapBytes() int64 {
	runtime.GC()
	var s runtime.MemStats
	runtime.ReadMemStats(&s)
	return int64(s.HeapAlloc)
}

// TestMachine_finishedTasksLeaveNoMemory lets many tasks with different keys
// wait at the same time, and then ends all of them.
func TestMachine_finishedTasksLeaveNoMemory(t *testing.T) {
	const batch, batches = 1000, 100
	m, index, now := New(nowhere{}), uint64(0), int64(1e18)
	entry := func(c command.Command) Applied {
		index++
		return m.Apply(index, command.EncodeBatch(now, command.Encode(c)))
	}
	entry(&command.SetVersion{Version: Version})
	entry(&command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "mod", Digest: "sha256:00",
		Attributes: command.Attributes{Tasks: []string{"main"}}})
	m.WriteChanges()
	before := heapBytes()
	for n := range batches {
		calls := command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}}
		for i := range batch {
			id := manyID(n*batch + i)
			calls.List = append(calls.List, command.Call{ID: id, UniqueKey: id.String(), Payload: (&queue.Payload{}).Append(nil)})
		}
		idem := &command.Idempotency{Key: calls.List[0].ID.String(), Brief: true}
		if r := entry(&command.Submit{Namespace: "default", Calls: calls, Idem: idem}).Results[0]; r.Code != command.OK {
			t.Fatalf("refused: %+v", r)
		}
	}
	m.WriteChanges()
	waiting := heapBytes() - before
	entry(&command.Purge{Namespace: "default", Queue: "default"})
	for m.work.pending() {
		entry(&command.Continue{})
	}
	now += idempotency.BriefTTL
	entry(&command.Continue{})
	m.WriteChanges()
	m.WriteChanges() // now the tasks that the first call wrote are forgotten
	if n := len(m.taskTable.byID); n > 0 {
		t.Fatalf("%d tasks have not ended", n)
	}
	left := heapBytes() - before
	t.Logf("%d tasks take %d KiB while they wait, %d KiB once they have ended", batch*batches, waiting>>10, left>>10)
	if left > waiting/20 {
		t.Errorf("tasks that have ended keep %d KiB of the %d KiB that they took", left>>10, waiting>>10)
	}
	runtime.KeepAlive(m)
}
