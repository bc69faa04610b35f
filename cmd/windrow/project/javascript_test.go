package project

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project/projecttest"
)

const jsTask = `import { task } from "windrow"` + "\n"

func TestBuild_findsJavaScriptCodeAndPackages(t *testing.T) {
	pkg := func(dependencies string) string { return `{"dependencies": {` + dependencies + `}}` }
	for name, x := range map[string]struct {
		files             map[string]string
		path              string // in the folder
		entry, want, fail string
	}{
		"a file": {files: map[string]string{"job.js": jsTask + `import a from './a'; const b = require("./lib")`, "a.js": "import('./data.json')",
			"data.json": "1", "lib/index.js": `import "../a.js"`, "other.js": "", "package.json": "{}"}, path: "job.js",
			entry: "job.js", want: "a.js data.json job.js lib/index.js package.json"},
		"a file outside": {files: map[string]string{"a/job.js": `import "../x.js"`, "x.js": ""}, path: "a/job.js", fail: "push the folder that contains both"},
		"packages": {files: map[string]string{
			"job.js":                 jsTask + `import x from "x/deep.js"; import "@o/p"; import "node:events"; import "fs"; import "#own"; import "missing"`,
			"node_modules/x/deep.js": "", "node_modules/x/README.md": "", "node_modules/x/package.json": pkg(`"y": "1", "windrow": "1"`),
			"node_modules/y/index.js":                       "",
			"node_modules/y/package.json":                   pkg(`"x": "1"`),
			"node_modules/@o/p/package.json":                pkg(`"y": "2"`),
			"node_modules/@o/p/node_modules/y/two.js":       "",
			"node_modules/@o/p/node_modules/y/package.json": "{}",
			"node_modules/events/package.json":              "{}",
			"node_modules/unused/package.json":              "{}",
			"node_modules/windrow/package.json":             "{}",
		}, path: "job.js", entry: "job.js", want: "job.js node_modules/@o/p/node_modules/y/package.json node_modules/@o/p/node_modules/y/two.js " +
			"node_modules/@o/p/package.json node_modules/events/package.json node_modules/x/deep.js node_modules/x/package.json node_modules/y/index.js node_modules/y/package.json"},
		"a folder with tasks.js": {files: map[string]string{"tasks.js": jsTask, "a.js": "", "a.test.js": "", "package.json": "{}"}, entry: "tasks.js", want: "a.js package.json tasks.js"},
		"one file with tasks":    {files: map[string]string{"src/mail.mjs": jsTask, "index.js": "", "package.json": "{}"}, entry: "src/mail.mjs", want: "index.js package.json src/mail.mjs"},
		"the main file":          {files: map[string]string{"a.js": jsTask, "b.js": jsTask, "package.json": `{"main": "./b.js"}`}, entry: "b.js", want: "a.js b.js package.json"},
		"a configured entry":     {files: map[string]string{"a.js": jsTask, "b.js": jsTask, "package.json": `{"windrow": {"entry": "./a"}}`}, entry: "a.js", want: "a.js b.js package.json"},
		"a wrong entry":          {files: map[string]string{"a.js": jsTask, "package.json": `{"windrow": {"entry": "b.js"}}`}, fail: "no file b.js"},
		"the SDK's copy":         {files: map[string]string{"a.js": jsTask, "windrow/package.json": "{}", "windrow/index.js": jsTask}, entry: "a.js", want: "a.js"},
		"several":                {files: map[string]string{"a.js": jsTask, "b.js": jsTask}, fail: "several files have tasks: a.js, b.js"},
		"none":                   {files: map[string]string{"a.js": ""}, fail: "no file in this folder has tasks"},
		"a broken package.json":  {files: map[string]string{"a.js": jsTask, "package.json": "{"}, fail: "package.json: unexpected end"},
	} {
		t.Run(name, func(t *testing.T) {
			a, err := Build(t.Context(), filepath.Join(projecttest.Write(t, x.files), filepath.FromSlash(x.path)), Options{})
			if x.fail != "" {
				if err == nil || !strings.Contains(err.Error(), x.fail) {
					t.Errorf("got %v, want %q", err, x.fail)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if a.Entry != x.entry || a.Language != JavaScript || names(a) != x.want {
				t.Errorf("got entry %q and %s", a.Entry, names(a))
			}
		})
	}
}

// TestBuild_followsLinksOfPackages arranges packages as pnpm does.
func TestBuild_followsLinksOfPackages(t *testing.T) {
	dir := projecttest.Write(t, map[string]string{
		"job.js": jsTask + `import "a"`,
		"node_modules/.pnpm/a@1/node_modules/a/package.json": `{"dependencies": {"b": "1"}}`,
		"node_modules/.pnpm/b@1/node_modules/b/package.json": `{"dependencies": {"a": "1"}}`,
	})
	for from, to := range map[string]string{
		"node_modules/a":                           ".pnpm/a@1/node_modules/a",
		"node_modules/.pnpm/a@1/node_modules/b":    "../../b@1/node_modules/b",
		"node_modules/.pnpm/b@1/node_modules/a":    "../../a@1/node_modules/a",
		"node_modules/.pnpm/a@1/node_modules/gone": "nowhere",
	} {
		if err := os.Symlink(to, filepath.Join(dir, from)); err != nil {
			t.Fatal(err)
		}
	}
	a, err := Build(t.Context(), filepath.Join(dir, "job.js"), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if want := "job.js node_modules/a/package.json node_modules/b/package.json"; names(a) != want {
		t.Errorf("got %s", names(a))
	}
}
