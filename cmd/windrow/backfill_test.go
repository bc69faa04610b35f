package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestBackfillCommands(t *testing.T) {
	day := wire.Time{Time: time.Date(2026, 11, 1, 0, 0, 0, 0, time.UTC)}
	b := wire.Backfill{ID: clitest.IDA, Workflow: "etl", State: "running", Start: day, End: clitest.Before(0), Reprocess: "none", Order: "forward", MaxActiveRuns: 10, Ticks: 24,
		Skipped: 2,
		Runs:    wire.BackfillRuns{Queued: 12, Running: 3, Success: 6, Failed: 1}, CreatedAt: clitest.Before(time.Minute)}
	paused, dry := b, b
	paused.Paused = true
	dry.ID, dry.State, dry.Runs, dry.LogicalDates = "", "", wire.BackfillRuns{}, []wire.Time{day}
	clitest.Canned{
		"POST /v1/workflows/etl/backfill":              dry,
		"GET /v1/backfills":                            clitest.List(paused),
		"GET /v1/backfills/" + clitest.IDA:             b,
		"POST /v1/backfills/" + clitest.IDA + "/pause": paused,
	}.Serve(t)
	for name, args := range map[string][]string{
		"backfill-dry":     {"backfill", "create", "etl", "--from", "2026-11-01T00:00:00Z", "--to", "0s", "--dry-run"},
		"backfill-missing": {"backfill", "create", "etl", "--from", "720h"},
		"backfill-list":    {"backfill", "list"},
		"backfill-show":    {"backfill", "show", clitest.IDA},
		"backfill-pause":   {"backfill", "pause", clitest.IDA},
	} {
		t.Run(name, func(t *testing.T) { invoke(t, "", args...).Golden(t, name) })
	}
}

func TestBackfill_parameters(t *testing.T) {
	var got wire.BackfillStart
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := json.NewDecoder(r.Body).Decode(&got); err != nil {
			t.Error(err)
		}
		fmt.Fprint(w, "{}")
	}))
	defer s.Close()
	t.Setenv("WINDROW_SERVER", s.URL)
	invoke(t, `{"region": "eu", "rows": 1}`, "backfill", "create", "etl", "--from", "2027-01-01", "--to", "2027-01-31", "--params", "-", "--param", "rows=100",
		"--param", "day=x")
	if want := `{"day":"x","region":"eu","rows":100}`; string(got.Params) != want {
		t.Errorf("got %s, want %s", got.Params, want)
	}
}

func TestBackfill_saysWhatItSkips(t *testing.T) {
	s := newShop(t)
	s.push("old", `"tasks":[{"name":"pay"}],"workflows":[{"name":"etl","schedule":"@yearly","tasks":{"a":{"task":".pay"}}}]`)
	s.do("workflow run etl --date 2025-01-01 --wait")
	s.do("backfill show " + s.do("backfill create etl --from 2025-01-01 --to 2026-01-01", "skipping 1 of 2 ticks", "--reprocess"))
}

func TestBackfill_refusesDaysThatRanAtAnotherTime(t *testing.T) {
	const manifest = `"tasks":[{"name":"pay"}],"workflows":[{"name":"etl","schedule":"0 %d 1 1 *","tasks":{"a":{"task":".pay"}}}]`
	s := newShop(t)
	s.push("old", fmt.Sprintf(manifest, 2))
	s.do("workflow run etl --date 2025-01-01 --wait")
	s.do("workflow run etl --wait")
	for _, hour := range []int{1, 3} {
		s.push("new", fmt.Sprintf(manifest, hour))
		invoke(t, "", "backfill", "create", "etl", "--from", "2025-01-01", "--to", "2025-01-01").Says(t, "2025-01-01T02:00:00Z", "could repeat")
	}
	s.do("backfill create etl --from 2025-01-02 --to 2200-01-01")
	s.do("backfill create etl --from 2025-01-01 --to 2025-01-01 --reprocess completed")
}

func TestBackfill_refusesDaysWhoseRunsMayHaveExpired(t *testing.T) {
	s := newShop(t)
	s.push("v", `"tasks":[{"name":"pay"}],"workflows":[{"name":"etl","run_ttl":"1s","schedule":{"cron":"@yearly","timezone":"Asia/Tokyo"},"tasks":{"a":{"task":".pay"}}}]`)
	s.do("task run shop.pay --countdown 1s") // now the workflow is older than its run_ttl
	invoke(t, "", "backfill", "create", "etl", "--from", "2025-01-01", "--to", "2025-01-01").Says(t, "may have expired")
	s.do("backfill create etl --from 2025-01-01 --to 2025-01-01 --reprocess completed --dry-run", "Would run    2025-01-01 00:00:00 JST")
}
