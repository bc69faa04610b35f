package main

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
)

func TestState(t *testing.T) {
	useGuests(t)
	for _, c := range []struct{ args, want string }{
		{"set cursor 2026-01-31 --task orders.sync", `"2026-01-31"`},
		{"show cursor --task orders.sync", "2026-01-31\n"},
		{"add visits 2", "2"},
		{"add visits 3", "5"},
		{"list", "orders.sync"},
		{"list cur", "cursor"},
		{"delete visits", "visits"},
	} {
		if o := invoke(t, "", append([]string{"state"}, strings.Fields(c.args)...)...); o.Code != cli.ExitOK || !strings.Contains(o.Stdout+o.Stderr, c.want) {
			t.Errorf("%s: exit %d, %q, %q; want %q", c.args, o.Code, o.Stdout, o.Stderr, c.want)
		}
	}
	if o := invoke(t, "", "state", "show", "visits"); o.Code != cli.ExitNotFound {
		t.Errorf("a deleted key: %+v", o)
	}
	if o := invoke(t, "", "state", "add", "visits", "0.5"); o.Code != cli.ExitUsage {
		t.Errorf("half a visit: %+v", o)
	}
}
