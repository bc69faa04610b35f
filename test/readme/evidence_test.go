package readme

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	namedTest   = regexp.MustCompile("`(Test\\w+)")
	namedTarget = regexp.MustCompile("(?m)(?:`|^)make ([a-z-]+)")
	// evidence matches a test, a make target or a measurement. TestLinks checks the links.
	evidence = regexp.MustCompile("`Test\\w+|`make [a-z-]+|docs/design/measurements.md#")
	// claim matches an item of a list, or a row of a table below its head.
	claim     = regexp.MustCompile(`(?m)^- .*(?:\n  .*)*|^\| [^-|].*`)
	tableHead = regexp.MustCompile(`(?m)^\|.*\n\| ---.*`)
)

// TestReadme_namesExistingEvidence checks that each item and table row above the list of the
// documentation names its evidence, and that all tests and make targets in the README exist.
func TestReadme_namesExistingEvidence(t *testing.T) {
	root := filepath.Join("..", "..")
	readme := read(t, filepath.Join(root, "README.md"))
	claims, _, found := strings.Cut(readme, "\n## Documentation\n")
	if !found {
		t.Fatal("the README has no section Documentation")
	}
	for _, text := range claim.FindAllString(tableHead.ReplaceAllString(claims, ""), -1) {
		if !evidence.MatchString(text) {
			t.Errorf("name a test, a make target or a measurement for this claim: %s", text)
		}
	}
	makefile := read(t, filepath.Join(root, "Makefile")) + read(t, filepath.Join(root, "test", "suites.mk"))
	for _, m := range namedTarget.FindAllStringSubmatch(readme, -1) {
		if !strings.Contains(makefile, "\n"+m[1]+":") {
			t.Errorf("the README names `make %s`, which does not exist", m[1])
		}
	}
	tests := allTests(t, root)
	for _, m := range namedTest.FindAllStringSubmatch(readme, -1) {
		if !strings.Contains(tests, "\nfunc "+m[1]+"(") {
			t.Errorf("the README names %s, which does not exist", m[1])
		}
	}
}

// allTests returns the text of all test files.
func allTests(t *testing.T, root string) string {
	t.Helper()
	var all strings.Builder
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == "node_modules" || d.Name() == ".git" || path == filepath.Join(root, "bin")):
			return filepath.SkipDir
		case strings.HasSuffix(path, "_test.go"):
			all.WriteString(read(t, path))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all.String()
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
