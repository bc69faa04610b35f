package state

import (
	"fmt"
	"runtime"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
)

// functionVerbs lets functions take many steps.
var functionVerbs = []string{"submit", "run", "wait", "wait", "wait", "wait", "function", "function", "complete", "limit", "limit", "open", "end",
	"control", "purge", "sizes", "flow", "node", "space"}

func (g *generator) record() *queue.OpaqueRecord {
	return &queue.OpaqueRecord{Data: g.data("record", "r", queue.MaxInlineRecord), Blob: g.pick("record blob", "", "sha256:01"), Code: []string{"sha256:02"},
		Commits: rapid.Uint32Range(0, 2).Draw(g.t, "commits")}
}

func (g *generator) flip(name string) bool { return rapid.Bool().Draw(g.t, name) }

// waitCommand ends an attempt with a record.
func (g *generator) waitCommand() command.Command {
	if len(g.held) == 0 {
		return g.submitCommand()
	}
	a := g.held[0]
	g.held, g.functions = g.held[1:], append(g.functions, a)
	r := command.TaskResult{ID: a.ID, Fence: a.Fence, Outcome: queue.Outcome{OK: true, Record: g.record()}}
	g.deferral(a, &r)
	if r.Outcome.Defer == nil {
		r.Outcome.OK, r.Outcome.Error = false, &queue.Error{Type: g.pick("type", queue.ErrTrap, queue.ErrCancelled, queue.ErrCrashed, queue.ErrOutage),
			Restart: g.flip("restart")}
	} else if d := r.Outcome.Defer; g.flip("more") {
		d.Any, d.Cancelled, d.Signals = g.flip("any"), g.flip("cancelled"), []string{"a"}
		d.Wait = append(d.Wait, g.runs[max(0, len(g.runs)-2):]...)
		if len(d.Wait) > 0 && g.flip("controls") {
			d.CancelRun, d.Send = d.Wait[0], &queue.Signal{To: d.Wait[len(d.Wait)-1], Name: "a", Value: []byte("1")}
		}
	}
	r.Outcome.Interruption = g.pick("interruption", "", "", "", "", queue.ErrRevoked, queue.ErrTimeout)
	switch g.pick("more children", "no", "no", "staged", "staged", "refused", "workflow") {
	case "staged":
		r.StagedParts = g.stagedChildren[a.ID]
	case "refused":
		r.ChildError = &queue.Error{Type: "invalid_canvas"}
	case "workflow":
		r.Workflows = []command.StartRun{{Namespace: a.Spec.Namespace, Workflow: g.pick("workflow", "x", "y"), ID: g.runID()}}
	}
	return &command.Complete{Results: []command.TaskResult{r}}
}

// functionCommand concerns a task that probably has a record.
func (g *generator) functionCommand() command.Command {
	all := slices.Concat(g.functions[max(0, len(g.functions)-3):], g.held)
	if len(all) == 0 {
		return g.nothing()
	}
	a := rapid.SampledFrom(all).Draw(g.t, "function")
	switch namespace := a.Spec.Namespace; g.pick("what", "signal", "signal", "save", "retry", "revoke", "revoke", "start", "stage", "version") {
	case "stage":
		if len(g.held) > 0 {
			a = g.held[0]
		}
		part := g.stagedChildren[a.ID]
		g.stagedChildren = map[queue.ID]uint32{a.ID: part + 1}
		runs := []command.NewRun{g.newRun(a.Spec.Namespace), g.newRun(a.Spec.Namespace)}
		return &command.Stage{Namespace: a.Spec.Namespace, Stage: a.ID, Part: part, Runs: runs, Children: true}
	case "version":
		return &command.Decide{ID: a.ID, Resumes: a.Attempt - a.Retries, Version: rapid.Uint32Range(1, 3).Draw(g.t, "version")}
	case "signal":
		a.ID = a.ID.Plus(rapid.Uint32Range(0, 1).Draw(g.t, "next task"))
		return &command.SignalTask{Namespace: namespace, ID: a.ID, Name: g.pick("signal", "a", "b"), Value: []byte("1")}
	case "save":
		return &command.SaveRecord{ID: a.ID, Fence: a.Fence, Record: *g.record()}
	case "retry":
		call := command.Call{ID: g.runID().Plus(1), RetryOf: a.ID, Resume: g.flip("resume")}
		return &command.Submit{Namespace: namespace, Calls: command.Calls{Specs: []queue.Spec{*a.Spec}, List: []command.Call{call}}}
	case "start":
		return &command.Submit{Namespace: namespace, Runs: []command.NewRun{g.newRun(namespace)}, Holder: a.ID}
	default:
		return &command.Revoke{Namespace: namespace, ID: a.ID}
	}
}

// function tells the story of a function.
func (w *goldenWriter) function() {
	s := w.do(&command.OpenSession{Worker: "functions", Namespaces: []string{storySpace}}).Results[0].Session
	w.do(&command.SetLimit{Session: s, Seq: 1, Running: 1})
	id, a := w.submit()
	record := queue.OpaqueRecord{Data: []byte("r"), Blob: "sha256:0b", Base: "sha256:0d", Commits: 1, Code: []string{"sha256:0c"}}
	end := func(o queue.Outcome) {
		o.Record = &record
		w.do(&command.Complete{Session: s, Results: []command.TaskResult{{ID: id, Fence: a.Effects.Assigned[0].Fence, Outcome: o}}})
	}
	w.do(&command.SaveRecord{ID: id, Fence: a.Effects.Assigned[0].Fence, Record: record}, &command.Submit{Namespace: storySpace, Holder: id})
	wait := queue.Outcome{OK: true, Defer: &queue.Deferral{Any: true, Cancelled: true, Restartable: true, Signals: []string{"go"}}}
	wait.Defer.CancelRun, wait.Defer.Send = w.id(), &queue.Signal{To: id, Name: "unread", Value: []byte("1")}
	end(wait)
	a = w.do(&command.SignalTask{Namespace: storySpace, ID: id, Name: "go", Value: []byte("1"), Idem: w.idem("signal")})
	end(wait)
	a = w.do(&command.SignalTask{Namespace: storySpace, ID: id, Name: "go", Value: []byte("2")})
	end(queue.Outcome{Error: &queue.Error{Type: queue.ErrTrap, Restart: true}})
	late := command.TaskResult{ID: id, StagedParts: 1, Workflows: []command.StartRun{{}}, ChildError: &queue.Error{Type: "invalid_canvas"}}
	late.Outcome = queue.Outcome{OK: true, Interruption: queue.ErrRevoked, ChildrenBlob: "sha256:0d"}
	w.attempt(&command.Complete{Results: []command.TaskResult{late}}, &command.Decide{ID: id, Version: 1},
		&command.Stage{Namespace: storySpace, Stage: id, Children: true})
	run := w.id()
	w.do(&command.PutDocument{Kind: command.KindWorkflow, Namespace: storySpace, Name: "durable", Digest: "1", Body: []byte("{}"),
		Workflow: &command.WorkflowOptions{Plan: w.id(), TTL: 1e12},
		Graph:    &command.GraphPart{Specs: []queue.Spec{queue.DefaultSpec(storySpace, "mod", "main")}, Nodes: []command.GraphNode{step("a")}}})
	id, a = run.Plus(1), w.do(&command.StartRun{Namespace: storySpace, Workflow: "durable", ID: run})
	w.do(&command.SaveRecord{ID: id, Fence: a.Effects.Assigned[0].Fence, Record: record, Idem: &command.Idempotency{Route: "record", Key: "story"}})
	end(queue.Outcome{Error: &queue.Error{Type: queue.ErrTrap}})
	a = w.do(&command.ClearNodes{Namespace: storySpace, ID: run, Nodes: []uint32{0}, Ended: endedOf(w.sink, w.m, run), Resume: id})
	id = a.Effects.Assigned[0].ID
	end(queue.Outcome{Error: &queue.Error{Type: queue.ErrTrap}})
	retry := command.Call{ID: w.id(), RetryOf: id, Resume: true}
	calls := command.Calls{Specs: []queue.Spec{*a.Effects.Assigned[0].Spec}, List: []command.Call{retry}}
	id, a = retry.ID, w.do(&command.Submit{Namespace: storySpace, Calls: calls})
	end(queue.Outcome{OK: true})
	stage := w.id()
	w.do(&command.Stage{Namespace: storySpace, Stage: stage}, &command.SubmitStaged{Namespace: storySpace, Stage: stage, Parts: 1, Holder: id})
	w.attempt(&command.SaveRecord{ID: id}, &command.SignalTask{ID: id}, &command.EndSession{Session: s})
}

// functionRig has a function that is running its first attempt.
type functionRig struct {
	*rig
	session queue.Fence
	id      queue.ID
}

func newFunctionRig(t *testing.T) *functionRig {
	r := &functionRig{rig: newRig(t), id: id(1)}
	r.session = r.worker("w", 10)
	r.submit(1, func(s *queue.Spec, c *command.Call) {
		s.Retry, s.MaxDeliveries, c.ExpiresIn = queue.Retry{Given: true, Max: 5}, 2, 1e9
	})
	return r
}

// finish ends the running attempt of a task, and reloads the machine.
func (r *functionRig) finish(id queue.ID, o queue.Outcome, runs ...command.NewRun) {
	r.t.Helper()
	v, _ := r.m.Task(id)
	if a := r.do(&command.Complete{Results: []command.TaskResult{{ID: id, Fence: v.Fence, Outcome: o, Runs: runs}}}); len(a.Results[0].Refused) > 0 {
		r.t.Fatalf("task %s is not running: %+v", id, v)
	}
	r.reload()
}

// waits starts children whose results expire at once, and waits for them.
func (r *functionRig) waits(d queue.Deferral, children ...byte) {
	r.t.Helper()
	var runs []command.NewRun
	for i, n := range children {
		runs, d.Wait = append(runs, childRun(n, 1, "mod")), append(d.Wait, childID(n))
		runs[i].TTL = 1
	}
	r.finish(r.id, queue.Outcome{OK: true, Defer: &d, Record: &queue.OpaqueRecord{Data: []byte("record"), Code: []string{"code"}}}, runs...)
}

func (r *functionRig) fails(e queue.Error) {
	r.t.Helper()
	e.After = 60e9
	r.finish(r.id, queue.Outcome{Error: &e, Record: &queue.OpaqueRecord{Blob: "failed"}})
}

func (r *functionRig) after(d int64) {
	r.now += d
	r.do(&command.Continue{})
}

func (r *functionRig) signal(name, value string) command.Code {
	return r.entry(&command.SignalTask{Namespace: "default", ID: r.id, Name: name, Value: []byte(value)}).Results[0].Code
}

func (r *functionRig) revoke() { r.do(&command.Revoke{Namespace: "default", ID: r.id}) }

func (r *functionRig) loseWorker() {
	v, _ := r.m.Task(r.id)
	r.do(&command.EndSession{Session: r.session, Begun: []queue.Fence{v.Fence}})
	r.session = r.worker("w", 10)
}

// want checks the state of the function, or how it continues if it is running.
func (r *functionRig) want(want string) {
	r.t.Helper()
	got := r.stateOf(r.id).String()
	switch c := r.m.Continuation(r.id); {
	case r.stateOf(r.id) != queue.Received:
	case !c.Recorded && !c.Deferred:
		got = "first line"
	case c.Cancelled && c.Signal == "":
		got = "cancelled"
	case c.Signal != "":
		got = c.Signal + "=" + string(r.sink[string(c.SignalKey)])
	default:
		got = fmt.Sprintf("%d of %d", len(c.Runs)-len(c.Open), len(c.Runs))
	}
	if got != want {
		r.t.Fatalf("got %q, want %q", got, want)
	}
}

// wantNothingLeft checks that all of the function expires.
func (r *functionRig) wantNothingLeft() {
	r.t.Helper()
	r.after(2 * queue.DefaultFailureTTL)
	r.after(1)
	if left, blobs := r.left(r.id), r.m.Blobs(); len(left) > 0 || len(blobs) > 1 || r.m.quotas.Of("default").Bytes != 0 || len(r.m.runTable.heldBy) > 0 {
		r.t.Fatalf("left: %q, %q, %+v", left, blobs, r.m.quotas.Of("default"))
	}
}

var forSignals = queue.Deferral{Signals: []string{"a", "b"}}

func TestFunction_receivesEachSignalOnce(t *testing.T) {
	r := newFunctionRig(t)
	r.signal("other", "0")
	r.signal("b", "1")
	r.signal("a", "2")
	for _, want := range []string{"b=1", "a=2"} {
		r.waits(forSignals)
		r.want(want)
		r.loseWorker() // in all, as often as max_deliveries
		r.want(want)
		r.fails(queue.Error{Type: queue.ErrOutage})
		r.after(60e9) // also after expires
		r.want(want)
	}
	r.waits(forSignals)
	if r.state(1).WaitsFor != "signal a, b" {
		t.Fatalf("%+v", r.state(1))
	}
	for n := 1; n <= maxSignals; n++ {
		if code := r.signal("other", "0"); (code == command.OK) != (n < maxSignals) {
			t.Fatalf("signal %d: %q", n, code)
		}
	}
	r.signal("a", "3")
	r.want("a=3")
	r.finish(r.id, done("1"))
	if !r.stored(keys.ByID(keys.KindFailedRecord, r.id)) || !r.m.Referenced("failed") || r.m.Referenced("code") {
		t.Errorf("only the failed record must stay: %q", r.m.Blobs())
	}
	r.wantNothingLeft()
}

func TestFunction_receivesSignalsFromBeforeItsTurn(t *testing.T) {
	for _, action := range []command.RunAction{command.ActionResume, command.ActionCancel} {
		r := newFunctionRig(t)
		r.finish(r.id, done("1"))
		r.entry(&command.Submit{Namespace: "default", Runs: []command.NewRun{childRun(9, 1, "mod")}},
			&command.ControlRun{Namespace: "default", ID: childID(9), Action: command.ActionPause})
		r.id = childID(9).Plus(1)
		if r.m.Alive(r.id) || r.signal("b", "1") != command.OK {
			t.Fatal("the task exists, or the signal was refused")
		}
		r.reload()
		r.do(&command.ControlRun{Namespace: "default", ID: childID(9), Action: action})
		if action == command.ActionResume {
			r.signal("a", "2")
			r.waits(forSignals)
			r.want("b=1")
			r.finish(r.id, done("1"))
		}
		r.wantNothingLeft()
	}
}

func TestFunction_keepsItsAnswerAndTheResultsOfItsChildren(t *testing.T) {
	r := newFunctionRig(t)
	r.do(&command.Submit{Namespace: "default", Runs: []command.NewRun{childRun(3, 1, "mod")}, Holder: r.id})
	v, _ := r.m.Task(childID(3).Plus(1))
	r.do(&command.Complete{Results: []command.TaskResult{{ID: v.ID, Fence: v.Fence, Outcome: done("3"), Blobs: []string{"large"}}}})
	r.waits(queue.Deferral{Any: true}, 1, 2)
	r.finish(childID(1).Plus(1), done("1"))
	r.finish(childID(2).Plus(1), done("2"))
	r.loseWorker()
	r.want("1 of 2")
	for n := byte(1); n <= 3; n++ {
		r.after(1e15)
		if !r.stored(keys.EndedRun(childID(n))) || r.stored(keys.EndedRun(childID(n-1))) || !r.m.Referenced("large") {
			t.Fatalf("exactly the children from %d on must be stored", n)
		}
		r.waits(queue.Deferral{Wait: []queue.ID{childID(min(n+1, 3))}, After: 60e9})
		r.want("1 of 1")
	}
	r.finish(r.id, done("1"))
	r.wantNothingLeft()
}

func TestFunction_cleansUpAfterARevoke(t *testing.T) {
	running := func(r *functionRig) { r.signal("a", "1"); r.waits(forSignals, 1) }
	for name, revoke := range map[string]func(*functionRig){
		"deferred": func(r *functionRig) { r.waits(forSignals, 1); r.revoke() },
		"purged": func(r *functionRig) {
			r.waits(forSignals, 1)
			r.do(&command.Purge{Namespace: "default", Queue: "default"})
		},
		"before waiting": func(r *functionRig) { r.revoke(); r.waits(forSignals, 1) },
		"running": func(r *functionRig) {
			running(r)
			r.revoke()
			r.want("a=1")
			r.waits(queue.Deferral{Wait: []queue.ID{childID(1)}})
		},
		"lost":     func(r *functionRig) { running(r); r.revoke(); r.loseWorker() },
		"retrying": func(r *functionRig) { running(r); r.fails(queue.Error{Type: queue.ErrOutage}); r.revoke() },
		"pending": func(r *functionRig) {
			running(r)
			r.do(&command.EndSession{Session: r.session})
			r.revoke()
			r.worker("w", 10)
		},
		"extended": func(r *functionRig) {
			running(r)
			r.do(&command.SaveRecord{ID: r.id, Fence: r.state(1).Fence})
			r.revoke()
			r.loseWorker()
			r.want("a=1")
			r.waits(queue.Deferral{Wait: []queue.ID{childID(1)}})
		},
		"cancelled run": func(r *functionRig) {
			r.finish(r.id, done("1"), childRun(9, 1, "mod"))
			r.id = childID(9).Plus(1)
			r.waits(forSignals, 1)
			r.do(&command.ControlRun{Namespace: "default", ID: childID(9), Action: command.ActionPause})
			r.do(&command.ControlRun{Namespace: "default", ID: childID(9), Action: command.ActionCancel})
		},
	} {
		for _, last := range []queue.Outcome{done("1"), {Error: &queue.Error{Type: queue.ErrCancelled}}} {
			t.Run(name, func(t *testing.T) {
				r := newFunctionRig(t)
				revoke(r)
				if child := r.m.taskTable.byID[childID(1).Plus(1)]; child != nil {
					if !child.extra.cancelling().interruptsNow() {
						t.Fatal("the child goes on")
					}
					r.want("deferred")
					r.finish(child.id, done("1"))
				}
				r.want("cancelled")
				r.waits(queue.Deferral{Cancelled: true}, 2)
				r.revoke()
				r.want("deferred")
				r.finish(childID(2).Plus(1), done("1"))
				r.want("1 of 1")
				r.finish(r.id, last)
				r.want("revoked")
				r.wantNothingLeft()
			})
		}
	}
}

func TestFunction_restartsAtItsFirstLine(t *testing.T) {
	r := newFunctionRig(t)
	r.waits(queue.Deferral{After: 5e6})
	r.after(5e6)
	r.fails(queue.Error{Type: "Retry", Restart: true})
	r.after(60e9)
	r.want("first line")
	r.finish(r.id, done("1"))
	r.wantNothingLeft()
}

func TestFunction_countsTowardsTheQuota(t *testing.T) {
	for want, o := range map[string]queue.Outcome{string(command.CodeQuota): {OK: true, Defer: &forSignals}, "E": {Error: &queue.Error{Type: "E"}}} {
		r := newFunctionRig(t)
		r.limits("default", map[command.Quota]int64{command.QuotaBytes: 1000})
		o.Record = &queue.OpaqueRecord{Data: make([]byte, 1000), Code: []string{"code"}}
		r.finish(r.id, o)
		if r.state(1).Error.Type != want || r.m.Referenced("code") {
			t.Errorf("%+v", r.state(1))
		}
	}
}

func TestFunction_leavesASmallQuotaToTasks(t *testing.T) {
	for limit, kept := range map[int64]bool{20 << 20: false, 1 << 30: true} {
		r := newFunctionRig(t)
		r.limits("default", map[command.Quota]int64{command.QuotaBytes: limit})
		r.fails(queue.Error{Type: "E"})
		if r.m.Referenced("failed") != kept {
			t.Errorf("with %d bytes, the blobs are %q", limit, r.m.Blobs())
		}
	}
}

func TestFunction_outlastsWorkersThatCannotContinueIt(t *testing.T) {
	r := newFunctionRig(t)
	r.signal("a", "1")
	r.waits(forSignals)
	for range 20 { // more than its retries, and than the deferrals without a pause
		r.fails(queue.Error{Type: queue.ErrUnavailable})
		r.after(60e9)
		r.want("a=1")
	}
	r.finish(r.id, queue.Outcome{OK: true, Defer: &queue.Deferral{After: 1e6}})
	r.after(2e6)
	r.want("0 of 0")
	r.finish(r.id, done("1"))
	r.wantNothingLeft()
}

func TestFunction_doesNotGrowWithItsSteps(t *testing.T) {
	r := newFunctionRig(t)
	r.limits("default", map[command.Quota]int64{command.QuotaDescendants: 3})
	r.waits(queue.Deferral{After: 1}, 0) // this child keeps the family alive
	r.after(minSleep)
	var records []int
	for n := byte(1); n <= 250; n++ {
		child := childRun(n, 1, "mod")
		child.TTL = 0
		r.finish(r.id, queue.Outcome{OK: true, LogLen: int64(n % 3), Defer: &queue.Deferral{Wait: []queue.ID{child.ID}}, Record: &queue.OpaqueRecord{Blob: fmt.Sprint(n)}},
			child)
		r.finish(child.ID.Plus(1), done("1"))
		records = append(records, len(r.sink)+len(r.m.Blobs()))
	}
	if records[249] > records[129] {
		t.Errorf("records after each step: %v", records)
	}
}

func TestFunction_sleepsInLittleMemory(t *testing.T) {
	const n = 20_000
	heap := func() int64 {
		var s runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&s)
		return int64(s.HeapAlloc)
	}
	r, before := newRig(t), heap()
	s := r.worker("w", 1)
	record := &queue.OpaqueRecord{Data: make([]byte, 300), Code: []string{fmt.Sprintf("%071d", 1), fmt.Sprintf("%071d", 2), fmt.Sprintf("%071d", 3)}}
	for i := range n {
		a := r.submit(1, func(_ *queue.Spec, c *command.Call) { c.ID = manyID(i) }).Effects.Assigned[0]
		r.complete(s, a, queue.Outcome{OK: true, Defer: &queue.Deferral{After: 1e15, Signals: []string{"paid"}}, Record: record})
		clear(r.sink)
	}
	each := (heap() - before) / n
	t.Log(each, "bytes for each function")
	if each > 1024 || len(r.m.taskTable.byID) != n {
		t.Fail()
	}
}
