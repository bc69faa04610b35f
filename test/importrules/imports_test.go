package importrules

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const modulePath = "github.com/windrow-dev/windrow"

// TestImports_followRules compares the imports of every package with the rules, for all
// platforms and without tests.
func TestImports_followRules(t *testing.T) {
	r := readRules(t)
	for dir, imports := range readImports(t, root(t)) {
		for _, fault := range r.check(dir, imports) {
			t.Error(fault)
		}
	}
}

// check returns the violations in the imports of a package.
func (r rules) check(dir string, imports []string) []string {
	rule, ok := r.ruleOf(dir)
	if !ok {
		return []string{dir + " is not in " + rulesPage + ": add a row that says what it does and what it may import"}
	}
	var faults []string
	for _, imp := range imports {
		inside, isOurs := strings.CutPrefix(imp, modulePath)
		inside = strings.TrimPrefix(inside, "/")
		switch {
		case isOurs && inside != dir && !r.mayImport(rule, inside):
			faults = append(faults, dir+" must not import "+inside+": see "+rulesPage)
		case isOurs || isStandard(imp):
		case rule.noLibraries:
			faults = append(faults, dir+" must not import "+imp+": it uses no libraries, see "+rulesPage)
		default:
			if l, ok := r.libraryOf(imp); ok && !fitsAny(l.packages, dir) {
				faults = append(faults, dir+" must not import "+imp+": "+l.reason)
			}
		}
	}
	return faults
}

// mayImport reports whether a rule allows an import, directly or through the
// packages that it allows.
func (r rules) mayImport(rule packageRule, target string) bool {
	seen := map[string]bool{}
	var visit func(packageRule) bool
	visit = func(rule packageRule) bool {
		if seen[rule.path] {
			return false
		}
		seen[rule.path] = true
		for _, pattern := range rule.imports {
			if fits(pattern, target) {
				return true
			}
			for _, next := range r.packages {
				if fits(pattern, strings.TrimSuffix(next.path, "/...")) && visit(next) {
					return true
				}
			}
		}
		return false
	}
	return visit(rule)
}

// ruleOf returns the most specific rule for a package.
func (r rules) ruleOf(dir string) (packageRule, bool) {
	best, found := packageRule{}, false
	for _, rule := range r.packages {
		if fits(rule.path, dir) && (!found || len(rule.path) > len(best.path)) {
			best, found = rule, true
		}
	}
	return best, found
}

func (r rules) libraryOf(imp string) (library, bool) {
	for _, l := range r.libraries {
		if imp == l.module || strings.HasPrefix(imp, l.module+"/") {
			return l, true
		}
	}
	return library{}, false
}

func fits(pattern, dir string) bool {
	above, all := strings.CutSuffix(pattern, "...")
	if !all {
		return pattern == dir
	}
	return strings.HasPrefix(dir+"/", above)
}

func fitsAny(patterns []string, dir string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool { return fits(p, dir) })
}

// isStandard reports whether a package belongs to the standard library. The
// first element of any other path contains a dot.
func isStandard(imp string) bool {
	first, _, _ := strings.Cut(imp, "/")
	return !strings.Contains(first, ".")
}

// root returns the root folder of the repository.
func root(t *testing.T) string {
	t.Helper()
	dir, err := filepath.Abs(filepath.Join("..", ".."))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "go.mod")); err != nil {
		t.Fatalf("%s is not the repository: %v", dir, err)
	}
	return dir
}

// readImports returns the imports of every package by folder. It parses the
// files itself, because the go command only sees one platform and not the Go
// module of the SDK.
func readImports(t *testing.T, root string) map[string][]string {
	t.Helper()
	packages := map[string][]string{}
	err := filepath.WalkDir(root, func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := d.Name()
		if d.IsDir() {
			if file != root && (strings.HasPrefix(name, ".") || strings.HasPrefix(name, "_") || slices.Contains([]string{"testdata", "node_modules", "bin", "tools"}, name)) {
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		rel, err := filepath.Rel(root, filepath.Dir(file))
		if err != nil {
			return err
		}
		dir := filepath.ToSlash(rel)
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		if packages[dir] == nil {
			packages[dir] = []string{}
		}
		for _, spec := range parsed.Imports {
			imp, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				return err
			}
			if !slices.Contains(packages[dir], imp) {
				packages[dir] = append(packages[dir], imp)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatalf("read imports: %v", err)
	}
	return packages
}
