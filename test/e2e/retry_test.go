package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestRetry_afterALookAtTheOverview follows a person who finds out what failed, and retries it.
func TestRetry_afterALookAtTheOverview(t *testing.T) {
	t.Parallel()
	n := testnode.Start(t)
	c, ctx := n.Client(), t.Context()
	testnode.Push(t, c, guests.Fail, guests.Echo)
	for i := range 5 {
		if _, err := c.Tasks.SubmitWait(ctx, wire.Call{Task: "fail.main", Input: fmt.Appendf(nil, "%d", 3+i%2)}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.Workflows.PutText(ctx, "nightly", []byte(`{"tasks": {
		"each": {"map": {"over": [3, 4], "do": {"task": "fail.main", "input": "${item}"}}},
		"ask": {"approve": {"subject": "Publish?"}},
		"after": {"task": "echo.main", "after": ["each"]}}}`), false, false); err != nil {
		t.Fatal(err)
	}
	run, err := c.Workflows.Start(ctx, "nightly", wire.WorkflowStart{})
	if err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "the end of the map, which follows that of its items", func() error {
		r, err := c.Runs.Get(ctx, run.ID)
		if err == nil && r.Tasks["each"].State != "failure" {
			err = fmt.Errorf("%+v", r.Tasks)
		}
		return err
	})
	var o *wire.Overview
	testnode.Poll(t, "the failures and the approval", func() error {
		if o, err = c.Overview(ctx, time.Hour); err == nil && (len(o.Failures) != 1 || o.Failures[0].Count != 7 || len(o.Approvals) != 1) {
			err = fmt.Errorf("%+v", o)
		}
		return err
	})
	if a := o.Approvals[0]; a.Subject != "Publish?" || a.Node != "ask" || a.Workflow != "nightly" || a.RunID != run.ID {
		t.Errorf("the approval is %+v", a)
	}
	f := o.Failures[0]
	if f.Task != "fail.main" || f.Retryable != 7 || f.Workflow != "nightly" || f.Node != "each" || f.RunID != run.ID || f.Error.Type != "exit_code" {
		t.Errorf("the failure is %+v", f)
	}
	if o.Ended.Failure < 7 || len(o.Problems) != 0 {
		t.Errorf("%+v ended, with the problems %+v", o.Ended, o.Problems)
	}

	checkNodes(t, c, run.ID)

	if dry, err := c.Tasks.RetryMany(ctx, wire.RetryMany{Cause: f.Cause, DryRun: true}); err != nil || len(dry.Runs) != 1 {
		t.Fatalf("the dry run has %+v, %v", dry, err)
	}
	done, err := c.Tasks.RetryMany(ctx, wire.RetryMany{Cause: f.Cause})
	if err != nil || done.Retried != 7 || len(done.NewIDs) != 5 || len(done.Runs) != 1 || done.Runs[0] != run.ID {
		t.Fatalf("retried %+v, %v", done, err)
	}
	for _, id := range done.NewIDs {
		if task, err := c.Tasks.Wait(ctx, id); err != nil || task.RetryOf == "" || task.State != "failure" {
			t.Errorf("%+v, %v", task, err)
		}
	}
	testnode.Poll(t, "the failures of the retries", func() error {
		o, err := c.Overview(ctx, time.Hour)
		if err == nil && (len(o.Failures) != 1 || o.Failures[0].Count != 7 || o.Failures[0].Retryable != 7) {
			err = fmt.Errorf("%+v", o.Failures)
		}
		return err
	})
	_, err = c.Tasks.Retry(ctx, done.IDs[0], wire.RetryOne{})
	var refused *windrow.APIError
	if !errors.As(err, &refused) || refused.Code != "conflict" {
		t.Errorf("a second retry: %v", err)
	}
	checkStatistics(t, n)
}

// checkNodes checks which nodes of the run have started, and what a run says about them.
func checkNodes(t *testing.T, c *windrow.Client, run string) {
	t.Helper()
	shown, err := c.Runs.Get(t.Context(), run)
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range []string{"each", "ask"} {
		if shown.Tasks[node].StartedAt.IsZero() {
			t.Errorf("node %s has no started_at: %+v", node, shown.Tasks[node])
		}
	}
	if !shown.Tasks["after"].StartedAt.IsZero() {
		t.Errorf("a node that did not run has started: %+v", shown.Tasks["after"])
	}
	var asks struct{ Subject string }
	if err := json.Unmarshal(shown.Tasks["ask"].Approval, &asks); err != nil || asks.Subject != "Publish?" {
		t.Errorf("the approval asks %s, %v", shown.Tasks["ask"].Approval, err)
	}
	items := shown.Tasks["each"].Runs
	if len(items) != 1 {
		t.Fatalf("the map has the runs %v", items)
	}
	all, err := windrow.Collect(c.Runs.List(t.Context(), windrow.RunFilter{Kind: "items"}), 0)
	if err != nil || len(all) != 1 || all[0].ID != items[0] || all[0].Parent != shown.Tasks["each"].TaskID {
		t.Errorf("runs of items: %+v, %v", all, err)
	}
	if top, err := windrow.Collect(c.Runs.List(t.Context(), windrow.RunFilter{}), 0); err != nil || len(top) != 1 || top[0].ID != run {
		t.Errorf("all runs: %+v, %v", top, err)
	}
}

// checkStatistics checks the counts of the failed tasks, also after a restart.
func checkStatistics(t *testing.T, n *testnode.Node) {
	t.Helper()
	c, ctx := n.Client(), t.Context()
	s, err := c.Stats(ctx, windrow.StatsQuery{By: "task", Task: "fail"})
	if err != nil || len(s.Groups) != 1 || s.Groups[0].Total.Failure != 14 || s.Groups[0].Total.Submitted != 14 || s.Groups[0].Total.RunMS == nil {
		t.Errorf("the statistics are %+v, %v", s, err)
	}
	n.Kill()
	n.Start()
	again, err := c.Stats(ctx, windrow.StatsQuery{By: "task", Task: "fail"})
	if err != nil || len(again.Groups) != 1 || again.Groups[0].Total.Failure != 14 {
		before, _ := json.Marshal(s)
		t.Errorf("after a restart, the statistics are %+v instead of %s, %v", again, before, err)
	}
}

func TestRetry_onlyOfNodes(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t)
	c, ctx := n.Client(), t.Context()
	testnode.Push(t, c, guests.Fail)
	if _, err := c.Workflows.PutText(ctx, "nightly", []byte(`{"tasks": {"load": {"task": "fail.main", "input": 3}}}`), false, false); err != nil {
		t.Fatal(err)
	}
	run, err := c.Workflows.Start(ctx, "nightly", wire.WorkflowStart{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err = c.Runs.Wait(ctx, run.ID); err != nil {
		t.Fatal(err)
	}
	done, err := c.Tasks.RetryMany(ctx, wire.RetryMany{Task: "fail.main"})
	if err != nil || done.Retried != 1 || len(done.NewIDs) != 0 || len(done.Runs) != 1 || done.Runs[0] != run.ID {
		t.Errorf("retried %+v, %v", done, err)
	}
}

func TestRetry_itemOfARunningMapIsRefused(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t)
	c, ctx := n.Client(), t.Context()
	testnode.Push(t, c, guests.Fail)
	// The second item waits for an hour.
	if _, err := c.Workflows.PutText(ctx, "nightly", []byte(`{"tasks": {
		"each": {"map": {"over": [3, 4], "do": {"task": "fail.main", "input": "${item}", "rate_limit": "1/h"}}}}}`), false, false); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Workflows.Start(ctx, "nightly", wire.WorkflowStart{}); err != nil {
		t.Fatal(err)
	}
	var failed []wire.Task
	testnode.Poll(t, "the first item", func() (err error) {
		if failed, err = windrow.Collect(c.Tasks.List(ctx, windrow.TaskFilter{States: []string{"failure"}}), 0); err == nil && len(failed) != 1 {
			err = fmt.Errorf("%d tasks have failed", len(failed))
		}
		return err
	})
	if _, err := c.Tasks.Retry(ctx, failed[0].ID, wire.RetryOne{}); err == nil || !strings.Contains(err.Error(), "still running") {
		t.Errorf("the retry of %+v: %v", failed[0].Error, err)
	}
	if done, err := c.Tasks.RetryMany(ctx, wire.RetryMany{Task: "fail.main"}); err != nil || done.Retried != 0 {
		t.Errorf("retried %+v, %v", done, err)
	}
}
