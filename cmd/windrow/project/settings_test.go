package project

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project/projecttest"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
	"github.com/windrow-dev/windrow/runtime/source"
)

func manifestWith(t *testing.T, language, file, text string) (source.Manifest, error) {
	t.Helper()
	dir, m := t.TempDir(), source.Manifest{Language: language}
	if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	err := addSettings(&m, dir)
	return m, err
}

func TestAddSettings_readsTheEnvironment(t *testing.T) {
	m, err := manifestWith(t, Python, pydeps.PyprojectFile, "[tool.windrow.env]\nKEY = '${secrets.key}'\nPORT = 5432\nDEBUG = false\nHOME = '${HOME}'")
	if want := map[string]string{"KEY": "${secrets.key}", "PORT": "5432", "DEBUG": "False", "HOME": "${HOME}"}; err != nil || !maps.Equal(m.Env, want) {
		t.Errorf("got %v, %v", m.Env, err)
	}
	if got := m.References(); len(got) != 1 || got["KEY"] == "" {
		t.Errorf("the references are %v", got)
	}
	m, err = manifestWith(t, JavaScript, packageFile, `{"windrow": {"env": {"LIMIT": 100000000000000000000000, "DEBUG": true}}}`)
	if want := map[string]string{"LIMIT": "100000000000000000000000", "DEBUG": "true"}; err != nil || !maps.Equal(m.Env, want) {
		t.Errorf("got %v, %v", m.Env, err)
	}
	if _, err := manifestWith(t, Python, pydeps.PyprojectFile, "[tool.windrow.env]\nHOSTS = ['a']"); err == nil || !strings.Contains(err.Error(), "HOSTS must be a string") {
		t.Errorf("a list gives %v", err)
	}
}

func TestAddSettings_readsTheWarmUp(t *testing.T) {
	m, err := manifestWith(t, Python, pydeps.PyprojectFile, "[tool.windrow]\nwarm-up = 'shop.tasks:warm_up'")
	if err != nil || m.WarmUp != "shop.tasks:warm_up" {
		t.Errorf("got %q, %v", m.WarmUp, err)
	}
	_, err = manifestWith(t, Python, pydeps.PyprojectFile, "[tool.windrow]\nwarm-up = 'shop.tasks.warm_up'")
	if err == nil || !strings.Contains(err.Error(), `"module:function"`) {
		t.Errorf("a name without a colon gives %v", err)
	}
}

func TestBuild_addsTheWarmUpToASingleFile(t *testing.T) {
	dir := projecttest.Write(t, map[string]string{
		pydeps.PyprojectFile: "[tool.windrow]\nwarm-up = 'warm:up'", "job.py": "", "warm.py": "import samples", "samples.py": "", "other.py": "",
	})
	a, err := Build(t.Context(), filepath.Join(dir, "job.py"), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := names(a), "job.py samples.py warm.py"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestBuild_readsSettingsBesideTheDependencies(t *testing.T) {
	top := projecttest.Write(t, map[string]string{".git/HEAD": "", "requirements.txt": "", "pyproject.toml": "[tool.windrow.env]\nSTAGE = 'live'", "backend/jobs.py": ""})
	a, err := Build(t.Context(), filepath.Join(top, "backend"), Options{Entry: "jobs:app"})
	if err != nil || a.Env["STAGE"] != "live" {
		t.Errorf("got %+v, %v", a, err)
	}
}

func TestBuild_namesSettingsThatItDoesNotUse(t *testing.T) {
	top := projecttest.Write(t, map[string]string{".git/HEAD": "", "pyproject.toml": "[tool.windrow.env]\nSTAGE = 'live'", "api/requirements.txt": "", "api/jobs.py": ""})
	notes := ""
	_, err := Build(t.Context(), filepath.Join(top, "api"), Options{Entry: "jobs:app", Progress: func(line string) { notes += line }})
	if err != nil || !strings.Contains(notes, filepath.Join(top, pydeps.PyprojectFile)+" is not used") {
		t.Errorf("got %q, %v", notes, err)
	}
}
