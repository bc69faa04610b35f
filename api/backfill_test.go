package api_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow/calendar"
)

func TestBackfill(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/etl",
		`{"schedule":"@daily","params":{"type":"object","properties":{"n":{"default":7}}},"tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	const path = "/v1/workflows/etl/backfill"
	b.succeed(b.begin("etl", `{"logical_date":"2026-01-01"}`).Plus(1), "1")
	b.fail(b.begin("etl", `{"logical_date":"2026-01-02"}`).Plus(1), "x", "")
	var dry wire.Backfill
	b.do("POST", path, `{"start":"2026-01-01T00:00:00Z","end":"2026-01-04T00:00:00Z","reprocess":"failed","order":"backward","dry_run":true}`).ok(200, &dry)
	if dry.ID != "" || dry.Ticks != 4 || dry.Skipped != 1 || len(dry.LogicalDates) != 3 || dry.LogicalDates[0].Day() != 4 || dry.LogicalDates[2].Day() != 2 {
		t.Errorf("%+v", dry)
	}
	var made, again wire.Backfill
	body := `{"start":"2026-01-01T00:00:00Z","end":"2026-01-04T00:00:00Z"}`
	b.do("POST", path, body, "Idempotency-Key: k").ok(202, &made)
	b.do("POST", path, body, "Idempotency-Key: k").ok(202, &again)
	if made.ID == "" || made.State != "running" || made.MaxActiveRuns != 10 || made.ID != again.ID {
		t.Errorf("%+v, and again %+v", made, again)
	}
	d, _ := b.node.Server().Document(command.KindBackfill, "", made.ID, 0)
	var kept calendar.Backfill
	if err := json.Unmarshal(d.Body, &kept); err != nil || string(kept.Meta) != `{"workflow":"etl","type":"backfill","params":{"n":7}}` || kept.Namespace != b.ns {
		t.Errorf("it keeps %s, %v", d.Body, err)
	}
	one := "/v1/backfills/" + made.ID
	counts := func(want wire.BackfillRuns) func() bool {
		return func() bool { b.do("GET", one, "").ok(200, &made); return made.Runs == want }
	}
	b.until(counts(wire.BackfillRuns{Running: 2})) // the first two days had a run
	b.succeed(b.find(func(v *queue.View) bool { return v.State == queue.Pending }), "1")
	b.until(counts(wire.BackfillRuns{Running: 1, Success: 1}))
	b.do("POST", one+"/pause", "").ok(200, &made)
	if !made.Paused {
		t.Errorf("%+v", made)
	}
	b.do("POST", one+"/resume", "").ok(200, nil)
	var gone wire.Backfill
	b.do("POST", one+"/cancel", "").ok(200, &gone)
	if gone.State != "cancelled" || gone.Paused {
		t.Errorf("%+v", gone)
	}
	b.do("POST", one+"/resume", "").problem(409, wire.CodeAlreadyEnded)
	b.do("POST", path, `{"start":"2026-01-01T00:00:00Z","end":"2026-01-09T00:00:00Z"}`).ok(202, &again)
	var list wire.List[wire.Backfill]
	b.do("GET", "/v1/backfills?limit=1", "").ok(200, &list)
	if len(list.Items) != 1 || list.Items[0].ID != again.ID || list.NextCursor == "" {
		t.Errorf("%+v", list)
	}
	var rest wire.List[wire.Backfill]
	b.do("GET", "/v1/backfills?limit=1&cursor="+list.NextCursor, "").ok(200, &rest)
	if len(rest.Items) != 1 || rest.Items[0].ID != made.ID || rest.NextCursor != "" {
		t.Errorf("%+v", rest)
	}
	b.do("GET", one+"?namespace=other", "").problem(404, wire.CodeNotFound)
}

func TestBackfillRefused(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/etl", `{"schedule":{"every":"1m"},"tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	b.do("PUT", "/v1/workflows/bare", `{"tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	b.do("PUT", "/v1/workflows/past", `{"schedule":{"every":"24h"},"defaults":{"depends_on_past":true},"tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	for _, c := range []struct {
		name, body string
		status     int
		code       string
	}{
		{"none", `{"start":"2026-01-01T00:00:00Z","end":"2026-01-02T00:00:00Z"}`, 404, wire.CodeNotFound},
		{"bare", `{"start":"2026-01-01T00:00:00Z","end":"2026-01-02T00:00:00Z"}`, 409, wire.CodeConflict},
		{"past", `{"start":"2026-01-01T00:00:00Z","end":"2026-01-09T00:00:00Z","order":"backward"}`, 400, wire.CodeInvalidField},
		{"etl", `{"start":"2026-01-01T00:00:00Z"}`, 400, wire.CodeInvalidField},
		{"etl", `{"start":"2026-01-02T00:00:00Z","end":"2026-01-01T00:00:00Z"}`, 400, wire.CodeInvalidField},
		{"etl", `{"start":"2026-01-01T00:00:00Z","end":"2026-12-01T00:00:00Z"}`, 413, wire.CodeTooLarge},
		{"etl", `{"start":"2026-01-01T00:00:00Z","end":"2026-01-02T00:00:00Z","order":"sideways"}`, 400, wire.CodeInvalidField},
		{"etl", `{"start":"2026-01-01T00:00:00Z","end":"2026-01-02T00:00:00Z","reprocess":"all"}`, 400, wire.CodeInvalidField},
	} {
		b.do("POST", "/v1/workflows/"+c.name+"/backfill", c.body).problem(c.status, c.code)
	}
}

func TestBackfill_fitsInMemory(t *testing.T) {
	t.Parallel()
	b := startOn(t, &crowded)
	b.do("PUT", "/v1/workflows/etl", `{"schedule":{"every":"1m"},"tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	const path = "/v1/workflows/etl/backfill"
	large := func(end string) string {
		return `{"start":"2026-01-01T00:00:00Z","end":"` + end + `T00:00:00Z","params":{"text":"` + strings.Repeat("x", 60<<10) + `"}}`
	}
	b.do("POST", path, large("2026-01-31")).problem(413, wire.CodeTooLarge)

	defer func() { // the room is that of the whole node
		for _, d := range b.node.Server().Documents(command.KindBackfill, "", "", 100) {
			b.apply(&command.DeleteDocument{Kind: d.Kind, Name: d.Name})
		}
	}()
	var first wire.Backfill
	b.do("POST", path, large("2026-01-02")).ok(202, &first)
	// Other backfills take all the room that is left.
	for i := range 6 {
		other, err := json.Marshal(calendar.Backfill{Namespace: b.ns, Ticks: 1, Paused: true, Meta: []byte(`"` + strings.Repeat("x", (4<<20-100<<10)/6) + `"`)})
		if err != nil {
			t.Fatal(err)
		}
		b.apply(&command.PutDocument{Kind: command.KindBackfill, Name: fmt.Sprint("other-", i), Body: other})
	}
	var small wire.Backfill // deleting it would not make enough room
	b.do("POST", path, `{"start":"2025-01-01T00:00:00Z","end":"2025-01-01T00:05:00Z"}`).ok(202, &small)
	b.do("POST", "/v1/backfills/"+small.ID+"/cancel", "").ok(200, nil)
	b.do("POST", path, large("2026-01-02")).problem(409, wire.CodeConflict)
	b.do("GET", "/v1/backfills/"+small.ID, "").ok(200, nil)
	b.do("POST", "/v1/backfills/"+first.ID+"/cancel", "").ok(200, nil)
	// A run that starts during the request is cancelled a moment later.
	b.until(func() bool { return b.do("POST", path, large("2026-01-02")).status == 202 })
	b.do("GET", "/v1/backfills/"+first.ID, "").problem(404, wire.CodeNotFound)
}

func TestBackfill_isRefusedInAStoppedNamespace(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/etl", `{"schedule":"@daily","tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	b.do("POST", "/v1/namespaces/"+b.ns+"/stop", "").ok(200, nil)
	b.do("POST", "/v1/workflows/etl/backfill", `{"start":"2026-01-01","end":"2026-01-04"}`).problem(409, wire.CodeNamespaceStopped)
}

// Airflow 3 also omits future ticks, and refuses a backfill that begins in the future.
func TestBackfill_leavesFutureTicksToTheSchedule(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/etl", `{"schedule":"@yearly","tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	var made wire.Backfill
	b.do("POST", "/v1/workflows/etl/backfill", `{"start":"2026-01-01","end":"2100-01-01"}`).ok(202, &made)
	if made.Ticks != made.CreatedAt.Year()-2025 || made.End.After(time.Now()) {
		t.Errorf("%+v", made)
	}
	b.do("POST", "/v1/workflows/etl/backfill", `{"start":"2099-01-01","end":"2100-01-01"}`).problem(400, wire.CodeInvalidField)
}
