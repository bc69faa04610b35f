package main

import (
	"strings"
	"testing"
)

func TestState(t *testing.T) {
	useGuests(t)
	for _, c := range []struct{ args, want string }{
		{"put cursor 2026-01-31 --task orders.sync", `"2026-01-31"`},
		{"get cursor --task orders.sync", "2026-01-31\n"},
		{"add visits 2", "2"},
		{"add visits 3", "5"},
		{"list", "orders.sync"},
		{"list cur", "cursor"},
		{"delete visits", "visits"},
	} {
		if o := invoke(t, "", append([]string{"state"}, strings.Fields(c.args)...)...); o.code != exitOK || !strings.Contains(o.stdout+o.stderr, c.want) {
			t.Errorf("%s: exit %d, %q, %q; want %q", c.args, o.code, o.stdout, o.stderr, c.want)
		}
	}
	if o := invoke(t, "", "state", "get", "visits"); o.code != exitNotFound {
		t.Errorf("a deleted key: %+v", o)
	}
	if o := invoke(t, "", "state", "add", "visits", "0.5"); o.code != exitUsage {
		t.Errorf("half a visit: %+v", o)
	}
}
