package state

import (
	"fmt"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

func TestSharedFiles_liveAsLongAsTheirRun(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{ShareFiles: true, TTL: 60e9}, step("a"), step("b"))
	want := func(got *queue.SharedFiles, layers ...string) {
		t.Helper()
		if got == nil || !slices.Equal(got.Layers, layers) {
			t.Fatalf("the files are %+v, want %q", got, layers)
		}
	}
	first := r.start(1)
	want(first[0].Files)
	r.complete(r.worker, first[0], queue.Outcome{OK: true, Layer: "one"})
	r.reload()
	lost := failed(queue.ErrFatal)
	lost.Layer = "of a failed attempt"
	r.complete(r.worker, first[1], lost)
	r.want(1, workflow.Failed)
	want(r.m.SharedFiles(runNo(1)), "one")

	r.now += 50e9
	again := r.clear(1, 1)
	want(again[0].Files, "one")
	r.now += 50e9 // the first end no longer counts
	r.entry(&command.Continue{})
	r.reload()
	r.complete(r.worker, again[0], queue.Outcome{OK: true, Layer: "two"})
	want(r.m.SharedFiles(runNo(1)), "one", "two")
	want(r.start(2)[0].Files)

	r.now += 61e9
	r.entry(&command.Continue{})
	if r.m.SharedFiles(runNo(1)).Layers != nil || r.m.Referenced("one") || r.m.Referenced("two") {
		t.Error("the files have outlived their run")
	}
}

func TestSharedFiles_haveALimit(t *testing.T) {
	nodes := make([]command.GraphNode, queue.MaxFileLayers+1)
	for i := range nodes {
		nodes[i] = step(fmt.Sprint("n", i))
	}
	r := newFlowRig(t, command.WorkflowOptions{ShareFiles: true}, nodes...)
	list := append(r.start(1), r.entry(&command.Continue{}).Effects.Assigned...)
	for ; len(list) > 0; list = list[1:] {
		list = append(list, r.complete(r.worker, list[0], queue.Outcome{OK: true, Layer: "layer"}).Effects.Assigned...)
	}
	r.want(1, workflow.Failed)
	if len(r.m.SharedFiles(runNo(1)).Layers) != queue.MaxFileLayers {
		t.Errorf("there are %d layers", len(r.m.SharedFiles(runNo(1)).Layers))
	}
}
