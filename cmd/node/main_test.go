package main

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"

	"github.com/windrow-dev/windrow/runtime/sandbox/self"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// TestSandbox_initializesLittle fails if a package does much work before a sandbox starts. It counts
// allocations, which do not depend on the machine. Without its patch, jsonschema alone exceeds the limit.
func TestSandbox_initializesLittle(t *testing.T) {
	checkout.NeedsMake(t)
	cmd := exec.CommandContext(t.Context(), os.Args[0], self.RunArg)
	cmd.Env = []string{"GODEBUG=inittrace=1"}
	trace, _ := cmd.CombinedOutput() // a sandbox fails without its pipes
	total := 0
	for _, match := range regexp.MustCompile(`(\d+) allocs`).FindAllSubmatch(trace, -1) {
		n, _ := strconv.Atoi(string(match[1]))
		total += n
	}
	t.Log(total, "allocations")
	if total == 0 || total > 15_000 {
		t.Errorf("a sandbox has initialized:\n%s", trace)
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
