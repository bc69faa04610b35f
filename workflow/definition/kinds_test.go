package definition

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow/dag"
)

// TestNodeKinds_areKnownEverywhere verifies that each kind of node is known to
// every part of the program that must handle it.
func TestNodeKinds_areKnownEverywhere(t *testing.T) {
	const root = "../../"
	places := []struct {
		files, text string // text contains FIELD, TYPE or JSON
		missing     string
	}{
		{"kind.go", `case n.FIELD != nil:`, "definitions are not compiled: add it to reader.kind in workflow/definition/kind.go"},
		{"compile_test.go", `{"JSON":`, "no test compiles it: add it to TestSteps in workflow/definition/compile_test.go"},
		{root + "api/reference/workflow.go", `"TYPE"`, "OpenAPI allows unknown fields in it: add wire.TYPE to workflowOverrides in api/reference/workflow.go"},
		{root + "api/ui/src/workflows/plan.js", `'JSON'`, "the web UI shows it as a task: add it to KINDS_OF_NODES in api/ui/src/workflows/plan.js"},
		{root + "sdk/guest/*.go", `n.FIELD = `, "the Go SDK cannot create it: add a method to sdk/guest/kinds.go"},
		{root + "test/chaos/bodies_test.go", `{"JSON":`, "the chaos test does not use it: add it to nodeKinds in test/chaos/bodies_test.go"},
		{root + "docs/guides/workflows.md", `JSON:`, "the documentation has no example: add one to docs/guides/workflows.md"},
	}
	sources := make([]string, len(places))
	for i, p := range places {
		sources[i] = source(t, p.files)
	}
	n := 0
	for kind := range reflect.TypeFor[wire.WorkflowNode]().Fields() {
		if kind.Anonymous || kind.Type.Kind() != reflect.Pointer || kind.Type.Elem().Kind() != reflect.Struct {
			continue
		}
		n++
		json, _, _ := strings.Cut(kind.Tag.Get("json"), ",")
		names := strings.NewReplacer("FIELD", kind.Name, "TYPE", kind.Type.Elem().Name(), "JSON", json)
		for i, p := range places {
			if !strings.Contains(sources[i], names.Replace(p.text)) {
				t.Errorf("nodes of kind %s: %s", json, names.Replace(p.missing))
			}
		}
	}
	if n < 9 {
		t.Errorf("found %d kinds of nodes", n)
	}
}

// TestNodeLogic_isDecided verifies that the leader handles each kind of logic.
func TestNodeLogic_isDecided(t *testing.T) {
	decide := source(t, "../decide/evaluation.go")
	for f := range reflect.TypeFor[dag.NodeLogic]().Fields() {
		if f.Name == "Call" || f.Type.Kind() != reflect.Pointer { // these prepare a task or are conditions
			continue
		}
		if !regexp.MustCompile(`\bcase r\.` + f.Name + `\b`).MatchString(decide) {
			t.Errorf("the leader ignores dag.NodeLogic.%s: add it to evaluation.decide in workflow/decide/evaluation.go", f.Name)
		}
	}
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
