package main

import (
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestRun_listsEverything reads this test program, which contains at least Go's standard
// library.
func TestRun_listsEverything(t *testing.T) {
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(filepath.Join("..", ".."))
	needsWebUI(t)
	name := filepath.Join(t.TempDir(), "sbom.json")
	if err := run([]string{"-version", "v1.2.3", "-o", name, program}, os.Stderr); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	var doc document
	if err := json.Unmarshal(text, &doc); err != nil {
		t.Fatal(err)
	}
	found := map[string]bool{}  // by name
	listed := map[string]bool{} // by name and version, because some wheels come in two major versions
	for _, c := range doc.Components {
		name, version, _ := strings.Cut(strings.TrimPrefix(c.PURL, "pkg:"), "@")
		if version == "" || listed[c.PURL] {
			t.Errorf("%s has no version, or is listed twice", c.PURL)
		}
		if len(c.Licenses) != 1 || c.Licenses[0].Expression == "" || c.Licenses[0].Expression == "undefined" {
			t.Errorf("%s has the licenses %q", c.PURL, c.Licenses)
		}
		found[name], listed[c.PURL] = true, true
	}
	for _, part := range append(webImports(t), "golang/stdlib", "golang/mvdan.cc/sh/v3", "generic/python", "npm/pyodide", "generic/quickjs", "generic/zlib",
		"npm/undici", "pypi/numpy", "pypi/psycopg2", "pypi/pymysql", "npm/%40floating-ui/dom", "npm/%40dagrejs/graphlib") {
		if !found[part] {
			t.Errorf("%s is missing", part)
		}
	}
}

// webImports returns the packages that the sources of the web UI refer to.
func webImports(t *testing.T) (names []string) {
	reference := regexp.MustCompile(`(?:from |import |import\(|url\()['"]((?:@[\w-]+/)?\w[\w-]*)['"/]`)
	err := filepath.WalkDir("api/ui/src", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		for _, m := range reference.FindAllStringSubmatch(string(text), -1) {
			names = append(names, "npm/"+strings.ReplaceAll(m[1], "@", "%40"))
		}
		return err
	})
	if err != nil || len(names) == 0 {
		t.Fatalf("found %d imports: %v", len(names), err)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// TestEmbeddedParts_coverAllEmbeddedFiles fails if the repository has a runtime or a package that embeddedParts does not read.
func TestEmbeddedParts_coverAllEmbeddedFiles(t *testing.T) {
	t.Chdir(filepath.Join("..", ".."))
	// precompiled.zip holds only the two language runtimes, as machine code.
	known := regexp.MustCompile(`^cmd/node/precompiled\.zip$|` +
		`^runtime/(builtin/(dist/bash\.wasm\.gz|tasks/[^/]+\.whl)|language/(javascript/javascript\.wasm\.zst|python/core/dist/.+))$`)
	foreign := regexp.MustCompile(`\.(wasm|zst|whl|zip|gz|min\.js|woff2)$`)
	out, err := exec.Command("go", "list", "-deps", "-f", `{{range .EmbedFiles}}{{$.ImportPath}}/{{.}} {{end}}`, "./cmd/...").Output()
	if err != nil {
		t.Fatal(err)
	}
	for file := range strings.FieldsSeq(string(out)) {
		name, own := strings.CutPrefix(file, "github.com/windrow-dev/windrow/")
		if own && foreign.MatchString(name) && !known.MatchString(name) && !strings.HasPrefix(name, "api/ui/dist/") {
			t.Errorf("%s is embedded, but embeddedParts does not list its contents", name)
		}
	}
}

// TestNotice_namesAllPartsWithCopyleft covers the modules that the programs are built from.
func TestNotice_namesAllPartsWithCopyleft(t *testing.T) {
	t.Chdir(filepath.Join("..", ".."))
	needsWebUI(t)
	parts, err := embeddedParts(".")
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command("go", "list", "-deps", "-f", `{{with .Module}}{{.Path}}@{{.Version}}{{end}}`, "./cmd/...").Output()
	if err != nil {
		t.Fatal(err)
	}
	for module := range strings.FieldsSeq(string(out)) {
		if name, version, _ := strings.Cut(module, "@"); !strings.HasPrefix(name, "github.com/windrow-dev/") {
			parts = append(parts, library(goPrefix, name, version))
		}
	}
	parts = unique(parts)
	if err := licenseModules(parts, ""); err != nil {
		t.Fatal(err)
	}
	notice, err := os.ReadFile("NOTICE")
	if err != nil {
		t.Fatal(err)
	}
	copyleft := regexp.MustCompile(`GPL|MPL|EPL|CDDL|EUPL|SSPL|BUSL`)
	for _, c := range parts {
		if expression := c.Licenses[0].Expression; copyleft.MatchString(expression) && !slices.Contains(strings.Fields(string(notice)), c.Name) {
			t.Errorf("NOTICE does not name %s, which is under %s", c.Name, expression)
		}
	}
}

func needsWebUI(t *testing.T) {
	t.Helper()
	if _, err := os.Stat("api/ui/dist/licenses.txt"); err != nil {
		t.Skip("needs the web UI: make build")
	}
}
