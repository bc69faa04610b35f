package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

const runID = "01a20fe4-12b2-7d1b-9c41-e07b00000000"

func nodeID(n int) string { return fmt.Sprintf("%s%08x", runID[:28], n) }

// nightlyRun returns a run that started a minute ago, in which the node check failed.
func nightlyRun() *wire.Run {
	at := func(seconds int) wire.Time { return before(time.Minute - time.Duration(seconds)*time.Second) }
	r := &wire.Run{ID: runID, Kind: "workflow", State: wire.RunFailed, CreatedAt: at(0), FinishedAt: at(50), TaskCount: 6, Cause: nodeID(3),
		Error: &wire.Error{Type: "dependency", Message: "task " + nodeID(3) + " has failed"}}
	r.Workflow, r.Version, r.LogicalDate = "nightly", 3, wire.Time{Time: time.Date(2026, 11, 23, 2, 0, 0, 0, time.UTC)}
	r.Upstream = map[string][]string{"clean": {"extract"}, "check": {"clean"}, "load": {"check"}, "count": {"clean"}, "report": {"load", "count"}}
	r.Tasks = map[string]wire.RunTask{
		"extract": {TaskID: nodeID(1), Task: "etl.extract", State: wire.StateSuccess, Attempt: 1, StartedAt: at(0), FinishedAt: at(12),
			Result: json.RawMessage(`{"rows":9000}`)},
		"clean": {TaskID: nodeID(2), Task: "etl.clean", State: wire.StateSuccess, Attempt: 2, StartedAt: at(15), FinishedAt: at(30)},
		"check": {TaskID: nodeID(3), Task: "etl.check", State: wire.StateFailure, Attempt: 1, StartedAt: at(30), FinishedAt: at(31),
			Error: &wire.Error{Type: "quality", Message: "217 rows have no total"}},
		"load": {TaskID: nodeID(4), Task: "etl.load", State: wire.StateUpstreamFailed,
			Error: &wire.Error{Type: "dependency", Message: "not run because task " + nodeID(3) + " failed"}},
		"count":  {TaskID: nodeID(5), Task: "etl.count", State: wire.StateStarted, Attempt: 1, StartedAt: at(40)},
		"report": {TaskID: nodeID(6), Task: "etl.report", State: wire.StatePending},
	}
	report := r.Tasks["report"]
	report.Upstream = []string{"count"}
	r.Tasks["report"] = report
	return r
}

func TestRunViews(t *testing.T) {
	r := nightlyRun()
	var nodes []wire.RunTask
	for _, name := range nodesInOrder(r) {
		n := r.Tasks[name]
		n.Node = name
		nodes = append(nodes, n)
	}
	short := *r
	short.Tasks, short.Upstream = nil, nil
	short.FailedNode, short.Error = "check", r.Tasks["check"].Error // lists contain the error of the node
	chain := wire.Run{ID: idB, Kind: "chain", State: wire.RunRunning, Paused: true, CreatedAt: before(time.Hour), TaskCount: 2,
		Calls: []string{"mail.render", "mail.send"}}
	canned{
		"GET /v1/runs?limit=51&modules=true": list(short, chain),
		"GET /v1/runs/" + runID:              r,
		"GET /v1/runs/9c41e07b":              r,
		"GET /v1/runs/" + runID + "/tasks":   list(nodes...),
	}.serve(t)
	for name, args := range map[string][]string{
		"run-list":     {"run", "list"},
		"run-show":     {"run", "show", "9c41e07b"},
		"run-timeline": {"run", "show", "9c41e07b", "--timeline"},
	} {
		t.Run(name, func(t *testing.T) { invokeCommand(t, screen{}, runCommand, args...).golden(t, name) })
		t.Run(name+"-80", func(t *testing.T) { invokeCommand(t, terminalOf(80), runCommand, args...).golden(t, name+"-80") })
	}
	t.Run("log", func(t *testing.T) {
		var b bytes.Buffer
		l := &runLog{out: &b, now: func() time.Time { return noon }, states: map[string]string{}}
		for range 2 { // nothing is printed twice
			if err := l.show(r); err != nil {
				t.Fatal(err)
			}
		}
		outcome{stderr: b.String()}.golden(t, "run-log")
	})
	t.Run("tree", func(t *testing.T) {
		outcome{stdout: runPicture(r, noon, terminalOf(80))}.golden(t, "run-tree")
	})
}

// TestRunPicture_showsFailedNodesFirst checks a run with more nodes than lines.
func TestRunPicture_showsFailedNodesFirst(t *testing.T) {
	r := nightlyRun()
	for i := range 100 {
		r.Tasks[fmt.Sprintf("a%02d", i)] = wire.RunTask{TaskID: nodeID(100 + i), State: wire.StateSuccess}
	}
	text := runPicture(r, noon, terminalOf(80))
	if n := strings.Count(text, "\n"); n >= 24 {
		t.Errorf("%d lines on a terminal with 24", n)
	}
	for _, part := range []string{"check  ", "count  ", "86 more steps"} {
		if !strings.Contains(text, part) {
			t.Errorf("lacks %q:\n%s", part, text)
		}
	}
}

func TestLive_replacesTheText(t *testing.T) {
	var b bytes.Buffer
	l := &live{out: &b}
	for _, text := range []string{"one\ntwo\n", "three\n"} {
		if err := l.draw(text); err != nil {
			t.Fatal(err)
		}
	}
	want := wrapOff + "\rone" + clearLine + "\r\ntwo" + clearLine + "\r\n" + clearRest + wrapOn +
		wrapOff + "\x1b[2A\rthree" + clearLine + "\r\n" + clearRest + wrapOn
	if b.String() != want {
		t.Errorf("got %q, want %q", b.String(), want)
	}
}
