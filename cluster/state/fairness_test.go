package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

func TestApply_largeRunDoesNotDelayOthers(t *testing.T) {
	r := newRig(t)
	r.worker("w", 10)
	const size = 100_000
	payload := (&queue.Payload{}).Append(nil)
	spec := queue.DefaultSpec("default", "mod", "main")
	spec.Queue = "nobody-waits-for"
	r.do(&command.Submit{Namespace: "default", Runs: []command.NewRun{{ID: runNo(1), Kind: "group", TTL: 1e12, Part: command.GraphPart{
		Specs: []queue.Spec{spec}, Nodes: []command.GraphNode{{Node: workflow.Node{Name: "all", Kind: workflow.Map, Size: size, From: workflow.NoNode},
			Call: command.Call{Payload: payload}}},
		Items: []command.GraphItems{{Node: 0, Values: make([][]byte, size)}}}}}})
	a := r.submit(1, func(q *queue.Spec, _ *command.Call) { q.Priority = 9 })
	if len(a.Effects.Assigned) == 0 {
		t.Error("a task of the highest priority waits beside a large run though slots are free")
	}
}

// A purge, a cancellation or a batch that becomes ready leaves room for
// assignments.
func TestApply_backlogDoesNotDelayOthers(t *testing.T) {
	const tasks = 10 * maxTransitions
	backlogs := map[string]func(r *rig){
		"purge": func(r *rig) {
			r.do(&command.Purge{Namespace: "default", Queue: "bulk"})
		},
		"timers": func(r *rig) { r.now += 3600e9 },
		"batch":  func(*rig) {},
	}
	for name, begin := range backlogs {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.do(&command.PutDocument{Kind: command.KindQueue, Namespace: "default", Name: "bulk", Attributes: command.Attributes{Paused: true}})
			spec := queue.DefaultSpec("default", "mod", "main")
			spec.Queue = "bulk"
			stage := id(99)
			for part := range tasks / 1000 {
				c := command.Calls{Specs: []queue.Spec{spec}}
				for i := range 1000 {
					call := command.Call{ID: id(0).Plus(uint32(1000 + part*1000 + i)), Payload: []byte{1, 0}}
					if name == "timers" {
						call.Countdown = 60e9
					}
					c.List = append(c.List, call)
				}
				r.do(&command.Stage{Namespace: "default", Stage: stage, Part: uint32(part), Calls: c})
			}
			r.do(&command.SubmitStaged{Namespace: "default", Stage: stage, Parts: tasks / 1000})
			if name != "batch" {
				r.drain()
			}
			r.worker("w", 10)
			begin(r)
			a := r.submit(1, func(q *queue.Spec, _ *command.Call) { q.Priority = 9 })
			if _, ok := r.m.Due(); !ok || !r.m.work.pending() && name != "timers" {
				t.Fatal("the backlog has ended already, so the test shows nothing")
			}
			if len(a.Effects.Assigned) == 0 {
				t.Error("a task of the highest priority waits though slots are free")
			}
		})
	}
}

// A flood of commands does not prevent a purge from finishing.
func TestApply_commandsDoNotStopBacklog(t *testing.T) {
	r := newRig(t)
	r.m.max.entryBudget = 4
	r.do(&command.PutDocument{Kind: command.KindQueue, Namespace: "default", Name: "bulk", Attributes: command.Attributes{Paused: true}})
	next := 0
	fill := func(queueName string, n int) Applied {
		spec := queue.DefaultSpec("default", "mod", "main")
		spec.Queue = queueName
		c := command.Calls{Specs: []queue.Spec{spec}}
		for range n {
			next++
			c.List = append(c.List, command.Call{ID: id(0).Plus(uint32(1000 + next)), Payload: []byte{1, 0}})
		}
		return r.do(&command.Submit{Namespace: "default", Calls: c})
	}
	fill("bulk", 20)
	r.do(&command.Purge{Namespace: "default", Queue: "bulk"})
	for range 25 {
		fill("other", 10)
	}
	if q, _ := r.m.Queue("default", "bulk"); q.Pending > 0 {
		t.Errorf("%d tasks are left of a purge beside 25 entries full of commands", q.Pending)
	}
}
