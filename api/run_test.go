package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/workflow"
)

// canvas submits a canvas and returns the id of its run.
func (b *bench) canvas(body string, headers ...string) queue.ID {
	b.t.Helper()
	var s wire.Started
	b.do("POST", "/v1/canvas", body, headers...).ok(202, &s)
	id, err := queue.ParseID(s.ID)
	if err != nil {
		b.t.Fatal(err)
	}
	return id
}

func (b *bench) run(id queue.ID) wire.Run {
	b.t.Helper()
	var r wire.Run
	b.do("GET", "/v1/runs/"+id.String(), "").ok(200, &r)
	return r
}

func TestCanvas(t *testing.T) {
	t.Parallel()
	b := start(t)
	var s wire.Started
	b.do("POST", "/v1/canvas", `{"chain":[{"task":"etl.load","args":[1]},{"group":[{"task":"etl.load"},{"map":{"task":{"task":"etl.main"},"items":[1,2]}}]}],
		"link":[{"task":"etl.main"}],"labels":{"team":"a"}}`).ok(202, &s)
	if s.Kind != "chain" || s.State != "running" {
		t.Fatalf("%+v", s)
	}
	id, _ := queue.ParseID(s.ID)
	r := b.run(id)
	if r.State != "running" || r.TaskCount != 5 || len(r.Tasks) != 5 || r.Result != nil || r.Labels["team"] != "a" ||
		strings.Join(r.Calls, " ") != "etl.load etl.main" {
		t.Fatalf("%+v", r)
	}
	if first := r.Tasks["chain-0"]; first.TaskID != id.Plus(1).String() || first.Task != "etl.load" || first.State != "pending" {
		t.Errorf("%+v", first)
	}
	if task := b.task(id.Plus(1)); task.RunID != s.ID {
		t.Errorf("%+v", task)
	}
	b.succeed(id.Plus(1), "1")
	for n := uint32(2); n <= 4; n++ {
		b.succeed(id.Plus(n), fmt.Sprint(n))
	}
	b.fail(id.Plus(5), "x", "")
	b.do("GET", "/v1/runs/"+s.ID+"?wait=30s", "").ok(200, &r)
	if r.State != "success" || string(r.Result) != "[2,[3,4]]" || r.FinishedAt.IsZero() || r.UnfinishedNodes != 0 {
		t.Errorf("%+v %s", r, r.Result)
	}
	if x := r.Tasks["chain-1-group-1-map-1"]; x.State != "success" || string(x.Result) != "4" || x.Callback {
		t.Errorf("%+v", x)
	}
	if x := r.Tasks["chain-link-0"]; x.State != "failure" || !x.Callback || x.Result != nil {
		t.Errorf("%+v", x)
	}
}

func TestCanvasFails(t *testing.T) {
	t.Parallel()
	b := start(t)
	id := b.canvas(`{"chain":[{"task":"etl.load"},{"task":"etl.main"}]}`)
	b.fail(id.Plus(1), "x", "")
	r := b.run(id)
	if r.State != "failed" || r.Result != nil || r.Error == nil || r.Error.Type != "x" || r.Cause != id.Plus(1).String() ||
		r.Tasks["chain-1"].State != "upstream_failed" ||
		r.Tasks["chain-1"].Error.Type != "dependency" {
		t.Errorf("%+v", r)
	}
}

func TestCanvasWait(t *testing.T) {
	t.Parallel()
	b := start(t)
	var s wire.Run
	b.do("POST", "/v1/canvas?wait=1ms", `{"task":"etl.load"}`).ok(202, &s)
	if s.Kind != "task" || s.State != "running" {
		t.Errorf("%+v", s)
	}
	done := make(chan wire.Run)
	go func() {
		var r wire.Run
		b.do("POST", "/v1/canvas?wait=1m", `{"group":[{"task":"etl.load"}]}`).ok(200, &r)
		done <- r
	}()
	b.until(func() bool { return b.spy.waiting.Load() == 2 })
	b.succeed(b.find(func(v *queue.View) bool { return v.ID.Run().String() != s.ID }), "7")
	if r := <-done; string(r.Result) != "[7]" || r.State != "success" {
		t.Errorf("%+v", r)
	}
	var r wire.Run
	b.do("POST", "/v1/canvas?wait", `{"group":[]}`).ok(200, &r)
	if string(r.Result) != "[]" || r.State != "success" || len(r.Tasks) != 0 {
		t.Errorf("%+v", r)
	}
}

// The command contains all options of the canvas.
func TestCanvasCommand(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.canvas(`{"chain":[{"task":"etl.load","args":[],"labels":{"b":"own"},"result_ttl":"48h"},
		{"task":"etl.main","link_error":[{"task":"etl.load","kwargs":{}}],"stdin":"raw","countdown":5},
		{"starmap":{"task":{"task":"etl.load","labels":{"c":"4"}},"items":[[1],[]]}},
		{"chunks":{"task":{"task":"etl.load"},"items":[[1],[2],[3]],"size":2}}],"labels":{"a":"1","b":"2"}}`)
	run := b.spy.proposed()[0].(*command.Submit).Runs[0]
	if run.Kind != "chain" || run.TTL != 48*3600e9 || string(run.Meta) != `{"labels":{"a":"1","b":"2"},"calls":["etl.load","etl.main"]}` || run.ID.Ordinal() != 0 {
		t.Errorf("%+v %s", run, run.Meta)
	}
	type want struct {
		name, task, args, labels string
		as                       workflow.InputMode
		from                     uint32
	}
	for i, w := range []want{
		{"chain-0", "load", "[]", `{"a":"1","b":"own"}`, workflow.InputNone, workflow.NoNode},
		{"chain-1", "main", "", `{"a":"1","b":"2"}`, workflow.InputWhole, 0},
		{"chain-1-link_error-0", "load", "", `{"a":"1","b":"2"}`, workflow.InputFirstArg, 1},
		{"chain-2-starmap", "load", "", `{"a":"1","b":"2","c":"4"}`, workflow.InputSpreadArgs, workflow.NoNode},
		{"chain-3-chunks", "load", "", `{"a":"1","b":"2"}`, workflow.InputSpreadArgs, workflow.NoNode},
	} {
		n := run.Part.Nodes[i]
		p, err := queue.DecodePayload(n.Call.Payload)
		if got := (want{n.Name, run.Part.Specs[n.Call.Spec].Task, string(p.Args), string(p.Labels), n.InputMode, n.From}); got != w || err != nil {
			t.Errorf("got %+v, want %+v, %v", got, w, err)
		}
		if p.Raw != (i == 1) || (n.Call.Countdown == 5e9) != (i == 1) || (n.Size == 3 && n.Chunk == 2) != (i == 4) {
			t.Errorf("%+v %+v", n, p)
		}
	}
	if items := run.Part.Items; len(items) != 2 || items[1].Node != 4 || string(items[1].Values[2]) != "[3]" {
		t.Errorf("%+v", items)
	}
}

func TestCanvasRefusals(t *testing.T) {
	t.Parallel()
	b := start(t)
	deep := strings.Repeat(`{"chain":[`, 64) + `{"task":"etl.load"}` + strings.Repeat("]}", 64)
	for _, tc := range []struct{ body, code, detail string }{
		{``, "invalid_json", "send a canvas"},
		{`{"chain":[`, "invalid_json", "byte"},
		{`{"chain":[]}`, "invalid_field", "chain: is empty"},
		{`{"chain":[{"task":"etl.load"},{"group":[{}]}]}`, "invalid_field", "chain[1].group[0].task: required"},
		{`{"chord":{"header":[],"body":{"task":"etl.load","queue":"a b"}}}`, "invalid_field", "chord.body.queue: not a valid queue name"},
		{`{"map":{"task":{"task":"etl.load","link":[{"task":"etl.load"}]},"items":[]}}`, "invalid_field", "map.task.link: set link and link_error on the map itself"},
		{`{"starmap":{"task":{"task":"etl.load"},"items":[[],1]}}`, "invalid_field", "starmap.items[1]: must be a list"},
		{`{"chunks":{"task":{"task":"etl.load","input":1},"items":[],"size":1}}`, "invalid_field", "chunks.task.input: not allowed, because each item is"},
		{`{"map":{"task":{"task":"etl.load"},"items":["` + strings.Repeat("x", 64<<10) + `"]}}`, "invalid_field", "map.items[0]: larger than 64 KiB"},
		{`{"group":[{"task":"etl.load","idempotency_key":"k"}]}`, "invalid_field", "group[0].idempotency_key: not allowed inside a canvas"},
		{`{"group":[{"task":"etl.load","labels":{"":""}}]}`, "invalid_field", "group[0].labels: a name must have 1 to 256 bytes"},
		{deep, "invalid_field", "is nested deeper than 64 canvases"},
		{`{"group":[{"map":{"task":{"task":"etl.load"},"items":[` + strings.Repeat("0,", 249_999) + `0]}},{"task":"etl.load"}]}`, "invalid_field",
			"has more than 250000 calls and canvases"},
	} {
		if p := b.do("POST", "/v1/canvas", tc.body).problem(400, tc.code); !strings.Contains(p.Detail, tc.detail) {
			t.Errorf("%.60s: got %q, want %q", tc.body, p.Detail, tc.detail)
		}
	}
	b.do("POST", "/v1/canvas", `{"chain":[{"task":"etl.nothing"}]}`).problem(404, "task_not_found")
	b.do("POST", "/v1/canvas", `{"chain":[{"task":"nothing.main"}]}`).problem(404, "module_not_found")
	var list wire.List[wire.Run]
	b.do("GET", "/v1/runs", "").ok(200, &list)
	if len(list.Items) != 0 {
		t.Errorf("%d runs", len(list.Items))
	}
}

// A large canvas needs several commands. A repeated request with the same key
// is answered immediately.
func TestLargeCanvas(t *testing.T) {
	t.Parallel()
	b := startOn(t, &crowded)
	var body strings.Builder
	body.WriteString(`{"chain":[{"map":{"task":{"task":"etl.load"},"items":[`)
	for i := range 20_000 {
		fmt.Fprintf(&body, `%d,`, i)
	}
	body.WriteString(`0]}},{"group":[`)
	for i := range 20_000 {
		fmt.Fprintf(&body, `{"task":"etl.load","args":[%d],"queue":"q%d"},`, i, i%100)
	}
	body.WriteString(`{"task":"etl.main"}]}]}`)
	id := b.canvas(body.String(), "Idempotency-Key: k")
	parts := 0
	for _, c := range b.spy.proposed() {
		s, ok := c.(*command.Stage)
		if !ok {
			continue
		}
		parts++
		items := len(s.Runs[0].Part.Nodes)
		for _, x := range s.Runs[0].Part.Items {
			items += len(x.Values)
		}
		if n := len(command.Encode(s)); n > command.MaxCommand+8192 || items > 2000 || s.Runs[0].ID != id || (s.Runs[0].Kind == "") != (s.Part > 0) {
			t.Fatalf("part %d has %d bytes and %d nodes and items: %q", s.Part, n, items, s.Runs[0].Kind)
		}
	}
	if parts < 20 || parts > 30 {
		t.Errorf("%d parts", parts)
	}
	r := b.run(id)
	if r.TaskCount != 40_002 || !r.TasksTruncated || r.Tasks != nil {
		t.Errorf("%+v", r)
	}
	a := b.do("POST", "/v1/canvas", body.String(), "Idempotency-Key: k")
	var s wire.Started
	a.ok(202, &s)
	if s.ID != id.String() || a.header.Get(wire.HeaderReplayed) != "true" {
		t.Errorf("%+v %v", s, a.header)
	}
	b.do("POST", "/v1/canvas", `{"group":[]}`, "Idempotency-Key: k").problem(409, "idempotency_conflict")
}

// The answer for a call with callbacks contains the first task of its run. The
// same applies in a batch.
func TestLinkedCalls(t *testing.T) {
	t.Parallel()
	b := start(t)
	const call = `{"task":"etl.load","link":[{"task":"etl.main"}],"link_error":[{"chain":[{"task":"etl.main"}]}],"idempotency_key":"k"}`
	id := b.submit(call)
	if id.Ordinal() != 1 || b.submit(call) != id {
		t.Fatal(id)
	}
	r := b.run(id.Run())
	if r.Kind != "task" || len(r.Tasks) != 3 || r.Tasks["task"].TaskID != id.String() || r.Tasks["task-link_error-0-chain-0"].Task != "etl.main" {
		t.Errorf("%+v", r)
	}
	body := `[{"task":"etl.load","args":[0],"link":[{"task":"etl.main"}]},{"task":"etl.load","args":[1]},{"task":"etl.load","args":[2],` +
		`"link":[{"task":"etl.main"}]}]`
	var ids, again wire.Batch
	b.do("POST", "/v1/tasks/batch", body, "Idempotency-Key: b").ok(202, &ids)
	b.do("POST", "/v1/tasks/batch", body, "Idempotency-Key: b").ok(202, &again)
	for i, text := range ids.IDs {
		id, _ := queue.ParseID(text)
		if task := b.task(id); string(task.Args) != fmt.Sprintf("[%d]", i) || again.IDs[i] != text {
			t.Errorf("%d: %+v", i, task)
		}
	}
	b.do("POST", "/v1/tasks/batch", `[{"task":"etl.load","link":[{"chain":[]}]}]`).problem(400, "invalid_field")
	b.do("POST", "/v1/tasks", `{"task":"etl.load","link":[{"task":"etl.main","args":1}]}`).problem(400, "invalid_field")
}

// A batch can contain as many calls with callbacks as without. All of them are
// accepted together, in parts that each fit a command.
func TestLargeBatchOfLinkedCalls(t *testing.T) {
	checkout.OnlyFull(t) // with the race detector on a busy machine, the request can exceed its time limit
	t.Parallel()
	b := startOn(t, &crowded)
	var body strings.Builder
	for i := range wire.MaxBatch {
		fmt.Fprintf(&body, `{"task":"etl.load","args":[%d],"queue":"q%d"`, i, i%3)
		switch {
		case i == 77: // its run needs several parts
			fmt.Fprintf(&body, `,"link":[{"map":{"task":{"task":"etl.main","args":[]},"items":[0%s]}}]`, strings.Repeat(",1", 2*2000))
		case i%3 > 0:
			body.WriteString(`,"link_error":[{"task":"etl.main"}]`)
		}
		body.WriteString("}\n")
	}
	var ids, again wire.Batch
	b.do("POST", "/v1/tasks/batch", body.String(), ndjson, "Idempotency-Key: k").ok(202, &ids)
	b.do("POST", "/v1/tasks/batch", body.String(), ndjson, "Idempotency-Key: k").ok(202, &again)
	if len(ids.IDs) != wire.MaxBatch || !slices.Equal(ids.IDs, again.IDs) {
		t.Fatalf("%d ids, %d again", len(ids.IDs), len(again.IDs))
	}
	for _, i := range []int{0, 1, 2, 77, 78, 9_998, 9_999} {
		id, _ := queue.ParseID(ids.IDs[i])
		if task := b.task(id); string(task.Args) != fmt.Sprintf("[%d]", i) || task.Queue != fmt.Sprintf("q%d", i%3) {
			t.Errorf("%d: %+v", i, task)
		}
	}
	parts := 0
	for _, c := range b.spy.proposed() {
		if s, ok := c.(*command.Stage); ok {
			parts++
			if n := len(command.Encode(s)); n > command.MaxCommand+64<<10 || len(s.Calls.List)+len(s.Runs) > command.MaxSubmit {
				t.Fatalf("part %d has %d bytes, %d tasks and %d runs", s.Part, n, len(s.Calls.List), len(s.Runs))
			}
		}
	}
	if parts > 60 {
		t.Errorf("%d parts", parts)
	}
	held := strings.Replace(body.String(), `"args":[0]`, `"args":[0],"debounce":{"key":"d","wait":1}`, 1)
	b.do("POST", "/v1/tasks/batch", held, ndjson).problem(400, "invalid_field")
	if used := b.memory.Used(); used != 0 {
		t.Errorf("%d bytes of the budget are not given back", used)
	}
}

func TestListRuns(t *testing.T) {
	t.Parallel()
	b := start(t)
	var made []string
	for i := range 5 {
		made = append(made, b.canvas([]string{`{"group":[]}`, `{"chain":[{"task":"etl.load"}]}`}[i%2]).String())
	}
	list := func(query string) (ids []string) {
		t.Helper()
		for next := ""; ; {
			var page wire.List[wire.Run]
			b.do("GET", "/v1/runs?limit=2&cursor="+next+query, "").ok(200, &page)
			for _, r := range page.Items {
				ids = append(ids, r.ID)
			}
			next = page.NextCursor
			if next == "" {
				return ids
			}
		}
	}
	third := b.run(mustID(t, made[2])).CreatedAt.String()
	for query, want := range map[string][]int{"": {4, 3, 2, 1, 0}, "&state=success": {4, 2, 0}, "&state=running,failed": {3, 1}, "&kind=chain": {3, 1},
		"&since=" + third: {4, 3, 2}, "&until=" + third: {1, 0}, "&namespace=other": {}} {
		var ids []string
		for _, i := range want {
			ids = append(ids, made[i])
		}
		if got := list(query); strings.Join(got, " ") != strings.Join(ids, " ") {
			t.Errorf("%s: got %v, want %v", query, got, ids)
		}
	}
	b.do("PUT", "/v1/workflows/w", `{"tasks":{"a":{"map":{"over":[1],"do":{"task":"etl.load"}}}}}`).ok(201, nil)
	parent := b.begin("w", "")
	b.until(func() bool { return len(list("&kind=items")) == 1 })
	if got := list(""); len(got) != 6 || got[0] != parent.String() {
		t.Errorf("runs that no task has started: %v", got)
	}
	if r := b.run(mustID(t, list("&kind=items")[0])); r.Parent != parent.Plus(1).String() {
		t.Errorf("the parent is %q", r.Parent)
	}
	for _, query := range []string{"state=success,x", "kind=x", "top_level=x", "since=x", "until=x", "limit=0", "cursor=AAAA", "namespace=X"} {
		b.do("GET", "/v1/runs?"+query, "").problem(400, "bad_request")
	}
}

func TestRunTasks(t *testing.T) {
	t.Parallel()
	b := start(t)
	id := b.canvas(`{"group":[{"task":"etl.load"},{"map":{"task":{"task":"etl.main"},"items":[1,2,3]}},{"task":"etl.load"}]}`)
	b.succeed(id.Plus(3), `{"x":1}`)
	var nodes []string
	for next := ""; ; {
		var page wire.List[wire.RunTask]
		b.do("GET", "/v1/runs/"+id.String()+"/tasks?limit=2&cursor="+next, "").ok(200, &page)
		for _, n := range page.Items {
			nodes = append(nodes, n.Node+string(n.Result))
		}
		next = page.NextCursor
		if next == "" {
			break
		}
	}
	if got := strings.Join(nodes, " "); got != `group-0 group-1-map-0 group-1-map-1{"x":1} group-1-map-2 group-2` {
		t.Error(got)
	}
	b.do("GET", "/v1/runs/"+id.String()+"/tasks?cursor=AAAA", "").problem(400, "bad_request")
	b.do("GET", "/v1/runs/"+id.String()+"/tasks?limit=x", "").problem(400, "bad_request")
	b.do("GET", "/v1/runs/"+id.Plus(1).String()+"/tasks", "").problem(404, "not_found")
	b.do("GET", "/v1/runs/x/tasks", "").problem(404, "not_found")
	b.do("GET", "/v1/runs/"+id.String()+"?namespace=other", "").problem(404, "not_found")
	b.do("GET", "/v1/runs/"+id.String()+"?wait=2h", "").problem(400, "bad_request")
}

func TestControlRun(t *testing.T) {
	t.Parallel()
	b := start(t)
	id := b.canvas(`{"chain":[{"task":"etl.load"},{"task":"etl.main"}]}`)
	path := "/v1/runs/" + id.String()
	var s wire.Started
	b.do("POST", path+"/pause", "").ok(200, &s)
	if !s.Paused || s.State != "running" || !b.run(id).Paused {
		t.Errorf("%+v", s)
	}
	s = wire.Started{}
	b.do("POST", path+"/resume", "{}", "Idempotency-Key: r").ok(200, &s)
	if s.Paused {
		t.Errorf("%+v", s)
	}
	b.do("POST", path+"/resume", `{"x":1}`).problem(400, "invalid_field")
	for range 2 {
		b.do("POST", path+"/cancel", "").ok(200, &s)
		if s.State != "cancelled" {
			t.Errorf("%+v", s)
		}
	}
	if r := b.run(id); r.State != "cancelled" || r.Tasks["chain-0"].State != "revoked" || r.Tasks["chain-1"].State != "revoked" {
		t.Errorf("%+v", r)
	}
	b.do("POST", path+"/pause", "").problem(409, "already_ended")
	b.do("POST", "/v1/runs/"+id.Plus(9).String()+"/cancel", "").problem(404, "not_found")
	b.do("POST", "/v1/runs/x/cancel", "").problem(404, "not_found")
}
