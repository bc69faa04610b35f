package statuscmd

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func exampleLoad() *load {
	minute := wire.Time{Time: clitest.Noon.Add(-time.Minute)}
	wait, run := &wire.StatsTimes{P50: 1, P95: 8200, Max: 9000}, &wire.StatsTimes{P50: 3, P95: 90, Max: 120}
	return &load{
		Stats: &wire.Stats{Since: clitest.Before(loadTime), Until: clitest.Before(0), Step: wire.Duration(time.Minute), Groups: []wire.StatsGroup{
			{Name: "mail", Total: wire.StatsBucket{WaitMS: wait, RunMS: run},
				Buckets: []wire.StatsBucket{{At: clitest.Before(3 * time.Minute), Submitted: 9999}, {At: minute, Submitted: 7200, Success: 60, Failure: 2, Retries: 90}}},
		}},
		Queues: []wire.Queue{{Name: "default", Running: 3},
			{Name: "mail", Pending: 916, Running: 11, OldestSeconds: 75, RateLimit: &wire.Rate{N: 60, Per: time.Minute}}, {Name: "old", Paused: true}},
		Workers: []wire.Worker{{ID: "node-1", State: "ready", Concurrency: 16, Outstanding: 10, ConnectedAt: clitest.Before(time.Hour),
			MachineUsage: wire.MachineUsage{CPUPercent: 71.6, MemoryBytes: 3 << 30, DiskFreeBytes: 40 << 30, DiskTotalBytes: 100 << 30}},
			{ID: "node-2", State: "draining", Queues: []string{"mail"}, Concurrency: 8, Outstanding: 4, ConnectedAt: clitest.Before(time.Minute)},
			{ID: "node-3", State: "lost", Concurrency: 8, LostAt: clitest.Before(2 * time.Hour)}},
		Failures: []wire.Task{{ID: clitest.IDA, Task: "crm.sync_contact", State: wire.StateFailure, FinishedAt: clitest.Before(9 * time.Second),
			Error: &wire.Error{Type: "HTTPError", Message: "502 Bad Gateway\nof the proxy"}}},
	}
}

func TestTop(t *testing.T) {
	for name, s := range map[string]terminal.Screen{"top": {}, "top-80": clitest.TerminalOf(80)} {
		t.Run(name, func(t *testing.T) { clitest.Outcome{Stdout: exampleLoad().picture(s)}.Golden(t, name) })
	}
	l := exampleLoad()
	clitest.Canned{
		"GET /v1/stats?by=queue&since=2026-11-24T11%3A55%3A00.000000000Z&step=1m": l.Stats,
		"GET /v1/queues":                      clitest.List(l.Queues...),
		"GET /v1/workers":                     clitest.List(l.Workers...),
		"GET /v1/tasks?limit=5&state=failure": clitest.List(l.Failures...),
	}.Serve(t)
	if o := clitest.InvokeCommand(t, terminal.Screen{}, newTopCommand, "top").Want(t, cli.ExitOK); o.Stdout != l.picture(terminal.Screen{}) {
		t.Errorf("got\n%s", o.Stdout)
	}
	var got load
	if err := json.Unmarshal([]byte(clitest.InvokeCommand(t, terminal.Screen{}, newTopCommand, "top", "-o", "json").Want(t, cli.ExitOK).Stdout), &got); err != nil || len(got.Queues) != 3 {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestLoad_fitsALowTerminal(t *testing.T) {
	l := exampleLoad()
	for range 50 {
		l.Queues = append(l.Queues, wire.Queue{Name: "more"})
		l.Workers = append(l.Workers, wire.Worker{ID: "more", State: "ready"})
	}
	text := l.picture(clitest.TerminalOf(80))
	if lines := strings.Count(text, "\n"); lines >= 24 {
		t.Errorf("%d lines on a terminal with 24:\n%s", lines, text)
	}
}

func newTopCommand(app *cli.App) *cobra.Command { return New(app).TopCommand() }
