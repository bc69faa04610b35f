package cluster

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/folder"
)

// TestRepeats_deadPeerCostsFewLines repeats Raft's three messages about a dead
// server ten times a second for an hour.
func TestRepeats_deadPeerCostsFewLines(t *testing.T) {
	r := logThrottle{seen: map[string]*repeatedMessage{}}
	now, lines, left := time.Unix(1e9, 0), 0, 0
	for range 36_000 {
		now = now.Add(100 * time.Millisecond)
		for _, msg := range []string{"failed to heartbeat to n2", "failed to contact n2", "failed to appendEntries to n2"} {
			if n, ok := r.due(now, msg); ok {
				lines++
				left += n
			}
		}
	}
	if lines < 3 || lines > 30 || left == 0 {
		t.Errorf("%d lines an hour, %d repeats counted", lines, left)
	}
	if _, ok := r.due(now, "failed to contact n3"); !ok {
		t.Error("another server's failure is hidden")
	}
	if _, ok := r.due(now.Add(2*time.Minute), "failed to contact n2"); !ok {
		t.Error("a new failure of the same server is hidden")
	}
}

func TestComplaint_onceThenRarely(t *testing.T) {
	start := time.Unix(1e9, 0)
	c := WarningThrottle{since: start}
	var told []time.Duration
	for at := time.Duration(0); at < time.Hour; at += 100 * time.Millisecond {
		reason := "nobody answers"
		if at > 30*time.Minute {
			reason = "wrong certificate"
		}
		if c.due(start.Add(at), reason) {
			told = append(told, at)
		}
	}
	if len(told) < 2 || len(told) > 15 || told[0] != warnAfter {
		t.Errorf("logged at %v", told)
	}
	soon := false
	for _, at := range told {
		soon = soon || at > 30*time.Minute && at < 31*time.Minute
	}
	if !soon {
		t.Errorf("a new reason waits: %v", told)
	}
}

func TestBrief_leavesOutWhatDiffers(t *testing.T) {
	err := fmt.Errorf("ask: %w", &net.OpError{Op: "dial", Net: "tcp", Source: &net.TCPAddr{Port: 40123}, Err: errors.New("refused")})
	if got := Brief(err); got != "dial: refused" {
		t.Errorf("%q", got)
	}
	if got := Brief(refuse("no")); got != "no" {
		t.Errorf("%q", got)
	}
}

// TestBootstrapper_agreesOnOneSet passes the messages of other servers to one
// server, in order.
func TestBootstrapper_agreesOnOneSet(t *testing.T) {
	f := func(id, incarnation string) folder.BootstrapServer {
		return folder.BootstrapServer{ID: id, Addr: id + ":1", Incarnation: incarnation}
	}
	one, two, three, four := f("n1", "a"), f("n2", "b"), f("n3", "c"), f("n4", "d")
	all := []folder.BootstrapServer{one, two, three}
	for name, c := range map[string]struct {
		expect int
		hears  []bootstrapMessage
		fixed  bool
		err    string
	}{
		"as many as expected":      {3, []bootstrapMessage{{Self: two}, {Self: three, Expect: 3}}, true, ""},
		"one of them twice":        {3, []bootstrapMessage{{Self: two}, {Self: two}}, false, ""},
		"itself":                   {2, []bootstrapMessage{{Self: one}}, false, ""},
		"hearsay does not count":   {3, []bootstrapMessage{{Self: two, Known: all}}, false, ""},
		"expects nothing, follows": {0, []bootstrapMessage{{Self: two, Expect: 3}, {Self: three, Expect: 3, Known: all, Fixed: fixedName(all)}}, true, ""},
		"expects nothing, alone":   {0, []bootstrapMessage{{Self: two}, {Self: three}}, false, ""},
		"others without it":        {3, []bootstrapMessage{{Self: two, Known: []folder.BootstrapServer{two, three, four}, Fixed: "x"}}, false, ""},
		"one too many":             {2, []bootstrapMessage{{Self: two}, {Self: three}}, true, ""},
		"other numbers":            {3, []bootstrapMessage{{Self: two, Expect: 5}}, false, "--bootstrap-expect 5"},
		"a new disk before":        {3, []bootstrapMessage{{Self: two}, {Self: f("n2", "z")}, {Self: three}}, true, ""},
		"a new disk after":         {2, []bootstrapMessage{{Self: two}, {Self: f("n2", "z")}}, true, "lost its data directory"},
		"two sets":                 {2, []bootstrapMessage{{Self: two}, {Self: two, Fixed: "other"}}, true, "already agreed"},
		"one name twice":           {3, []bootstrapMessage{{Self: two}, {Self: folder.BootstrapServer{ID: "n2", Addr: "n5:1", Incarnation: "e"}}}, false, "two servers"},
	} {
		t.Run(name, func(t *testing.T) {
			var stored []folder.BootstrapServer
			g := bootstrapper{self: one, expect: c.expect, known: map[string]folder.BootstrapServer{"n1": one}, store: func(set []folder.BootstrapServer) error { stored = set; return nil }}
			var err error
			for _, said := range c.hears {
				if err = g.merge(said); err != nil {
					break
				}
			}
			if c.err == "" && err != nil || c.err != "" && (err == nil || !strings.Contains(err.Error(), c.err)) {
				t.Errorf("error %v, want %q", err, c.err)
			}
			if own := g.message(); (own.Fixed != "") != c.fixed || c.fixed && own.Fixed != fixedName(stored) {
				t.Errorf("fixed on %q with %v", own.Fixed, stored)
			}
		})
	}
}
