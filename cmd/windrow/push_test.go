package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/loader"
)

func TestPush_sourceCode(t *testing.T) {
	use(t, &scripted)
	dir := t.TempDir()
	file := filepath.Join(dir, "job.py")
	if err := os.WriteFile(file, []byte("from windrow import task\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	o := invoke(t, "", "push", file).Want(t, cli.ExitOK)
	for _, part := range []string{"job version 1, ", "job.main", "windrow task run job.main"} {
		if !strings.Contains(o.Stdout, part) {
			t.Errorf("stdout lacks %q:\n%s", part, o.Stdout)
		}
	}
	if o := invoke(t, "", "push", "--name", "other", dir, "-o", "json").Want(t, cli.ExitOK); !strings.Contains(o.Stdout, `"language":"python"`) {
		t.Errorf("printed %s", o.Stdout)
	}
	t.Chdir(dir)
	invoke(t, "", "module", "download", "job").Want(t, cli.ExitOK)
	if o := invoke(t, "", "module", "inspect", "job.tar.gz").Want(t, cli.ExitOK); !strings.Contains(o.Stdout, "script, python") ||
		!strings.Contains(o.Stdout, "25 B  job.py") {
		t.Errorf("printed %s", o.Stdout)
	}
	invoke(t, "", "push", filepath.Join(dir, "none.py")).Want(t, cli.ExitUsage).Says(t, "no such file")
	invoke(t, "", "push", t.TempDir(), "--name", "empty").Want(t, cli.ExitUsage).Says(t, "no Python or JavaScript code")
	invoke(t, "", "dev", file, "--once", "--task", "main").Want(t, cli.ExitOK).Says(t, "job is still version 1")
}

// TestInitPython verifies that a new project passes its own tests, and that the data of a node in it is
// not uploaded.
func TestInitPython(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "hello")
	invoke(t, "", "init", dir).Want(t, cli.ExitOK)
	if files, err := os.ReadDir(dir); err != nil || len(files) != 5 {
		t.Errorf("it has created %v, %v", files, err)
	}
	if err := os.CopyFS(filepath.Join(dir, "windrow-data"), fstest.MapFS{"secrets.key": {}}); err != nil {
		t.Fatal(err)
	}
	o := invoke(t, "", "module", "inspect", dir).Want(t, cli.ExitOK)
	if !strings.Contains(o.Stdout, "tasks.py") || strings.Contains(o.Stdout, "windrow-data") {
		t.Errorf("it would upload %s", o.Stdout)
	}
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("needs Python: apt-get install python3")
	}
	sdk, err := filepath.Abs("../../sdk/python")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("python3", "-B", "-m", "unittest")
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "PYTHONPATH="+sdk)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// TestInitJavaScript verifies the same for JavaScript.
func TestInitJavaScript(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "hello")
	invoke(t, "", "init", dir, "--lang", "javascript").Want(t, cli.ExitOK)
	o := invoke(t, "", "module", "inspect", dir).Want(t, cli.ExitOK)
	if !strings.Contains(o.Stdout, "tasks.js") || strings.Contains(o.Stdout, "windrow/") {
		t.Errorf("it would upload %s", o.Stdout)
	}
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("needs Node.js: apt-get install nodejs")
	}
	if err := os.Mkdir(filepath.Join(dir, "node_modules"), 0o700); err != nil { // as npm install does
		t.Fatal(err)
	}
	if err := os.Symlink("../windrow", filepath.Join(dir, "node_modules", "windrow")); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("node", "--test")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestPush_runsABuildScriptOnlyOnRequest(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, loader.BuildScript), []byte("#!/bin/sh\ntouch ran\nexit 1\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	invoke(t, "", "push", dir, "--name", "m").Want(t, cli.ExitUsage).Says(t, "--run-build-script")
	if loader.HasFile(dir, "ran") {
		t.Error("it ran without the flag")
	}
	invoke(t, "", "push", dir, "--name", "m", "--run-build-script")
	if !loader.HasFile(dir, "ran") {
		t.Error("it did not run with the flag")
	}
}

func TestModuleName_comesFromPyproject(t *testing.T) {
	for text, want := range map[string]string{"[project]\nname = 'My.Shop'": "my-shop", "[tool.poetry]\nname = 'shop'": "shop",
		"[project]\nname = 'shop'\n[tool.windrow]\nname = 'own'": "own"} {
		if got := loader.ModuleName(filepath.Dir(writeText(t, "pyproject.toml", text))); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
	dir := filepath.Dir(writeText(t, "pyproject.toml", "[tool.windrow]\nname = 'own'\nenv.A = 1\nexclud = []"))
	if o := invoke(t, "", "push", dir); o.Code == cli.ExitOK || !strings.Contains(o.Stderr, `has no key "exclud"`) {
		t.Errorf("an unknown key: %+v", o)
	}
}
