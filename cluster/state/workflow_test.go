package state

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// flowPart returns a part of a workflow's graph. It contains only tasks, and
// some need decisions by the leader.
func (g *generator) flowPart(namespace string, before uint32, limit int) command.GraphPart {
	p := g.part(namespace, before, limit)
	p.Items = nil
	p.Specs = append(p.Specs, queue.DefaultSpec(namespace, queue.Builtin, "branch"))
	for i := range p.Nodes {
		n := &p.Nodes[i]
		n.Kind, n.Size, n.Whole = workflow.Task, 0, false
		n.Decide = workflow.DecisionPoint(rapid.IntRange(0, 3).Draw(g.t, "ask"))
		n.Call.Spec = uint32(i)
		if g.pick("builtin", "no", "no", "yes") == "yes" {
			n.Call, n.Decide = command.Call{Spec: uint32(len(p.Specs) - 1)}, workflow.DecideBeforeTask
		}
		n.Setup = g.pick("setup", "no", "yes") == "yes"
		if g.pick("outlet", "no", "yes") == "yes" {
			n.Outlets = []string{g.pick("asset", "a", "b")}
		}
		switch g.pick("starts", "no", "no", "module", "workflow") {
		case "module":
			n.Starts = command.DocumentVersion{Kind: command.KindModule, Name: "mod"}
		case "workflow":
			n.Starts = command.DocumentVersion{Kind: command.KindWorkflow, Name: g.pick("workflow", "x", "y"), Version: rapid.Uint32Range(0, 1).Draw(g.t, "version")}
		}
		n.Deadline = rapid.Int64Range(0, 3e9).Draw(g.t, "late")
		n.Name = fmt.Sprint(before + uint32(i))
		if g.pick("past", "no", "no", "yes") == "yes" {
			n.Past = workflow.PastDependency(rapid.IntRange(1, 2).Draw(g.t, "how"))
		}
		switch g.pick("special", "no", "no", "no", "teardown", "final") {
		case "teardown":
			n.Rule, n.Teardown = workflow.SetupSuccess, true
		case "final":
			n.Rule, n.Ups, n.Callback = workflow.Rule(rapid.IntRange(int(workflow.RunSucceeded), int(workflow.DeadlineMissed)).Draw(g.t, "final")), nil, true
		}
	}
	return p
}

// flowCommand creates a workflow, starts or controls its runs, or clears nodes.
func (g *generator) flowCommand() command.Command {
	verb := g.pick("flow", "put", "start", "start", "start", "clear", "clear", "mark", "lane", "delete", "signal", "asset", "asset", "forget")
	ns, name := g.namespace(), g.pick("workflow", "x", "y")
	switch verb {
	case "put":
		part := g.flowPart(ns, 0, 6)
		c := &command.PutDocument{Kind: command.KindWorkflow, Namespace: ns, Name: name, Digest: g.pick("digest", "1", "2", "3", "4"), Body: []byte("{}"),
			Graph:    &part,
			Workflow: &command.WorkflowOptions{Plan: g.runID(), TTL: rapid.Int64Range(1e9, 60e9).Draw(g.t, "ttl"), Leaves: true}}
		c.Workflow.MaxTasks = uint32(rapid.IntRange(0, 2).Draw(g.t, "maxtasks"))
		c.Workflow.MaxRuns = uint32(rapid.IntRange(0, 2).Draw(g.t, "maxruns"))
		c.Workflow.ShareFiles = g.pick("share files", "no", "yes") == "yes"
		c.Workflow.FailFast = g.pick("failfast", "no", "no", "yes") == "yes"
		c.Workflow.ParamsDigest[0] = g.pick("params", "a", "a", "a", "b")[0]
		c.Workflow.PauseAfter = uint32(rapid.IntRange(0, 2).Draw(g.t, "pauseafter"))
		if g.pick("timed", "no", "yes") == "yes" {
			c.Workflow.Timeout, c.Workflow.Deadline = rapid.Int64Range(0, 9e9).Draw(g.t, "timeout"), rapid.Int64Range(0, 9e9).Draw(g.t, "deadline")
		}
		return g.withSchedule(c)
	case "start":
		c := &command.StartRun{Namespace: ns, Workflow: name, ID: g.runID(), Meta: g.data("meta", "{}", queue.MaxRunMeta),
			LogicalDate: int64(rapid.IntRange(0, 5).Draw(g.t, "logical"))}
		if g.pick("run files", "no", "yes") == "yes" {
			c.Files = []queue.File{{Name: "in", Digest: "sha256:07", Size: 7}}
		}
		if other := g.pick("backfill", "", "", "", "b", "b", command.MapQueuePrefix+"a", command.MapQueuePrefix+"b"); other != "" {
			c.Backfill, c.BackfillRuns = other, uint32(rapid.IntRange(1, 2).Draw(g.t, "laneruns"))
		}
		g.runs = append(g.runs, c.ID)
		return c
	case "forget":
		return &command.DeleteDocument{Kind: command.KindAsset, Namespace: ns, Name: g.pick("asset", "a", "b")}
	case "asset":
		return &command.RecordAssetEvent{Namespace: ns, Name: g.pick("asset", "a", "b"), Extra: g.data("extra", "1", queue.MaxInline)}
	case "lane":
		return &command.ControlWorkflowRuns{Namespace: ns, Workflow: name, Backfill: g.pick("backfill", "", "", "b"),
			Action: command.RunAction(rapid.IntRange(1, 3).Draw(g.t, "do"))}
	case "delete":
		return &command.DeleteDocument{Kind: command.KindWorkflow, Namespace: ns, Name: name, Version: uint32(rapid.IntRange(0, 3).Draw(g.t, "version"))}
	}
	return g.clearCommand(verb)
}

// withSchedule sometimes stores a workflow together with its schedule, or deletes that schedule.
func (g *generator) withSchedule(c *command.PutDocument) command.Command {
	switch g.pick("its schedule", "unknown", "unknown", "put", "none") {
	case "put":
		s := scheduleOf(c.Namespace, c.Name)
		s.Digest, s.Attributes.Next = g.pick("digest", "1", "2"), rapid.Int64Range(0, 20).Draw(g.t, "next")
		s.Attributes.Overlap = command.Overlap(rapid.IntRange(0, 4).Draw(g.t, "overlap")) // the last one is refused
		return &command.PutWorkflow{Workflow: *c, Schedule: s}
	case "none":
		return &command.PutWorkflow{Workflow: *c}
	}
	return c
}

func (g *generator) clearCommand(verb string) command.Command {
	all := g.flows()
	if len(all) == 0 {
		return &command.Continue{}
	}
	v := rapid.SampledFrom(all).Draw(g.t, "which")
	if verb == "signal" {
		return &command.Answer{Namespace: v.Namespace, Run: v.ID, Signal: g.pick("signal", "a", "b"), Result: g.data("signal", "5", queue.MaxInline)}
	}
	c := &command.ClearNodes{Namespace: v.Namespace, ID: v.ID, Ended: g.ended(v.ID)}
	for n := range v.Nodes {
		if g.pick("node", "no", "yes") == "yes" {
			c.Nodes = append(c.Nodes, n)
		}
	}
	if verb == "mark" {
		c.Mark = rapid.SampledFrom([]queue.State{queue.Success, queue.Failure, queue.Skipped}).Draw(g.t, "mark")
		for n := range v.Nodes {
			if g.pick("interrupted", "no", "yes") == "yes" {
				c.Interrupted = append(c.Interrupted, n)
			}
		}
	}
	return c
}

// nodeCommand decides about a node or answers it.
func (g *generator) nodeCommand() command.Command {
	list := slices.DeleteFunc(g.deciding(), func(v queue.View) bool { return v.Decisions == 0 })
	if len(list) == 0 {
		return &command.Continue{}
	}
	v := rapid.SampledFrom(list).Draw(g.t, "deciding")
	c := &command.Decide{ID: v.ID, Resumes: v.Decisions}
	switch g.pick("decision", "begin", "begin", "end", "skip", "choose", "hold", "hold", "stale", "answer") {
	case "begin":
		c.StartTask = &command.StartTask{}
		if g.pick("payload", "no", "yes") == "yes" {
			c.StartTask.Payload, c.StartTask.Blobs = []byte{1, 0}, []string{"sha256:05"}
		}
	case "end":
		c.Outcome, c.Blobs = queue.Outcome{OK: true, Result: []byte("9")}, []string{"sha256:06"}
	case "skip":
		c.Outcome.Error = &queue.Error{Type: queue.ErrSkipped}
	case "choose":
		c.Outcome = queue.Outcome{OK: true, Result: []byte("9")}
		for n := v.ID.Ordinal(); n < v.ID.Ordinal()+3; n++ {
			c.Outcome.Skip = append(c.Outcome.Skip, n)
		}
	case "hold":
		c.Suspend = g.hold(&v)
	case "stale":
		c.Resumes--
	case "answer":
		return &command.Answer{Namespace: v.Spec.Namespace, Run: v.Run, Task: v.ID, Result: g.data("answer", "6", queue.MaxInline), By: g.pick("by", "", "ann"),
			Request: command.RequestDigest([]byte(g.pick("request", "{}", "{}", ""))), Skip: g.pick("skip", "no", "no", "yes") == "yes"}
	}
	return c
}

func (g *generator) hold(v *queue.View) *command.Suspend {
	h := &command.Suspend{DecisionState: g.data("note", "{}", queue.MaxDecisionState)}
	if g.pick("until", "no", "yes") == "yes" {
		h.Until = 1e18 + rapid.Int64Range(0, 100e9).Draw(g.t, "until")
	}
	if g.pick("lapse", "no", "yes") == "yes" {
		h.OnTimeout = &queue.Outcome{Error: &queue.Error{Type: queue.ErrTimeout}}
	}
	h.Open = g.pick("open", "no", "yes") == "yes"
	if h.Open {
		h.Signal, h.Subject = g.pick("signal", "", "a", "b"), "Publish?"
	}
	switch g.pick("children", "no", "run", "items", "workflow", "room") {
	case "room":
		return &command.Suspend{Tasks: rapid.Uint32Range(1, 30).Draw(g.t, "tasks")}
	case "run":
		h.Runs = []command.NewRun{g.newRun(v.Spec.Namespace)}
	case "items":
		h.Runs = []command.NewRun{g.newRun(v.Spec.Namespace)}
		h.Runs[0].Kind = command.KindItems
	case "workflow":
		h.Starts = []command.StartRun{{Namespace: v.Spec.Namespace, Workflow: g.pick("workflow", "x", "y"), ID: g.runID()}}
	}
	return h
}

// flowsOf returns the runs of workflows, including ended ones, by id.
func flowsOf(m *Machine) []workflow.View {
	sink := m.sink.(memory)
	all := slices.DeleteFunc(m.Runs(), func(v workflow.View) bool { return v.Workflow == "" })
	prefix := string(keys.Prefix(keys.KindEnded))
	for k, raw := range sink {
		if strings.HasPrefix(k, prefix) {
			if v, err := DecodeRun(raw); err == nil && v.Workflow != "" {
				all = append(all, v)
			}
		}
	}
	slices.SortFunc(all, func(a, b workflow.View) int { return a.ID.Compare(b.ID) })
	return all
}

// endedOf reads an ended run as a server does before it clears some of its
// nodes.
func endedOf(s memory, m *Machine, id queue.ID) *command.EndedRun {
	raw := s[string(keys.EndedRun(id))]
	v, err := DecodeRun(raw)
	if raw == nil || err != nil {
		return nil
	}
	e := &command.EndedRun{Record: raw}
	for key := range s {
		if items, ok := strings.CutPrefix(key, string(keys.ItemsOf(id))); ok {
			e.Items = append(e.Items, s[string(keys.EndedRun(queue.ID([]byte(items))))])
		}
	}
	slices.SortFunc(e.Items, slices.Compare)
	for n := range v.Nodes {
		end := command.NodeEnd{Clears: v.Clears[n], Cause: workflow.NoNode}
		t, _, err := DecodeTask(s[string(keys.Finished(id.Plus(workflow.PlaceOf(n, end.Clears)+1)))])
		if err != nil {
			live, _ := m.Task(id.Plus(workflow.PlaceOf(n, end.Clears) + 1)) // a dead letter
			t = live
		}
		end.State, end.Cause = t.State, t.Cause.Ordinal()-1
		e.Nodes = append(e.Nodes, end)
	}
	return e
}

// flowsShown describes a machine's state of workflow runs.
func flowsShown(m *Machine, b *strings.Builder) {
	for _, r := range m.runTable.inOrder() {
		if f := r.workflow; f != nil {
			fmt.Fprintf(b, "flow %s of %s %d lane %v ticket %d began %d alarm %d at %v fault %q clears %v signals %v\n", r.id, f.doc.Name, f.doc.Version,
				f.runQueue.runQueueName, f.ticket, f.began, f.timer, f.pos >= 0, f.fault, f.clears, f.signals)
		}
	}
	for _, l := range sortedKeys(laneSet(m), compareRunQueues) {
		fmt.Fprintf(b, "lane %v limit %d active %d waiting %d doomed %d paused %v failures %d cancel %d\n", l.runQueueName, l.limit, len(l.running), l.waiting,
			l.cancelled.Len(), l.paused, l.failures, l.cancel)
		fmt.Fprintf(b, "  cancelling %+v\n", l.cancelling)
		fmt.Fprintf(b, "  of a map %v; maps: running %d waiting %d offers %d\n", l.ofMap, l.maps.running, l.maps.waiting, l.maps.offers.Len())
	}
	for _, key := range slices.SortedFunc(maps.Keys(m.runTable.pasts), runQueueName.compare) {
		for _, p := range m.runTable.pasts[key] {
			fmt.Fprintf(b, "past %v %d %s %v", key, p.logical, p.run, &p.states)
			for _, t := range p.held {
				fmt.Fprintf(b, " %s", t.id)
			}
			if p.before != nil {
				fmt.Fprintf(b, " after %s", p.before.run)
			}
			fmt.Fprintf(b, " start %d cleared %d ended %d alone %v", p.start, p.cleared, p.ended, p.alone)
			fmt.Fprintln(b)
		}
	}
	fmt.Fprintf(b, "assets %+v\n", m.Assets(""))
	fmt.Fprintf(b, "nodes %d\n", m.runTable.planNodes)
	fmt.Fprintf(b, "plans %d due %d\n", len(m.runTable.plans), len(m.runTable.due))
	for _, id := range slices.SortedFunc(maps.Keys(m.runTable.reopened), queue.ID.Compare) {
		fmt.Fprintf(b, "reopened %s ended %d until %d\n", id, m.runTable.reopened[id].ended, m.runTable.reopened[id].due)
	}
	for _, d := range m.catalog.List(command.KindWorkflow, "default", "", 100) {
		for _, d := range m.catalog.Get(keyOfDocument(d)).Versions {
			fmt.Fprintf(b, "workflow %s %d live %d\n", d.Name, d.Version, d.Live)
		}
	}
}

func laneSet(m *Machine) map[*runQueue]bool {
	set := map[*runQueue]bool{}
	for _, l := range m.runTable.queues {
		set[l] = true
	}
	return set
}

func keyOfDocument(d *command.Document) catalog.Key {
	return catalog.Key{Kind: d.Kind, Namespace: d.Namespace, Name: d.Name}
}
