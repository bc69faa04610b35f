package api_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

func TestSchedules(t *testing.T) {
	t.Parallel()
	b := start(t)
	const path = "/v1/schedules/nightly"
	b.do("GET", path, "").problem(404, "not_found")
	b.do("GET", "/v1/schedules/a%20b", "").problem(400, "bad_request")
	var s wire.Schedule
	b.do("PUT", path+"?dry_run=true", `{"cron":"0 2 * * *","timezone":"Europe/Berlin","task":"etl.load","args":[1]}`).ok(200, &s)
	if s.Version != 0 || len(s.NextFires) != 5 {
		t.Fatalf("%+v", s)
	}
	b.do("GET", path, "").problem(404, "not_found")
	b.do("PUT", path, `{"cron":"0 2 * * *","timezone":"Europe/Berlin","task":"etl.load","args":[1],"priority":7}`).ok(201, &s)
	if s.Version != 1 || len(s.NextFires) != 5 || s.Paused || s.Name != "nightly" || !s.NextFires[0].After(time.Now()) {
		t.Fatalf("%+v", s)
	}
	var d wire.ScheduleDefinition
	if err := json.Unmarshal(s.Definition, &d); err != nil || d.Call == nil || d.Task != "etl.load" || *d.Priority != 7 || d.Cron != "0 2 * * *" {
		t.Fatalf("%s %v", s.Definition, err)
	}
	b.do("PUT", path, string(s.Definition)).ok(200, &s)
	if s.Version != 1 {
		t.Fatalf("the same definition is version %d", s.Version)
	}
	b.do("PUT", path, `{"every":"1m","canvas":{"chain":[{"task":"etl.load"},{"task":"etl.main"}]},"labels":{"team":"a"},"overlap":"buffer"}`).ok(200, &s)
	if s.Version != 2 {
		t.Fatalf("%+v", s)
	}
	var list wire.List[wire.Schedule]
	b.do("GET", "/v1/schedules", "").ok(200, &list)
	if len(list.Items) != 1 || list.Items[0].Version != 2 {
		t.Fatalf("%+v", list)
	}
	b.do("GET", "/v1/schedules", "", "X-Windrow-Namespace: other").ok(200, &list)
	if len(list.Items) != 0 {
		t.Fatalf("%+v", list)
	}
	b.do("POST", path+"/pause", "").ok(200, &s)
	if !s.Paused || len(s.NextFires) != 0 {
		t.Fatalf("%+v", s)
	}
	b.do("POST", path+"/resume", "").ok(200, &s)
	if s.Paused || len(s.NextFires) != 5 {
		t.Fatalf("%+v", s)
	}
	b.do("DELETE", path, "").ok(204, nil)
	b.do("DELETE", path, "").problem(404, "not_found")
	b.do("POST", path+"/pause", "").problem(404, "not_found")
	b.do("POST", path+"/trigger", "").problem(404, "not_found")
}

func TestTrigger(t *testing.T) {
	t.Parallel()
	b := start(t)
	var s wire.Schedule
	b.do("PUT", "/v1/schedules/s", `{"every":"1h","task":"etl.load","overlap":"skip"}`).ok(201, &s)
	var first, again wire.Started
	b.do("POST", "/v1/schedules/s/trigger", "", "Idempotency-Key: k").ok(202, &first)
	a := b.do("POST", "/v1/schedules/s/trigger", "", "Idempotency-Key: k").ok(202, &again)
	if first.ID != again.ID || a.header.Get(wire.HeaderReplayed) != "true" || first.Kind != "task" {
		t.Fatalf("%+v %+v", first, again)
	}
	if p := b.do("POST", "/v1/schedules/s/trigger", "").problem(409, "running"); p.ID != first.ID {
		t.Fatalf("%+v", p)
	}
	b.do("GET", "/v1/schedules/s", "").ok(200, &s)
	if s.LastRun != first.ID || s.Fired != 1 {
		t.Fatalf("%+v", s)
	}
	if out := b.run(mustID(t, first.ID)); out.Schedule != "s" || !out.Tick.IsZero() || out.Calls[0] != "etl.load" {
		t.Fatalf("%+v", out)
	}
}

func mustID(t *testing.T, text string) queue.ID {
	t.Helper()
	id, err := queue.ParseID(text)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func TestScheduleRefused(t *testing.T) {
	t.Parallel()
	b := start(t)
	for _, x := range []struct{ body, field, says string }{
		{`{"every":"15m"}`, "task", "required"},
		{`{"task":"etl.load"}`, "", "no time is set"},
		{`{"task":"etl.load","every":"15m","cron":"* * * * *"}`, "every", "cannot be used together with cron"},
		{`{"task":"etl.load","every":"1ms"}`, "every", "out of range"},
		{`{"task":"etl.load","every":"often"}`, "every", "duration"},
		{`{"task":"etl.load","cron":"61 * * * *"}`, "cron", "61"},
		{`{"task":"etl.load","cron":"* * * * *","timezone":"Mars/Base"}`, "timezone", "IANA"},
		{`{"task":"etl.load","at":["2027-01-01T00:00:00Z","soon"]}`, "at[1]", "RFC 3339"},
		{`{"task":"etl.load","solar":{"event":"noon","latitude":1,"longitude":2}}`, "solar.event", "noon"},
		{`{"task":"etl.load","solar":{"evnt":"noon"}}`, "solar.evnt", "event"},
		{`{"task":"etl.load","every":"1m","start":"2027-01-01T00:00:00Z","end":"2026-01-01T00:00:00Z"}`, "end", "before start"},
		{`{"task":"etl.load","every":"1m","overlap":"queue"}`, "overlap", "buffer"},
		{`{"task":"etl.load","every":"1m","misfire":"skip","catchup":true}`, "catchup", "misfire"},
		{`{"task":"etl.load","every":"1m","misfire_grace":-1}`, "misfire_grace", "negative"},
		{`{"task":"etl.load","every":"1m","evry":"1m"}`, "evry", "every"},
		{`{"task":"etl.load","every":"1m","every":"1m"}`, "every", "twice"},
		{`{"task":"etl.load","every":"1m","canvas":{"chain":[{"task":"etl.load"}]}}`, "task", "canvas"},
		{`{"every":"1m","workflow":"w","task":"etl.load"}`, "task", "together with"},
		{`{"task":"etl.load","next":{"task":"etl.load"},"every":"1m"}`, "every", "together with next"},
		{`{"task":"etl.load","next":{"task":"etl.load","input":1}}`, "next.input", "set by the schedule"},
		{`{"task":"etl.load","next":{"task":"load"}}`, "next.task", "load"},
		{`{"task":"etl.load","next":{"task":"etl.load","tsk":1}}`, "next.tsk", "task"},
		{`{"every":"1m","canvas":{"chain":[{"task":"etl.load"},{"task":"load"}]}}`, "canvas.chain[1].task", "load"},
		{`{"every":"1m","task":"etl.load","idempotency_key":"k"}`, "idempotency_key", "each tick"},
		{`{"every":"1m","task":"etl.load","priority":11}`, "priority", "9"},
	} {
		p := b.do("PUT", "/v1/schedules/s", x.body).problem(400, "invalid_field")
		if p.Field != x.field || !strings.Contains(p.Detail, x.says) {
			t.Errorf("%s: %q: %s", x.body, p.Field, p.Detail)
		}
	}
	if p := b.do("PUT", "/v1/schedules/s", `{"every":"1m","task":"nothing.main"}`).problem(404, "module_not_found"); p.Field != "task" {
		t.Errorf("%+v", p)
	}
	if p := b.do("PUT", "/v1/schedules/s", `{"every":"1m","canvas":{"group":[{"task":"etl.nothing"}]}}`).problem(404, "task_not_found"); p.Field != "canvas" {
		t.Errorf("%+v", p)
	}
	b.do("PUT", "/v1/schedules/s", `{"every":"1m","task":"etl.load","pool":"p"}`).problem(404, "pool_not_found")
	b.do("PUT", "/v1/schedules/s", ``).problem(400, "invalid_json")
	b.do("PUT", "/v1/schedules/s", `{"every":"1m","task":"etl.load","input":"`+strings.Repeat("x", 300_000)+`"}`).problem(413, "too_large")
	b.do("PUT", "/v1/schedules/s", `{"every":"1m","canvas":{"map":{"task":{"task":"etl.load"},"items":[`+strings.Repeat("1,", 600)+`1]}}}`).problem(413,
		"too_large")
}

func TestCatchupBeginsAtStart(t *testing.T) {
	t.Parallel()
	b := start(t)
	var s wire.Schedule
	begin := time.Now().Add(-3 * time.Hour).UTC().Truncate(time.Hour)
	b.do("PUT", "/v1/schedules/s", `{"every":"1h","task":"etl.load","catchup":true,"start":"`+begin.Format(time.RFC3339)+`"}`).ok(201, &s)
	if want := begin.Add(time.Duration(s.Fired) * time.Hour); !s.NextFires[0].Equal(want) { // ticks can fire before the response is read
		t.Fatalf("%+v, want %s", s, want)
	}
	b.do("PUT", "/v1/schedules/t", `{"every":"1h","task":"etl.load","start":"`+begin.Format(time.RFC3339)+`"}`).ok(201, &s)
	if !s.NextFires[0].After(time.Now()) {
		t.Fatalf("%s", s.NextFires[0])
	}
}

func TestCatchupOfLastTick(t *testing.T) {
	t.Parallel()
	b := start(t)
	last := time.Now().Add(-30 * time.Minute).UTC().Truncate(time.Second)
	rule := `{"every":"1h","task":"etl.load","catchup":true,"misfire":"once","start":"` + last.Add(-3*time.Hour).Format(time.RFC3339) + `"`
	b.do("PUT", "/v1/schedules/new", rule+"}").ok(201, &wire.Schedule{})
	b.do("PUT", "/v1/schedules/paused", rule+`,"start_paused":true}`).ok(201, &wire.Schedule{})
	b.do("POST", "/v1/schedules/paused/resume", "").ok(200, &wire.Schedule{})
	for _, name := range []string{"new", "paused"} {
		v, _ := b.node.Server().Schedule(workflow.ScheduleName{Namespace: b.ns, Name: name})
		if v.Next != last.UnixNano() && v.LastTick != last.UnixNano() {
			t.Errorf("%s: got %+v, want the tick %s", name, v, last)
		}
	}
}

func TestNextIsATask(t *testing.T) {
	t.Parallel()
	b := start(t)
	var s wire.Schedule
	b.do("PUT", "/v1/schedules/s", `{"next":{"task":"etl.main","timeout":"10s"},"task":"etl.load"}`).ok(201, &s)
	if len(s.NextFires) != 0 {
		t.Fatalf("%+v", s)
	}
	v, _ := b.node.Server().Schedule(workflow.ScheduleName{Namespace: b.ns, Name: "s"})
	if !v.Wants || len(v.NextTickRun) == 0 {
		t.Fatalf("%+v", v)
	}
	if p := b.do("PUT", "/v1/schedules/s", `{"next":{"task":"nothing.main"},"task":"etl.load"}`).problem(404, "module_not_found"); p.Field != "next" {
		t.Fatalf("%+v", p)
	}
	b.do("POST", "/v1/schedules/s/pause", "").ok(200, &s)
	b.do("POST", "/v1/schedules/s/resume", "").ok(200, &s)
	if s.Paused {
		t.Fatalf("%+v", s)
	}
}

// Users often pass the present time. Therefore a schedule whose time was up to
// one minute ago runs immediately.
func TestSchedule_runsWhatIsDueNow(t *testing.T) {
	t.Parallel()
	b := start(t)
	at := func(ago time.Duration) string { return time.Now().Add(-ago).UTC().Format(time.RFC3339) }
	for name, c := range map[string]struct {
		body string
		due  bool
	}{
		"now":        {`{"at":"` + at(0) + `","task":"etl.load"}`, true},
		"just-past":  {`{"at":"` + at(20*time.Second) + `","task":"etl.load"}`, true},
		"long-past":  {`{"at":"` + at(time.Hour) + `","task":"etl.load"}`, false},
		"every-past": {`{"every":"100d","start":"` + at(2*time.Second) + `","task":"etl.load"}`, true},
	} {
		b.do("PUT", "/v1/schedules/"+name, c.body).ok(201, nil)
		v, _ := b.node.Server().Schedule(workflow.ScheduleName{Namespace: b.ns, Name: name})
		if due := v.Fired > 0 || v.Next != 0 && v.Next <= time.Now().UnixNano(); due != c.due {
			t.Errorf("%s: due now: %v, want %v", name, due, c.due)
		}
	}
}

// A run that is started by hand for a scheduled date has the same data interval
// as the run of the schedule.
func TestStartWorkflow_hasTheIntervalOfItsDate(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/nightly", `{"schedule":{"cron":"0 2 * * *","timezone":"Europe/Berlin"},"tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	b.do("PUT", "/v1/workflows/bare", `{"tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	b.do("PUT", "/v1/workflows/shared", `{"tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	b.do("PUT", "/v1/schedules/other", `{"cron":"0 2 * * *","workflow":"shared"}`).ok(201, nil)
	for _, c := range []struct{ workflow, date, want string }{
		{"shared", "2026-03-07", "2026-03-07T00 2026-03-07T00 2026-03-07T00"}, // only its own schedule counts
		{"nightly", "2026-03-07T01:00:00Z", "2026-03-07T01 2026-03-06T01 2026-03-07T01"},
		{"nightly", "2026-03-07", "2026-03-07T01 2026-03-06T01 2026-03-07T01"}, // the tick of that day
		{"nightly", "2026-07-07", "2026-07-07T00 2026-07-06T00 2026-07-07T00"}, // in summer
		{"bare", "2026-03-07", "2026-03-07T00 2026-03-07T00 2026-03-07T00"},
	} {
		id := b.begin(c.workflow, `{"logical_date":"`+c.date+`"}`)
		v, _, _ := b.node.Server().Run(b.ns, id)
		var m submit.WorkflowRunMeta
		if err := json.Unmarshal(v.Meta, &m); err != nil {
			t.Fatal(err)
		}
		const hour = "2006-01-02T15"
		if got := m.LogicalDate.Format(hour) + " " + m.DataIntervalStart.Format(hour) + " " + m.DataIntervalEnd.Format(hour); got != c.want {
			t.Errorf("%s for %s: %s, want %s", c.workflow, c.date, got, c.want)
		}
	}
}

// Backfill dates without a time mean whole days in the schedule's time zone.
func TestBackfill_takesDates(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/tokyo", `{"schedule":{"cron":"0 0,12 * * *","timezone":"Asia/Tokyo"},"tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	var dry wire.Backfill
	b.do("POST", "/v1/workflows/tokyo/backfill", `{"start":"2026-03-07","end":"2026-03-08","dry_run":true}`).ok(200, &dry)
	if dry.Ticks != 4 || dry.LogicalDates[0].String() != "2026-03-06T15:00:00.000000000Z" || dry.LogicalDates[3].String() != "2026-03-08T03:00:00.000000000Z" {
		t.Errorf("%+v", dry)
	}
}
