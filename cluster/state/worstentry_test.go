package state

import (
	"fmt"
	"reflect"
	"strconv"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// load applies commands to a machine and measures the longest entry. Other tasks have to wait
// for it.
type load struct {
	b       *testing.B
	m       *Machine
	index   uint64
	now     int64
	longest time.Duration
}

func (l *load) do(c command.Command) Applied {
	l.b.Helper()
	l.index++
	start := time.Now()
	a := l.m.Apply(l.index, entryOf(l.now, c))
	l.longest = max(l.longest, time.Since(start))
	if a.Results[0].Code != command.OK {
		l.b.Fatalf("%T refused: %+v", c, a.Results[0])
	}
	return a
}

// drain applies entries until nothing is left to do.
func (l *load) drain() {
	for due, ok := l.m.Due(); ok && due == 0; due, ok = l.m.Due() {
		l.do(&command.Continue{Budget: maxTransitions})
	}
}

// begin ends the preparation.
func (l *load) begin() {
	l.drain()
	l.m.WriteChanges()
	l.longest = 0
}

func (l *load) submit(first, n int, change func(i int, s *queue.Spec, c *command.Call)) {
	for from := first; from < first+n; from += command.MaxSubmit {
		c := command.Calls{}
		for i := from; i < min(from+command.MaxSubmit, first+n); i++ {
			s, call := queue.DefaultSpec("default", "mod", "main"), command.Call{ID: manyID(i), Spec: uint32(i - from), Payload: []byte{1, 0}}
			change(i, &s, &call)
			c.Specs, c.List = append(c.Specs, s), append(c.List, call)
		}
		l.do(&command.Submit{Namespace: "default", Calls: c})
	}
}

// workflow stores the largest possible workflow.
func (l *load) workflow(change func(i int, n *command.GraphNode, s *queue.Spec)) {
	const nodes, atOnce = 20_000, 1000
	plan, parts := queue.ID{0, 0, 0, 0, 0, 9, 0x70, 0, 0x80}, uint32(0)
	for ; parts < nodes/atOnce; parts++ {
		p := command.GraphPart{}
		for i := range atOnce {
			at := int(parts)*atOnce + i
			n, s := step(strconv.Itoa(at)), queue.DefaultSpec("default", "mod", "main")
			change(at, &n, &s)
			if len(p.Specs) == 0 || !reflect.DeepEqual(p.Specs[len(p.Specs)-1], s) {
				p.Specs = append(p.Specs, s)
			}
			n.Call.Spec = uint32(len(p.Specs) - 1)
			p.Nodes = append(p.Nodes, n)
		}
		l.do(&command.Stage{Namespace: "default", Stage: id(99), Part: parts, Runs: []command.NewRun{{ID: plan, Kind: command.KindWorkflow, Part: p}}})
	}
	l.do(&command.PutDocument{Kind: command.KindWorkflow, Namespace: "default", Name: "etl", Digest: "1", Body: []byte("{}"), Stage: id(99), Parts: parts,
		Workflow: &command.WorkflowOptions{Plan: plan, TTL: 3600e9}})
}

func (l *load) start(n byte) {
	l.do(&command.StartRun{Namespace: "default", Workflow: "etl", ID: runNo(n), LogicalDate: int64(n), Meta: []byte("{}")})
}

// BenchmarkWorstEntry reports the longest Apply for requests of one user that are large or
// unusual.
func BenchmarkWorstEntry(b *testing.B) {
	for name, run := range map[string]func(l *load){
		"fairness keys":          fairnessKeys,
		"pool slots":             poolSlots,
		"depends on past":        dependsOnPast,
		"late nodes":             lateNodes,
		"options of all nodes":   nodeOptions,
		"clear all nodes":        clearAllNodes,
		"branch skips all nodes": skipAllNodes,
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				l := &load{b: b, m: New(nowhere{}), index: 1, now: 1e18}
				l.m.Apply(1, firstEntry(Version))
				run(l)
				l.drain()
				b.ReportMetric(float64(l.longest.Microseconds())/1000, "ms-longest-apply")
			}
		})
	}
}

// fairnessKeys submits tasks with a fairness key each, and revokes them.
func fairnessKeys(l *load) {
	l.begin()
	l.submit(0, 100_000, func(i int, _ *queue.Spec, c *command.Call) { c.FairnessKey = strconv.Itoa(i) })
	l.do(&command.Purge{Namespace: "default", Queue: "default"})
}

// poolSlots submits tasks that wait for a pool, and each needs another number of slots.
func poolSlots(l *load) {
	const slots = 1 << 20
	s := l.do(&command.OpenSession{Worker: "w"}).Effects.Opened[0]
	l.do(&command.SetLimit{Session: s, Seq: 1, Running: slots})
	l.do(&command.PutDocument{Kind: command.KindPool, Namespace: "default", Name: "large", Attributes: command.Attributes{PoolSlots: slots}})
	l.submit(0, 1, func(_ int, s *queue.Spec, _ *command.Call) { s.Pool, s.PoolSlots = "large", slots })
	l.begin()
	l.submit(1, 20_000, func(i int, s *queue.Spec, _ *command.Call) { s.Pool, s.PoolSlots = "large", uint32(i) })
}

// dependsOnPast cancels a run while all nodes of the next one wait for it.
func dependsOnPast(l *load) {
	l.workflow(func(_ int, n *command.GraphNode, _ *queue.Spec) { n.Past = workflow.PastSame })
	l.start(1)
	l.start(2)
	l.begin()
	l.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionCancel})
}

// lateNodes lets all nodes miss their deadline at the same time, and all webhooks receive that.
func lateNodes(l *load) {
	for i := range outbox.MaxHooks {
		l.do(&command.PutDocument{Kind: command.KindWebhook, Namespace: "default", Name: fmt.Sprint(i), Body: []byte("{}"),
			Attributes: command.Attributes{Hook: command.HookFilter{Events: []string{"task."}}}})
	}
	l.workflow(func(_ int, n *command.GraphNode, _ *queue.Spec) { n.Deadline = 10e9 })
	l.start(1)
	l.begin()
	l.now += 11e9
	l.do(&command.Continue{})
}

// nodeOptions starts a run whose nodes all have other options.
func nodeOptions(l *load) {
	l.workflow(func(i int, _ *command.GraphNode, s *queue.Spec) { s.Timeout = int64(1e9 + i) })
	l.begin()
	l.start(1)
}

func clearAllNodes(l *load) {
	l.workflow(func(int, *command.GraphNode, *queue.Spec) {})
	l.start(1)
	l.begin()
	c := &command.ClearNodes{Namespace: "default", ID: runNo(1)}
	for n := range l.m.Runs()[0].Nodes {
		c.Nodes = append(c.Nodes, n)
	}
	l.do(c)
}

func skipAllNodes(l *load) {
	l.workflow(func(i int, n *command.GraphNode, _ *queue.Spec) {
		n.Decide = workflow.DecideBeforeTask
		if i > 0 {
			n.Decide, n.Ups = 0, []uint32{0}
		}
	})
	l.start(1)
	l.begin()
	v, o := l.m.Deciding()[0], queue.Outcome{OK: true}
	for n := range l.m.Runs()[0].Nodes - 1 {
		o.Skip = append(o.Skip, n+1)
	}
	l.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Outcome: o})
}
