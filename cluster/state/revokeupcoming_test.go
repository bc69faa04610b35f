package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// stateOf returns the state of a run's task, or 0 if the task does not exist.
func (r *rig) stateOf(id queue.ID) queue.State {
	if v, ok := r.m.Task(id); ok {
		return v.State
	}
	v, _, err := DecodeTask(r.sink[string(keys.Finished(id))])
	if err != nil {
		return 0
	}
	return v.State
}

// canvasNode returns a task or a map of a canvas. ups are its upstream nodes.
func canvasNode(kind workflow.Kind, size uint32, ups ...uint32) command.GraphNode {
	n := command.GraphNode{Call: command.Call{Payload: []byte{1, 0}}}
	n.Kind, n.Size, n.From, n.Ups = kind, size, workflow.NoNode, ups
	if kind == workflow.Join {
		n.Call = command.Call{}
	}
	return n
}

// TestRevoke_beforeItsTurn revokes tasks of canvases that have not started.
// Neither they nor their downstream tasks may run.
func TestRevoke_beforeItsTurn(t *testing.T) {
	const task, join, each = workflow.Task, workflow.Join, workflow.Map
	for _, c := range []struct {
		name   string
		nodes  []command.GraphNode
		revoke []uint32 // places of the tasks
		want   []queue.State
	}{
		{"second of a chain", []command.GraphNode{canvasNode(task, 1), canvasNode(task, 1, 0), canvasNode(task, 1, 1)}, []uint32{1},
			[]queue.State{queue.Success, queue.Revoked, queue.UpstreamFailed}},
		{"last of a chain", []command.GraphNode{canvasNode(task, 1), canvasNode(task, 1, 0), canvasNode(task, 1, 1)}, []uint32{2},
			[]queue.State{queue.Success, queue.Success, queue.Revoked}},
		{"one of a group in a chain", []command.GraphNode{canvasNode(task, 1), canvasNode(task, 1, 0), canvasNode(task, 1, 0), canvasNode(join, 0, 1, 2),
			canvasNode(task, 1, 3)}, []uint32{2},
			[]queue.State{queue.Success, queue.Success, queue.Revoked, queue.UpstreamFailed}},
		{"the body of a chord", []command.GraphNode{canvasNode(task, 1), canvasNode(task, 1), canvasNode(join, 0, 0, 1), canvasNode(task, 1, 2)}, []uint32{2},
			[]queue.State{queue.Success, queue.Success, queue.Revoked}},
		{"items of a map", []command.GraphNode{canvasNode(task, 1), canvasNode(each, 4, 0), canvasNode(task, 1, 1)}, []uint32{2, 4, 3},
			[]queue.State{queue.Success, queue.Success, queue.Revoked, queue.Revoked, queue.Revoked, queue.UpstreamFailed}},
	} {
		for _, many := range []bool{false, true} {
			t.Run(c.name, func(t *testing.T) {
				r := newRig(t)
				s := r.worker("w", 10)
				part := command.GraphPart{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}, Nodes: c.nodes}
				for n := range c.nodes {
					if c.nodes[n].Kind == each {
						part.Items = append(part.Items, command.GraphItems{Node: uint32(n), Values: make([][]byte, c.nodes[n].Size)})
					}
				}
				run := runNo(1)
				held := r.do(&command.Submit{Namespace: "default", Runs: []command.NewRun{{ID: run, Kind: "chain", TTL: 1e12, Part: part}}}).Effects.Assigned
				var ids []queue.ID
				for _, place := range c.revoke {
					ids = append(ids, run.Plus(place+1))
				}
				if many {
					if x := r.do(&command.RevokeMany{Namespace: "default", IDs: ids}); len(x.Results[0].Refused) > 0 {
						t.Fatalf("refused %v", x.Results[0].Refused)
					}
				} else {
					for _, id := range ids {
						r.do(&command.Revoke{Namespace: "default", ID: id})
					}
				}
				r.reload()
				for len(held) > 0 {
					held = append(held[1:], r.complete(s, held[0], done("1")).Effects.Assigned...)
				}
				for place, want := range c.want {
					if got := r.stateOf(run.Plus(uint32(place) + 1)); got != want {
						t.Errorf("task %d is %s, want %s", place, got, want)
					}
				}
				if _, ok := r.m.Run(run); ok {
					t.Error("the run goes on")
				}
				for k := range r.sink {
					if k[0] == keys.KindRevoked {
						t.Error("a record of revoked tasks is left")
					}
				}
			})
		}
	}
}

// Tasks of a queued run can be revoked, too.
func TestRevoke_inQueuedRun(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{MaxRuns: 1}, step("a"), step("b", 0))
	first := r.start(1)
	r.start(2)
	r.do(&command.Revoke{Namespace: "default", ID: runNo(2).Plus(2)})
	list, next := r.m.UpcomingTasks("default", queue.ID{}, func(*queue.Spec) bool { return true })
	if want := []queue.Range{{First: runNo(1).Plus(2), N: 1}, {First: runNo(2).Plus(1), N: 1}}; len(list) != 2 || list[0] != want[0] || list[1] != want[1] ||
		!next.IsZero() {
		t.Errorf("ahead are %+v, want %+v", list, want)
	}
	r.reload()
	for held := first; len(held) > 0; {
		held = append(held[1:], r.complete(r.worker, held[0], done("1")).Effects.Assigned...)
	}
	if a, b := r.stateOf(runNo(2).Plus(1)), r.stateOf(runNo(2).Plus(2)); a != queue.Success || b != queue.Revoked {
		t.Errorf("a is %s, b is %s", a, b)
	}
}

func TestRevoke_unknownTaskIsRefused(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{}, step("a"), step("b", 0))
	r.start(1)
	for _, id := range []queue.ID{runNo(1), runNo(1).Plus(3), runNo(1).Plus(1 << 22), runNo(9).Plus(1)} {
		if x := r.entry(&command.Revoke{Namespace: "default", ID: id}); x.Results[0].Code != command.CodeNotFound {
			t.Errorf("%s: %+v", id, x.Results[0])
		}
	}
	if x := r.entry(&command.Revoke{Namespace: "other", ID: runNo(1).Plus(2)}); x.Results[0].Code != command.CodeNotFound {
		t.Errorf("another namespace: %+v", x.Results[0])
	}
}
