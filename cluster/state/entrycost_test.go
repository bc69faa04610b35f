package state

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// manyNodes is the number of nodes of a large workflow.
const manyNodes = 3 * maxTransitions

// largeFlow stores a workflow of many independent nodes and starts a run of it.
func largeFlow(t *testing.T, change func(n *command.GraphNode)) *flowRig {
	t.Helper()
	var nodes []command.GraphNode
	for i := range manyNodes {
		n := step(strconv.Itoa(i))
		change(&n)
		nodes = append(nodes, n)
	}
	r := newFlowRig(t, command.WorkflowOptions{}, nodes...)
	r.start(1)
	r.drain()
	return r
}

// checkEntries applies entries until nothing is left to do. Each may have a limited number of
// transitions, and all together the wanted number of those that count selects.
func (r *flowRig) checkEntries(a Applied, want int, counts func(*entry.Transition) bool) {
	r.t.Helper()
	n := 0
	for entries := 1; ; entries++ {
		if len(a.Effects.Transitions) > maxTransitions+1 {
			r.t.Fatalf("an entry has %d transitions", len(a.Effects.Transitions))
		}
		for i := range a.Effects.Transitions {
			if counts(&a.Effects.Transitions[i]) {
				n++
			}
		}
		if due, ok := r.m.Due(); !ok || due > r.now || entries > 1000 {
			break
		}
		a = r.do(&command.Continue{Budget: maxTransitions})
	}
	if n != want {
		r.t.Errorf("%d transitions, want %d", n, want)
	}
}

// Many nodes that wait for the previous run start in several entries once it ends.
func TestDependsOnPast_releasesNodesInSteps(t *testing.T) {
	r := largeFlow(t, func(n *command.GraphNode) { n.Past = workflow.PastSame })
	r.start(2)
	r.drain()
	r.reload()
	a := r.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionCancel})
	const running = 10 // the worker has to end them first
	r.checkEntries(a, manyNodes-running, func(mv *entry.Transition) bool { return mv.ID.Run() == runNo(2) && mv.To == queue.UpstreamFailed })
}

// Many nodes that become late at the same time are reported in several entries.
func TestDeadlines_reportNodesInSteps(t *testing.T) {
	r := largeFlow(t, func(n *command.GraphNode) { n.Deadline = 10e9 })
	r.now += 11e9
	r.checkEntries(r.do(&command.Continue{}), manyNodes, func(mv *entry.Transition) bool { return mv.To == queue.LateEvent })
}

// Webhooks that receive each transition make an entry do less of other work.
func TestWebhooks_areCharged(t *testing.T) {
	r := newRig(t)
	for i := range outbox.MaxHooks {
		r.do(&command.PutDocument{Kind: command.KindWebhook, Namespace: "default", Name: strconv.Itoa(i), Body: []byte("{}"),
			Attributes: command.Attributes{Hook: command.HookFilter{Events: []string{"task."}}}})
	}
	r.submitMany(0, maxTransitions)
	r.do(&command.Purge{Namespace: "default", Queue: "default"})
	a := r.do(&command.Continue{Budget: maxTransitions})
	if n := len(a.Effects.Transitions); n == 0 || n > maxTransitions/2 {
		t.Errorf("an entry has %d transitions, each for %d webhooks", n, outbox.MaxHooks)
	}
}

// Runs are written in parts, like tasks.
func TestWriteSomeChanges_boundsRuns(t *testing.T) {
	const runs, limit = 3000, 512
	puts := 0
	r := newRig(t)
	r.m.entry = entry.New(counting{r.sink, &puts})
	for n := range runs {
		run := childRun(1, 1, "mod")
		run.ID = queue.ID{0, 0, 0, 0, 0, 4, 0x70, 0, 0x80, byte(n >> 8), byte(n)}
		r.entry(&command.Submit{Namespace: "default", Runs: []command.NewRun{run}})
	}
	r.drain()
	for part, last := 0, false; !last; part++ {
		puts = 0
		last = r.m.WriteSomeChanges(limit)
		if puts > limit+10 || part > 2*runs/limit+1 {
			t.Fatalf("part %d has %d records", part, puts)
		}
	}
	if err := checkWritten(r.m, r.sink); err != nil {
		t.Error(err)
	}
}

// A signal ends the first node that waits for it, also after a reload.
func TestSignal_endsFirstNode(t *testing.T) {
	var nodes []command.GraphNode
	for i := range 3 {
		n := step(fmt.Sprint(i))
		n.Decide = workflow.DecideBeforeTask
		nodes = append(nodes, n)
	}
	r := newFlowRig(t, command.WorkflowOptions{}, nodes...)
	r.start(1)
	views := r.m.Deciding()
	for i := range views {
		v := &views[len(views)-1-i]
		r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Suspend: &command.Suspend{Open: true, Signal: "go"}})
	}
	r.reload()
	for i := range 3 {
		if x := r.do(&command.Answer{Namespace: "default", Run: runNo(1), Signal: "go", Result: []byte("1")}).Results[0]; x.IDs[0] != runNo(1).Plus(uint32(i+1)) {
			t.Errorf("signal %d ended %s", i, x.IDs[0])
		}
	}
	r.want(1, workflow.Success)
}

// A group starts in the entry that submits it, unless earlier work is left.
func TestSubmit_startsAGroupAtOnce(t *testing.T) {
	const tasks = 100
	for name, c := range map[string]struct {
		earlier      int // tasks that are being purged
		least, limit int // tasks that start at once
	}{"alone": {0, tasks, tasks}, "beside a purge": {5 * maxTransitions, 0, tasks / 2}} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			if c.earlier > 0 {
				r.many(c.earlier)
				r.do(&command.Purge{Namespace: "default", Queue: "default"})
			}
			r.worker("w", tasks)
			n := len(r.do(&command.Submit{Namespace: "default", Runs: []command.NewRun{childRun(1, tasks, "mod")}}).Effects.Assigned)
			if n < c.least || n > c.limit {
				t.Errorf("%d of %d tasks started at once", n, tasks)
			}
		})
	}
}
