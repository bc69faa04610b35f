package module

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// forCeleryAndAirflow are the operations with which the Python package provides features of Celery and Airflow. The Go SDK has none of these.
var forCeleryAndAirflow = []string{"OpAPI", "OpRuns", "OpSteps", "OpResult", "OpTrigger", "OpSetVariable", "OpShared", "OpShare", "OpRefuse", "OpResolve", "OpMask"}

// TestHostCalls_areHandledEverywhere verifies that each operation in sdk/abi is
// known to every part of the program that must handle it.
func TestHostCalls_areHandledEverywhere(t *testing.T) {
	sandbox := source(t, "../sandbox/reactor.go")
	before, _, found := strings.Cut(sandbox, "return r.ask(op, arg)")
	if !found {
		t.Fatal("reactor.go forwards no operation to the cluster")
	}
	forwarded := before[strings.LastIndex(before, "case "):]
	cluster := source(t, "../capability/hostcall.go") + source(t, "../../node/hostcalls/handler.go")
	guest := source(t, "../../sdk/guest/host.go")
	guesttest := source(t, "../../sdk/guest/guesttest/*.go")
	n := 0
	for _, c := range constants(t, "../../sdk/abi/abi.go") {
		if !strings.HasPrefix(c.name, "Op") {
			continue
		}
		n++
		if !uses(sandbox, "abi."+c.name) {
			t.Errorf("sandboxes do not know abi.%s: add it to runner.operate in runtime/sandbox/reactor.go", c.name)
		}
		if c.name == "OpFiles" || c.name == "OpEnv" || c.name == "OpDebug" || c.name == "OpOffer" || c.name == "OpCompute" {
			continue // only for language runtimes
		}
		if uses(forwarded, "abi."+c.name) && !uses(cluster, "case abi."+c.name) {
			t.Errorf("servers do not answer abi.%s: add it to Server.Handle in runtime/capability/hostcall.go", c.name)
		}
		if slices.Contains(forCeleryAndAirflow, c.name) {
			continue
		}
		if !uses(guest, "abi."+c.name) {
			t.Errorf("the Go SDK lacks abi.%s: add it to the constants in sdk/guest/host.go", c.name)
		}
		if !uses(guesttest, "guest."+c.name) {
			t.Errorf("users cannot test tasks that use guest.%s: add it to host.Call in sdk/guest/guesttest/guesttest.go", c.name)
		}
	}
	if n < 11 {
		t.Errorf("found %d operations", n)
	}
}

// uses reports whether the source code contains the name as a whole word.
func uses(source, name string) bool {
	return regexp.MustCompile(regexp.QuoteMeta(name) + `\b`).MatchString(source)
}

// source returns the text of all files that match a pattern.
func source(t *testing.T, pattern string) string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		t.Fatalf("no files match %s: %v", pattern, err)
	}
	var all strings.Builder
	for _, name := range files {
		b, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(b)
	}
	return all.String()
}
