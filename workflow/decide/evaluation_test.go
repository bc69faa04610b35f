package decide

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// world is a run with these nodes: a, b and "my-node" are upstream of the node
// to decide, x, y and z are directly downstream of it, and a join follows x and
// y.
type world struct {
	ArtifactLookup // nil: the end-to-end tests pass files between steps

	results map[string]string
	states  map[string]queue.State
	runs    map[queue.ID]string
	items   map[queue.ID]string // for the runs of maps: + for each successful task, - for the others
	vars    map[string]string
	others  map[string]OtherRun
	asset   int64
	fails   error
}

var names = []string{"a", "b", "my-node", "self", "x", "y", "z", "join", "alarm"}

const self = 3

func graph() *workflow.Graph {
	var b workflow.Builder
	ups := [][]uint32{nil, nil, nil, {0, 1, 2}, {3}, {3}, {3}, {4, 5}, {7}}
	for i, name := range names {
		if err := b.Add(&workflow.Node{Name: name, Ups: ups[i], From: workflow.NoNode, Callback: name == "alarm"}); err != nil {
			panic(err)
		}
	}
	return b.Graph()
}

func (w *world) Name(n uint32) (string, error) { return names[n], w.fails }

func (w *world) State(n uint32) (queue.State, *queue.Error, error) {
	if s, ok := w.states[names[n]]; ok {
		return s, &queue.Error{Type: "no_stock", Message: "sold out"}, nil
	}
	return queue.Success, nil, nil
}

func (w *world) Result(n uint32) ([]byte, error) {
	if r, ok := w.results[names[n]]; ok {
		return []byte(r), nil
	}
	return nil, nil
}

func (w *world) FullResult(n uint32) ([]byte, error) { return w.Result(n) }

func (w *world) RunResult(id queue.ID) (workflow.Result, error) {
	if w.runs[id] == "large" {
		return workflow.Result{Blob: "sha256:aa"}, nil
	}
	return workflow.Result{JSON: []byte(w.runs[id])}, nil
}

func (w *world) Succeeded(run queue.ID) (ok []bool, _ error) {
	for _, c := range w.items[run] {
		ok = append(ok, c == '+')
	}
	return ok, nil
}

// Items returns the arguments of the runs in TestMap_repeatsSomeItems.
func (w *world) Items(run queue.ID) (items [][]byte, _ error) {
	for _, c := range map[queue.ID]string{id(7): "0123", id(8): "13", id(9): "3"}[run] {
		items = append(items, fmt.Appendf(nil, `{"input": %c}`, c))
	}
	return items, nil
}

func (w *world) Item(task queue.ID) (string, queue.State, *queue.Error, error) {
	return fmt.Sprintf("n=%d", task.Ordinal()), queue.Failure, &queue.Error{Type: "no_stock", Message: "sold out"}, nil
}

func (w *world) List(tasks []queue.ID) (workflow.Result, error) {
	var names []string
	for _, t := range tasks {
		if t.IsZero() {
			names = append(names, "null")
			continue
		}
		names = append(names, fmt.Sprintf("%q", fmt.Sprint(t.Run()[11], ".", t.Ordinal()-1)))
	}
	return workflow.Result{JSON: []byte("[" + strings.Join(names, ",") + "]")}, nil
}

func (w *world) Read(r workflow.Result) ([]byte, error) {
	if r.Blob != "" {
		return nil, fault("the result", "is too large to look at")
	}
	return r.JSON, nil
}

func (w *world) Var(name string) ([]byte, error) {
	if v, ok := w.vars[name]; ok {
		return []byte(v), nil
	}
	return nil, nil
}

func (w *world) Latest() (bool, error) { return false, nil }

func (w *world) WorkflowRun(flow string, logical int64, node string, _ []string) (OtherRun, bool, error) {
	o, ok := w.others[fmt.Sprint(flow, " ", time.Unix(0, logical).UTC().Format("01-02"), " ", node)]
	return o, ok, nil
}

func (w *world) Asset(string) (workflow.AssetEvent, bool, error) {
	return workflow.AssetEvent{At: w.asset, Extra: []byte(`{"rows":3}`)}, w.asset != 0, nil
}

func id(n byte) queue.ID { return queue.ID{5: 1, 11: n} }

const second = int64(time.Second)

// ask returns an Input at 100 s for a node whose rule was fulfilled at 90 s.
func ask(w *world, rules string) *Input {
	q := &Input{Task: id(1).Plus(1), Decisions: 1, Node: self, Graph: graph(), Lookup: w, Since: 90 * second, Now: 100 * second,
		Run: Run{ID: id(1), Namespace: "default", Version: 2, CreatedAt: 80 * second, State: workflow.Running, Meta: Meta{Workflow: "etl",
			Params: json.RawMessage(`{"n":2,"list":[1,2]}`), LogicalDate: time.Date(2026, 3, 4, 0, 0, 0, 0, time.UTC)}}}
	if err := json.Unmarshal([]byte(rules), &q.Rules); err != nil {
		panic(err)
	}
	return q
}

// show formats a decision for comparisons.
func show(a *Decision) string {
	var b strings.Builder
	outcome := func(o *queue.Outcome) {
		if o.Error != nil {
			fmt.Fprintf(&b, "%s: %s", o.Error.Type, o.Error.Message)
			return
		}
		fmt.Fprintf(&b, "ok %s%s", o.Result, o.Blob)
		for i, n := range o.Skip {
			fmt.Fprintf(&b, "%s%s", map[bool]string{true: " skip ", false: ","}[i == 0], names[n])
		}
	}
	switch {
	case a.Outcome != nil:
		outcome(a.Outcome)
	case a.StartTask != nil:
		b.WriteString("begin")
		if p := a.StartTask.Payload; p != nil {
			fmt.Fprintf(&b, " args=%s kwargs=%s input=%s", p.Args, p.Kwargs, p.Input)
			if p.Argv != nil {
				fmt.Fprintf(&b, " argv=%s", p.Argv)
			}
		}
	case a.Suspend != nil:
		h := a.Suspend
		b.WriteString("hold")
		if h.Until != 0 {
			fmt.Fprintf(&b, " until %d", h.Until/second)
		}
		if h.OnTimeout != nil {
			b.WriteString(" then (")
			outcome(h.OnTimeout)
			b.WriteString(")")
		}
		if h.Open {
			b.WriteString(" open")
		}
		if h.Signal != "" {
			b.WriteString(" signal " + h.Signal)
		}
		for _, w := range h.Wait {
			fmt.Fprintf(&b, " for %d", w[11])
		}
		if len(h.DecisionState) > 2 && !strings.HasPrefix(string(h.DecisionState), `{"turn":1,`) {
			note := h.DecisionState
			if m := (mapState{}); json.Unmarshal(note, &m) == nil && m.Digest != "" {
				m.Digest, m.Keys = "", nil // they depend on the items, which are shown
				note, _ = json.Marshal(&m)
			}
			fmt.Fprintf(&b, " note %s", note)
		}
	}
	if s := a.MapRun; s != nil {
		fmt.Fprintf(&b, " spawn %s %s", s.Call, listed(s.Items))
		if s.MaxParallel > 0 || s.Countdown > 0 {
			fmt.Fprintf(&b, " %d at once after %d", s.MaxParallel, s.Countdown/second)
		}
	}
	if s := a.WorkflowRuns; s != nil {
		fmt.Fprintf(&b, " start %s/%d %s", s.Workflow, s.Version, listed(s.Params))
	}
	return b.String()
}

func TestNode(t *testing.T) {
	ended := func(state workflow.RunState, ids ...byte) (all []Child) {
		for _, n := range ids {
			c := Child{ID: id(n), State: state}
			if state == workflow.Failed {
				c.Error = &queue.Error{Type: "no_stock", Message: "sold out"}
			}
			all = append(all, c)
		}
		return all
	}
	own := func(result string) func(*Input) {
		return func(q *Input) { q.ResultReady, q.Result = true, workflow.Result{JSON: []byte(result)} }
	}
	again := func(note string, children ...Child) func(*Input) {
		return func(q *Input) { q.State, q.Children = []byte(note), children }
	}
	w := &world{
		results: map[string]string{"a": `{"rows":[1,2,3]}`, "my-node": `"x"`},
		states:  map[string]queue.State{"b": queue.Failure},
		runs:    map[queue.ID]string{id(7): `[41]`, id(8): `{"k":1}`, id(9): "large"},
		vars:    map[string]string{"region": `"eu"`},
		others: map[string]OtherRun{"up 03-04 ": {Run: id(20), State: "running"}, "done 03-03 ": {Run: id(21), State: "success", Ended: true},
			"bad 03-04 ": {Run: id(22), State: "failed", Ended: true}, "up 03-04 load": {Run: id(20), State: "success"}},
	}
	for _, c := range []struct {
		name, rules string
		with        func(*Input)
		want        string
	}{
		{"a false when skips", `{"when":"params.n > 2"}`, nil, `skipped: when: params.n > 2 is false`},
		{"a true when begins", `{"when":"tasks.a.result.rows.size() == 3 && tasks.b.state == 'failure'"}`, nil, `begin`},
		{"a skipped node is null", `{"when":"tasks.b.result == null && vars.region == 'eu' && !run.is_latest"}`, nil, `begin`},
		{"the type of the run", `{"when":"run.type == 'scheduled'"}`, func(q *Input) { q.Run.Type = "scheduled" }, `begin`},
		{"a when that is no condition", `{"when":"tasks.a.result"}`, nil, `expression_error: when: is {"rows":[1,2,3]}: it must be true or false`},
		{"a node that is not before", `{"when":"tasks.z.result == 1"}`, nil, `expression_error: tasks.z: is not upstream of this step`},
		{"arguments", `{"call":{"args":["${tasks.a.result.rows}","n=${params.n}"],"kwargs":{"e":"${tasks.b.error.type}"}}}`, nil,
			`begin args=[[1,2,3],"n=2"] kwargs={"e":"no_stock"} input=`},
		{"arguments of the program", `{"call":{"argv":["--n","${params.n}","${tasks.a.result.rows}","x${params.n}"]}}`, nil,
			`begin args= kwargs= input= argv=["--n","2","[1,2,3]","x2"]`},
		{"an argument of the program that is null", `{"call":{"argv":["${tasks.b.result}"]}}`, nil,
			`expression_error: argv[0]: must be a string or a number, not null`},
		{"an argument of the program with a NUL", `{"call":{"argv":["${params.n}","a\u0000"]}}`, nil,
			`expression_error: argv: [1] contains a NUL byte, which ends an argument`},
		{"an input in place of the call's", `{"call":{"input":"${tasks['my-node'].result}"}}`, func(q *Input) { q.Payload.Input = []byte(`"${…}"`) },
			`begin args= kwargs= input="x"`},
		{"args that are none", `{"call":{"args":"${tasks.a.result}"}}`, nil, `expression_error: args: the result is {"rows":[1,2,3]}; it must be a list`},

		{"a branch chooses one", `{"branch":{"choose":"tasks['my-node'].result"}}`, nil, `ok "x" skip y,z`},
		{"a branch chooses some", `{"branch":{"choose":"['x','z']"}}`, nil, `ok ["x","z"] skip y`},
		{"a branch chooses none", `{"branch":{"choose":"null"}}`, nil, `ok null skip x,y,z`},
		{"a branch chooses what is not there", `{"branch":{"choose":"'join'"}}`, nil,
			`expression_error: branch: the result names join, which is not directly downstream; choose from x, y, z`},
		{"a branch chooses a number", `{"branch":{"choose":"1"}}`, nil,
			`expression_error: branch: the result is 1: it must be the name of a step, a list of names, or null`},
		{"a branching task begins", `{"branch":{}}`, nil, `begin`},
		{"a branching task has chosen", `{"branch":{}}`, own(`"y"`), `ok "y" skip x,z`},
		{"a branching task lists what it skips", `{"branch":{}}`, own(`{"skip":["join","x"]}`), `ok {"skip":["join","x"]} skip x,join`},
		{"a branching task skips what is not there", `{"branch":{}}`, own(`{"skip":["w"]}`),
			`expression_error: branch: the result skips w, which is a teardown or not downstream`},
		{"a short circuit closes", `{"branch":{"short":true}}`, own(`[]`), `ok [] skip x,y,z,join`},
		{"a short circuit closes what is next", `{"branch":{"short":true,"direct":true}}`, own(`0`), `ok 0 skip x,y,z`},
		{"a short circuit stays open", `{"branch":{"short":true}}`, own(`"yes"`), `ok "yes"`},
		{"a short circuit by an expression", `{"branch":{"short":true,"choose":"params.n > 5"}}`, nil, `ok false skip x,y,z,join`},
		{"a branch of the latest run", `{"branch":{"short":true,"choose":"run.is_latest","direct":true}}`, nil, `ok false skip x,y,z`},

		{"a map", `{"map":{"over":"${tasks.a.result.rows}","do":{"task":"m.t","args":["${item}","${index}"],"priority":3},"max_parallel":2}}`, nil,
			`hold note {"items":3} spawn {"priority":3,"task":"m.t"} [{"args":[1,0]},{"args":[2,1]},{"args":[3,2]}] 2 at once after 0`},
		{"a map that gives its items", `{"map":{"over":[{"<":1}],"do":{"task":"m.t"}}}`, nil, `hold note {"items":1} spawn {"task":"m.t"} [{"input":{"<":1}}]`},
		{"an empty map", `{"map":{"over":"${params.list.filter(x, x > 5)}","do":{"task":"m.t"}}}`, nil, `ok []`},
		{"an empty map that skips", `{"map":{"over":[],"skip_if_empty":true,"do":{"task":"m.t"}}}`, nil, `skipped: map.over is empty`},
		{"a map over null", `{"map":{"over":"${tasks.b.result}","do":{"task":"m.t"}}}`, nil, `ok []`},
		{"a map over a skipped node", `{"map":{"over":"${tasks.b.result}","skip_if_empty":true,"do":{"task":"m.t"}}}`, nil, `skipped: map.over is empty`},
		{"a map over a number", `{"map":{"over":"${params.n}","do":{"task":"m.t"}}}`, nil, `expression_error: map.over: the result is 2; it must be a list`},
		{"a map has ended", `{"map":{"over":[1],"do":{"task":"m.t"}}}`, again("{}", ended(workflow.Success, 7)...), `ok [41]`},
		{"a map with a large result", `{"map":{"over":[1],"do":{"task":"m.t"}}}`, again("{}", ended(workflow.Success, 9)...), `ok sha256:aa`},
		{"a map has failed", `{"map":{"over":[1],"do":{"task":"m.t"}}}`, again("{}", ended(workflow.Failed, 7)...),
			`dependency: run ` + id(7).String() + `, with all items of this map, has failed: no_stock: sold out`},
		{"a map of workflows", `{"map":{"over":{"k":[1,2]},"mode":"product","do":{"workflow":{"name":"sub","params":{"p":"${item.k}"}}}}}`, nil,
			`hold note {"items":2} start sub/0 [{"p":1},{"p":2}]`},
		{"a map of workflows has ended", `{"map":{"over":[],"do":{"workflow":{"name":"sub"}}}}`, again(`{"items":2}`, ended(workflow.Success, 7, 8)...), `ok [[41],{"k":1}]`},

		{"a loop begins", `{"loop":{"do":{"task":"m.t","input":{"n":"${index}","last":"${result}"}},"until":"result > 40","max":3}}`, nil,
			`hold note {"index":0} spawn {"task":"m.t"} [{"input":{"n":0,"last":null}}]`},
		{"a loop goes on", `{"loop":{"do":{"task":"m.t","input":"${result}"},"until":"result > 41 && index > 0","max":3,"every":5000000000}}`,
			again(`{"index":0}`, ended(workflow.Success, 7)...), `hold note {"index":1} spawn {"task":"m.t"} [{"input":41}] 0 at once after 5`},
		{"a loop ends", `{"loop":{"do":{"task":"m.t"},"until":"result > 40","max":3}}`, again(`{"index":1}`, ended(workflow.Success, 7)...), `ok 41`},
		{"a loop is exhausted", `{"loop":{"do":{"task":"m.t"},"until":"result > 50","max":3}}`, again(`{"index":2}`, ended(workflow.Success, 7)...),
			`loop_exhausted: loop stopped after 3 iterations (max) because its until condition is still false: result > 50`},
		{"a loop's turn fails", `{"loop":{"do":{"task":"m.t"},"until":"true","max":3}}`, again(`{"index":2}`, ended(workflow.Cancelled, 7)...),
			`dependency: run ` + id(7).String() + `, iteration 2 of this loop, was cancelled`},

		{"a sensor begins", `{"poll":{"every":30000000000}}`, nil, `begin`},
		{"a sensor found nothing", `{"poll":{"every":30000000000}}`, own("false"), `hold until 130`},
		{"a sensor's last look", `{"poll":{"every":30000000000,"timeout":15000000000}}`, own("false"), `hold until 105`},
		{"a sensor is late", `{"poll":{"every":30000000000,"timeout":5000000000}}`, own("false"), `timeout: the condition was not met within 5s`},
		{"a soft sensor is late", `{"poll":{"every":30000000000,"timeout":5000000000,"soft_fail":true}}`, own("null"),
			`skipped: the condition was not met within 5s`},
		{"a sensor looks again", `{"when":"false","poll":{"every":30000000000},"call":{"args":["${params.n}"]}}`, again("{}"), `begin args=[2] kwargs= input=`},
		{"a sensor looks again after its task", `{"poll":{"every":30000000000}}`,
			func(q *Input) { own("false")(q); q.Decisions, q.State = 5, []byte(`{"turn":4}`) }, `begin`},
		{"a sensor's task has looked again", `{"poll":{"every":30000000000}}`, func(q *Input) { own("1")(q); q.Decisions, q.State = 6, []byte(`{"turn":4}`) },
			`ok 1`},
		{"a sensor found it", `{"poll":{"every":30000000000}}`, own(`{"rows":1}`), `ok {"rows":1}`},
		{"a run that goes on", `{"poll":{"every":1,"timeout":50000000000,"run":{"workflow":"up"}}}`, nil,
			`hold until 140 then (timeout: the condition was not met within 50s) for 20`},
		{"a node of a run", `{"poll":{"every":1,"run":{"workflow":"up","node":"load"}}}`, nil, `ok "success"`},
		{"a run of the day before", `{"poll":{"every":1,"run":{"workflow":"done","before":86400000000000}}}`, nil, `ok "success"`},
		{"a run that is not there", `{"poll":{"every":60000000000,"run":{"workflow":"none"}}}`, nil, `hold until 160 open signal run for ` + id(1).Plus(1).String()},
		{"a run that failed", `{"poll":{"every":60000000000,"run":{"workflow":"bad"}}}`, nil, `hold until 160 open signal run for ` + id(1).Plus(1).String()},
		{"a run that may fail", `{"poll":{"every":60000000000,"run":{"workflow":"bad","states":["success","failed"]}}}`, nil, `ok "failed"`},
		{"a run without a date", `{"poll":{"run":{"workflow":"up"}}}`, func(q *Input) { q.Run.LogicalDate = time.Time{} },
			`expression_error: sensor.run: needs a run with the same logical date, but this run has none: set logical_date when you start it`},
		{"no event of an asset", `{"poll":{"asset":"sales"}}`, nil, `hold until 160 open signal asset sales`},
		{"an old event of an asset", `{"poll":{"asset":"sales"}}`, func(q *Input) { q.Lookup = &world{asset: 70 * second} },
			`hold until 160 open signal asset sales`},
		{"an event of an asset", `{"poll":{"asset":"sales"}}`, func(q *Input) { q.Lookup = &world{asset: 85 * second} }, `ok {"rows":3}`},

		{"a wait", `{"wait":{"for":30000000000}}`, nil, `hold until 120 then (ok )`},
		{"a wait that is over", `{"wait":{"for":5000000000}}`, nil, `ok `},
		{"a wait until", `{"wait":{"until":"${run.logical_date + duration('1h')}"}}`, nil, `hold until 1772586000 then (ok )`},
		{"a wait until nothing", `{"wait":{"until":"${params.n}"}}`, nil,
			`expression_error: wait.until: the result is 2; it must be a time such as 2027-01-31T09:00:00Z`},

		{"an approval", `{"answer":{"subject":"${params.n} rows","form":{"type":"boolean"},"timeout":60000000000,"assignees":["eve"]}}`, nil,
			`hold until 150 then (timeout: nobody has answered within 1m0s) open note {"subject":"2 rows","form":{"type":"boolean"},"assignees":["eve"]}`},
		{"an approval with a default", `{"answer":{"default":true,"timeout":60000000000}}`, nil, `hold until 150 then (ok true) open note {"default":true}`},
		{"a signal", `{"answer":{"signal":"go"}}`, nil, `hold open signal go`},
		{"an answer is looked at", `{"answer":{}}`, own(`{"ok":true}`), `ok {"ok":true}`},

		{"a workflow", `{"workflow":{"name":"sub","version":3,"params":{"x":"${params.n}"}}}`, nil, `hold note {"items":1} start sub/3 [{"x":2}]`},
		{"a workflow without parameters", `{"workflow":{"name":"sub"}}`, nil, `hold note {"items":1} start sub/0 [{}]`},
		{"a workflow has ended", `{"workflow":{"name":"sub"}}`, again("{}", ended(workflow.Success, 8)...), `ok {"k":1}`},
		{"a workflow is gone", `{"workflow":{"name":"sub"}}`, again("{}", ended(0, 8)...),
			`dependency: run ` + id(8).String() + `, of the workflow sub, is no longer stored`},

		{"a callback", `{"summary":true}`, func(q *Input) { q.Rule = workflow.RunFailed; q.Run.Cause = id(1).Plus(4) },
			`begin args= kwargs= input={"run":"` + id(1).String() +
				`","workflow":"etl","state":"failed","logical_date":"2026-03-04T00:00:00Z","created_at":"1970-01-01T00:01:20Z","task":"` + id(1).Plus(4).String() +
				`","error":null}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			q := ask(w, c.rules)
			if c.with != nil {
				c.with(q)
			}
			a, err := Node(t.Context(), q, &Programs{})
			if err != nil {
				t.Fatal(err)
			}
			if got := show(a); got != c.want {
				t.Errorf("\n got %s\nwant %s", got, c.want)
			}
		})
	}
}

// An error while reading is not the node's fault.
func TestFaultOfTheWorld(t *testing.T) {
	broken := errors.New("the disk is slow")
	q := ask(&world{fails: broken}, `{"when":"tasks.a.result == 1"}`)
	if a, err := Node(context.Background(), q, &Programs{}); !errors.Is(err, broken) {
		t.Errorf("%+v, %v", a, err)
	}
}

func TestItems(t *testing.T) {
	for _, c := range []struct{ over, mode, want string }{
		{`[1,2]`, "", `[1,2]`},
		{`{"b":1,"a":2}`, "expand", `[["b",1],["a",2]]`},
		{`{"x":[1,2],"y":["a","b"]}`, "product", `[{"x":1,"y":"a"},{"x":1,"y":"b"},{"x":2,"y":"a"},{"x":2,"y":"b"}]`},
		{`[[1,2],[3]]`, "product", `[[1,3],[2,3]]`},
		{`[[1,2],[]]`, "product", `[]`},
		{`[]`, "product", `[]`},
		{`[[1,2],[3,4,5]]`, "zip", `[[1,3],[2,4]]`},
		{`{"x":[1],"y":[2]}`, "zip", `[{"x":1,"y":2}]`},
		{`[[1,2],[],[3]]`, "concat", `[1,2,3]`},
		{`[1]`, "zip", `map.over: has 1 instead of a list`},
		{`[[1]]`, "twist", `map.mode: "twist" is unknown: use expand, product, zip or concat`},
	} {
		items, err := itemsOf([]byte(c.over), c.mode)
		got := string(listed(items))
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s %s: %s, want %s", c.mode, c.over, got, c.want)
		}
	}
	wide := listed(slices.Repeat([]json.RawMessage{[]byte("1")}, 1000))
	if _, err := itemsOf(listed([]json.RawMessage{wide, wide}), "product"); err == nil || !strings.Contains(err.Error(), "the limit is") {
		t.Errorf("a million items: %v", err)
	}
}

// TestAsk_refusesLargeSubjects checks that a subject that is too large fails
// the node with a reason.
func TestAsk_refusesLargeSubjects(t *testing.T) {
	for size, want := range map[int]string{queue.MaxDecisionState - 100: "hold", queue.MaxDecisionState: "expression_error: approve.subject"} {
		subject, err := json.Marshal(strings.Repeat("x", size))
		if err != nil {
			t.Fatal(err)
		}
		a, err := Node(t.Context(), ask(&world{}, `{"answer": {"subject": `+string(subject)+`}}`), &Programs{})
		if err != nil {
			t.Fatal(err)
		}
		if got := show(a); !strings.HasPrefix(got, want) {
			t.Errorf("a subject of %d bytes gives %.200s, want %s", size, got, want)
		}
	}
}
