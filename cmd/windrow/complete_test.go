package main

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestCompletion_ofRunsNodesAndBackfills(t *testing.T) {
	r := nightlyRun()
	canned{
		"GET /v1/workflows?":          list(wire.Workflow{Name: "nightly"}),
		"GET /v1/runs?limit=200":      list(*r),
		"GET /v1/runs/9c41e07b/tasks": list(wire.RunTask{Node: "check", State: wire.StateFailure}),
		"GET /v1/backfills":           list(wire.Backfill{ID: idA, Workflow: "nightly", State: "running"}),
		"GET /v1/overview":            troubled(),
	}.serve(t)
	for want, args := range map[string][]string{
		"nightly": {"run", "list", "--workflow", "ni"},
		"9c41e07b\tnightly 2026-11-23 02:00Z failed": {"run", "retry", ""},
		"check\tfailed":           {"run", "retry", "9c41e07b", "c"},
		idA + "\tnightly running": {"backfill", "show", ""},
		cause + "\tcrm.sync_contact HTTPError: 502 Bad Gateway": {"task", "retry", "--cause", "5d"},
	} {
		o := invoke(t, "", append([]string{"__complete"}, args...)...).want(t, exitOK)
		if !strings.HasPrefix(o.stdout, want+"\n") {
			t.Errorf("%v offers %q, want %q", args, o.stdout, want)
		}
	}
}
