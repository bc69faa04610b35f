package python

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

// checkPreloading verifies that Django, Jinja and SQLAlchemy are warm, and give the same results as without preloading.
func checkPreloading(t *testing.T, n *testnode.Node) {
	checkout.OnlyFull(t) // it installs large packages
	c := n.Client()
	cache := packageCache(t, "preload")
	archive := withPackages(t, "testdata/preload", project.Options{CacheDir: cache})
	if _, _, err := c.Modules.Push(t.Context(), "preload", bytes.NewReader(archive.Bytes)); err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct{ task, args, want string }{
		{"language", `[]`, `"en-GB"`},
		{"replaced_page", `[]`, `"new"`},
		{"page", `["en"]`, `"Yes No 1.5 /orders/7/"`},
		{"page", `["de"]`, `"Ja Nein 1,5 /orders/7/"`},
		{"broken_page", `[]`, `"TemplateSyntaxError"`},
		{"letter", `["Bob",false]`, `"To <Ada> from Bob"`},
		{"letter", `["Eve",true]`, `"To &lt;Ada&gt; from Eve"`},
		{"orders", `[]`, "1"},
		{"mappers_are_configured", `[]`, "true"},
	} {
		done, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "preload." + x.task, Args: []byte(x.args)})
		if err != nil {
			t.Fatal(err)
		}
		if string(done.Result) != x.want {
			t.Errorf("%s%s: got %s %+v, want %s", x.task, x.args, done.Result, done.Error, x.want)
		}
	}
	// Django compiles one pattern for each URL that a task reverses.
	shown, _ := profile(t, n, "preload.page", "--arg", "de")
	if !strings.Contains(shown, "\n\nCompiled regular expressions: 1 in ") || strings.Contains(shown, "Compiled Django templates") {
		t.Errorf("Django is not warm:\n%s", shown)
	}
	shown, _ = profile(t, n, "preload.letter", "--arg", "Bob", "--arg", "false")
	if !strings.Contains(shown, "The attempt imported and compiled nothing.") {
		t.Errorf("Jinja is not warm:\n%s", shown)
	}
	packages, err := filepath.Glob(filepath.Join(cache, "*", "site"))
	if err != nil || len(packages) == 0 {
		t.Fatalf("no packages in %s: %v", cache, err)
	}
	// Django is left out, because it needs a newer Python than a machine must have.
	native := exec.CommandContext(t.Context(), "python3", "-m", "unittest", "tests.test_preload.Jinja", "tests.test_preload.SQLAlchemy")
	native.Env = pythonEnv(t, packages[0])
	if out, err := native.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

const slowInPython = `
import re
from windrow import task

@task(outputs=["found.txt"])
def search():
    import helper
    open("/tmp/found.txt", "w").close()
    return len(re.findall(helper.PATTERN, "abab"))
`

// checkProfile verifies that a profile names a task's functions and the work that each attempt repeats.
func checkProfile(t *testing.T, n *testnode.Node) {
	t.Helper()
	files := map[string]string{"slow.py": slowInPython, "helper.py": "PATTERN = 'a+b'\n"}
	if _, err := source.Push(t, n.Client(), "slow", "slow.py", files); err != nil {
		t.Fatal(err)
	}
	saved := t.TempDir()
	shown, file := profile(t, n, "slow.search", "--save", saved)
	if _, err := os.Stat(filepath.Join(saved, "found.txt")); err != nil {
		t.Errorf("the task has not kept its own output: %v", err)
	}
	for _, want := range []string{"slow.py:5(search)", "Imported modules: 1 in ", "  helper\n", "Compiled regular expressions: 1 in "} {
		if !strings.Contains(shown, want) {
			t.Errorf("the output lacks %q:\n%s", want, shown)
		}
	}
	t.Run("pstats", func(t *testing.T) {
		if _, err := exec.LookPath("python3"); err != nil {
			t.Skip("needs Python: apt-get install python3")
		}
		read := exec.CommandContext(t.Context(), "python3", "-c", "import pstats, sys; pstats.Stats(sys.argv[1]).print_stats()", file)
		if out, err := read.CombinedOutput(); err != nil || !strings.Contains(string(out), "slow.py:5(search)") {
			t.Errorf("pstats cannot read the profile: %v\n%s", err, out)
		}
	})
	m, _, err := n.Client().Modules.Push(t.Context(), "compiled", bytes.NewReader(guests.Wasm(guests.AddRust)))
	if err != nil {
		t.Fatal(err)
	}
	other := exec.CommandContext(t.Context(), testnode.CommandLine(t), "task", "run", "--server", n.URL(), "--profile", file, m.Tasks[0].CallName(m.Name))
	if out, err := other.CombinedOutput(); err == nil || !strings.Contains(string(out), "only for Python tasks: run compiled") {
		t.Errorf("a task in Rust is not refused: %v\n%s", err, out)
	}
}

// profile runs a task with --profile, and returns the command's output and the profile's path.
func profile(t *testing.T, n *testnode.Node, call ...string) (shown, file string) {
	t.Helper()
	file = filepath.Join(t.TempDir(), "task.prof")
	args := append([]string{"task", "run", "--server", n.URL(), "--profile", file}, call...)
	out, err := exec.CommandContext(t.Context(), testnode.CommandLine(t), args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out), file
}
