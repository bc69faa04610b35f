package api_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/overview"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// troubled is a cluster with a backlog and a lost worker.
type troubled struct{ overview.StateReader }

func (troubled) Waits(string) []queue.WaitView {
	return []queue.WaitView{{Reason: queue.WaitsForRate, Name: "mail", Queue: "mail", Count: 582, Rate: queue.Rate{N: 60, Per: 60e9}}}
}

func (troubled) LostWorkers() []queue.WorkerView {
	return []queue.WorkerView{{Worker: "n7", LostAt: time.Now().UnixNano()}}
}

func TestOverview_answersWhatIsWrong(t *testing.T) {
	t.Parallel()
	b := start(t, func(c *api.Config) { c.Backends.Overview.StateReader = troubled{c.Backends.Overview.StateReader} })
	b.do("PUT", "/v1/workflows/nightly", `{"tasks":{"check":{"task":"etl.load"},"ok":{"approve":{"subject":"Publish?"}}}}`).ok(201, nil)
	b.succeed(b.submit(`{"task":"etl.load"}`), "1")
	first := b.failed(`{"task":"etl.load"}`, "217 rows of orders have no total")
	run := b.begin("nightly", "")
	second := run.Plus(1)
	b.fail(second, "http", "3 rows of orders have no total")
	b.awaitRequest(run.Plus(2))
	b.failed(`{"task":"etl.main"}`, "no such table")
	b.do("POST", "/v1/tasks/"+first.String()+"/retry", "").ok(202, nil)
	var got wire.Overview
	b.do("GET", "/v1/overview?closed&since=2020-01-01T00:00:00Z", "").ok(200, &got)
	if got.Ended.Success != 1 || got.Ended.Failure != 3 || got.FailuresTruncated {
		t.Errorf("%+v", got)
	}
	var rows wire.FailureGroup
	for _, g := range got.Failures {
		if g.Task == "etl.load" {
			rows = g
		}
	}
	if len(got.Failures) != 2 || rows.Count != 2 || rows.Retryable != 1 || rows.Error == nil {
		t.Errorf("failures %+v", got.Failures)
	}
	if rows.TaskID != second.String() || rows.Workflow != "nightly" || rows.Node != "check" {
		t.Errorf("the node is missing: %+v", rows)
	}
	if len(got.Waits) != 1 || got.Waits[0].Text != "582 tasks wait for the rate limit of queue mail (60/m), which takes about 9m42s." {
		t.Errorf("waits %+v", got.Waits)
	}
	if len(got.Approvals) != 1 || got.Approvals[0].Subject != "Publish?" {
		t.Errorf("approvals %+v", got.Approvals)
	}
	found := false
	for _, p := range got.Problems {
		found = found || p.About == "worker" && p.Name == "n7" && p.Text == "Worker n7 was lost and has not returned."
	}
	if !found {
		t.Errorf("problems %+v", got.Problems)
	}
	b.do("GET", "/v1/overview?closed&since=2020-01-01T00:00:00Z&until=2020-01-02T00:00:00Z", "").ok(200, &got)
	if len(got.Failures) != 0 {
		t.Errorf("failures after the requested time: %+v", got.Failures)
	}
}

// openFailures returns the overview's failures as "COUNT TASK", for a time range without any.
func (b *bench) openFailures() (list []string, causes map[string]string) {
	b.t.Helper()
	var got wire.Overview
	b.do("GET", "/v1/overview?since=2020-01-01T00:00:00Z&until=2020-01-02T00:00:00Z", "").ok(200, &got)
	causes = map[string]string{}
	for _, g := range got.Failures {
		name := cmp.Or(g.Task, g.Workflow)
		list, causes[name] = append(list, fmt.Sprint(g.Count, " ", name)), g.Cause
	}
	slices.Sort(list)
	return list, causes
}

func TestOverview_listsFailuresUntilTheyAreRetriedOrDismissed(t *testing.T) {
	t.Parallel()
	b := start(t)
	want := func(failures ...string) map[string]string {
		t.Helper()
		got, causes := b.openFailures()
		if !slices.Equal(got, failures) {
			t.Fatalf("open failures %q, want %q", got, failures)
		}
		return causes
	}
	retried, named := b.failed(`{"task":"etl.load"}`, "row 1"), b.failed(`{"task":"etl.load"}`, "row 2")
	last := b.failed(`{"task":"etl.load"}`, "row 3")
	b.failed(`{"task":"etl.main"}`, "no table")
	cause := want("1 etl.main", "3 etl.load")["etl.load"]

	b.do("POST", "/v1/tasks/"+retried.String()+"/retry", "").ok(202, nil)
	b.do("POST", "/v1/tasks/dismiss", `{"ids":["`+named.String()+`"]}`).ok(200, nil)
	want("1 etl.load", "1 etl.main")
	var open wire.List[wire.Task]
	b.do("GET", "/v1/tasks?open&cause="+cause, "").ok(200, &open)
	if len(open.Items) != 1 || open.Items[0].ID != last.String() || !b.task(named).Dismissed {
		t.Errorf("open tasks %+v", open.Items)
	}

	var done wire.Dismissed
	for lastAt, n := range map[string]int{`,"last_at":"2020-01-01T00:00:00Z"`: 0, "": 1} {
		b.do("POST", "/v1/tasks/dismiss", `{"cause":"`+cause+`"`+lastAt+`}`).ok(200, &done)
		if done.Dismissed != n {
			t.Errorf("dismissed %d with %q, want %d", done.Dismissed, lastAt, n)
		}
	}
	want("1 etl.main")
	b.do("POST", "/v1/tasks/"+named.String()+"/retry", "").ok(202, nil)
	b.do("POST", "/v1/tasks/dismiss", `{}`).problem(400, wire.CodeInvalidField)
	b.do("POST", "/v1/tasks/dismiss", `{"ids":["`+b.submit(`{"task":"etl.load"}`).String()+`"]}`).problem(409, wire.CodeConflict)

	b.do("PUT", "/v1/workflows/slow", `{"timeout":"1ms","tasks":{"load":{"task":"etl.load"}}}`).ok(201, nil)
	b.do("POST", "/v1/workflows/slow/runs?wait=1m", "").ok(200, nil)
	b.do("POST", "/v1/tasks/dismiss", `{"cause":"`+want("1 etl.main", "1 slow")["slow"]+`"}`).ok(200, nil)
	want("1 etl.main")
}

func TestStats_choosesTheStep(t *testing.T) {
	t.Parallel()
	b := start(t)
	for query, want := range map[string]time.Duration{"": time.Minute, "?since=2h": time.Minute, "?since=8h": 5 * time.Minute, "?since=24h": time.Hour,
		"?since=7d":  6 * time.Hour,
		"?since=60d": 24 * time.Hour, "?since=24h&step=5m": 5 * time.Minute} {
		var got wire.Stats
		b.do("GET", "/v1/stats"+query, "").ok(200, &got)
		if got.Step.Std() != want {
			t.Errorf("%s has the step %s, want %s", query, got.Step, want)
		}
	}
	for _, query := range []string{"?step=2m", "?by=worker", "?since=1h&until=2h", "?queue=a%20b", "?task=9"} {
		b.do("GET", "/v1/stats"+query, "").problem(400, "bad_request")
	}
}

func TestStats_returnsGroups(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.offer("other", `[{"name":"load"}]`)
	b.succeed(b.submit(`{"task":"other.load"}`), "1")
	id := b.submit(`{"task":"etl.load"}`)
	started := b.stored(id).ReadyAt + 1e6
	b.node.Assign(t, id).Complete(queue.Outcome{OK: true, Started: started, Finished: started + 2e9, Usage: queue.Usage{WallNanos: 2e9}})
	var got wire.Stats
	b.do("GET", "/v1/stats?by=task&task=etl", "").ok(200, &got)
	if len(got.Groups) != 1 || got.Groups[0].Name != "etl.load" || len(got.Groups[0].Buckets) != 1 {
		t.Fatalf("%+v", got)
	}
	x := got.Groups[0].Buckets[0]
	if x.Success != 1 || x.RunMS == nil || x.RunMS.Max != 2000 || x.BusyMS != 2000 || x.WaitMS.P50 > 1.07 || x.At.IsZero() || x.At.Second() != 0 ||
		!got.Groups[0].Total.At.IsZero() {
		t.Errorf("%+v", x)
	}
}
