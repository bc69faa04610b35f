package main

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/nodetest"
)

func TestGuesses_nameCommandsThatExist(t *testing.T) {
	for guess, advice := range guesses {
		invoke(t, "", append(strings.Fields(guess), "x", "--follow")...).want(t, exitUsage).says(t, advice)
		for _, named := range regexp.MustCompile("`windrow ([a-z ]+)").FindAllStringSubmatch(advice, -1) {
			cmd, rest, err := newRoot(newApp(strings.NewReader(""), io.Discard, io.Discard)).Find(strings.Fields(named[1]))
			if err != nil || len(rest) > 0 || cmd.HasSubCommands() {
				t.Errorf("%s: there is no command %q", guess, named[1])
			}
		}
	}
	invoke(t, "", "run", "nightly", "--wait").want(t, exitUsage).says(t, "`windrow workflow run nightly`")
}

func TestGuesses_workOrNameTheirFix(t *testing.T) {
	use(t, &scripted)
	module := string(nodetest.Module(`"tasks":[{"name":"send"}]`))
	invoke(t, module, "push", "-", "--name", "mail").want(t, exitOK)
	for _, c := range []struct {
		line string
		code int
		says string
	}{
		{"task submit send --countdown 1h --kwarg draft=False --header K:v", exitOK, ""},
		{"task list --task send --state WAITING,running", exitOK, "mail.send(draft=false)"},
		{"task submit send --arg to=ann", exitUsage, "--kwarg NAME=VALUE"},
		{"task submit send --wait", exitUsage, "`windrow task run`"},
		{"workflow run x --logical-date 1", exitUsage, "--date"},
		{"workflow unpause x", exitUsage, "resume"},
		{"backfill start x", exitUsage, "workflow backfill"},
		{"push - --name other", exitOK, ""},
		{"task submit send", exitRefused, "MODULE.TASK"},
	} {
		if got := invoke(t, module, strings.Fields(c.line)...).want(t, c.code); !strings.Contains(got.stdout+got.stderr, c.says) {
			t.Errorf("%s: got %+v, want %s", c.line, got, c.says)
		}
	}
	for _, header := range []string{"X-Key: a:b==", "X-Key=a:b=="} {
		if got := headerPair(header); got != "X-Key=a:b==" {
			t.Errorf("%s: %s", header, got)
		}
	}
}

func TestRoot_listsFewCommands(t *testing.T) {
	listed := 0
	for _, cmd := range newRoot(newApp(strings.NewReader(""), io.Discard, io.Discard)).Commands() {
		if cmd.GroupID != "" {
			listed++
		}
	}
	if listed > 25 {
		t.Errorf("the help lists %d commands in its groups, and the limit is 25: add yours to an existing command", listed)
	}
	invoke(t, "", "workflow", "run", "nightly", "--rerun", idA).want(t, exitUsage).says(t, "--copy ID")
}

func TestPurge_asksOnATerminal(t *testing.T) {
	use(t, &scripted)
	invoke(t, string(nodetest.Module(`"tasks":[{"name":"send"}]`)), "push", "-", "--name", "mail").want(t, exitOK)
	invoke(t, "", "task", "submit", "mail.send", "--countdown", "1h").want(t, exitOK)
	invokeOn(t.Context(), terminalOf(80), "\n", "queue", "purge", "default").want(t, exitUsage).says(t, "0 pending and 1 scheduled")
	invokeOn(t.Context(), terminalOf(80), "y\n", "queue", "purge", "default").want(t, exitOK).says(t, "0 pending and 1 scheduled")
	invokeOn(t.Context(), terminalOf(80), "", "queue", "purge", "default").want(t, exitUsage).says(t, "0 pending and 0 scheduled")
}

func TestMistakes_nameTheirFix(t *testing.T) {
	waits := wire.RunTask{WorkflowTaskFields: wire.WorkflowTaskFields{Approval: []byte(`{}`)}}
	canned{
		"GET /v1/webhooks/alerts":                            wire.Webhook{Name: "alerts", Events: []string{"task.approval_requested"}},
		"PUT /v1/webhooks/alerts":                            wire.Webhook{Name: "alerts", Events: []string{"task.failure", "run.failed"}},
		"GET /v1/runs/two":                                   wire.Run{Tasks: map[string]wire.RunTask{"sign": waits, "load": {}, "pay": waits}},
		"GET /v1/runs/one":                                   wire.Run{Tasks: map[string]wire.RunTask{"sign": waits, "load": {}}},
		"GET /v1/tasks/" + idA:                               &wire.Problem{Status: 404, Code: wire.CodeNotFound, Detail: "no task " + idA},
		"POST /v1/runs/one/tasks/sign/answer?approved=false": &wire.Problem{Status: 400, Code: wire.CodeInvalidField},
	}.serve(t)
	for command, advice := range map[string]string{
		"connection add db":             "did you mean put",
		"webhook put alerts https://x/": "repeat the command with --events 'task.approval_requested'",
		"run approve two":               "wait for an approval: pay, sign",
		"run approve one":               "/sign/", // the server does not know the request, and repeats it
		"run reject one {}":             `windrow run reject one sign '{"FIELD"`,
		"task get " + idA:               "use `windrow run` instead",
	} {
		invoke(t, "", strings.Fields(command)...).says(t, advice)
	}
}

func TestWrongNames_nameTheirFix(t *testing.T) {
	use(t, &scripted)
	invoke(t, string(nodetest.Module(`"tasks":[{"name":"send"}]`)), "push", "-", "--name", "mail").want(t, exitOK)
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
		invoke(t, "", strings.Fields(command)...).says(t, advice)
	}
	for _, name := range []string{"mail", "mail.", "mail.send", "windrow.map"} {
		if o := invoke(t, "", "task", "list", "--task", name); o.stderr != "" {
			t.Errorf("%s: %s", name, o.stderr)
		}
	}
}
