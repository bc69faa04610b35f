package importrules

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// sourceFile is a Go file that is not a test.
type sourceFile struct {
	dir  string
	text []byte
}

func readSources(t *testing.T) (files []sourceFile) {
	t.Helper()
	top := root(t)
	err := filepath.WalkDir(top, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (path == filepath.Join(top, "bin") || d.Name() == "node_modules" || path != top && strings.HasPrefix(d.Name(), ".")) {
			return fs.SkipDir
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		text, err := os.ReadFile(path)
		files = append(files, sourceFile{filepath.ToSlash(strings.TrimPrefix(filepath.Dir(path), top+string(filepath.Separator))), text})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// readBudgets returns the table below a heading of the rules: the number in the second column, by the name in the first.
func readBudgets(t *testing.T, heading string) map[string]int {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(root(t), rulesPage))
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "\n### "+heading+"\n")
	table, _, _ = strings.Cut(table, "\n#")
	budgets := map[string]int{}
	for _, m := range regexp.MustCompile("(?m)^\\| `([^`]+)` \\| ([\\d,]+) \\|").FindAllStringSubmatch(table, -1) {
		budgets[m[1]], _ = strconv.Atoi(strings.ReplaceAll(m[2], ",", ""))
	}
	if len(budgets) == 0 {
		t.Fatalf("%s has no table %q", rulesPage, heading)
	}
	return budgets
}

const raiseAdvice = "delete or move something, or raise the budget in " + rulesPage + " in a commit of its own, with the reason"

// TestBudgets_limitLines counts the lines of each area, and of each package without a budget of its own.
func TestBudgets_limitLines(t *testing.T) {
	const usual = 3000
	budgets, areas, packages := readBudgets(t, "Lines"), map[string]int{}, map[string]int{}
	for _, f := range readSources(t) {
		lines := bytes.Count(f.text, []byte("\n"))
		packages[f.dir] += lines
		for area := range budgets {
			if area == "..." || fits(area, f.dir) {
				areas[area] += lines
			}
		}
	}
	for area, budget := range budgets {
		switch lines := areas[area]; {
		case lines > budget:
			t.Errorf("%s has %d lines, and a budget of %d: %s", area, lines, budget, raiseAdvice)
		case lines < budget*8/10:
			t.Errorf("%s has only %d lines: lower its budget of %d in %s", area, lines, budget, rulesPage)
		}
	}
	for dir, lines := range packages {
		if _, own := budgets[dir]; !own && lines > usual {
			t.Errorf("%s has %d lines, and a budget of %d: %s", dir, lines, usual, raiseAdvice)
		}
	}
}

// TestBudgets_limitMethods counts the methods of each type. The large ones can only shrink.
func TestBudgets_limitMethods(t *testing.T) {
	const usual = 60
	budgets, methods := readBudgets(t, "Methods"), map[string]int{}
	for _, f := range readSources(t) {
		file, err := parser.ParseFile(token.NewFileSet(), f.dir, f.text, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			if fn, ok := decl.(*ast.FuncDecl); ok && fn.Recv != nil {
				name, _, _ := strings.Cut(strings.TrimPrefix(types.ExprString(fn.Recv.List[0].Type), "*"), "[")
				methods[f.dir+"."+name]++
			}
		}
	}
	for name, n := range methods {
		if budget := max(budgets[name], usual); n > budget {
			t.Errorf("%s has %d methods, and a budget of %d: %s", name, n, budget, raiseAdvice)
		}
	}
	for name, budget := range budgets {
		if methods[name] < budget-10 || methods[name] <= usual {
			t.Errorf("%s has only %d methods: lower or remove its budget of %d in %s", name, methods[name], budget, rulesPage)
		}
	}
}
