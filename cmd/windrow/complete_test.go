package main

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestCompletion_ofRunsNodesAndBackfills(t *testing.T) {
	r := clitest.NightlyRun()
	clitest.Canned{
		"GET /v1/workflows?":          clitest.List(wire.Workflow{Name: "nightly"}),
		"GET /v1/runs?limit=200":      clitest.List(*r),
		"GET /v1/runs/9c41e07b/tasks": clitest.List(wire.RunTask{Node: "check", State: wire.StateFailure}),
		"GET /v1/backfills":           clitest.List(wire.Backfill{ID: clitest.IDA, Workflow: "nightly", State: "running"}),
		"GET /v1/overview":            troubled(),
	}.Serve(t)
	for want, args := range map[string][]string{
		"nightly": {"run", "list", "--workflow", "ni"},
		"9c41e07b\tnightly 2026-11-23 02:00Z failed": {"run", "retry", ""},
		"check\tfailed":                                         {"run", "retry", "9c41e07b", "c"},
		clitest.IDA + "\tnightly running":                       {"backfill", "show", ""},
		cause + "\tcrm.sync_contact HTTPError: 502 Bad Gateway": {"task", "retry", "--cause", "5d"},
	} {
		o := invoke(t, "", append([]string{"__complete"}, args...)...).Want(t, cli.ExitOK)
		if !strings.HasPrefix(o.Stdout, want+"\n") {
			t.Errorf("%v offers %q, want %q", args, o.Stdout, want)
		}
	}
}
