package state

import (
	"bytes"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/match"
	"github.com/windrow-dev/windrow/workflow"
)

// generator creates random but plausible commands. It learns from the effects
// of earlier ones.
type generator struct {
	stagedChildren map[queue.ID]uint32 // number of parts, by parent

	t         *rapid.T
	verbs     []string
	n         uint32
	sessions  []queue.Fence
	seq       uint64
	held      []Assigned // assignments that may not have ended
	functions []Assigned // those that have ended with a record
	ids       []queue.ID
	stages    []queue.ID
	parts     map[queue.ID]uint32
	dead      func() []queue.ID
	deciding  func() []queue.View
	runs      []queue.ID
	runCount  uint32
	staged    stagedRun
	schedules func() []workflow.ScheduleView
	// unfinished lists the unfinished runs by id.
	unfinished func() []workflow.View
	hooks      func() []command.Outbox
	flows      func() []workflow.View
	ended      func(id queue.ID) *command.EndedRun
}

func (g *generator) namespace() string { return g.pick("namespace", "default", "default", "other") }

func (g *generator) id() queue.ID {
	g.n++
	return queue.ID{0, 0, 0, 0, 0, 1, 0x70, 0, 0x80}.Plus(g.n)
}

func (g *generator) pick(name string, options ...string) string {
	return rapid.SampledFrom(options).Draw(g.t, name)
}

// data returns a value that a user sends. It is usually small and sometimes as
// large as the limit allows.
func (g *generator) data(name, small string, limit int) []byte {
	if rapid.IntRange(0, 30).Draw(g.t, name+" size") == 30 {
		return bytes.Repeat([]byte("1"), limit)
	}
	return []byte(small)
}

func (g *generator) calls(namespace string, limit int) command.Calls {
	var c command.Calls
	for range rapid.IntRange(1, limit).Draw(g.t, "calls") {
		s := queue.DefaultSpec(namespace, "mod", "main")
		s.Queue = g.pick("queue", "default", "a", "b")
		s.Priority = uint8(rapid.IntRange(0, 9).Draw(g.t, "priority"))
		if g.pick("long", "no", "no", "yes") == "yes" {
			s.Timeout = match.Long
		}
		s.MaxDeliveries = uint16(rapid.IntRange(1, 2).Draw(g.t, "deliveries"))
		s.TotalTimeout = rapid.SampledFrom([]int64{0, 0, 0, 3e9}).Draw(g.t, "total timeout")
		s.VersionNamed = g.flip("named")
		s.ResultTTL = rapid.Int64Range(1e9, 20e9).Draw(g.t, "resultttl")
		s.AckEarly = g.pick("ack", "late", "late", "early") == "early"
		s.Retry = queue.Retry{Given: true, Max: 2, Backoff: 1e9, FactorMil: 2000, MaxBackoff: 60e9}
		s.Pool = g.pick("pool", "", "", "p")
		if s.Pool != "" {
			s.PoolSlots = uint32(rapid.IntRange(1, 2).Draw(g.t, "slots"))
		}
		if g.pick("rate", "no", "no", "yes") == "yes" {
			s.Rate = queue.Rate{N: 2, Per: 1e9}
		}
		call := command.Call{ID: g.id(), Spec: uint32(len(c.Specs)), Payload: []byte{1, 0}}
		if g.pick("blob", "no", "no", "yes") == "yes" {
			call.Blobs = []string{g.pick("digest", "sha256:01", "sha256:02")}
		}
		call.FairnessKey = g.pick("fair", "", "x", "y")
		if g.pick("keyed", "no", "no", "yes") == "yes" {
			call.ConcurrencyKey, call.ConcurrencyLimit = "k", uint32(rapid.IntRange(1, 2).Draw(g.t, "keylimit"))
		}
		if g.pick("later", "no", "no", "yes") == "yes" {
			call.Countdown = rapid.Int64Range(0, 5e9).Draw(g.t, "countdown")
		}
		if g.pick("expires", "no", "no", "yes") == "yes" {
			call.ExpiresIn = rapid.Int64Range(1, 5e9).Draw(g.t, "expiresin")
		}
		if g.pick("unique", "no", "no", "no", "yes") == "yes" {
			call.UniqueKey = g.pick("uniquekey", "u", "v")
		}
		if g.pick("named", "no", "no", "no", "yes") == "yes" {
			n := rapid.IntRange(0, 30).Draw(g.t, "client id")
			call.Client = &queue.ClientID{Text: fmt.Sprint("c", n), Call: [16]byte{byte(rapid.IntRange(0, 1).Draw(g.t, "call"))}, Reuse: n%3 == 0}
		}
		g.maybeThrottle(&call)
		if dead := g.dead(); len(dead) > 0 && g.pick("replay", "no", "yes") == "yes" {
			call.RetryOf = rapid.SampledFrom(dead).Draw(g.t, "dead")
		} else if len(g.ids) > 0 && g.pick("retry", "no", "no", "no", "yes") == "yes" {
			call.RetryOf = rapid.SampledFrom(g.ids).Draw(g.t, "retried") // refused if it has not ended
		}
		c.Specs = append(c.Specs, s)
		c.List = append(c.List, call)
		g.ids = append(g.ids, call.ID)
	}
	return c
}

func (g *generator) session() queue.Fence {
	if len(g.sessions) == 0 {
		return queue.Fence{}
	}
	return rapid.SampledFrom(g.sessions).Draw(g.t, "session")
}

// allVerbs lists the generator's commands. Frequent ones appear several times.
var allVerbs = []string{"submit", "submit", "submit", "complete", "complete", "complete", "complete", "open", "limit", "limit",
	"end", "hold", "worker", "handback", "decide", "revoke", "purge", "pool", "queue", "stage", "staged", "continue", "run", "run", "run", "flow", "flow",
	"flow", "flow", "node", "node", "node", "schedule", "schedule", "hook", "hook", "keep", "delete", "space", "sizes", "upload", "state", "audit", "reencrypt",
	"token", "wait", "function"}

// flowVerbs lets workflow runs make a lot of progress.
var flowVerbs = []string{"flow", "flow", "node", "node", "node", "node", "complete", "complete", "complete", "open", "limit", "continue", "revoke", "end",
	"schedule", "sizes"}

// mapVerbs cancels, pauses and resumes runs while their maps create tasks.
var mapVerbs = []string{"map", "control", "control", "control", "complete", "limit", "limit", "continue"}

func (g *generator) command() command.Command {
	switch rapid.SampledFrom(g.verbs).Draw(g.t, "verb") {
	case "wait":
		return g.waitCommand()
	case "function":
		return g.functionCommand()
	case "upload":
		return g.upload()
	case "keep":
		if len(g.held) > 0 {
			a := rapid.SampledFrom(g.held).Draw(g.t, "keeper")
			return &command.SaveTaskCheckpoint{ID: a.ID, Fence: a.Fence, Value: g.data("kept", g.pick("kept", "", "1", "2"), queue.MaxInline)}
		}
	case "audit":
		return g.auditCommand()
	case "token":
		return g.tokenCommand()
	case "reencrypt":
		return g.reencryptCommand()
	case "state":
		return g.stateCommand()
	case "delete":
		return g.deleteFinished()
	case "note":
		if len(g.ids) > 0 && g.pick("dismiss", "no", "yes") == "yes" {
			return &command.DismissFailures{Namespace: g.namespace(), IDs: g.ids[len(g.ids)-1:]}
		}
		if len(g.runs) > 0 {
			return &command.NoteRun{ID: rapid.SampledFrom(g.runs).Draw(g.t, "noted"), Namespace: "default", Note: []byte("looked at")}
		}
	case "space":
		return g.spaceCommand()
	case "sizes":
		return g.blobSizes()
	case "hook":
		return g.hookCommand()
	case "schedule":
		return g.scheduleCommand()
	case "flow":
		return g.flowCommand()
	case "node":
		return g.nodeCommand()
	case "run":
		return g.runCommand()
	case "map":
		return g.mapCommand()
	case "control":
		return g.controlCommand()
	case "submit":
		return g.submitCommand()
	case "complete", "handback":
		return g.report()
	case "open":
		c := &command.OpenSession{Worker: g.pick("worker", "w1", "w2", "w3")}
		if q := g.pick("queues", "", "a", "b"); q != "" {
			c.Queues = []string{q, "default"}
		}
		return c
	case "limit":
		g.seq++
		return &command.SetLimit{Session: g.session(), Seq: g.seq, Running: uint32(rapid.IntRange(0, 4).Draw(g.t, "running")),
			Prefetch: uint32(rapid.IntRange(0, 3).Draw(g.t, "prefetch"))}
	case "end":
		return g.endCommand()
	case "worker":
		return &command.PutDocument{Kind: command.KindWorker, Name: g.pick("worker", "w1", "w2"),
			Attributes: command.Attributes{Paused: g.pick("paused", "no", "no", "yes") == "yes", Concurrency: uint32(rapid.IntRange(0, 2).Draw(g.t, "cap"))}}
	case "hold":
		return &command.MarkSessionSilent{Session: g.session(), Silent: g.pick("hold", "no", "yes") == "yes"}
	case "revoke":
		return g.revokeCommand()
	case "purge":
		return &command.Purge{Namespace: g.namespace(), Queue: g.pick("queue", "default", "a", "b")}
	case "decide":
		if ids := g.deciding(); len(ids) > 0 {
			v := rapid.SampledFrom(ids).Draw(g.t, "deciding")
			return &command.Decide{ID: v.ID, Resumes: v.Resumes, Outcome: queue.Outcome{OK: true, Result: []byte("8")}}
		}
	case "pool":
		return &command.PutDocument{Kind: command.KindPool, Namespace: g.namespace(), Name: "p",
			Attributes: command.Attributes{PoolSlots: uint32(rapid.IntRange(2, 4).Draw(g.t, "slots"))}}
	case "queue":
		return g.queueCommand()
	case "stage":
		return g.stageCommand()
	case "staged":
		if n := len(g.stages); n > 0 {
			return &command.SubmitStaged{Namespace: "default", Stage: g.stages[n-1], Parts: g.parts[g.stages[n-1]]}
		}
	}
	return g.nothing()
}

// nothing lets the machine continue its own work.
func (g *generator) nothing() command.Command {
	return &command.Continue{Budget: uint32(rapid.IntRange(0, 5).Draw(g.t, "budget"))}
}

// deleteFinished deletes recent tasks and a run. Unfinished ones are refused.
func (g *generator) deleteFinished() command.Command {
	c := &command.DeleteFinished{Namespace: g.namespace()}
	for _, id := range g.ids[max(len(g.ids)-20, 0):] {
		c.Tasks = append(c.Tasks, command.FinishedTask{ID: id, Attempts: 3})
	}
	if len(g.runs) > 0 {
		if id := rapid.SampledFrom(g.runs).Draw(g.t, "ended run"); g.ended(id) != nil {
			c.Runs = []command.FinishedRun{{ID: id, Tasks: 30, Workflow: true}}
		}
	}
	return c
}

// submitCommand submits up to four calls.
func (g *generator) submitCommand() command.Command {
	ns := g.namespace()
	c := &command.Submit{Namespace: ns, Calls: g.calls(ns, 4)}
	if g.pick("idem", "no", "yes") == "yes" {
		c.Idem = &command.Idempotency{Route: "r", Key: g.pick("key", "1", "2", "3"), Brief: g.pick("brief", "no", "yes") == "yes"}
	}
	return c
}

// revokeCommand revokes one or two tasks.
func (g *generator) revokeCommand() command.Command {
	if len(g.ids) > 1 && g.pick("many", "no", "no", "yes") == "yes" {
		return &command.RevokeMany{Namespace: g.namespace(), IDs: g.ids[len(g.ids)-2:], Terminate: g.pick("terminate", "no", "yes") == "yes"}
	}
	if len(g.ids) > 0 {
		return &command.Revoke{Namespace: g.namespace(), ID: rapid.SampledFrom(g.ids).Draw(g.t, "id"), Terminate: g.pick("terminate", "no", "yes") == "yes"}
	}
	return g.nothing()
}

// queueCommand changes the settings of a queue.
func (g *generator) queueCommand() command.Command {
	d := &command.PutDocument{Kind: command.KindQueue, Namespace: g.namespace(), Name: g.pick("queue", "default", "a", "b")}
	d.Attributes.Paused = g.pick("paused", "no", "no", "yes") == "yes"
	d.Attributes.DeadTTL = rapid.Int64Range(0, 20e9).Draw(g.t, "deadttl")
	if g.pick("rate", "no", "yes") == "yes" {
		d.Attributes.RateN, d.Attributes.RatePer = 3, 1e9
	}
	return d
}

// stageCommand sends a part of a large batch.
func (g *generator) stageCommand() command.Command {
	id := g.id()
	if len(g.stages) > 0 && g.pick("new", "no", "yes") == "no" {
		id = g.stages[len(g.stages)-1]
	} else {
		g.stages = append(g.stages, id)
	}
	c := &command.Stage{Namespace: "default", Stage: id, Part: g.parts[id], Calls: g.calls("default", 6)}
	if c.Part == 0 && g.pick("idem", "no", "yes") == "yes" {
		c.Idem = &command.Idempotency{Route: "r", Key: g.pick("key", "1", "2", "3")}
	}
	g.parts[id]++
	return c
}

// endCommand ends a session. Some of its attempts have begun.
func (g *generator) endCommand() command.Command {
	c := &command.EndSession{Session: g.session(), Reason: g.pick("reason", "", "", command.ReasonLeft)}
	for _, h := range g.held {
		if h.Session == c.Session && g.pick("begun", "no", "yes") == "yes" {
			c.Begun = append(c.Begun, h.Fence)
		}
	}
	return c
}

// report reports the results of up to three assignments, which may be outdated.
func (g *generator) report() command.Command {
	if len(g.held) == 0 {
		return &command.Continue{}
	}
	n := min(rapid.IntRange(1, 3).Draw(g.t, "reports"), len(g.held))
	out := g.held[:n]
	g.held = slices.Clone(g.held[n:])
	if g.pick("back", "no", "no", "no", "yes") == "yes" {
		c := &command.HandBack{Session: out[0].Session}
		if g.pick("move", "no", "yes") == "yes" {
			c.To = slices.Clone(g.sessions)
		}
		for _, a := range out {
			c.Items = append(c.Items, queue.AssignmentRef{ID: a.ID, Fence: a.Fence})
		}
		return c
	}
	c := &command.Complete{Session: out[0].Session}
	for _, a := range out {
		o := queue.Outcome{OK: true, Result: g.data("result", "7", queue.MaxInline), Started: 3, Finished: 4, Layer: g.pick("files", "", "sha256:07", "sha256:08")}
		if g.pick("ok", "yes", "yes", "no") == "no" {
			o = queue.Outcome{Error: &queue.Error{Type: queue.ErrTrap, Message: string(g.data("error", "boom", queue.MaxError))}, Started: 3, Finished: 4,
				Log: g.data("log", "x", queue.LogTail), LogLen: 1, Progress: g.data("progress", `{"done":1}`, queue.MaxProgress)}
			if loss := g.pick("evicted", "no", "no", "no", "yes", "without side effects"); loss != "no" {
				o.Error.Loss, o.Error.NoSideEffects = queue.LossMemory, loss != "yes"
			}
		}
		switch g.pick("artifacts", "none", "none", "outputs", "stdout") {
		case "outputs":
			o.Artifacts = queue.Artifacts{Stdout: queue.StdoutJSON, ExitCode: 10, Files: []queue.File{{Name: "out", Digest: "sha256:07", Size: 7}}}
		case "stdout":
			o.Artifacts = queue.Artifacts{Stdout: queue.StdoutOwn, StdoutData: []byte("half"), StdoutBlob: "sha256:08", Aborted: true}
		}
		r := command.TaskResult{ID: a.ID, Fence: a.Fence, Outcome: o, Blobs: o.Artifacts.Blobs()}
		if g.pick("logged", "no", "no", "yes") == "yes" {
			r.Blobs = []string{g.pick("log digest", "sha256:07", "sha256:08")}
		}
		if o.OK && g.pick("result state", "no", "no", "yes") == "yes" {
			r.Outcome.State = g.stateChanges()
		}
		if o.OK && g.pick("defer", "no", "no", "yes") == "yes" {
			g.deferral(a, &r)
		}
		c.Results = append(c.Results, r)
	}
	return c
}

func (g *generator) saw(a Applied) {
	g.held = append(g.held, a.Effects.Assigned...)
	g.sessions = append(g.sessions, a.Effects.Opened...)
}

// firstEntry returns the first entry of every machine.
func firstEntry(version uint32) []byte {
	return entryOf(1e18,
		&command.SetVersion{Version: version},
		&command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "mod", Digest: "sha256:00",
			Attributes: command.Attributes{Tasks: []string{"main"}}},
		&command.PutDocument{Kind: command.KindModule, Namespace: "other", Name: "mod", Digest: "sha256:00", Attributes: command.Attributes{Tasks: []string{"main"}}},
		&command.PutDocument{Kind: command.KindPool, Namespace: "default", Name: "p", Attributes: command.Attributes{PoolSlots: 2}},
		&command.PutDocument{Kind: command.KindPool, Namespace: "other", Name: "p", Attributes: command.Attributes{PoolSlots: 2}},
		&command.OpenSession{Worker: "w1"})
}

func entryOf(now int64, cmds ...command.Command) []byte {
	var encoded [][]byte
	for _, c := range cmds {
		encoded = append(encoded, command.Encode(c))
	}
	return command.EncodeBatch(now, encoded...)
}

// TestReplayAndReload applies a random log to two machines. One is kept, and
// the other is stored and loaded at random points. Their results, effects and
// stored bytes must be equal at each step. Some logs raise the version.
func TestReplayAndReload(t *testing.T) {
	t.Run("all", func(t *testing.T) { replayAndReload(t, allVerbs) })
	t.Run("workflows", func(t *testing.T) { replayAndReload(t, flowVerbs) })
	t.Run("functions", func(t *testing.T) { replayAndReload(t, functionVerbs) })
	t.Run("maps", func(t *testing.T) { replayAndReload(t, mapVerbs) })
}

func replayAndReload(t *testing.T, verbs []string) {
	rapid.Check(t, func(rt *rapid.T) {
		small := defaultLimits()
		small.runBudget, small.idleVisits, small.blobsPerHold, small.freeResumes, small.version = 3, 2, 1, 1, Version+1
		small.entryBudget = rapid.SampledFrom([]int{1, 4, 10, maxTransitions}).Draw(rt, "budget")
		sinkA, sinkB := memory{}, memory{}
		a, b := New(sinkA), New(sinkB)
		a.max, b.max = small, small
		g := &generator{t: rt, verbs: verbs, parts: map[queue.ID]uint32{}, dead: func() []queue.ID { return deadOf(a) },
			deciding: func() []queue.View { return a.Deciding() }, schedules: func() []workflow.ScheduleView { return a.Schedules("") },
			unfinished: func() []workflow.View { return a.Runs() }, hooks: func() []command.Outbox { return outboxes(a) },
			flows: func() []workflow.View { return flowsOf(a) }, ended: func(id queue.ID) *command.EndedRun { return endedOf(sinkA, a, id) }}
		now := int64(1e18)
		seen := newEndLog()
		check := func(index uint64, entry []byte) {
			x, y := a.Apply(index, bytes.Clone(entry)), b.Apply(index, bytes.Clone(entry))
			if !reflect.DeepEqual(x, y) {
				rt.Fatalf("entry %d differs:\n%s\nafter a reload:\n%s", index, show(x), show(y))
			}
			if ma, mb := memoryOf(a), memoryOf(b); ma != mb {
				rt.Fatalf("after entry %d memory differs: %s", index, firstDifference(ma, mb))
			}
			for _, err := range []error{checkWritten(a, sinkA), checkWritten(b, sinkB)} {
				if err != nil {
					rt.Fatalf("entry %d: %v", index, err)
				}
			}
			g.saw(x)
			seen.check(rt, a, x)
			checkOutboxes(rt, a, sinkA)
			sinkA.sweep(a.Now())
			sinkB.sweep(b.Now())
		}
		entries, upgrade := rapid.IntRange(1, 60).Draw(rt, "entries"), -1
		if rapid.IntRange(0, 3).Draw(rt, "old") == 3 {
			upgrade = rapid.IntRange(0, entries-1).Draw(rt, "upgrade")
		}
		check(1, firstEntry(OldestVersion))
		for i := range entries {
			now += rapid.Int64Range(0, 2e9).Draw(rt, "time")
			if rapid.IntRange(0, 9).Draw(rt, "pause") == 0 {
				now += idleTTL
			}
			var cmds []command.Command
			for range rapid.IntRange(1, 3).Draw(rt, "commands") {
				if c := g.command(); command.Since(c) <= a.version {
					cmds = append(cmds, c)
				}
			}
			if i == upgrade {
				cmds = append(cmds, &command.SetVersion{Version: min(a.version+1, small.version)})
			}
			check(uint64(i+2), entryOf(now, cmds...))
			switch rapid.IntRange(0, 3).Draw(rt, "write") {
			case 0:
				a.WriteChanges()
			case 1, 2:
				a.WriteSomeChanges(1)
			}
			if rapid.IntRange(0, 4).Draw(rt, "reload") == 0 {
				b.WriteChanges()
				b = New(sinkB)
				b.max = small
				if err := b.Load(scanOf(sinkB)); err != nil {
					rt.Fatal(err)
				}
			}
		}
		a.WriteChanges()
		b.WriteChanges()
		if !maps.EqualFunc(sinkA, sinkB, bytes.Equal) {
			rt.Fatalf("stored bytes differ: %s", difference(sinkA, sinkB))
		}
	})
}

// deadOf returns the dead letters in an order that does not depend on maps.
func deadOf(m *Machine) []queue.ID {
	var ids []queue.ID
	for id := range m.taskTable.dead {
		ids = append(ids, id)
	}
	slices.SortFunc(ids, queue.ID.Compare)
	return ids
}

func show(a Applied) string {
	s := fmt.Sprintf("results %+v\nmoves %+v\nkills %+v\n", a.Results, a.Effects.Transitions, a.Effects.Kills)
	for _, x := range a.Effects.Assigned {
		s += fmt.Sprintf("assigned %s %s to %s\n", x.ID, x.Fence, x.Session)
	}
	return s
}

func difference(a, b memory) string {
	for k, v := range a {
		if w, ok := b[k]; !ok || !bytes.Equal(v, w) {
			if len(k) > 0 && (k[0] == keys.KindLive || k[0] == keys.KindFinished) {
				x, _ := codec.Decode[taskRecord](v)
				y, _ := codec.Decode[taskRecord](w)
				return fmt.Sprintf("task:\n%+v\n%+v", x, y)
			}
			return fmt.Sprintf("key %q: %q against %q (there: %v)", k, v, w, ok)
		}
	}
	for k := range b {
		if _, ok := a[k]; !ok {
			return fmt.Sprintf("key %q is only in the second", k)
		}
	}
	return ""
}

// endLog checks two guarantees from outside: a task ends only once, and no
// session exceeds its credit.
type endLog struct{ ended map[queue.ID]bool }

func newEndLog() *endLog { return &endLog{ended: map[queue.ID]bool{}} }

func (l *endLog) check(t *rapid.T, m *Machine, a Applied) {
	for _, mv := range a.Effects.Transitions {
		if mv.Run && (mv.To == queue.Started || mv.To == queue.Pending) { // it may have been reopened
			delete(l.ended, mv.ID)
		}
		if l.ended[mv.ID] && mv.Schedule == 0 {
			t.Fatalf("task %s moved to %s after its end", mv.ID, mv.To)
		}
		if mv.To.Final() {
			l.ended[mv.ID] = true
		}
	}
	for _, x := range a.Effects.Assigned {
		s := m.sessions.byID[x.Session]
		if s != nil && s.Outstanding > s.Running+s.Prefetch && s.Running+s.Prefetch > 0 && s.seq == 0 {
			t.Fatalf("session %s holds %d of %d", x.Session, s.Outstanding, s.Running+s.Prefetch)
		}
	}
	for _, q := range m.taskTable.queues {
		sum := 0
		for x := q.head; x != nil; x = x.next {
			if x.flags&flagStaged == 0 {
				sum++
			}
		}
		if q.pending < 0 || q.scheduled < 0 || q.running < 0 || q.dead < 0 || q.pending+q.scheduled+q.running+q.dead != sum {
			t.Fatalf("queue %s counts %d pending, %d scheduled, %d running, %d dead of %d", q.name, q.pending, q.scheduled, q.running, q.dead, sum)
		}
	}
	pool, keys := map[string]uint32{}, map[string]uint32{}
	for _, x := range m.taskTable.byID {
		if x.assignment == nil {
			continue
		}
		if x.spec.Pool != "" {
			pool[x.spec.Namespace] += x.spec.PoolSlots
		}
		if x.extra != nil && x.extra.key != "" {
			keys[x.spec.Namespace]++
		}
	}
	for _, ns := range []string{"default", "other"} {
		if pool[ns] > 4 || keys[ns] > 2 {
			t.Fatalf("%d slots of pool and %d of a key in use", pool[ns], keys[ns])
		}
	}
}

func firstDifference(a, b string) string {
	x, y := strings.Split(a, "\n"), strings.Split(b, "\n")
	for i := range min(len(x), len(y)) {
		if x[i] != y[i] {
			return strings.Join(x[max(i-3, 0):i], "\n") + "\n- " + x[i] + "\n+ " + y[i]
		}
	}
	return fmt.Sprintf("%d lines against %d", len(x), len(y))
}
