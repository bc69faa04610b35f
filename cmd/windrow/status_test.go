package main

import (
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const cause = "5d1f0c9a2b7e4438"

// troubled returns the overview of a cluster in which much is wrong.
func troubled() wire.Overview {
	return wire.Overview{
		Since: clitest.Before(24 * time.Hour), Until: clitest.Before(0), Ended: wire.OverviewEnded{Success: 1240, Failure: 104, Revoked: 2}, Waiting: 916, Running: 14, Dead: 3,
		Problems: []wire.SystemProblem{
			{Severity: "error", Text: "Server n2 has not answered for 40 s.", About: "node", Name: "n2"},
			{Severity: "warning", Text: "Webhook alerts has 12 pending events.", About: "webhook", Name: "alerts"},
		},
		Failures: []wire.FailureGroup{
			{Cause: cause, Task: "crm.sync_contact", Error: &wire.Error{Type: "HTTPError", Message: "502 Bad Gateway"}, Count: 103, Retryable: 103,
				LastAt: clitest.Before(5 * time.Minute), TaskID: clitest.IDA},
			{Cause: "00000000000000aa", Task: "etl.check", Error: &wire.Error{Type: "quality", Message: "217 rows of orders have no total"}, Count: 1, Retryable: 1,
				LastAt: clitest.Before(10 * time.Hour), TaskID: clitest.IDB, Workflow: "nightly", Node: "check", RunID: clitest.IDB},
		},
		Waits: []wire.WaitGroup{{Reason: "rate_limit", Name: "mail", Queue: "mail", Count: 582, Since: clitest.Before(10 * time.Minute),
			Text: "582 tasks wait for the rate limit of queue mail (60/m), for about 10 more minutes."}},
		Approvals: []wire.OpenApproval{{RunID: clitest.IDB, Workflow: "news", Node: "publish", Subject: "Publish issue 12?", Since: clitest.Before(time.Hour),
			ExpiresAt: clitest.Before(-time.Hour)}},
		Next: []wire.NextStart{{At: clitest.Before(-10 * time.Minute), Schedule: "hourly", Workflow: "digest"},
			{At: clitest.Before(-14 * time.Hour), Schedule: "poll", Task: "crm.poll"}},
	}
}

func TestStatus(t *testing.T) {
	calm := wire.Overview{Since: clitest.Before(time.Hour), Until: clitest.Before(0), Ended: wire.OverviewEnded{Success: 5}}
	clitest.Canned{
		"GET /v1/overview?since=1d":    troubled(),
		"GET /v1/overview?since=1h":    calm,
		"GET /v1/overview?since=24h":   troubled(),
		"GET /v1/overview?closed=true": troubled(),
	}.Serve(t)
	for name, args := range map[string][]string{
		"status":           {"status"},
		"status-calm":      {"status", "--since", "1h"},
		"status-calm-json": {"status", "--since", "1h", "-o", "json"},
		"task-causes":      {"task", "list", "--group-by", "error"},
		"task-causes-json": {"task", "list", "--group-by", "error", "--task", "crm", "-o", "json"},
	} {
		t.Run(name, func(t *testing.T) { invoke(t, "", args...).Golden(t, name) })
	}
	t.Run("terminal", func(t *testing.T) {
		invokeOn(t.Context(), clitest.TerminalOf(80), "", "status").Golden(t, "status-80")
	})
	invoke(t, "", "task", "list", "--group-by", "error", "--queue", "mail").Want(t, cli.ExitUsage).Says(t, "--queue and --group-by")
	invoke(t, "", "task", "list", "--group-by", "queue").Want(t, cli.ExitUsage).Says(t, "use --group-by error")
}

func TestTaskRetry(t *testing.T) {
	clitest.Canned{
		"POST /v1/tasks/f43be450/retry":            wire.TaskRetry{ID: clitest.IDB, RetryOf: clitest.IDA, State: wire.StatePending},
		"POST /v1/tasks/" + clitest.IDB + "/retry": wire.TaskRetry{ID: clitest.IDA, RetryOf: clitest.IDB, State: wire.StatePending, RunID: clitest.IDB, Nodes: []string{"check", "load"}},
		"POST /v1/tasks/retry":                     wire.RetriedMany{Retried: 2, IDs: []string{clitest.IDA, clitest.IDB}, NewIDs: []string{clitest.IDB}, Runs: []string{clitest.IDB}},
	}.Serve(t)
	for name, args := range map[string][]string{
		"task-retry":      {"task", "retry", "f43be450", clitest.IDB},
		"task-retry-many": {"task", "retry", "--task", "crm", "--since", "1h"},
		"task-retry-dry":  {"task", "retry", "--cause", cause, "--dry-run"},
		"task-retry-json": {"task", "retry", "--cause", cause, "-o", "json"},
		"task-retry-none": {"task", "retry"},
		"task-retry-both": {"task", "retry", clitest.IDA, "--queue", "mail", "--since", "soon"},
	} {
		t.Run(name, func(t *testing.T) { invoke(t, "", args...).Golden(t, name) })
	}
}
