package importrules

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// TestRules_matchTheCode verifies that the tables have no row without a package, no
// import that is not used, and no cycles.
func TestRules_matchTheCode(t *testing.T) {
	r, code := readRules(t), readImports(t, root(t))
	seen := map[string]bool{}
	for _, rule := range r.packages {
		if seen[rule.path] {
			t.Errorf("%s is in %s twice", rule.path, rulesPage)
		}
		seen[rule.path] = true
		if fitsAny(deterministic, rule.path) && !rule.noLibraries {
			t.Errorf("%s must be deterministic, so it must use no libraries", rule.path)
		}
		used := map[string]bool{}
		exists := false
		for dir, imports := range code {
			if own, _ := r.ruleOf(dir); own.path != rule.path {
				continue
			}
			exists = true
			for _, imp := range imports {
				used[strings.TrimPrefix(strings.TrimPrefix(imp, modulePath), "/")] = true
			}
		}
		if !exists {
			t.Errorf("%s is in %s, but does not exist", rule.path, rulesPage)
			continue
		}
		for _, pattern := range rule.imports {
			if !slices.ContainsFunc(slices.Collect(maps.Keys(used)), func(imp string) bool { return fits(pattern, imp) }) {
				t.Errorf("%s does not import %s: remove it from %s", rule.path, pattern, rulesPage)
			}
			if next, ok := r.ruleOf(pattern); ok && next.path != rule.path && !strings.HasSuffix(pattern, "...") && r.mayImport(next, rule.path) {
				t.Errorf("%s and %s may import each other", rule.path, pattern)
			}
		}
	}
}

// TestRules_forbidImportantImports verifies that the rules refuse the most important
// forbidden imports.
func TestRules_forbidImportantImports(t *testing.T) {
	const ours = modulePath + "/"
	cases := []struct {
		dir, imports string
		allowed      bool
	}{
		{"queue", "strings", true},
		{"queue", ours + "workflow", false},
		{"queue", "github.com/google/uuid", false},
		{"queue/match", ours + "queue/limit", true},
		{"queue/limit", ours + "queue/match", false},
		{"workflow", ours + "workflow/expr", false},
		{"cluster/state", ours + "queue/match", true},
		{"cluster/state", ours + "workflow/expr", false},
		{"cluster/state", ours + "workflow/calendar", false},
		{"cluster/state", "golang.org/x/sync/errgroup", false},
		{"cluster/state", "github.com/dgraph-io/badger/v4", false},
		{"cluster/store", "github.com/dgraph-io/badger/v4", true},
		{"cluster/store", "github.com/dgraph-io/badger/v4/options", true},
		{"cluster/store", ours + "queue", true}, // through cluster/state, which it can import
		{"cluster/journal", "github.com/dgraph-io/badger/v4", false},
		{"cluster/store", "github.com/hashicorp/raft", false},
		{"cluster", "github.com/hashicorp/raft", true},
		{"cluster", ours + "cluster/lead", true},
		{"cluster", ours + "runtime/host", false},
		{"cluster", ours + "api", false},
		{"cluster/lead", ours + "workflow/calendar", true},
		{"cluster/lead", ours + "cluster/store", false},
		{"cluster/lead/workerstream", ours + "cluster/state", false},
		{"cluster/peer", "github.com/hashicorp/raft", false},
		{"workflow/calendar", "github.com/robfig/cron/v3", true},
		{"cluster/lead", "github.com/robfig/cron/v3", false},
		{"runtime/sandbox", "github.com/tetratelabs/wazero/experimental", true},
		{"runtime/host", "github.com/tetratelabs/wazero", false},
		{"runtime/module", "github.com/tetratelabs/wazero", false},
		{"runtime/host", ours + "runtime/sandbox", false},
		{"runtime/worker", ours + "cluster", false},
		{"runtime/worker", ours + "runtime/frame", true},
		{"api", ours + "cluster/command", true},
		{"api", ours + "cluster", false},
		{"api", ours + "cluster/state", false},
		{"api", ours + "runtime/module", false},
		{"api/ui", "github.com/gofiber/fiber/v2", true},
		{"cluster/peer", "github.com/gofiber/fiber/v2", false},
		{"sdk/wire", ours + "queue", false},
		{"examples/wasm/log-etl", ours + "queue", false},
		{"examples/wasm/log-etl", ours + "sdk", true},
		{"cmd/node", ours + "cluster/state", true},
		{"cmd/windrow", ours + "cluster", false},
		{"cmd/windrow", ours + "sdk/wire", true},
		{"util", "strings", false}, // no rule for this package
		{"internal/util", "strings", false},
	}
	r := readRules(t)
	for _, c := range cases {
		faults := r.check(c.dir, []string{c.imports})
		if c.allowed != (len(faults) == 0) {
			t.Errorf("%s importing %s: allowed should be %v, faults %q", c.dir, c.imports, c.allowed, faults)
		}
	}
}
