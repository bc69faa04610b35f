package command

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// TestSize_isAnUpperBound compares Size with the encoded size, for outcomes in
// which any field may be large.
func TestSize_isAnUpperBound(t *testing.T) {
	size := rapid.SampledFrom([]int{0, 0, 1, 127, 128, 5000, 70_000})
	number := rapid.Int64()
	rapid.Check(t, func(rt *rapid.T) {
		bytes := func(what string) []byte { return make([]byte, size.Draw(rt, what)) }
		o := queue.Outcome{OK: rapid.Bool().Draw(rt, "ok"), Result: bytes("result"), Blob: string(bytes("blob")), Log: bytes("log"),
			LogBlob:  string(bytes("log blob")),
			Progress: bytes("progress"), LogLen: number.Draw(rt, "log length"), Started: number.Draw(rt, "started"), Finished: number.Draw(rt, "finished"),
			Usage: queue.Usage{WallNanos: number.Draw(rt, "wall"), CPUNanos: number.Draw(rt, "cpu"), MemoryBytes: number.Draw(rt, "memory")}}
		for range rapid.IntRange(0, 3).Draw(rt, "children") {
			o.Children = append(o.Children, queue.ChildRun{Canvas: bytes("canvas")})
		}
		if rapid.Bool().Draw(rt, "deferred") {
			o.Defer = &queue.Deferral{State: bytes("state"), Wait: make([]queue.ID, rapid.IntRange(0, 1000).Draw(rt, "wait")), After: number.Draw(rt, "after")}
		}
		for range rapid.IntRange(0, 100).Draw(rt, "skips") {
			o.Skip = append(o.Skip, rapid.Uint32().Draw(rt, "skip"))
		}
		if !o.OK {
			o.Error = &queue.Error{Type: string(bytes("type")), Message: string(bytes("message")), Trace: string(bytes("trace")), ExitCode: -1 << 31,
				After: number.Draw(rt, "after")}
		}
		if n := len(codec.Encode(&o)); n > o.Size() {
			rt.Fatalf("an outcome of %d bytes says %d", n, o.Size())
		}
		r := TaskResult{Fence: queue.Fence{Index: 1<<64 - 1, Ord: 1<<32 - 1}, Outcome: o, Blobs: []string{string(bytes("digest"))},
			Runs: []NewRun{{Kind: "workflow", TTL: number.Draw(rt, "ttl"), Meta: bytes("meta")}}}
		c := &Complete{Results: []TaskResult{r}}
		if n := len(Encode(c)) - len(Encode(&Complete{})); n > r.Size() {
			rt.Fatalf("a result of %d bytes says %d", n, r.Size())
		}
	})
}

// A node cannot be divided, so the join of the largest group must fit into one part.
func TestGraphPart_holdsTheLargestJoin(t *testing.T) {
	join := workflow.Node{Kind: workflow.Join, From: workflow.NoNode, Ups: slices.Repeat([]uint32{workflow.MaxNodes}, wire.MaxCanvas)}
	part := GraphPart{Nodes: []GraphNode{{Node: join}}}
	if size := part.MaxSize(); size > queue.MaxGraphPart {
		t.Errorf("the part has %d bytes, but the limit is %d", size, queue.MaxGraphPart)
	}
}
