package e2e

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	linkTo  = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading = regexp.MustCompile(`(?m)^#+ +(.+)$`)
	fenced  = regexp.MustCompile("(?ms)^```.*?^```")
	quoted  = regexp.MustCompile("`[^`\n]+`")
	unsaid  = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
	// linkedFunc matches a link from a function or method to its file.
	linkedFunc = regexp.MustCompile("\\[`(?:\\w+\\.)?(\\w+)`\\]\\(([^)#\\s]+\\.go)\\)")
	// quotedFile matches the name of a Go file, but not that of a placeholder.
	quotedFile = regexp.MustCompile("`([a-z_0-9/]+\\.go)`")
)

// TestLinks verifies that all links in the documentation lead to existing files
// and headings. `make docs` checks the same for the website, if it can be
// built.
func TestLinks(t *testing.T) {
	t.Parallel()
	root := "../.."
	pages := 0
	err := filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if name := e.Name(); e.IsDir() && (name == "node_modules" || path == root+"/bin" || name == ".git") {
			return filepath.SkipDir
		}
		if !strings.HasSuffix(path, ".md") {
			return nil
		}
		pages++
		for _, m := range linkTo.FindAllStringSubmatch(quoted.ReplaceAllString(prose(t, path), ""), -1) {
			if fault := dead(t, path, m[1]); fault != "" {
				t.Errorf("%s links to %s: %s", path, m[1], fault)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if pages < 20 {
		t.Errorf("only %d pages were found", pages)
	}
	if dead(t, root+"/README.md", "docs/guides/tasks.md#no-such-heading") == "" || dead(t, root+"/README.md", "nope.md") == "" {
		t.Error("dead links are not found")
	}
}

// prose returns a page without its code.
func prose(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return fenced.ReplaceAllString(string(b), "")
}

// dead returns what is wrong with a link. It ignores links to other hosts.
func dead(t *testing.T, from, link string) string {
	t.Helper()
	if strings.Contains(link, "://") || strings.HasPrefix(link, "/") {
		return ""
	}
	file, anchor, _ := strings.Cut(link, "#")
	target := from
	if file != "" {
		target = filepath.Join(filepath.Dir(from), file)
	}
	if _, err := os.Stat(target); err != nil {
		return "there is no such file"
	}
	if anchor == "" || !strings.HasSuffix(target, ".md") {
		return ""
	}
	for _, m := range heading.FindAllStringSubmatch(prose(t, target), -1) {
		if strings.ReplaceAll(unsaid.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-") == anchor {
			return ""
		}
	}
	return "it has no such heading"
}

// TestDesignPages_nameExistingCode verifies that the functions and files that pages for
// contributors name still exist.
func TestDesignPages_nameExistingCode(t *testing.T) {
	t.Parallel()
	root := "../.."
	var files []string
	var pages []string
	err := filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		switch name := e.Name(); {
		case err != nil:
			return err
		case e.IsDir() && (name == "node_modules" || name == ".git"):
			return filepath.SkipDir
		case strings.HasSuffix(name, ".go"):
			files = append(files, filepath.ToSlash(path))
		case name == "DESIGN.md" || name == "ARCHITECTURE.md" || name == "recipes.md":
			pages = append(pages, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range pages {
		text := prose(t, page)
		for _, m := range linkedFunc.FindAllStringSubmatch(text, -1) {
			code, err := os.ReadFile(filepath.Join(filepath.Dir(page), m[2]))
			if err != nil || !regexp.MustCompile(`(?m)^func (\([^)]+\) )?`+m[1]+`\(`).Match(code) {
				t.Errorf("%s: %s has no function %s", page, m[2], m[1])
			}
		}
		for _, m := range quotedFile.FindAllStringSubmatch(text, -1) {
			if !slices.ContainsFunc(files, func(f string) bool { return strings.HasSuffix(f, "/"+m[1]) }) {
				t.Errorf("%s names %s, which does not exist", page, m[1])
			}
		}
	}
}
