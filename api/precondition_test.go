package api_test

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestPreconditions_rejectOutdatedWrites(t *testing.T) {
	t.Parallel()
	for path, format := range map[string]string{
		"/v1/routes":        `{"routes":[{"match":"*","priority":%d}]}`,
		"/v1/variables/x":   `{"value":%d}`,
		"/v1/secrets/x":     `{"value":"secret %d"}`,
		"/v1/connections/x": `{"base_url":"https://example.com/%d"}`,
		"/v1/webhooks/x":    `{"url":"https://example.com/%d","events":["task.failure"]}`,
		"/v1/schedules/x":   `{"every":"%dh","task":"etl.load"}`,
		"/v1/workflows/x":   `{"tasks":{"load":{"task":"etl.main","input":%d}}}`,
	} {
		t.Run(path, func(t *testing.T) {
			b := start(t)
			put := func(value int, header string) *answer { return b.do("PUT", path, fmt.Sprintf(format, value), header) }
			created, updated := 201, 200
			isWorkflow := strings.Contains(path, "workflows")
			if isWorkflow {
				updated = 201
			} else if path == "/v1/routes" {
				created = 200
			}

			put(1, `If-Match: "1"`).problem(409, wire.CodeConflict)
			put(1, "If-None-Match: *").ok(created, nil)
			put(2, "If-None-Match: *").problem(409, wire.CodeConflict)
			put(2, `If-Match: "1"`).ok(updated, nil)
			put(3, `If-Match: "1"`).problem(409, wire.CodeConflict)
			if isWorkflow {
				b.do("DELETE", path, "").ok(204, nil)
			} else {
				b.do("DELETE", path, "", `If-Match: "1"`).problem(409, wire.CodeConflict)
				b.do("DELETE", path, "", `If-Match: "2"`).ok(204, nil)
			}

			// A new object with the same name must not pass for the old one.
			put(4, "If-None-Match: *").ok(created, nil)
			put(5, `If-Match: "1"`).problem(409, wire.CodeConflict)
		})
	}
}

func TestPreconditions_areNeverIgnored(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/pools/p", `{"slots":1}`, `If-Match: "1"`).problem(400, wire.CodeBadRequest)
	b.do("DELETE", "/v1/variables/x", "", "If-None-Match: *").problem(400, wire.CodeBadRequest)
	for _, header := range []string{"If-Match: *", `If-Match: "0"`, `If-None-Match: "1"`} {
		b.do("PUT", "/v1/variables/x", `{"value":1}`, header).problem(400, wire.CodeBadRequest)
	}
	b.do("PUT", "/v1/routes", `{"routes":[],"version":7}`).problem(409, wire.CodeConflict)
}

func TestRunNote_acceptsOneOfConcurrentEdits(t *testing.T) {
	t.Parallel()
	b := start(t)
	var run wire.Run
	b.do("PUT", "/v1/workflows/x", `{"tasks":{"load":{"task":"etl.main"}}}`).ok(201, nil)
	b.do("POST", "/v1/workflows/x/runs", `{"note":"first"}`).ok(202, &run)
	path := "/v1/runs/" + run.ID

	var accepted atomic.Int32
	var editors sync.WaitGroup
	for i := range 10 {
		editors.Go(func() {
			if b.do("PUT", path+"/note", fmt.Sprintf(`{"note":"edit %d"}`, i), "If-None-Match: *").status == 204 {
				accepted.Add(1)
			}
		})
	}
	editors.Wait()
	if n := accepted.Load(); n != 1 {
		t.Errorf("%d edits of the same version were accepted", n)
	}

	b.do("PUT", path+"/note", `{"note":""}`, `If-Match: "1"`).ok(204, nil)
	var cleared wire.Run
	b.do("GET", path, "").ok(200, &cleared)
	if cleared.Note != "" || cleared.NoteVersion != 2 {
		t.Errorf("the cleared note is %q in version %d", cleared.Note, cleared.NoteVersion)
	}
}
