//go:build linux || darwin

package main

import (
	"context"
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// local runs task run --local with a separate folder for compiled code.
func local(t *testing.T, args ...string) clitest.Outcome {
	t.Helper()
	return invoke(t, "", append([]string{"task", "run", "--local"}, args...)...)
}

func TestRunLocalCommand(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("WINDROW_SERVER", "http://127.0.0.1:1") // no server
	echo, fail, logger := wasmFile(t, "echo"), wasmFile(t, "fail"), wasmFile(t, "logger")
	for want, args := range map[string][]string{
		`{"a":[1,2]}`:                  {"--input", `{"a":[1,2]}`},
		`{"args":[1],"kwargs":{}}`:     {"--arg", "1"},
		`"plain"`:                      {"--raw", "plain"},
		`"6Q=="`:                       {"--raw", "\xe9", "--stdout", "base64"},
		"plain text":                   {"--raw", "plain text", "-r", "--task", "main"},
		`{"args":[],"kwargs":{"a":2}}`: {"--kwarg", "a=2", "--task", "echo.main"},
	} {
		if o := local(t, append([]string{echo}, args...)...).Want(t, cli.ExitOK); strings.TrimSpace(o.Stdout) != want || o.Stderr != "" {
			t.Errorf("%q: stdout %q, stderr %q, want %q", args, o.Stdout, o.Stderr, want)
		}
	}
	local(t, fail, "--input", "3").Want(t, cli.ExitFailed).Says(t, "task fail.main: failed (exit_code)", "add --logs")
	if o := local(t, logger, "--logs", "-o", "json").Want(t, cli.ExitOK); !strings.Contains(o.Stderr, "line") || !strings.Contains(o.Stdout, `"state":"success"`) {
		t.Errorf("stdout %q, stderr %q", o.Stdout, o.Stderr)
	}
	local(t, echo, "--task", "other").Want(t, cli.ExitUsage).Says(t, "its only task is main")
	local(t, echo, "--queue", "q").Want(t, cli.ExitUsage).Says(t, "--queue cannot be used together with --local")
	local(t, echo+"x").Want(t, cli.ExitUsage).Says(t, "no such file")
	local(t, writeText(t, "bad.wasm", "no wasm")).Want(t, cli.ExitRefused).Says(t, "a node would reject this module")
	invoke(t, "", "task", "run", "echo", "--local", echo).Want(t, cli.ExitUsage)
	invoke(t, "", "task", "run", "echo", "--task", "x").Want(t, cli.ExitUsage)
}

func TestRunLocalLimits(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	sleep := wasmFile(t, "sleep")
	local(t, sleep, "--input", "60000", "--timeout", "100ms").Want(t, cli.ExitFailed).Says(t, "(timeout)")
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	invokeWith(ctx, "", "task", "run", "--local", sleep, "--input", "60000").Want(t, cli.ExitInterrupted)
}

// TestRunLocalAtOnce verifies that two concurrent local runs do not kill each
// other's sandboxes.
func TestRunLocalAtOnce(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	sleep := wasmFile(t, "sleep")
	var all sync.WaitGroup
	for range 3 {
		all.Go(func() {
			if o := invokeWith(t.Context(), "", "task", "run", "--local", sleep, "--input", "500"); o.Code != cli.ExitOK {
				t.Errorf("exit code %d: %s", o.Code, o.Stderr)
			}
		})
	}
	all.Wait()
}

func TestRunLocalReactor(t *testing.T) {
	checkout.OnlyFull(t) // it builds a Go guest
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	dir := newProject(t, "hello")
	wasm := filepath.Join(dir, "hello.wasm")
	cmd := exec.Command("go", "build", "-buildmode=c-shared", "-o", wasm, ".")
	cmd.Dir, cmd.Env = dir, append(offline(), "GOOS=wasip1", "GOARCH=wasm")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	o := local(t, wasm, "--task", "greet", "--input", `{"name": "you"}`, "--logs").Want(t, cli.ExitOK)
	if o.Stdout != "\"Hello, you!\"\n" || !strings.Contains(o.Stderr, "greeting") {
		t.Errorf("stdout %q, stderr %q", o.Stdout, o.Stderr)
	}
	o = local(t, wasm, "--task", "hello.summarize", "--kwarg", "marks=[1,3]", "-o", "json").Want(t, cli.ExitOK)
	var task wire.Task
	if err := json.Unmarshal([]byte(o.Stdout), &task); err != nil || task.Task != "hello.summarize" || string(task.Result) != `{"count":2,"mean":2,"best":3}` ||
		task.Usage.WallMS <= 0 {
		t.Errorf("got %s, %v", o.Stdout, err)
	}
	local(t, wasm, "--task", "greet", "--input", `{"name": ""}`).Want(t, cli.ExitFailed).Says(t, "invalid_arguments", "name")
	local(t, wasm).Want(t, cli.ExitUsage).Says(t, "choose one with --task: greet, summarize")
	local(t, wasm, "--task", "gret").Want(t, cli.ExitUsage).Says(t, "its tasks are greet, summarize")
}
