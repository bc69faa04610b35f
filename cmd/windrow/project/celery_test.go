package project

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project/projecttest"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
)

func TestCeleryApp_acceptsTheNamesOfCelery(t *testing.T) {
	const app = "from celery import Celery\napp = Celery()"
	dir := projecttest.Write(t, map[string]string{"jobs.py": app, "my-jobs.py": app, "proj/celery.py": app, "src/inner/celery.py": app,
		"config/__init__.py": "from .celery_app import app as celery_app", "config/celery_app.py": app,
		"chat/__init__.py": "import whatsapp\n" + task, "native.py": task, "plain/__init__.py": "# no import of celery", "plain/tasks.py": task})
	for name, want := range map[string]string{
		"jobs": "jobs:", "jobs.app": "jobs.app:", "jobs:app": "jobs:app", "my-jobs": "my-jobs:", "proj": "proj:", "proj.celery": "proj.celery:",
		"inner": "inner:", "config": "config:", "config.celery_app": "config.celery_app:", "config.celery_app.app": "config.celery_app.app:",
		"jobs.py": "", "jobs.wasm": "", "proj.py": "", "native": "", "plain": "", "chat": "", "absent": "",
	} {
		folder, entry := CeleryApp(filepath.Join(dir, name))
		if entry != want {
			t.Errorf("%s: got the entry %q, want %q", name, entry, want)
		} else if _, err := Build(t.Context(), folder, Options{Entry: entry}); want != "" && err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, entry := range []string{"proj.absent:app", "proj.absent.app:", "absent:"} {
		if _, err := Build(t.Context(), dir, Options{Entry: entry}); err == nil || !strings.Contains(err.Error(), "no Python module") {
			t.Errorf("%s: got %v", entry, err)
		}
	}
}

func TestBuild_namesTheVariablesThatAnApplicationLoses(t *testing.T) {
	dir := projecttest.Write(t, map[string]string{"jobs.py": "", ".env": "HOOK=hunter2\nexport STAGE=live", pydeps.PyprojectFile: "[tool.windrow.env]\nSTAGE = 'live'"})
	var notes string
	_, err := Build(t.Context(), dir, Options{Entry: "jobs:", Progress: func(line string) { notes += line }})
	if err != nil || !strings.Contains(notes, "from .env: HOOK. ") || strings.Contains(notes, "hunter2") {
		t.Errorf("got %q, %v", notes, err)
	}
}
