package runcmd

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestRunViews(t *testing.T) {
	r := clitest.NightlyRun()
	var nodes []wire.RunTask
	for _, name := range nodesInOrder(r) {
		n := r.Tasks[name]
		n.Node = name
		nodes = append(nodes, n)
	}
	short := *r
	short.Tasks, short.Upstream = nil, nil
	short.FailedNode, short.Error = "check", r.Tasks["check"].Error // lists contain the error of the node
	chain := wire.Run{ID: clitest.IDB, Kind: "chain", State: wire.RunRunning, Paused: true, CreatedAt: clitest.Before(time.Hour), TaskCount: 2,
		Calls: []string{"mail.render", "mail.send"}}
	clitest.Canned{
		"GET /v1/runs?limit=51&modules=true":       clitest.List(short, chain),
		"GET /v1/runs/" + clitest.RunID:            r,
		"GET /v1/runs/9c41e07b":                    r,
		"GET /v1/runs/" + clitest.RunID + "/tasks": clitest.List(nodes...),
	}.Serve(t)
	for name, args := range map[string][]string{
		"run-list":     {"run", "list"},
		"run-show":     {"run", "show", "9c41e07b"},
		"run-timeline": {"run", "show", "9c41e07b", "--timeline"},
	} {
		t.Run(name, func(t *testing.T) {
			clitest.InvokeCommand(t, terminal.Screen{}, newRunCommand, args...).Golden(t, name)
		})
		t.Run(name+"-80", func(t *testing.T) {
			clitest.InvokeCommand(t, clitest.TerminalOf(80), newRunCommand, args...).Golden(t, name+"-80")
		})
	}
	t.Run("log", func(t *testing.T) {
		var b bytes.Buffer
		l := &runLog{out: &b, now: func() time.Time { return clitest.Noon }, states: map[string]string{}}
		for range 2 { // nothing is printed twice
			if err := l.show(r); err != nil {
				t.Fatal(err)
			}
		}
		clitest.Outcome{Stderr: b.String()}.Golden(t, "run-log")
	})
	t.Run("tree", func(t *testing.T) {
		clitest.Outcome{Stdout: runPicture(r, clitest.Noon, clitest.TerminalOf(80))}.Golden(t, "run-tree")
	})
}

// TestRunPicture_showsFailedNodesFirst checks a run with more nodes than lines.
func TestRunPicture_showsFailedNodesFirst(t *testing.T) {
	r := clitest.NightlyRun()
	for i := range 100 {
		r.Tasks[fmt.Sprintf("a%02d", i)] = wire.RunTask{TaskID: clitest.NodeID(100 + i), State: wire.StateSuccess}
	}
	text := runPicture(r, clitest.Noon, clitest.TerminalOf(80))
	if n := strings.Count(text, "\n"); n >= 24 {
		t.Errorf("%d lines on a terminal with 24", n)
	}
	for _, part := range []string{"check  ", "count  ", "86 more steps"} {
		if !strings.Contains(text, part) {
			t.Errorf("lacks %q:\n%s", part, text)
		}
	}
}

func TestRunTook_agreesWithTheWebUI(t *testing.T) {
	start := time.Unix(1e9, 0)
	var run wire.Run
	run.CreatedAt.Time, run.StartedAt.Time, run.FinishedAt.Time = start.Add(-time.Hour), start, start.Add(28*time.Second)
	if got := runTook(&run); got != "28s" {
		t.Errorf("a retried run took %s, want 28s", got)
	}
}

func newRunCommand(app *cli.App) *cobra.Command { return New(app).RunCommand() }
