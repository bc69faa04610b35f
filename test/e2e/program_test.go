package e2e

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// argvIn returns the arguments in the output of the guest environ.
func argvIn(t *testing.T, result json.RawMessage) string {
	t.Helper()
	var text string
	if err := json.Unmarshal(result, &text); err != nil {
		t.Fatalf("%s: %v", result, err)
	}
	lines := strings.Split(text, "\n")
	n, err := strconv.Atoi(strings.TrimPrefix(lines[0], "argc="))
	if err != nil || n >= len(lines) {
		t.Fatalf("%q: %v", text, err)
	}
	return strings.Join(lines[1:n+1], "|")
}

// TestProgramFiles verifies that an attempt finds no files of another one.
func TestProgramFiles(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t)
	c := n.Client()
	testnode.Push(t, c, guests.Files)
	for range 3 {
		if task, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "files.main"}); err != nil || string(task.Result) != "0" {
			t.Fatalf("%+v, %v", task, err)
		}
	}
}

// TestProgramArguments passes arguments to a program with every way to start a
// task.
func TestProgramArguments(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t)
	c := n.Client()
	if _, _, err := c.Modules.Push(t.Context(), "show", bytes.NewReader(guests.Wasm(guests.Environ)), windrow.DefaultArgv("-d", "x y")); err != nil {
		t.Fatal(err)
	}
	t.Run("call", func(t *testing.T) {
		for _, k := range []struct {
			argv []string
			want string
		}{{nil, "show|-d|x y"}, {[]string{"--width", "80", ""}, "show|--width|80|"}, {[]string{}, "show"}} {
			task, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "show.main", Argv: k.argv})
			if err != nil || argvIn(t, task.Result) != k.want {
				t.Errorf("%q: %+v, %v", k.argv, task, err)
			}
		}
	})
	t.Run("canvas", func(t *testing.T) {
		var canvas wire.Canvas
		if err := json.Unmarshal([]byte(`{"group": [{"task": "show.main", "argv": ["a"]}, {"map": {"task": {"task": "show.main", "argv": ["b"]}, "items": [1]}}]}`), &canvas); err != nil {
			t.Fatal(err)
		}
		run, err := c.Runs.SubmitWait(t.Context(), canvas)
		if err != nil || run.State != wire.RunSuccess {
			t.Fatalf("%+v, %v", run, err)
		}
		var results []json.RawMessage
		var mapped []json.RawMessage
		if json.Unmarshal(run.Result, &results) != nil || json.Unmarshal(results[1], &mapped) != nil {
			t.Fatalf("%s", run.Result)
		}
		if a, b := argvIn(t, results[0]), argvIn(t, mapped[0]); a != "show|a" || b != "show|b" {
			t.Errorf("%s, %s", a, b)
		}
	})
	t.Run("workflow", func(t *testing.T) {
		if _, err := c.Workflows.PutText(t.Context(), "args", []byte(`{"params": {"properties": {"n": {"default": 7}}}, "tasks": {
			"one": {"task": "show.main", "argv": ["-n", "${params.n}"]},
			"plain": {"task": "show.main"},
			"many": {"map": {"over": ["p", "q"], "do": {"task": "show.main", "argv": ["${item}", "${index}"]}}}}}`), false, false); err != nil {
			t.Fatal(err)
		}
		started, err := c.Workflows.Start(t.Context(), "args", wire.WorkflowStart{})
		if err != nil {
			t.Fatal(err)
		}
		run, err := c.Runs.Wait(t.Context(), started.ID)
		if err != nil || run.State != wire.RunSuccess {
			t.Fatalf("%+v, %v", run, err)
		}
		var many []json.RawMessage
		if err := json.Unmarshal(run.Tasks["many"].Result, &many); err != nil || len(many) != 2 {
			t.Fatalf("%s, %v", run.Tasks["many"].Result, err)
		}
		for want, result := range map[string]json.RawMessage{"show|-n|7": run.Tasks["one"].Result, "show|-d|x y": run.Tasks["plain"].Result, "show|p|0": many[0], "show|q|1": many[1]} {
			if got := argvIn(t, result); got != want {
				t.Errorf("%s, want %s", got, want)
			}
		}
	})
	t.Run("schedule", func(t *testing.T) {
		every := wire.Duration(time.Hour)
		if _, err := c.Schedules.Put(t.Context(), "hourly", wire.ScheduleDefinition{Every: &every, Call: &wire.Call{Task: "show.main", Argv: []string{"s"}}}); err != nil {
			t.Fatal(err)
		}
		started, err := c.Schedules.Trigger(t.Context(), "hourly")
		if err != nil {
			t.Fatal(err)
		}
		run, err := c.Runs.Wait(t.Context(), started.ID)
		if err != nil || argvIn(t, run.Result) != "show|s" {
			t.Fatalf("%+v, %v", run, err)
		}
	})
}
