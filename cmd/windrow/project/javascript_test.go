package project

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project/projecttest"
)

const jsTask = `import { task } from "windrow"` + "\n"

func TestBuild_findsJavaScriptCodeAndPackages(t *testing.T) {
	for name, x := range map[string]struct {
		files             map[string]string
		path              string // in the folder
		entry, want, fail string
	}{
		"a file": {files: map[string]string{"job.js": jsTask + `import a from './a'; const b = require("./lib")`, "a.js": "import('./data.json')",
			"data.json": "1", "lib/index.js": `import "../a.js"`, "other.js": "", "package.json": "{}"}, path: "job.js",
			entry: "job.js", want: "a.js data.json job.js lib/index.js"},
		"a file outside":         {files: map[string]string{"a/job.js": `import "../x.js"`, "x.js": ""}, path: "a/job.js", fail: "outside the project"},
		"a comment":              {files: map[string]string{"a.js": `// import "../old.js"`}, path: "a.js", entry: "a.js", want: "a.js"},
		"a template":             {files: map[string]string{"a.js": "import(`./b.js`)", "b.js": ""}, path: "a.js", entry: "a.js", want: "a.js b.js"},
		"TypeScript":             {files: map[string]string{"tasks.ts": `import "./b.js"`, "b.ts": "enum A {}"}, entry: "tasks.ts", want: "b.ts tasks.ts"},
		"a syntax error":         {files: map[string]string{"a.ts": "\nlet a = ;"}, path: "a.ts", fail: "a.ts:2"},
		"a missing package":      {files: map[string]string{"a.js": `import "fs"; import "x"`}, path: "a.js", fail: `"x": install its package`},
		"a folder with tasks.js": {files: map[string]string{"tasks.js": jsTask, "a.js": "", "a.test.js": "", "package.json": "{}"}, entry: "tasks.js", want: "tasks.js"},
		"one file with tasks":    {files: map[string]string{"src/mail.mjs": jsTask, "index.js": "", "package.json": "{}"}, entry: "src/mail.mjs", want: "src/mail.mjs"},
		"the main file":          {files: map[string]string{"a.js": jsTask, "b.js": jsTask, "package.json": `{"main": "./b.js"}`}, entry: "b.js", want: "b.js"},
		"a configured entry":     {files: map[string]string{"a.js": jsTask, "b.js": jsTask, "package.json": `{"windrow": {"entry": "./a"}}`}, entry: "a.js", want: "a.js"},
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
			if a.Entry != x.entry+".bundle.mjs" || a.Language != JavaScript || strings.Join(slices.Sorted(maps.Keys(a.files)), " ") != x.want {
				t.Errorf("got entry %q and %s", a.Entry, names(a))
			}
		})
	}
}
