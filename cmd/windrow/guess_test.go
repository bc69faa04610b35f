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
		{"task submit send --countdown 1h --kwarg draft=false", cli.ExitOK, ""},
		{"task submit send --kwarg draft=False", cli.ExitUsage, "write false"},
		{"task submit send --unique-key k", cli.ExitUsage, "--option unique_key=VALUE"},
		{"task list --task send --state WAITING,running", cli.ExitOK, "mail.send(draft=false)"},
		{"task submit send --arg to=ann", cli.ExitUsage, "--kwarg NAME=VALUE"},
		{"task submit send --wait", cli.ExitUsage, "`windrow task run`"},
		{"workflow run x --logical-date 1", cli.ExitUsage, "--date"},
		{"workflow run x --rerun 1", cli.ExitUsage, "--copy ID"},
		{"workflow unpause x", cli.ExitUsage, "resume"},
		{"backfill start x", cli.ExitUsage, "did you mean create"},
		{"push - --name other", cli.ExitOK, ""},
		{"task submit send", cli.ExitRefused, "MODULE.TASK"},
	} {
		if got := invoke(t, module, strings.Fields(c.line)...).Want(t, c.code); !strings.Contains(got.Stdout+got.Stderr, c.says) {
			t.Errorf("%s: got %+v, want %s", c.line, got, c.says)
		}
	}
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
		"GET /v1/runs/two":                                   wire.Run{Tasks: map[string]wire.RunTask{"sign": waits, "load": {}, "pay": waits}},
		"GET /v1/runs/one":                                   wire.Run{Tasks: map[string]wire.RunTask{"sign": waits, "load": {}}},
		"GET /v1/tasks/" + clitest.IDA:                       &wire.Problem{Status: 404, Code: wire.CodeNotFound, Detail: "no task " + clitest.IDA},
		"POST /v1/runs/one/tasks/sign/answer?approved=false": &wire.Problem{Status: 400, Code: wire.CodeInvalidField},
	}.Serve(t)
	for command, advice := range map[string]string{
		"connection add db":           "did you mean set",
		"run approve two":             "so name one: pay, sign",
		"run approve one":             "/sign/", // the server does not know the request, and repeats it
		"run approve one {} --reject": `windrow run approve one sign '{"FIELD": VALUE}' --reject`,
		"task show " + clitest.IDA:    "use `windrow run` instead",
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
		"connection set db":                "connection set db URL",
	} {
		invoke(t, "", strings.Fields(command)...).Says(t, advice)
	}
	for _, name := range []string{"mail", "mail.", "mail.send", "windrow.map"} {
		if o := invoke(t, "", "task", "list", "--task", name); o.Stderr != "" {
			t.Errorf("%s: %s", name, o.Stderr)
		}
	}
}
