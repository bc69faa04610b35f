package main

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const goodCanvas = `{"chain": [{"group": [{"task": "echo.main", "input": 1}, {"task": "echo.main", "input": "two"}]}, {"task": "echo.main"}]}`

func TestCanvasRun(t *testing.T) {
	useGuests(t, "echo", "fail", "sleep")
	file := writeText(t, "c.json", goodCanvas)
	if got := invoke(t, "", "canvas", "run", file).Want(t, cli.ExitOK).Stdout; got != "[1,\"two\"]\n" {
		t.Error(got)
	}
	if got := invoke(t, `{"task": "echo.main", "input": "plain"}`, "canvas", "run", "-", "-r", "--wait").Want(t, cli.ExitOK).Stdout; got != "plain\n" {
		t.Error(got)
	}
	var r wire.Run
	if err := json.Unmarshal([]byte(invoke(t, goodCanvas, "canvas", "run", "-", "-o", "json").Want(t, cli.ExitOK).Stdout), &r); err != nil || r.State != "success" ||
		len(r.Tasks) != 3 {
		t.Errorf("%+v, %v", r, err)
	}
	first := invoke(t, goodCanvas, "canvas", "run", "-", "--wait=false", "--idempotency-key", "k").Want(t, cli.ExitOK).Stdout
	if again := invoke(t, goodCanvas, "canvas", "run", "-", "--wait=false", "--idempotency-key", "k").Want(t, cli.ExitOK).Stdout; again != first || len(first) != 37 {
		t.Errorf("%q, then %q", first, again)
	}
}

func TestCanvasRefusals(t *testing.T) {
	useGuests(t, "echo", "fail", "sleep")
	invoke(t, `{"chian": []}`, "canvas", "run", "-").Want(t, cli.ExitUsage).Says(t, `did you mean "chain"?`)
	invoke(t, `{"chain": []}`, "canvas", "run", "-").Want(t, cli.ExitRefused).Says(t, "chain: is empty")
	invoke(t, "", "canvas", "run", "nowhere.json").Want(t, cli.ExitUsage).Says(t, "nowhere.json")
	invoke(t, "", "canvas", "run").Want(t, cli.ExitUsage)
}

func TestRunCommands(t *testing.T) {
	useGuests(t, "echo", "fail", "sleep")
	failed := invoke(t, `{"chain": [{"task": "fail.main"}, {"task": "echo.main"}]}`, "canvas", "run", "-").Want(t, cli.ExitFailed)
	failed.Says(t, "failed in chain-0 (exit_code)", "windrow run show ", "windrow task logs ")
	id := strings.TrimSuffix(strings.Fields(failed.Stderr)[2], ":")
	done := strings.TrimSpace(invoke(t, goodCanvas, "canvas", "run", "-", "--wait=false").Want(t, cli.ExitOK).Stdout)
	watched := invoke(t, "", "run", "wait", done).Want(t, cli.ExitOK)
	watched.Says(t, "chain-0-group-0  success", `chain-1          success`)
	if watched.Stdout != "[1,\"two\"]\n" {
		t.Error(watched.Stdout)
	}
	invoke(t, "", "run", "wait", id).Want(t, cli.ExitFailed).Says(t, "chain-0  failed", "chain-1  upstream_failed")
	show := invoke(t, "", "run", "show", id).Want(t, cli.ExitOK).Stdout
	for _, part := range []string{"chain-0", "fail.main", "upstream_failed", "exit_code"} {
		if !strings.Contains(show, part) {
			t.Errorf("run show lacks %q:\n%s", part, show)
		}
	}
	list := invoke(t, "", "run", "list", "--state", "failed").Want(t, cli.ExitOK).Stdout
	if !strings.Contains(list, id) || strings.Contains(list, done) {
		t.Error(list)
	}
	var runs []wire.Run
	if err := json.Unmarshal([]byte(invoke(t, "", "run", "list", "--kind", "chain", "--limit", "1", "-o", "json").Want(t, cli.ExitOK).Stdout), &runs); err != nil ||
		len(runs) != 1 || runs[0].ID != done {
		t.Errorf("%+v, %v", runs, err)
	}
	invoke(t, "", "run", "cancel", id).Want(t, cli.ExitRefused).Says(t, "already_ended")
	invoke(t, "", "run", "show", clitest.IDA).Want(t, cli.ExitNotFound)
	invoke(t, "", "run", "retry", id, "mails", "--item", "4294967296").Want(t, cli.ExitUsage) // must not be read as item 0
	for _, args := range [][]string{{"--state", "success,x"}, {"--kind", "x"}, {"--limit", "-1"}, {"--since", "x"}} {
		invoke(t, "", append([]string{"run", "list"}, args...)...).Want(t, cli.ExitUsage)
	}
}

func TestRunControl(t *testing.T) {
	useGuests(t, "echo", "fail", "sleep")
	id := strings.TrimSpace(invoke(t, `{"chain": [{"task": "sleep.main", "input": 600000}, {"task": "echo.main"}]}`, "canvas", "run", "-", "--wait=false").Want(t,
		cli.ExitOK).Stdout)
	if got := invoke(t, "", "run", "pause", id).Want(t, cli.ExitOK).Stdout; got != "run "+id+": running, paused\n" {
		t.Error(got)
	}
	if got := invoke(t, "", "run", "resume", id).Want(t, cli.ExitOK).Stdout; got != "run "+id+": running\n" {
		t.Error(got)
	}
	invoke(t, "", "run", "cancel", id).Want(t, cli.ExitOK)
	invoke(t, "", "run", "wait", id).Want(t, cli.ExitFailed).Says(t, "cancelled")
}
