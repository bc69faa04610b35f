package main

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/runtime/sandbox/self"
)

// TestSandbox_startsBeforeSlowPackages fails if an import has changed the order in which Go
// initializes packages. The one for JSON schemas alone takes as long as the rest of a start.
func TestSandbox_startsBeforeSlowPackages(t *testing.T) {
	trace := func(arg string) string {
		cmd := exec.CommandContext(t.Context(), os.Args[0], arg)
		cmd.Env = []string{"GODEBUG=inittrace=1"}
		out, _ := cmd.CombinedOutput() // a sandbox fails without its pipes
		return string(out)
	}
	const slow = "init github.com/santhosh-tekuri/jsonschema"
	if !strings.Contains(trace("-test.run=^$"), slow) {
		t.Fatal("the trace lacks the package, so this test checks nothing")
	}
	if out := trace(self.RunArg); strings.Contains(out, slow) {
		t.Errorf("a sandbox has initialized:\n%s", out)
	}
}

func TestExitCodesOfUsage(t *testing.T) {
	for name, c := range map[string]struct {
		args []string
		code int
	}{
		"help": {[]string{"--help"}, 0}, "version": {[]string{"--version"}, 0},
		"unknown flag": {[]string{"--no-such"}, 2}, "word": {[]string{"serve"}, 2}, "bad value": {[]string{"--role", "x"}, 2},
	} {
		var out, errs bytes.Buffer
		if code := run(context.Background(), c.args, &out, &errs); code != c.code {
			t.Errorf("%s: exit code %d\n%s", name, code, errs.String())
		}
	}
}
