package main

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

func TestGuesses_nameCommandsThatExist(t *testing.T) {
	for guess, advice := range cli.Guesses {
		invoke(t, "", append(strings.Fields(guess), "x", "--follow")...).Want(t, cli.ExitUsage).Says(t, advice)
		for _, named := range regexp.MustCompile("`windrow ([a-z ]+)").FindAllStringSubmatch(advice, -1) {
			cmd, rest, err := newRoot(cli.NewApp(strings.NewReader(""), io.Discard, io.Discard)).Find(strings.Fields(named[1]))
			if err != nil || len(rest) > 0 || cmd.HasSubCommands() {
				t.Errorf("%s: there is no command %q", guess, named[1])
			}
		}
	}
	invoke(t, "", "run", "nightly", "--wait").Want(t, cli.ExitUsage).Says(t, "`windrow workflow run nightly`")
}

func TestGuesses_workOrNameTheirFix(t *testing.T) {
	use(t, &scripted)
	module := string(inprocess.Module(`"tasks":[{"name":"send"}]`))
	invoke(t, module, "push", "-", "--name", "mail").Want(t, cli.ExitOK)
	for _, c := range []struct {
		line string
		code int
		says string
	}{
		{"task submit send --countdown 1h --kwarg draft=False --header K:v", cli.ExitOK, ""},
		{"task list --task send --state WAITING,running", cli.ExitOK, "mail.send(draft=false)"},
		{"task submit send --arg to=ann", cli.ExitUsage, "--kwarg NAME=VALUE"},
		{"task submit send --wait", cli.ExitUsage, "`windrow task run`"},
		{"workflow run x --logical-date 1", cli.ExitUsage, "--date"},
		{"workflow unpause x", cli.ExitUsage, "resume"},
		{"backfill start x", cli.ExitUsage, "workflow backfill"},
		{"push - --name other", cli.ExitOK, ""},
		{"task submit send", cli.ExitRefused, "MODULE.TASK"},
	} {
		if got := invoke(t, module, strings.Fields(c.line)...).Want(t, c.code); !strings.Contains(got.Stdout+got.Stderr, c.says) {
			t.Errorf("%s: got %+v, want %s", c.line, got, c.says)
		}
	}
	for _, header := range []string{"X-Key: a:b==", "X-Key=a:b=="} {
		if got := cli.HeaderPair(header); got != "X-Key=a:b==" {
			t.Errorf("%s: %s", header, got)
		}
	}
}

func TestRoot_listsFewCommands(t *testing.T) {
	listed := 0
	for _, cmd := range newRoot(cli.NewApp(strings.NewReader(""), io.Discard, io.Discard)).Commands() {
		if cmd.GroupID != "" {
			listed++
		}
	}
	if listed > 25 {
		t.Errorf("the help lists %d commands in its groups, and the limit is 25: add yours to an existing command", listed)
	}
	invoke(t, "", "workflow", "run", "nightly", "--rerun", clitest.IDA).Want(t, cli.ExitUsage).Says(t, "--copy ID")
}

func TestPurge_asksOnATerminal(t *testing.T) {
	use(t, &scripted)
	invoke(t, string(inprocess.Module(`"tasks":[{"name":"send"}]`)), "push", "-", "--name", "mail").Want(t, cli.ExitOK)
	invoke(t, "", "task", "submit", "mail.send", "--countdown", "1h").Want(t, cli.ExitOK)
	invokeOn(t.Context(), clitest.TerminalOf(80), "\n", "queue", "purge", "default").Want(t, cli.ExitUsage).Says(t, "0 pending and 1 scheduled")
	invokeOn(t.Context(), clitest.TerminalOf(80), "y\n", "queue", "purge", "default").Want(t, cli.ExitOK).Says(t, "0 pending and 1 scheduled")
	invokeOn(t.Context(), clitest.TerminalOf(80), "", "queue", "purge", "default").Want(t, cli.ExitUsage).Says(t, "0 pending and 0 scheduled")
}

func TestMistakes_nameTheirFix(t *testing.T) {
	waits := wire.RunTask{WorkflowTaskFields: wire.WorkflowTaskFields{Approval: []byte(`{}`)}}
	clitest.Canned{
		"GET /v1/webhooks/alerts":                            wire.Webhook{Name: "alerts", Events: []string{"task.approval_requested"}},
		"PUT /v1/webhooks/alerts":                            wire.Webhook{Name: "alerts", Events: []string{"task.failure", "run.failed"}},
		"GET /v1/runs/two":                                   wire.Run{Tasks: map[string]wire.RunTask{"sign": waits, "load": {}, "pay": waits}},
		"GET /v1/runs/one":                                   wire.Run{Tasks: map[string]wire.RunTask{"sign": waits, "load": {}}},
		"GET /v1/tasks/" + clitest.IDA:                       &wire.Problem{Status: 404, Code: wire.CodeNotFound, Detail: "no task " + clitest.IDA},
		"POST /v1/runs/one/tasks/sign/answer?approved=false": &wire.Problem{Status: 400, Code: wire.CodeInvalidField},
	}.Serve(t)
	for command, advice := range map[string]string{
		"connection add db":             "did you mean put",
		"webhook put alerts https://x/": "repeat the command with --events 'task.approval_requested'",
		"run approve two":               "wait for an approval: pay, sign",
		"run approve one":               "/sign/", // the server does not know the request, and repeats it
		"run reject one {}":             `windrow run reject one sign '{"FIELD"`,
		"task get " + clitest.IDA:       "use `windrow run` instead",
	} {
		invoke(t, "", strings.Fields(command)...).Says(t, advice)
	}
}

func TestWrongNames_nameTheirFix(t *testing.T) {
	use(t, &scripted)
	invoke(t, string(inprocess.Module(`"tasks":[{"name":"send"}]`)), "push", "-", "--name", "mail").Want(t, cli.ExitOK)
	for command, advice := range map[string]string{
		"task list --task mail.sen":        "did you mean mail.send?",
		"task retry --task mail.sent":      "did you mean mail.send?",
		"task revoke --task send":          "did you mean mail.send?",
		"task delete --task send":          "did you mean mail.send?",
		"run list --workflow nighty":       `no workflow "nighty"`,
		"run delete --workflow nighty":     `no workflow "nighty"`,
		"task list --search customer.id=7": `--search "7"`,
		"task list 4711":                   "--search",
		"task run mail.send to=ann":        "--kwarg",
		"task run mail.nightly":            "windrow workflow run",
		"task dismiss --all":               "--cause",
		"task dismiss " + cause:            "--cause",
		"workflow run nightly":             "windrow push",
		"run show nightly":                 "`windrow run list`",
		"connection put db":                "connection put db URL",
	} {
		invoke(t, "", strings.Fields(command)...).Says(t, advice)
	}
	for _, name := range []string{"mail", "mail.", "mail.send", "windrow.map"} {
		if o := invoke(t, "", "task", "list", "--task", name); o.Stderr != "" {
			t.Errorf("%s: %s", name, o.Stderr)
		}
	}
}
