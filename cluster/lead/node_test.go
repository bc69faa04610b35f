package lead_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
	"github.com/windrow-dev/windrow/workflow/decide"
)

// Each kind of node runs on the real state machine, from its rules to the end
// of its run.
func TestNodesOfWorkflows(t *testing.T) {
	f := newFlows(t)
	f.put("sub", step{name: "a", own: true, rules: `{"call":{"input":{"add":["${params.n}","${params.n}"]}}}`})
	for _, c := range []struct {
		name  string
		steps []step
		want  string
	}{
		{"when", []step{{name: "a", input: "5"}, {name: "b", after: "a", input: "1", rules: `{"when":"tasks.a.result > 5"}`, own: true},
			{name: "c", after: "a", rules: `{"when":"tasks.a.result == 5","call":{"input":{"add":["${tasks.a.result}","${params.n}"]}}}`, own: true}},
			"success: a success 5; b skipped skipped; c success 7"},
		{"branch", []step{{name: "a", rules: `{"branch":{"choose":"params.n == 2 ? 'c' : 'b'"}}`}, {name: "b", after: "a", input: "1"},
			{name: "c", after: "a", input: "2"},
			{name: "d", after: "b c", input: "3", rule: workflow.NoneFailedMinOneSuccess}},
			`success: a success "c"; b skipped skipped; c success 2; d success 3`},
		{"short", []step{{name: "a", input: "0", own: true, ask: workflow.DecideAfterTask, rules: `{"branch":{"short":true}}`}, {name: "b", after: "a"},
			{name: "c", after: "b", rule: workflow.AllDone}},
			`success: a success 0; b skipped skipped; c skipped skipped`},
		{"map", []step{{name: "a", rules: `{"map":{"over":[1,2,3],"do":{"task":"mod.main","input":{"add":["${item}","${index}"]}}}}`},
			{name: "b", after: "a", own: true, rules: `{"call":{"input":"${tasks.a.result.size()}"}}`}},
			`success: a success [1,3,5]; b success 3`},
		{"empty map", []step{{name: "a", rules: `{"map":{"over":[],"skip_if_empty":true,"do":{"task":"mod.main"}}}`}, {name: "b", after: "a"}},
			`success: a skipped skipped; b skipped`},
		{"failing map", []step{{name: "a", rules: `{"map":{"over":[{},{"fail":"no_stock"}],"do":{"task":"mod.main"}}}`}, {name: "b", after: "a"}},
			`failed: a failure [{},null]; b upstream_failed dependency`},
		{"results of a failing map", []step{{name: "a", rules: `{"map":{"over":[1,{"fail":"no_stock"},3],"do":{"task":"mod.main"}}}`},
			{name: "b", after: "a", rule: workflow.AllDone, own: true, rules: `{"call":{"input":"${tasks.a.result}"}}`}},
			`success: a failure [1,null,3]; b success [1,null,3]`},
		{"loop", []step{{name: "a", rules: `{"loop":{"do":{"task":"mod.main","input":{"add":["${index}",10]}},"until":"result > 11","max":5}}`}},
			`success: a success 12`},
		{"wait", []step{{name: "a", rules: `{"wait":{"for":1000000}}`}, {name: "b", after: "a", input: "1"}}, `success: a success; b success 1`},
		{"sensor", []step{{name: "a", own: true, ask: workflow.DecideBeforeTask | workflow.DecideAfterTask,
			rules: `{"poll":{"every":1000000},"call":{"input":"${int(run.id.size()) / 36}"}}`}}, `success: a success 1`},
		{"late sensor", []step{{name: "a", own: true, input: "0", ask: workflow.DecideAfterTask, rules: `{"poll":{"every":1000000,"timeout":5000000}}`}},
			`failed: a failure timeout`},
		{"workflow", []step{{name: "a", rules: `{"workflow":{"name":"wait"}}`}}, `success: a success 1`},
		{"map of workflows", []step{{name: "a", rules: `{"map":{"over":[1,2,3],"max_parallel":1,"do":{"workflow":{"name":"sub","params":{"n":"${item}"}}}}}`}},
			`success: a success [2,4,6]`},
		{"other run", []step{{name: "a", rules: `{"poll":{"every":1000000,"run":{"workflow":"wait","node":"b"}}}`}}, `success: a success "success"`},
		{"event", []step{{name: "a", rules: `{"poll":{"asset":"sales","every":60000000000}}`}}, `success: a success {"rows":3}`},
		{"nobody", []step{{name: "a", rules: `{"answer":{"subject":"?","default":{"ok":true},"timeout":1000000}}`}}, `success: a success {"ok":true}`},
		{"callbacks", []step{{name: "a", input: `{"fail":"no_stock"}`}, {name: "ok", rule: workflow.RunSucceeded, own: true, rules: `{"summary":true}`},
			{name: "bad", rule: workflow.RunFailed, own: true, rules: `{"summary":true,"call":{"input":"${run.workflow}"}}`}},
			`failed: a failure no_stock; ok skipped; bad success "callbacks"`},
		{"fault", []step{{name: "a", rules: `{"when":"params.none == 1"}`, own: true}}, `failed: a failure expression_error`},
	} {
		t.Run(c.name, func(t *testing.T) {
			f.put(c.name, c.steps...)
			id := f.start(c.name, `{"workflow":"`+c.name+`","params":{"n":2},"logical_date":"1970-01-01T00:00:00.000000001Z"}`)
			if c.name == "event" {
				f.hold(id, 0, "signal asset sales")
				f.do(&command.RecordAssetEvent{Namespace: "default", Name: "sales", Extra: []byte(`{"rows":3}`)})
			}
			state, nodes := f.await(id)
			if got := state.String() + ": " + nodes; got != c.want {
				t.Errorf("\n got %s\nwant %s", got, c.want)
			}
		})
	}
}

// hold waits until a node waits for the given event.
func (f *flows) hold(run queue.ID, ordinal uint32, waitsFor string) queue.View {
	f.t.Helper()
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); pass(time.Millisecond) {
		if v, ok := f.replica.Machine().Task(run.Plus(ordinal + 1)); ok && v.WaitsFor == waitsFor {
			return v
		}
	}
	f.t.Fatalf("it does not wait for %s: %s", waitsFor, f.nodes(run))
	return queue.View{}
}

// Users and signals can answer a node, even after a change of leader.
func TestAnswers(t *testing.T) {
	f := newFlows(t)
	f.put("ask", step{name: "a", rules: `{"answer":{"subject":"${params.n} rows"}}`}, step{name: "b", after: "a", rules: `{"answer":{"signal":"go"}}`})
	run := f.start("ask", `{"params":{"n":2}}`)
	v := f.hold(run, 0, "answer")
	if note, _, err := f.replica.DecisionState(v.ID); err != nil || string(note) != `{"subject":"2 rows"}` {
		t.Errorf("it is asked with %s, %v", note, err)
	}
	f.stop()
	f.begin()
	f.do(&command.Answer{Namespace: "default", Run: run, Task: v.ID, Result: []byte("true"), Request: command.RequestDigest([]byte(`{"subject":"2 rows"}`))})
	f.hold(run, 1, "signal go")
	f.do(&command.Answer{Namespace: "default", Run: run, Signal: "go", Result: []byte("7")})
	if state, nodes := f.await(run); state != workflow.Success || nodes != "a success true; b success 7" {
		t.Error(state, nodes)
	}
}

// A map of ten thousand items is created in parts, but starts in one step.
func TestWideMap(t *testing.T) {
	f := newFlows(t)
	f.put("wide", step{name: "a", rules: `{"map":{"over":"${lists.range(10000)}","do":{"task":"mod.main","input":{"add":["${item}",1]}}}}`},
		step{name: "b", after: "a", own: true, rules: `{"call":{"input":"${tasks.a.result[9999]}"}}`})
	began := time.Now()
	if state, nodes := f.await(f.start("wide", `{}`)); state != workflow.Success || !strings.HasSuffix(nodes, "b success 10000") {
		t.Errorf("%s %.200s", state, nodes)
	}
	t.Logf("%s in %d entries", time.Since(began), f.entries)
}

// A map waits, small or large, while a quota of its namespace is full, and runs once there is
// room.
func TestMap_waitsForTheQuota(t *testing.T) {
	for _, items := range []int{10, 2000} {
		for quota, limit := range map[command.Quota]int64{command.QuotaTasks: int64(items) + 5, command.QuotaBytes: 500_001} {
			f := newFlows(t)
			n := command.Namespace{}
			n.Limits[quota] = limit
			f.do(&command.PutDocument{Kind: command.KindNamespace, Name: "default", Body: n.Body()})
			later := command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}}
			for range 10 {
				later.List = append(later.List, command.Call{ID: f.runID(), Payload: make([]byte, 50_000), Countdown: 3600e9})
			}
			f.do(&command.Submit{Namespace: "default", Calls: later})
			f.put("wide", step{name: "a", rules: fmt.Sprintf(`{"map":{"over":"${lists.range(%d)}","do":{"task":"mod.main","input":"${item}"}}}`, items)})
			run := f.start("wide", `{}`)
			f.hold(run, 0, "quota "+quota.String())
			for i := range later.List {
				f.do(&command.Revoke{Namespace: "default", ID: later.List[i].ID})
			}
			if quota == command.QuotaBytes { // revoked tasks keep their arguments
				f.do(&command.DeleteDocument{Kind: command.KindNamespace, Name: "default"})
			}
			if state, nodes := f.await(run); state != workflow.Success {
				t.Errorf("%s %.200s", state, nodes)
			}
		}
	}
}

// A node that cannot be decided does not block others. It is decided as soon as
// this is possible.
func TestUndecidable(t *testing.T) {
	f := newFlows(t)
	f.values.setBroken(true)
	large := `"` + strings.Repeat("x", queue.MaxInline) + `"`
	f.put("large", step{name: "a", rules: `{"branch":{"short":true,"choose":"params.s"}}`})
	f.put("small", step{name: "a", rules: `{"branch":{"short":true,"choose":"1"}}`})
	stuck := f.start("large", `{"params":{"s":`+large+`}}`)
	for range 100 {
		if state, nodes := f.await(f.start("small", `{}`)); state != workflow.Success {
			t.Fatal(nodes)
		}
	}
	if v, ok := f.replica.Machine().Task(stuck.Plus(1)); !ok || v.WaitsFor != queue.WaitsForDecision {
		t.Errorf("%+v", v)
	}
	f.values.setBroken(false)
	if state, nodes := f.await(stuck); state != workflow.Success {
		t.Error(nodes)
	}
}

// BenchmarkDecision measures the time that a decision adds to a chain of two
// tasks. Its commits take no time.
func BenchmarkDecision(b *testing.B) {
	for name, rules := range map[string]string{"none": "", "when": `{"when":"tasks.a.result == 1"}`,
		"call": `{"call":{"input":{"n":"${tasks.a.result}","p":"${params.x}"}}}`} {
		b.Run(name, func(b *testing.B) {
			f := newFlows(b)
			f.put("x", step{name: "a", input: "1"}, step{name: "b", after: "a", rules: rules, own: true})
			for b.Loop() {
				f.await(f.start("x", `{"params":{"x":5}}`))
			}
		})
	}
}

// A cleared map runs only the unsuccessful items again.
func TestClearedMap_repeatsFailures(t *testing.T) {
	f := newFlows(t)
	f.put("mail", step{name: "m", rules: `{"map":{"over":[1,{"fail":"mendable"},3],"do":{"task":"mod.main"}}}`}, step{name: "b", after: "m", input: "1"})
	id := f.start("mail", `{"workflow":"mail"}`)
	if state, nodes := f.await(id); state != workflow.Failed {
		t.Fatalf("%s: %s", state, nodes)
	}
	mended.Store(true)
	defer mended.Store(false)
	c, ok, err := f.replica.RunProgress("default", id)
	if err != nil || !ok {
		t.Fatal(ok, err)
	}
	clears := &command.ClearNodes{Namespace: "default", ID: id, Nodes: []uint32{0, 1}, DecisionState: (&dag.Repeat{FailedOnly: true}).DecisionState(),
		Ended: &command.EndedRun{Record: c.Record}}
	for _, n := range c.Nodes {
		clears.Ended.Nodes = append(clears.Ended.Nodes, command.NodeEnd{State: n.State, Cause: n.Cause, Clears: n.Clears})
	}
	f.do(clears)
	state, nodes := f.await(id)
	if want := `m success [1,{"fail":"mendable"},3]; b success 1`; state != workflow.Success || nodes != want {
		t.Errorf("%s: %s, want %s", state, nodes, want)
	}
	_, runs, err := f.replica.DecisionState(id.Plus(workflow.PlaceOf(0, 1) + 1))
	if err != nil || len(runs) != 2 {
		t.Fatalf("it waited for %v, %v", runs, err)
	}
	if again, ok, err := f.replica.Run("default", runs[0]); err != nil || !ok || again.Tasks != 1 {
		t.Errorf("%d tasks ran again, want 1; %v", again.Tasks, err)
	}
}

// A sensor that waits for a run of another workflow, or for a node of it,
// notices the run immediately.
func TestRunSensor_noticesAtOnce(t *testing.T) {
	f := newFlows(t)
	const date = `"logical_date":"1970-01-01T00:00:00.000000001Z"`
	f.put("source", step{name: "a", input: "1"}, step{name: "b", after: "a", input: "2"})
	f.put("sink", step{name: "run", rules: `{"poll":{"every":3600000000000,"run":{"workflow":"source"}}}`},
		step{name: "node", rules: `{"poll":{"every":3600000000000,"run":{"workflow":"source","node":"b"}}}`})
	id := f.start("sink", `{"workflow":"sink",`+date+`}`)
	f.hold(id, 0, "signal "+decide.RunSignal(id.Plus(1)))
	f.hold(id, 1, "signal "+decide.RunSignal(id.Plus(2)))
	f.start("source", `{"workflow":"source",`+date+`}`)
	if state, nodes := f.await(id); state != workflow.Success {
		t.Errorf("%s: %s", state, nodes)
	}
}

// If the parent has no data interval, a child run has that of its own schedule.
func TestChildRun_hasItsOwnInterval(t *testing.T) {
	f := newFlows(t)
	f.put("daily", step{name: "a", input: "1"})
	plan := command.NewRun{Kind: command.KindWorkflow, Workflow: "daily", Meta: []byte(`{"workflow":"daily"}`)}
	body := []byte(`{"workflow":"daily","cron":"0 0 * * *"}`)
	f.do(&command.PutDocument{Kind: command.KindSchedule, Namespace: "default", Name: "daily", Digest: "1", Body: body,
		Attributes: command.Attributes{RunTemplate: codec.Encode(&plan)}})
	f.put("outer", step{name: "run", rules: `{"workflow":{"name":"daily"}}`})
	for given, want := range map[string]string{
		"": "2026-04-03T00:00:00Z 2026-04-04T00:00:00Z",
		`,"data_interval_start":"2026-04-01T00:00:00Z","data_interval_end":"2026-04-04T00:00:00Z"`: "2026-04-01T00:00:00Z 2026-04-04T00:00:00Z",
	} {
		id := f.start("outer", `{"workflow":"outer","logical_date":"2026-04-04T00:00:00Z"`+given+`}`)
		f.await(id)
		g, err := f.replica.Graph(id)
		if err != nil {
			t.Fatal(err)
		}
		_, runs, err := f.replica.DecisionState(g.Task(id, 0))
		if err != nil || len(runs) != 1 {
			t.Fatal(runs, err)
		}
		v, _, err := f.replica.Run("default", runs[0])
		var m decide.Meta
		if err != nil || json.Unmarshal(v.Meta, &m) != nil {
			t.Fatal(err, v.Meta)
		}
		if got := m.DataIntervalStart.Format(time.RFC3339) + " " + m.DataIntervalEnd.Format(time.RFC3339); got != want {
			t.Errorf("its interval is %s, want %s", got, want)
		}
	}
}

// A map can use a list inside a result that is too large for expressions.
func TestMap_overAPartOfALargeResult(t *testing.T) {
	f := newFlows(t)
	f.put("part", step{name: "a", own: true, rules: `{"call":{"input":{"rows":120}}}`},
		step{name: "b", after: "a", rules: `{"map":{"over":"${tasks.a.result.of.rows}","do":{"task":"mod.main"}}}`},
		step{name: "c", after: "a", rules: `{"map":{"over":"${tasks.a.result.of.row}","do":{"task":"mod.main"}}}`})
	id := f.start("part", `{"workflow":"part"}`)
	f.await(id)
	for n, want := range []queue.State{queue.Success, queue.Success, queue.Failure} {
		if s, fault, err := f.replica.NodeState(id, uint32(n)); err != nil || s != want {
			t.Errorf("node %d is %s: %+v, %v", n, s, fault, err)
		}
	}
}

// A map can use another node's result of any size, even if expressions cannot
// read it.
func TestMap_overALargeResult(t *testing.T) {
	f := newFlows(t)
	over := "[" + strings.TrimSuffix(strings.Repeat(`{"large":50000},`, 120), ",") + "]" // 6 MB of results
	f.put("large", step{name: "a", rules: `{"map":{"over":` + over + `,"do":{"task":"mod.main"}}}`},
		step{name: "b", after: "a", rules: `{"map":{"over":"${tasks.a.result}","do":{"task":"mod.main"}}}`},
		step{name: "c", after: "a", rules: `{"map":{"over":"${tasks.a.result.map(x, x)}","do":{"task":"mod.main"}}}`})
	id := f.start("large", `{"workflow":"large"}`)
	f.await(id)
	g, err := f.replica.Graph(id)
	if err != nil {
		t.Fatal(err)
	}
	for n, want := range []queue.State{queue.Success, queue.Success, queue.Failure} {
		if s, fault, err := f.replica.NodeState(id, uint32(n)); err != nil || s != want {
			t.Errorf("node %d is %s: %+v, %v", n, s, fault, err)
		}
	}
	_, runs, err := f.replica.DecisionState(g.Task(id, 1))
	if err != nil || len(runs) != 1 {
		t.Fatal(runs, err)
	}
	if v, _, err := f.replica.Run("default", runs[0]); err != nil || v.Tasks != 120 {
		t.Errorf("b had %d items, %v", v.Tasks, err)
	}
}
