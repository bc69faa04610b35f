package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestPush_sourceCode(t *testing.T) {
	use(t, &scripted)
	dir := t.TempDir()
	file := filepath.Join(dir, "job.py")
	if err := os.WriteFile(file, []byte("from windrow import task\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	o := invoke(t, "", "push", file).want(t, exitOK)
	for _, part := range []string{"job version 1, ", "job.main", "windrow task run job.main"} {
		if !strings.Contains(o.stdout, part) {
			t.Errorf("stdout lacks %q:\n%s", part, o.stdout)
		}
	}
	if o := invoke(t, "", "push", "--name", "other", dir, "-o", "json").want(t, exitOK); !strings.Contains(o.stdout, `"language":"python"`) {
		t.Errorf("printed %s", o.stdout)
	}
	t.Chdir(dir)
	invoke(t, "", "module", "download", "job").want(t, exitOK)
	if o := invoke(t, "", "module", "inspect", "job.tar.gz").want(t, exitOK); !strings.Contains(o.stdout, "script, python") ||
		!strings.Contains(o.stdout, "25 B  job.py") {
		t.Errorf("printed %s", o.stdout)
	}
	invoke(t, "", "push", filepath.Join(dir, "none.py")).want(t, exitUsage).says(t, "no such file")
	invoke(t, "", "push", t.TempDir(), "--name", "empty").want(t, exitUsage).says(t, "no Python or JavaScript code")
	invoke(t, "", "dev", file, "--once", "--task", "main").want(t, exitOK).says(t, "job is still version 1")
}

// The server's text begins with the exception, and a traceback follows.
func TestScriptRefused_showsTraceback(t *testing.T) {
	file := filepath.Join(t.TempDir(), "job.py")
	if err := os.WriteFile(file, []byte("import scipy\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	script, err := project.Build(t.Context(), file, project.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(filepath.Dir(file))
	report := (&scriptRefused{"job.py", script,
		"ModuleNotFoundError: No module named 'scipy'\nTraceback (most recent call last):\n  File \"/app/job.py\", line 1\nModuleNotFoundError: " +
			"No module named 'scipy'"}).Report()
	code, text, next := report.code, report.summary, report.details
	if want := "cannot load job.py: ModuleNotFoundError: No module named 'scipy'"; code != exitRefused || text != want {
		t.Errorf("got %d, %s", code, text)
	}
	if got := strings.Join(next, "\n"); !strings.HasPrefix(got, "Traceback (most recent call last):\n  File \"job.py\", line 1\nif scipy is a package") {
		t.Errorf("got %s", got)
	}
}

func TestExampleInput(t *testing.T) {
	for schema, want := range map[string]string{
		`{"type":"object","properties":{"a":{"type":"string"}}}`: "",
		`{"required":["a","b"],"properties":{"a":{"type":["null","integer"],"minimum":3},"b":{"type":"string","enum":["x",` +
			`"y"]}}}`: `{"a": 3, "b": "x"}`,
		`{"$defs":{"O":{"type":"object","required":["d"],"properties":{"d":{"type":"string","format":"date"}}}},"required":["o"],` +
			`"properties":{"o":{"$ref":"#/$defs/O"}}}`: `{"o": {"d": "2027-01-31"}}`,
		`{"required":["a"],"properties":{"a":{"type":"array","items":{"anyOf":[{"type":"boolean"},` +
			`{"type":"null"}]}}}}`: `{"a": [true]}`,
		`{"$defs":{"T":{"type":"array","items":{"$ref":"#/$defs/T"}}},"required":["t"],` +
			`"properties":{"t":{"$ref":"#/$defs/T"}}}`: `{"t": [[[[null]]]]}`,
		`{"required":["a","name","order_id","to_email"],"properties":{"name":{}}}`: `{"a": 1, "name": "text", "order_id": 1, "to_email": "ada@example.com"}`,
		`true`: "",
		`{"required":["a"],"properties":{"a":{"type":"object","properties":{"unitPrice":{"type":"number"},"unit_price":{"type":"number"}},` +
			`"allOf":[{"anyOf":[{"required":["unitPrice"]},{"required":["unit_price"]}]}]}}}`: `{"a": {"unitPrice": 1}}`,
		`{"required":["a"],"properties":{"a":{"oneOf":[{"const":"x"},{"const":"y"}]}}}`: `{"a": "x"}`,
	} {
		if got := exampleInput([]byte(schema)); got != want {
			t.Errorf("%s: got %s, want %s", schema, got, want)
		}
	}
	if got, want := exampleFlag("input", []byte(`{"required":["a"],"properties":{"a":{"examples":["it's"]}}}`)), ` --input '{"a": "it'\''s"}'`; got != want {
		t.Errorf("got %s", got)
	}
}

// TestInitPython verifies that a new project passes its own tests, and that the data of a node in it is
// not uploaded.
func TestInitPython(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "hello")
	invoke(t, "", "init", dir).want(t, exitOK)
	if files, err := os.ReadDir(dir); err != nil || len(files) != 5 {
		t.Errorf("it has created %v, %v", files, err)
	}
	if err := os.CopyFS(filepath.Join(dir, "windrow-data"), fstest.MapFS{"secrets.key": {}}); err != nil {
		t.Fatal(err)
	}
	o := invoke(t, "", "module", "inspect", dir).want(t, exitOK)
	if !strings.Contains(o.stdout, "tasks.py") || strings.Contains(o.stdout, "windrow-data") {
		t.Errorf("it would upload %s", o.stdout)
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
	invoke(t, "", "init", dir, "--lang", "javascript").want(t, exitOK)
	o := invoke(t, "", "module", "inspect", dir).want(t, exitOK)
	if !strings.Contains(o.stdout, "tasks.js") || strings.Contains(o.stdout, "windrow/") {
		t.Errorf("it would upload %s", o.stdout)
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

func TestPush_saysWhichSchedulesArePaused(t *testing.T) {
	canned{
		"GET /v1/schedules/on":     wire.Schedule{Name: "on", NextFires: []wire.Time{before(0)}},
		"GET /v1/schedules/paused": wire.Schedule{Name: "paused", Paused: true},
	}.serve(t)
	c, err := windrow.New(windrow.Config{Servers: []string{os.Getenv("WINDROW_SERVER")}})
	if err != nil {
		t.Fatal(err)
	}
	a := &app{}
	got := a.withNextRun(t.Context(), c, []wire.ModuleWorkflow{{Name: "on"}, {Name: "paused"}, {Name: "none"}})
	want := "on  runs next at " + noon.UTC().Format("2006-01-02 15:04:05 UTC") + "\npaused  is paused: windrow schedule resume paused\nnone"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestModuleName(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "Club")
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{"shop.celery:app": "shop", "config.celery:app": "club", "config:app": "club", "app.worker:celery_app": "club",
		"": "club"} {
		if got := moduleName(filepath.Join(folder, path)); got != want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
}

func TestModuleName_comesFromPyproject(t *testing.T) {
	for text, want := range map[string]string{"[project]\nname = 'My.Shop'": "my-shop", "[tool.poetry]\nname = 'shop'": "shop",
		"[project]\nname = 'shop'\n[tool.windrow]\nname = 'own'": "own"} {
		if got := moduleName(filepath.Dir(writeText(t, "pyproject.toml", text))); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
	dir := filepath.Dir(writeText(t, "pyproject.toml", "[tool.windrow]\nname = 'own'\nenv.A = 1\nexclud = []"))
	if o := invoke(t, "", "push", dir); o.code == exitOK || !strings.Contains(o.stderr, `has no key "exclud"`) {
		t.Errorf("an unknown key: %+v", o)
	}
}

func TestPush_runsABuildScriptOnlyOnRequest(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, buildScript), []byte("#!/bin/sh\ntouch ran\nexit 1\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	invoke(t, "", "push", dir, "--name", "m").want(t, exitUsage).says(t, "--run-build-script")
	if holds(dir, "ran") {
		t.Error("it ran without the flag")
	}
	if invoke(t, "", "push", dir, "--name", "m", "--run-build-script"); !holds(dir, "ran") {
		t.Error("it did not run with the flag")
	}
}
