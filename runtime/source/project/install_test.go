package project

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// fakeTools replaces uv by a script that installs three packages and counts its calls.
func fakeTools(t *testing.T, script string) (calls func() int) {
	t.Helper()
	bin := t.TempDir()
	if err := os.WriteFile(filepath.Join(bin, "uv"), []byte("#!/bin/sh\necho call >>"+bin+"/calls\n"+script), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", bin+":/usr/bin:/bin")
	return func() int {
		text, _ := os.ReadFile(filepath.Join(bin, "calls"))
		return strings.Count(string(text), "call")
	}
}

const installThree = `
while [ "$1" != --target ]; do shift; done
mkdir -p "$2/yaml/tests" "$2/yaml/.icons" "$2/pyyaml-6.0.dist-info" "$2/numpy" "$2/numpy-2.0.dist-info" "$2/bin" "$2/idna" "$2/idna-3.dist-info" && cd "$2" || exit 1
touch yaml/__init__.py yaml/.icons/a.svg yaml/_yaml.so yaml/tests/a.py yaml/a.pyi numpy/__init__.py numpy/core.so bin/idna idna/__init__.py .lock
echo "yaml/__init__.py,,
yaml/_yaml.so,," >pyyaml-6.0.dist-info/RECORD
echo "numpy/__init__.py,,
numpy/core.so,," >numpy-2.0.dist-info/RECORD
echo "../bin/idna,,
idna/__init__.py,," >idna-3.dist-info/RECORD
touch idna-3.dist-info/METADATA
`

const script = `# /// script
# requires-python = ">=3.11"
# dependencies = [
#   "pyyaml",  # reads YAML
#   "windrow>=1",
#   "numpy",
# ]
# ///
import yaml
`

func TestBuild_installsDependenciesOnce(t *testing.T) {
	calls := fakeTools(t, installThree)
	dir := write(t, map[string]string{"job.py": script})
	o := Options{CacheDir: t.TempDir()}
	var first string
	for i, want := range []int{1, 1, 2} {
		o.Upgrade = i == 2
		a, err := Build(t.Context(), filepath.Join(dir, "job.py"), o)
		if err != nil {
			t.Fatal(err)
		}
		if calls() != want {
			t.Errorf("push %d: the installer ran %d times", i, calls())
		}
		if first == "" {
			first = string(a.Bytes)
		}
		if got := names(a); string(a.Bytes) != first || got != "job.py site-packages/idna-3.dist-info/METADATA site-packages/idna/__init__.py site-packages/yaml/__init__.py" {
			t.Errorf("push %d has %s", i, got)
		}
		if a.Runtime != dataRuntime {
			t.Errorf("push %d has the runtime %q", i, a.Runtime)
		}
		if len(a.Compiled) != 1 || !strings.Contains(a.Explain(`File "/app/site-packages/yaml/a.py"`), "pyyaml has compiled code") || a.Explain("ValueError") != "" {
			t.Errorf("compiled packages: %+v", a.Compiled)
		}
	}
}

// TestBuild_ignoresPythonOfPip installs a package for the node's Python with an older one.
func TestBuild_ignoresPythonOfPip(t *testing.T) {
	for _, message := range []string{
		"Packages require a different Python. 3.11.7 not in: '>=3.12'",
		"Package 'django' requires a different Python: 3.11.7 not in '>=3.12'",
	} {
		bin := t.TempDir()
		pip := `#!/bin/sh
case "$*" in
*--version|*--ignore-requires-python) ;;
*) echo "ERROR: ` + message + `"; exit 1 ;;
esac
`
		if err := os.WriteFile(filepath.Join(bin, "python3"), []byte(pip), 0o700); err != nil {
			t.Fatal(err)
		}
		t.Setenv("PATH", bin)
		file := filepath.Join(write(t, map[string]string{"job.py": script}), "job.py")
		if _, err := Build(t.Context(), file, Options{CacheDir: t.TempDir()}); err != nil {
			t.Error(err)
		}
	}
}

func TestBuild_reportsInstallErrors(t *testing.T) {
	fakeTools(t, "echo \"no such package: pyyaml (from $6)\"; exit 1")
	file := filepath.Join(write(t, map[string]string{"job.py": script}), "job.py")
	o := Options{CacheDir: t.TempDir()}
	if _, err := Build(t.Context(), file, o); err == nil || err.Error() != "uv cannot install the dependencies in job.py:\nno such package: pyyaml (from job.py)" {
		t.Errorf("got %v", err)
	}
	t.Setenv("PATH", t.TempDir())
	if _, err := Build(t.Context(), file, o); err == nil || !strings.Contains(err.Error(), "needs uv or pip") {
		t.Errorf("got %v", err)
	}
}

func TestRequirements_areRead(t *testing.T) {
	dir := write(t, map[string]string{
		"requirements.txt": "# comment\nrequests==2.0 \\\n  --hash=sha256:00  # why\n-r more.txt\nwindrow\nwindrow[test]>=1 ; python_version>'3'\npsycopg2-binary==2.9\n-c pins.txt\nwindrow-other\n",
		"more.txt":         "idna\r\n", "pins.txt": "idna==3",
	})
	r, err := folderRequirements(t.Context(), dir, pyproject{})
	if want := []string{"requests==2.0    --hash=sha256:00", "idna", "-c " + filepath.Join(dir, "pins.txt"), "windrow-other"}; err != nil || !slices.Equal(r.lines, want) {
		t.Errorf("got %q, %v", r.lines, err)
	}
	before, reusable := r.key(dir)
	if err := os.WriteFile(filepath.Join(dir, "pins.txt"), []byte("idna==4"), 0o600); err != nil {
		t.Fatal(err)
	}
	if after, _ := r.key(dir); !reusable || before == after {
		t.Error("other constraints have the same key")
	}
	if _, reusable := (&requirements{lines: []string{"./" + "more.txt"}}).key(dir); reusable {
		t.Error("a local package can change")
	}
	if err := os.WriteFile(filepath.Join(dir, "more.txt"), []byte("-r requirements.txt"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := folderRequirements(t.Context(), dir, pyproject{}); err == nil || !strings.Contains(err.Error(), "include each other") {
		t.Errorf("got %v", err)
	}
}

func TestArchive_explainsMissingModules(t *testing.T) {
	dir := write(t, map[string]string{"job.py": "", "requirements.txt": "", "test_a.py": ""})
	a := &Archive{root: dir, files: map[string]string{"job.py": filepath.Join(dir, "job.py"), "site-packages/x.py": "/cache/x.py"}}
	a.Language, a.Entry = Python, "job"
	for module, want := range map[string]string{"yaml": "add it to the dependencies", "asyncpg": "use psycopg, which is built in",
		"bcrypt": "move its import into the function", "MySQLdb": "use pymysql", "test_a": "was not uploaded", "sklearn": "scikit-learn needs compiled code"} {
		if got := a.Explain("No module named '" + module + ".x'"); !strings.Contains(got, want) {
			t.Errorf("%s: %s", module, got)
		}
	}
	a.single = true
	if got := a.Explain("No module named 'yaml'"); !strings.Contains(got, "Upload the folder instead") || !strings.Contains(got, "pyyaml") {
		t.Errorf("got %s", got)
	}
	a.single = false
	if err := os.Remove(filepath.Join(dir, "requirements.txt")); err != nil {
		t.Fatal(err)
	}
	if got := a.Explain("No module named 'yaml'"); !strings.Contains(got, "# dependencies = [\"pyyaml\"]") {
		t.Errorf("got %s", got)
	}
	t.Chdir(filepath.Dir(dir))
	if got, want := a.LocalPaths(`File "job.py", line 1, File "/app/site-packages/x.py", at job.py:3, other.py`),
		`File "shop/job.py", line 1, File "site-packages/x.py", at shop/job.py:3, other.py`; got != want {
		t.Errorf("got %s", got)
	}
}

func TestWithoutBuiltIn_keepsExtras(t *testing.T) {
	got := withoutBuiltIn([]string{"psycopg[binary,pool]>=3", "psycopg[pool]==3 --hash=sha256:00", "psycopg[binary]", "psycopg-pool==3"})
	if want := []string{"psycopg-pool", "psycopg-pool==3"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestPoetryRequirements(t *testing.T) {
	dir := write(t, map[string]string{
		"pyproject.toml": "[tool.poetry.dependencies]\npython = '^3.11'\nIdna = '^3.1'\ncelery = {extras = ['redis', 'sqs'], version = '*'}\npytest = {version = '8', optional = true}\n" +
			"psycopg = '^3'\n" +
			"pydantic-settings = '^2'",
		"poetry.lock": "[[package]]\nname = 'pydantic'\nversion = '2.9.2'\n[[package]]\nname = 'pydantic_settings'\nversion = '2.6.1'\n[[package]]\nname = 'idna'\nversion = '3.4'\n[[package]]\n" +
			"name = 'celery'\nversion = '5.5.3'\n[[package]]\nname = 'psycopg'\nversion = '3.2.3'\n[[package]]\nname = 'mine'\nversion = '1'\n[package.source]\ntype = 'git'",
	})
	p, err := readPyproject(dir)
	if err != nil {
		t.Fatal(err)
	}
	r, err := folderRequirements(t.Context(), dir, p)
	if got := strings.Join(r.lines, " "); err != nil || got != "Idna==3.4 celery[redis,sqs]==5.5.3 pydantic-settings==2.6.1" {
		t.Errorf("got %s, %v", got, err)
	}
	if len(r.limits) > 0 {
		t.Errorf("limits %q", r.limits)
	}
	p.Tool.Poetry.Dependencies["mine"] = map[string]any{"git": "https://example.com/mine"}
	if _, err := folderRequirements(t.Context(), dir, p); err == nil || !strings.Contains(err.Error(), "no version of mine") {
		t.Errorf("got %v", err)
	}
}

// TestPoetryRequirements_currentFormat verifies that the versions of poetry.lock also hold for indirect dependencies.
func TestPoetryRequirements_currentFormat(t *testing.T) {
	const lock = `
[[package]]
name = "anyio"
version = "4.14.2"
markers = "python_version == \"3.11\""
files = [{file = "anyio-4.14.2-py3-none-any.whl", hash = "sha256:9"}]

[[package]]
name = "anyio"
version = "4.16.0"
markers = "python_version >= \"3.12\""
files = [{file = "anyio-4.16.0-py3-none-any.whl", hash = "sha256:9"}]

[[package]]
name = "greenlet"
version = "2.0.2"
markers = {main = "python_version == \"3.11\""}
files = [{file = "greenlet-2.0.2-cp311-cp311-manylinux_2_24_x86_64.whl", hash = "sha256:9"}]

[[package]]
name = "pydantic"
version = "2.9.2"
files = [{file = "pydantic-2.9.2-py3-none-any.whl", hash = "sha256:9"}]

[[package]]
name = "pywin32"
version = "312"
markers = "sys_platform == \"win32\""
files = [{file = "pywin32-312-cp311-cp311-win32.whl", hash = "sha256:9"}]
`
	for pyproject, want := range map[string]string{
		"[tool.poetry.dependencies]\npython = '^3.11'\nanyio = '^4'\ntomli = {version = '^2', python = '<3.11'}\npywin32 = {version = '*', platform = 'win32'}": `anyio==4.16.0 pywin32==312 ; ` +
			`sys_platform == "win32"`,
		"[project]\ndependencies = ['httpx (>=0.27,<0.28)']": "httpx (>=0.27,<0.28)",
	} {
		dir := write(t, map[string]string{"pyproject.toml": pyproject, "poetry.lock": lock})
		p, err := readPyproject(dir)
		if err != nil {
			t.Fatal(err)
		}
		r, err := folderRequirements(t.Context(), dir, p)
		r.takePydantic(func(string) {})
		if got := strings.Join(r.lines, " "); err != nil || got != want || strings.Join(r.limits, " ") != "anyio==4.16.0 pydantic<="+pydanticVersion {
			t.Errorf("got %s with %s, %v", got, r.limits, err)
		}
	}
	dir := write(t, map[string]string{"pyproject.toml": "[project]\ndependencies = ['fastapi']", "poetry.lock": strings.ReplaceAll(lock, "2.9.2", "1.10.9")})
	if r, err := folderRequirements(t.Context(), dir, pyproject{}); err != nil || !slices.Contains(r.limits, "pydantic==1.10.9") {
		t.Errorf("got %s, %v", r.limits, err)
	}
}
