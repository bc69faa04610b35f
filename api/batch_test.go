package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const ndjson = "Content-Type: application/x-ndjson"

func TestBatch(t *testing.T) {
	t.Parallel()
	b := start(t)
	var ids wire.Batch
	b.do("POST", "/v1/tasks/batch", `[{"task":"etl.load","args":[0]},{"task":"etl.main","args":[1]}]`).ok(202, &ids)
	b.do("POST", "/v1/tasks/batch", "{\"task\":\"etl.load\",\"args\":[0]}\n\n{\"task\":\"etl.main\",\"args\":[1]}\n", ndjson).ok(202, &ids)
	if len(ids.IDs) != 2 || len(b.tasks()) != 4 {
		t.Fatal(ids)
	}
	for i, text := range ids.IDs {
		id, _ := queue.ParseID(text)
		if task := b.task(id); string(task.Args) != fmt.Sprintf("[%d]", i) {
			t.Errorf("%+v", task)
		}
	}
}

// TestLargeBatch submits a batch that needs several commands. The tasks keep
// their order, and their ids are consecutive.
func TestLargeBatch(t *testing.T) {
	t.Parallel()
	b := startOn(t, &crowded)
	var body strings.Builder
	for i := range wire.MaxBatch {
		fmt.Fprintf(&body, `{"task":"etl.load","args":[%d],"queue":"q%d","priority":%d}`+"\n", i, i%3, i%10)
	}
	var ids, again wire.Batch
	b.do("POST", "/v1/tasks/batch", body.String(), ndjson, "Idempotency-Key: k").ok(202, &ids)
	if len(ids.IDs) != wire.MaxBatch || !slices.IsSorted(ids.IDs) {
		t.Fatalf("%d ids", len(ids.IDs))
	}
	first, _ := queue.ParseID(ids.IDs[0])
	for i, text := range ids.IDs {
		if text != first.Plus(uint32(i)).String() {
			t.Fatalf("id %d is %s", i, text)
		}
	}
	id, _ := queue.ParseID(ids.IDs[7777])
	if task := b.task(id); string(task.Args) != "[7777]" || task.Queue != "q1" || task.Priority != 7 {
		t.Fatalf("%+v", task)
	}
	for _, c := range b.spy.proposed() {
		if s, ok := c.(*command.Stage); ok {
			if n := len(command.Encode(s)); n > command.MaxCommand+4096 || len(s.Calls.List) > command.MaxSubmit || len(s.Calls.Specs) > 30 {
				t.Fatalf("a part has %d calls, %d specs, %d bytes", len(s.Calls.List), len(s.Calls.Specs), n)
			}
		}
	}
	b.until(func() bool { return b.queued() == wire.MaxBatch })
	a := b.do("POST", "/v1/tasks/batch", body.String(), ndjson, "Idempotency-Key: k").ok(202, &again)
	if !slices.Equal(ids.IDs, again.IDs) || a.header.Get(wire.HeaderReplayed) != "true" || b.queued() != wire.MaxBatch {
		t.Fatal("the repeat made tasks")
	}
	body.WriteString(`{"task":"etl.load"}`)
	b.do("POST", "/v1/tasks/batch", body.String(), ndjson).problem(413, "too_large")
}

// The size of the parts in bytes is limited, too.
func TestBatchOfLargeCalls(t *testing.T) {
	t.Parallel()
	b := start(t)
	call := `{"task":"etl.load","input":"` + strings.Repeat("x", 60_000) + `"}`
	b.do("POST", "/v1/tasks/batch", "["+strings.Repeat(call+",", 19)+call+"]").ok(202, nil)
	stages := 0
	for _, c := range b.spy.proposed() {
		if s, ok := c.(*command.Stage); ok {
			stages++
			if n := len(command.Encode(s)); n > command.MaxCommand+4096 {
				t.Errorf("a part has %d bytes", n)
			}
		}
	}
	b.until(func() bool { return b.queued() == 20 })
	if stages != 5 || len(b.tasks()) != 20 {
		t.Fatalf("%d parts, %d tasks", stages, len(b.tasks()))
	}
}

// TestBatch_countsOptions submits calls whose options are much larger than
// their arguments.
func TestBatch_countsOptions(t *testing.T) {
	t.Parallel()
	b := startOn(t, &crowded)
	var body, canvas strings.Builder
	for i := range 300 {
		types := make([]string, 100)
		for k := range types {
			types[k] = fmt.Sprintf(`"e%d%0200d"`, i, k)
		}
		call := fmt.Sprintf(`{"task":"etl.load","expected":[%s],"shadow":"%0250d"}`, strings.Join(types, ","), i)
		body.WriteString(call + "\n")
		if i > 0 {
			canvas.WriteString(",")
		}
		canvas.WriteString(call)
	}
	b.do("POST", "/v1/tasks/batch", body.String(), ndjson).ok(202, nil)
	b.do("POST", "/v1/canvas", `{"group":[`+canvas.String()+`]}`).ok(202, nil)
	for _, c := range b.spy.proposed() {
		if n := command.SizeOf(c); n > queue.MaxProposal/2 {
			t.Errorf("%T has %d bytes", c, n)
		}
	}
}

func TestBadBatches(t *testing.T) {
	t.Parallel()
	b := start(t)
	for body, want := range map[string]struct {
		code string
		line int
	}{
		"":     {"bad_request", 0},
		"[]":   {"bad_request", 0},
		"[{}]": {"invalid_field", 1},
		"{\"task\":\"etl.load\"}\n{\"task\":\"etl.load\",\"timeout\":\"-5s\"}": {"invalid_field", 2},
		"{\"task\":\"etl.load\"}\n{\"task\":\"etl.lo":                          {"invalid_json", 2},
		`[{"task":"etl.load"},{"task":"etl.load","idempotency_key":"x"}]`:      {"invalid_field", 2},
	} {
		p := b.do("POST", "/v1/tasks/batch", body, ndjson).problem(400, want.code)
		if p.Line != want.line {
			t.Errorf("%s: line %d", body, p.Line)
		}
	}
	b.do("POST", "/v1/tasks/batch", `[{"task":"etl.load"},{"task":"nope.load"}]`).problem(404, "module_not_found")
	if len(b.tasks()) != 0 {
		t.Fatalf("%d tasks were made", len(b.tasks()))
	}
}
