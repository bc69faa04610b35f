package lead_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/calendar"
)

// backfill creates a backfill for the ticks of a rule.
func (f *flows) backfill(name string, b calendar.Backfill) {
	f.t.Helper()
	rule, err := calendar.Parse(b.Rule)
	if err != nil {
		f.t.Fatal(err)
	}
	ticks, _ := rule.Missed(b.Start.Add(-1), b.End, 1_000_000)
	b.Namespace, b.Ticks, b.CreatedAt = "default", len(ticks), time.Now()
	b.Meta = fmt.Appendf(nil, `{"workflow":%q,"type":"backfill"}`, b.Workflow)
	body, err := json.Marshal(&b)
	if err != nil {
		f.t.Fatal(err)
	}
	f.do(&command.PutDocument{Kind: command.KindBackfill, Name: name, Body: body})
}

// over waits until a backfill has started all its runs and all of them have
// ended.
func (f *flows) over(name string) (b calendar.Backfill, runs map[int64][]workflow.View) {
	f.t.Helper()
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); pass(time.Millisecond) {
		d, _ := f.replica.Machine().Document(command.KindBackfill, "", name, 0)
		b = calendar.Backfill{}
		if err := json.Unmarshal(d.Body, &b); err != nil {
			f.t.Fatal(err)
		}
		if b.Done() && len(f.replica.Machine().Runs()) == 0 {
			all, _, err := f.replica.Runs(f.t.Context(), workflow.Filter{Namespace: "default", Limit: 10_000})
			if err != nil {
				f.t.Fatal(err)
			}
			runs = map[int64][]workflow.View{}
			for _, v := range all {
				if v.Backfill == name {
					runs[v.LogicalDate] = append(runs[v.LogicalDate], v)
				}
			}
			return b, runs
		}
	}
	f.t.Fatalf("backfill %s goes on: %+v", name, b)
	return b, nil
}

// Each data interval of a year has exactly one run, although clocks and leaders
// change. It has a second run only if the backfill asks for it.
func TestBackfillOfAYear(t *testing.T) {
	f := newFlows(t)
	f.put("etl", step{name: "a", own: true,
		rules: `{"when":"run.logical_date.getHours('Europe/Berlin') == 6","call":{"input":{"fail":"${run.logical_date.getDate('Europe/Berlin') == 1 ? ` +
			`'first' : ''}"}}}`})
	year := calendar.Backfill{Workflow: "etl", Schedule: "etl", Rule: calendar.Rule{Cron: "0 6 * * *", Timezone: "Europe/Berlin"}, MaxRuns: 20,
		Start: time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC), End: time.Date(2025, 12, 31, 23, 0, 0, 0, time.UTC)}
	f.backfill("one", year)
	for range 5 {
		pass(5 * time.Millisecond)
		f.stop()
		f.begin()
	}
	b, runs := f.over("one")
	if b.Begun != 365 || len(runs) != 365 {
		t.Fatalf("%d begun, %d dates", b.Begun, len(runs))
	}
	failed := 0
	for at, list := range runs {
		if len(list) != 1 || list[0].State == workflow.Failed != (time.Unix(0, at).UTC().Day() == 1) {
			t.Errorf("%s has %d runs, the first %s", time.Unix(0, at).UTC(), len(list), list[0].State)
		}
		if list[0].State == workflow.Failed {
			failed++
		}
	}
	again := year
	again.Reprocess, again.Backward = calendar.ReprocessFailed, true
	f.backfill("two", again)
	if b, runs := f.over("two"); b.Begun != 12 || len(runs) != 12 || b.Skipped != 353 || failed != 12 {
		t.Errorf("%d begun, %d dates, %d skipped of %d failed", b.Begun, len(runs), b.Skipped, failed)
	}
	f.backfill("three", year)
	if b, runs := f.over("three"); b.Begun != 0 || len(runs) != 0 {
		t.Errorf("%d begun anew, %d dates", b.Begun, len(runs))
	}
}

// A backfill never starts a second run for a tick. The entry that starts a run
// may not record the progress of the backfill, and the backfill may pause for
// any time after it.
func TestBackfill_beginsNoTickTwice(t *testing.T) {
	f := newFlows(t)
	f.put("etl", step{name: "a", input: "1"})
	start := time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)
	id := f.runID()
	f.do(&command.StartRun{Namespace: "default", Workflow: "etl", ID: id, LogicalDate: start.UnixNano(), Meta: []byte("{}"), Backfill: "one", BackfillRuns: 1})
	f.await(id)
	f.backfill("one", calendar.Backfill{Workflow: "etl", Schedule: "etl", Rule: calendar.Rule{Cron: "0 0 * * *"}, MaxRuns: 1, Start: start,
		End: start.AddDate(0, 0, 2), Reprocess: calendar.ReprocessCompleted})
	b, runs := f.over("one")
	if b.Begun != 3 || len(runs) != 3 || len(runs[start.UnixNano()]) != 1 {
		t.Errorf("%d begun, %d dates, %d runs of the first", b.Begun, len(runs), len(runs[start.UnixNano()]))
	}
}
