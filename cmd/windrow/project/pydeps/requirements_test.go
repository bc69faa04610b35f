package pydeps

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project/projecttest"
)

func TestRequirements_areRead(t *testing.T) {
	dir := projecttest.Write(t, map[string]string{
		"requirements.txt": "# comment\nrequests==2.0 \\\n  --hash=sha256:00  # why\n-r more.txt\nwindrow\nwindrow[test]>=1 ; python_version>'3'\n--no-binary :all:\n-c pins.txt\nwindrow-other\n",
		"more.txt":         "idna\r\n", "pins.txt": "idna==3",
	})
	r, err := FolderRequirements(t.Context(), dir, dir, Pyproject{})
	if want := []string{"requests==2.0    --hash=sha256:00", "idna", "windrow-other"}; err != nil || !slices.Equal(r.Lines, want) || !slices.Equal(r.Limits, []string{"idna==3"}) {
		t.Errorf("got %+v, %v", r, err)
	}
	before, reusable := r.key(nil, Options{})
	r.Limits = []string{"idna==4"}
	if after, _ := r.key(nil, Options{}); !reusable || before == after {
		t.Error("other constraints have the same key")
	}
	if _, reusable := (&Requirements{Lines: []string{"./more"}}).key(nil, Options{}); reusable {
		t.Error("a local package can change")
	}
	if err := os.WriteFile(filepath.Join(dir, "more.txt"), []byte("-r requirements.txt"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := FolderRequirements(t.Context(), dir, dir, Pyproject{}); err == nil || !strings.Contains(err.Error(), "include each other") {
		t.Errorf("got %v", err)
	}
}

func TestRequirements_replaceTheProjectByItsDependencies(t *testing.T) {
	dir := projecttest.Write(t, map[string]string{"requirements.txt": "-e .\nidna", "pyproject.toml": "[project]\ndependencies = ['tea']"})
	p, err := ReadPyproject(dir)
	if err != nil {
		t.Fatal(err)
	}
	if r, err := FolderRequirements(t.Context(), dir, dir, p); err != nil || !slices.Equal(r.Lines, []string{"tea", "idna"}) {
		t.Errorf("got %q, %v", r.Lines, err)
	}
}

func TestParseSource(t *testing.T) {
	for line, want := range map[string]sourceRequirement{
		"./lib": {"./lib", "./lib", "", ""}, "-e .[a]": {".", ".", "[a]", ""}, "lib/x ; os_name == 'posix'": {"lib/x", "lib/x", "", "; os_name == 'posix'"},
		"/opt/lib": {"/opt/lib", "/opt/lib", "", ""}, "tea-1.0.tar.gz --hash=sha256:00": {"tea-1.0.tar.gz", "tea-1.0.tar.gz", "", ""},
		"tea[a] @ git+https://example.com/tea@v1": {"tea", "git+https://example.com/tea@v1", "[a]", ""},
		"-e git+ssh://git@example.com/t#egg=tea":  {"git+ssh://git@example.com/t#egg=tea", "git+ssh://git@example.com/t#egg=tea", "", ""},
		"tea==1":                                  {}, "tea.cup[a]>=1; os_name == 'a/b'": {}, "./tea-1-py3-none-any.whl": {}, "tea @ https://example.com/t.whl#sha256=00": {},
		"--index-url https://example.com/simple": {}, "--find-links=./wheels": {},
	} {
		if got, ok := parseSource(line); ok != (want != sourceRequirement{}) || ok && got != want {
			t.Errorf("%s: got %q, %t", line, got, ok)
		}
	}
}

func TestRequirements_relaxKeepsExtrasAndMarkers(t *testing.T) {
	asked := Requirements{Lines: []string{"Tea_Pot[a] (>=1,<2) ; os_name == 'posix' --hash=sha256:00 --hash=sha256:01", "tea==1 --hash=sha256:02"}, Limits: []string{"tea.pot==1"}}
	r := asked.WithoutHashes()
	r.relax("tea-pot", "1.5")
	if got := strings.Join(append(r.Lines, r.Limits...), "|"); got != "Tea_Pot[a]>=1.5; os_name == 'posix'|tea==1|tea.pot>=1.5" {
		t.Errorf("got %s", got)
	}
	if got := asked.withHashes("tea", "==1") + "|" + asked.withHashes("tea", "==2"); got != "tea==1 --hash=sha256:02|tea==2" {
		t.Errorf("got %s", got)
	}
}

func TestPoetryRequirements(t *testing.T) {
	dir := projecttest.Write(t, map[string]string{
		"pyproject.toml": "[tool.poetry.dependencies]\npython = '^3.11'\nIdna = '^3.1'\ncelery = {extras = ['redis', 'sqs'], version = '*'}\npytest = {version = '8', optional = true}\n" +
			"psycopg = '^3'\n" +
			"pydantic-settings = '^2'",
		"poetry.lock": "[[package]]\nname = 'pydantic'\nversion = '2.9.2'\n[[package]]\nname = 'pydantic_settings'\nversion = '2.6.1'\n[[package]]\nname = 'idna'\nversion = '3.4'\n[[package]]\n" +
			"name = 'celery'\nversion = '5.5.3'\n[[package]]\nname = 'psycopg'\nversion = '3.2.3'\n[[package]]\nname = 'mine'\nversion = '1'\n[package.source]\ntype = 'git'",
	})
	p, err := ReadPyproject(dir)
	if err != nil {
		t.Fatal(err)
	}
	r, err := FolderRequirements(t.Context(), dir, dir, p)
	if got := strings.Join(r.Lines, " "); err != nil || got != "Idna==3.4 celery[redis,sqs]==5.5.3 psycopg==3.2.3 pydantic-settings==2.6.1" {
		t.Errorf("got %s, %v", got, err)
	}
	p.Tool.Poetry.Dependencies["mine"] = map[string]any{"git": "https://example.com/mine"}
	if _, err := FolderRequirements(t.Context(), dir, dir, p); err == nil || !strings.Contains(err.Error(), "no version of mine") {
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
		dir := projecttest.Write(t, map[string]string{"pyproject.toml": pyproject, "poetry.lock": lock})
		p, err := ReadPyproject(dir)
		if err != nil {
			t.Fatal(err)
		}
		r, err := FolderRequirements(t.Context(), dir, dir, p)
		if got := strings.Join(r.Lines, " "); err != nil || got != want || strings.Join(r.Limits, " ") != "anyio==4.16.0 greenlet==2.0.2 pydantic==2.9.2 pywin32==312" {
			t.Errorf("got %s with %s, %v", got, r.Limits, err)
		}
	}
}

func TestRequirements_leaveOutTheSDK(t *testing.T) {
	lines := []string{"windrow", "Windrow_Tasks>=1", "windrow-tasks @ file:///a/b.whl", "../dist/windrow_tasks-1.0-py3-none-any.whl ; os_name == 'posix'",
		"windrow-tasks-extra", "./other.whl"}
	if got := withoutUnneeded(lines); len(got) != 2 || got[0] != "windrow-tasks-extra" {
		t.Errorf("got %q", got)
	}
}

func TestWithoutWheel_prefersWhatOthersNeed(t *testing.T) {
	err := &installFailed{output: "No solution found. Because tray>=0.6.0,<=0.8.1 has no usable wheels, we can conclude that tray<0.9.0 cannot be used. " +
		"Because all versions of tea have no usable wheels and tray>=0.9.0 depends on tea, we can conclude that tray>=0.9.0 cannot be used."}
	for tried, want := range map[string]string{"": "tea", "tea": "tray>=0.6.0,<=0.8.1"} {
		if name, specifier := withoutWheel(err, map[string]bool{tried: true}); name+specifier != want {
			t.Errorf("got %s%s, want %s", name, specifier, want)
		}
	}
}
