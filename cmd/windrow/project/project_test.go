package project

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project/projecttest"
	"github.com/windrow-dev/windrow/runtime/source"
)

// names returns the files of an archive in one line.
func names(a *Archive) string { return strings.Join(slices.Sorted(maps.Keys(a.files)), " ") }

const (
	task = "from windrow import task\n"
	dag  = "from airflow import DAG\n"
)

func TestBuild_findsCodeAndEntry(t *testing.T) {
	for name, x := range map[string]struct {
		files             map[string]string
		path              string // in the folder
		entry, want, fail string
	}{
		"a file": {files: map[string]string{"job.py": task + "import os, helpers as h\n", "helpers.py": "from lib.deep import x\nimport job\n",
			"lib/deep.py": "", "lib/data.json": "", "lib/test_deep.py": "", "other.py": ""}, path: "job.py",
			entry: "job", want: "helpers.py job.py lib/data.json lib/deep.py"},
		"a file with variables": {files: map[string]string{"job.py": task, "pyproject.toml": "[tool.windrow.env]\nREGION = 'eu'"}, path: "job.py", entry: "job", want: "job.py"},
		"a file in a project":   {files: map[string]string{"job.py": task, "pyproject.toml": "[project]"}, path: "job.py", entry: "job", want: "job.py"},
		"a folder with tasks.py": {files: map[string]string{"tasks.py": "", "shop.py": "", "data.csv": "", ".env": "", "tests/a.py": "", "conftest.py": "",
			"env/pyvenv.cfg": "", "env/a.py": "", "__pycache__/a.pyc": "", "node_modules/a.js": ""}, entry: "tasks", want: "data.csv shop.py tasks.py"},
		"the src layout": {files: map[string]string{"src/shop/__init__.py": "", "src/shop/tasks.py": "", "pyproject.toml": ""},
			entry: "shop.tasks", want: "pyproject.toml src/shop/__init__.py src/shop/tasks.py"},
		"a package":             {files: map[string]string{"shop/__init__.py": ""}, path: "", entry: "", fail: "no Python or JavaScript"},
		"a package and project": {files: map[string]string{"shop/__init__.py": "", "pyproject.toml": ""}, entry: "shop", want: "pyproject.toml shop/__init__.py"},
		"one file with tasks":   {files: map[string]string{"mail.py": task, "util.py": ""}, entry: "mail", want: "mail.py util.py"},
		"several":               {files: map[string]string{"a.py": task, "b/c.py": task}, fail: "several files have tasks: a.py, b/c.py"},
		"none":                  {files: map[string]string{"util.py": ""}, fail: "no file in this folder has tasks"},
		"a configured entry":    {files: map[string]string{"a.py": task, "b/c.py": task, "pyproject.toml": "[tool.windrow]\nentry = 'b.c'"}, entry: "b.c", want: "a.py b/c.py pyproject.toml"},
		"a Django project": {files: map[string]string{"manage.py": "import django", "db.sqlite3": "", "orders/tasks.py": task},
			entry: "windrow.django.project", want: "manage.py orders/tasks.py"},
		"another manage.py":    {files: map[string]string{"manage.py": task, "db.sqlite3": ""}, entry: "manage", want: "db.sqlite3 manage.py"},
		"DAGs beside tasks.py": {files: map[string]string{"old/sales.py": dag, "tasks.py": task}, fail: "such as old/sales.py, and tasks.py"},
		"DAGs beside Django":   {files: map[string]string{"dags/sales.py": dag, "manage.py": "import django"}, fail: `or "windrow.django.project"`},
		"a wrong entry":        {files: map[string]string{"a.py": task, "pyproject.toml": "[tool.windrow]\nentry = 'b'"}, fail: "no module b"},
		"the SDK's copy":       {files: map[string]string{"tasks.py": "", "windrow/_guest.py": "", "windrow/__init__.py": ""}, entry: "tasks", want: "tasks.py"},
		"other files":          {files: map[string]string{"a.txt": ""}, fail: "no Python or JavaScript"},
		"a text file":          {files: map[string]string{"a.txt": ""}, path: "a.txt", fail: "not source code"},
		"a dot in the name":    {files: map[string]string{"a.b.py": ""}, path: "a.b.py", fail: "rename it"},
		"a broken pyproject":   {files: map[string]string{"a.py": task, "pyproject.toml": "["}, fail: "pyproject.toml: toml"},
		"poetry":               {files: map[string]string{"a.py": task, "pyproject.toml": "[tool.poetry.dependencies]\npython='3'\nx='1'"}, fail: "poetry lock"},
	} {
		t.Run(name, func(t *testing.T) {
			a, err := Build(t.Context(), filepath.Join(projecttest.Write(t, x.files), x.path), Options{})
			if x.fail != "" {
				if err == nil || !strings.Contains(err.Error(), x.fail) {
					t.Errorf("got %v, want %q", err, x.fail)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if a.Entry != x.entry || names(a) != x.want {
				t.Errorf("got entry %q and %s", a.Entry, names(a))
			}
			if m, err := source.Check(a.Bytes); err != nil || !reflect.DeepEqual(m, a.Manifest) {
				t.Errorf("got %+v, %v", m, err)
			}
		})
	}
}

func TestBuild_followsGitAndLinks(t *testing.T) {
	dir := projecttest.Write(t, map[string]string{"tasks.py": "", ".gitignore": "*.csv\nbig/\n", "a.csv": "", "big/b.py": "", "lib/c.py": ""})
	if out, err := exec.Command("git", "init", "-q", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for link, target := range map[string]string{"linked.py": "tasks.py", "other": "lib", "nowhere.py": "none", "loop": "."} {
		if err := os.Symlink(target, filepath.Join(dir, link)); err != nil {
			t.Fatal(err)
		}
	}
	a, err := Build(t.Context(), dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := names(a), "lib/c.py linked.py other/c.py tasks.py"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestBuild_limitsSize(t *testing.T) {
	dir := projecttest.Write(t, map[string]string{"tasks.py": "", "data/huge.bin": "", "data/small.txt": ""})
	if err := os.Truncate(filepath.Join(dir, "data", "huge.bin"), source.MaxUnpacked+1<<20); err != nil {
		t.Fatal(err)
	}
	_, err := Build(t.Context(), dir, Options{})
	if want := "the files have 257 MiB, the limit is 256 MiB. Most of it is in:\n  data/huge.bin (257 MiB in 1 files)\nRemove"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v", err)
	}
}
