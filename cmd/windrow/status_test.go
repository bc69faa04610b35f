package main

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

const cause = "5d1f0c9a2b7e4438"

// troubled returns the overview of a cluster in which much is wrong.
func troubled() wire.Overview {
	return wire.Overview{
		Since: before(24 * time.Hour), Until: before(0), Ended: wire.OverviewEnded{Success: 1240, Failure: 104, Revoked: 2}, Waiting: 916, Running: 14, Dead: 3,
		Problems: []wire.SystemProblem{
			{Severity: "error", Text: "Server n2 has not answered for 40 s.", About: "node", Name: "n2"},
			{Severity: "warning", Text: "Webhook alerts has 12 pending events.", About: "webhook", Name: "alerts"},
		},
		Failures: []wire.FailureGroup{
			{Cause: cause, Task: "crm.sync_contact", Error: &wire.Error{Type: "HTTPError", Message: "502 Bad Gateway"}, Count: 103, Retryable: 103,
				LastAt: before(5 * time.Minute), TaskID: idA},
			{Cause: "00000000000000aa", Task: "etl.check", Error: &wire.Error{Type: "quality", Message: "217 rows of orders have no total"}, Count: 1, Retryable: 1,
				LastAt: before(10 * time.Hour), TaskID: idB, Workflow: "nightly", Node: "check", RunID: idB},
		},
		Waits: []wire.WaitGroup{{Reason: "rate_limit", Name: "mail", Queue: "mail", Count: 582, Since: before(10 * time.Minute),
			Text: "582 tasks wait for the rate limit of queue mail (60/m), for about 10 more minutes."}},
		Approvals: []wire.OpenApproval{{RunID: idB, Workflow: "news", Node: "publish", Subject: "Publish issue 12?", Since: before(time.Hour),
			ExpiresAt: before(-time.Hour)}},
		Next: []wire.NextStart{{At: before(-10 * time.Minute), Schedule: "hourly", Workflow: "digest"},
			{At: before(-14 * time.Hour), Schedule: "poll", Task: "crm.poll"}},
	}
}

func TestStatus(t *testing.T) {
	calm := wire.Overview{Since: before(time.Hour), Until: before(0), Ended: wire.OverviewEnded{Success: 5}}
	canned{
		"GET /v1/overview?since=1d":    troubled(),
		"GET /v1/overview?since=1h":    calm,
		"GET /v1/overview?since=24h":   troubled(),
		"GET /v1/overview?closed=true": troubled(),
	}.serve(t)
	for name, args := range map[string][]string{
		"status":           {"status"},
		"status-calm":      {"status", "--since", "1h"},
		"status-calm-json": {"status", "--since", "1h", "-o", "json"},
		"task-causes":      {"task", "list", "--group-by", "error"},
		"task-causes-json": {"task", "list", "--group-by", "error", "--task", "crm", "-o", "json"},
	} {
		t.Run(name, func(t *testing.T) { invoke(t, "", args...).golden(t, name) })
	}
	t.Run("terminal", func(t *testing.T) {
		invokeOn(t.Context(), terminalOf(80), "", "status").golden(t, "status-80")
	})
	invoke(t, "", "task", "list", "--group-by", "error", "--queue", "mail").want(t, exitUsage).says(t, "--queue and --group-by")
	invoke(t, "", "task", "list", "--group-by", "queue").want(t, exitUsage).says(t, "use --group-by error")
}

func TestTaskRetry(t *testing.T) {
	canned{
		"POST /v1/tasks/f43be450/retry":    wire.TaskRetry{ID: idB, RetryOf: idA, State: wire.StatePending},
		"POST /v1/tasks/" + idB + "/retry": wire.TaskRetry{ID: idA, RetryOf: idB, State: wire.StatePending, RunID: idB, Nodes: []string{"check", "load"}},
		"POST /v1/tasks/retry":             wire.RetriedMany{Retried: 2, IDs: []string{idA, idB}, NewIDs: []string{idB}, Runs: []string{idB}},
	}.serve(t)
	for name, args := range map[string][]string{
		"task-retry":      {"task", "retry", "f43be450", idB},
		"task-retry-many": {"task", "retry", "--task", "crm", "--since", "1h"},
		"task-retry-dry":  {"task", "retry", "--cause", cause, "--dry-run"},
		"task-retry-json": {"task", "retry", "--cause", cause, "-o", "json"},
		"task-retry-none": {"task", "retry"},
		"task-retry-both": {"task", "retry", idA, "--queue", "mail", "--since", "soon"},
	} {
		t.Run(name, func(t *testing.T) { invoke(t, "", args...).golden(t, name) })
	}
}

func exampleLoad() *load {
	minute := wire.Time{Time: noon.Add(-time.Minute)}
	wait, run := &wire.StatsTimes{P50: 1, P95: 8200, Max: 9000}, &wire.StatsTimes{P50: 3, P95: 90, Max: 120}
	return &load{
		Stats: &wire.Stats{Since: before(loadTime), Until: before(0), Step: wire.Duration(time.Minute), Groups: []wire.StatsGroup{
			{Name: "mail", Total: wire.StatsBucket{WaitMS: wait, RunMS: run},
				Buckets: []wire.StatsBucket{{At: before(3 * time.Minute), Submitted: 9999}, {At: minute, Submitted: 7200, Success: 60, Failure: 2, Retries: 90}}},
		}},
		Queues: []wire.Queue{{Name: "default", Running: 3},
			{Name: "mail", Pending: 916, Running: 11, OldestSeconds: 75, RateLimit: &wire.Rate{N: 60, Per: time.Minute}}, {Name: "old", Paused: true}},
		Workers: []wire.Worker{{ID: "node-1", State: "ready", Concurrency: 16, Outstanding: 10, ConnectedAt: before(time.Hour),
			MachineUsage: wire.MachineUsage{CPUPercent: 71.6, MemoryBytes: 3 << 30, DiskFreeBytes: 40 << 30, DiskTotalBytes: 100 << 30}},
			{ID: "node-2", State: "draining", Queues: []string{"mail"}, Concurrency: 8, Outstanding: 4, ConnectedAt: before(time.Minute)},
			{ID: "node-3", State: "lost", Concurrency: 8, LostAt: before(2 * time.Hour)}},
		Failures: []wire.Task{{ID: idA, Task: "crm.sync_contact", State: wire.StateFailure, FinishedAt: before(9 * time.Second),
			Error: &wire.Error{Type: "HTTPError", Message: "502 Bad Gateway\nof the proxy"}}},
	}
}

func TestTop(t *testing.T) {
	for name, s := range map[string]screen{"top": {}, "top-80": terminalOf(80)} {
		t.Run(name, func(t *testing.T) { outcome{stdout: exampleLoad().picture(s)}.golden(t, name) })
	}
	l := exampleLoad()
	canned{
		"GET /v1/stats?by=queue&since=2026-11-24T11%3A55%3A00.000000000Z&step=1m": l.Stats,
		"GET /v1/queues":                      list(l.Queues...),
		"GET /v1/workers":                     list(l.Workers...),
		"GET /v1/tasks?limit=5&state=failure": list(l.Failures...),
	}.serve(t)
	if o := invokeCommand(t, screen{}, topCommand, "top").want(t, exitOK); o.stdout != l.picture(screen{}) {
		t.Errorf("got\n%s", o.stdout)
	}
	var got load
	if err := json.Unmarshal([]byte(invokeCommand(t, screen{}, topCommand, "top", "-o", "json").want(t, exitOK).stdout), &got); err != nil || len(got.Queues) != 3 {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestLoad_fitsALowTerminal(t *testing.T) {
	l := exampleLoad()
	for range 50 {
		l.Queues = append(l.Queues, wire.Queue{Name: "more"})
		l.Workers = append(l.Workers, wire.Worker{ID: "more", State: "ready"})
	}
	text := l.picture(terminalOf(80))
	if lines := strings.Count(text, "\n"); lines >= 24 {
		t.Errorf("%d lines on a terminal with 24:\n%s", lines, text)
	}
}
