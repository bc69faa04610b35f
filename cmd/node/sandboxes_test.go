package main

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/runtime/sandbox/self"
)

func TestWeakSandbox_needsPermission(t *testing.T) {
	for _, c := range []struct {
		held    string
		missing string
	}{
		{"namespaces landlock mdwe seccomp", "[]"},
		{"namespaces mdwe seccomp", "[landlock]"},
		{"landlock", "[seccomp]"},
		{"", "[landlock seccomp]"},
	} {
		if got := fmt.Sprint(missingLayers(strings.Fields(c.held))); got != c.missing {
			t.Errorf("with %q, %s is missing, want %s", c.held, got, c.missing)
		}
	}
	if err := checkSandboxLayers([]string{"seccomp"}, "linux", false); err == nil || !strings.Contains(err.Error(), "--allow-weak-sandbox") {
		t.Errorf("a weak sandbox: %v", err)
	}
	for system, allowed := range map[string]bool{"linux": true, "darwin": false, "windows": false} {
		if err := checkSandboxLayers([]string{"seccomp"}, system, allowed); err != nil {
			t.Errorf("%s, allowed %v: %v", system, allowed, err)
		}
	}
}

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
