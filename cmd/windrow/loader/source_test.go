package loader

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/project"
)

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
	report := (&LoadError{"job.py", script,
		"ModuleNotFoundError: No module named 'scipy'\nTraceback (most recent call last):\n  File \"/app/job.py\", line 1\nModuleNotFoundError: " +
			"No module named 'scipy'"}).Report()
	code, text, next := report.Code, report.Summary, report.Details
	if want := "cannot load job.py: ModuleNotFoundError: No module named 'scipy'"; code != cli.ExitRefused || text != want {
		t.Errorf("got %d, %s", code, text)
	}
	if got := strings.Join(next, "\n"); !strings.HasPrefix(got, "Traceback (most recent call last):\n  File \"job.py\", line 1\nif scipy is a package") {
		t.Errorf("got %s", got)
	}
}

func TestModuleName(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "Club")
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{"shop.celery:app": "shop", "config.celery:app": "club", "config:app": "club", "app.worker:celery_app": "club",
		"": "club"} {
		if got := ModuleName(filepath.Join(folder, path)); got != want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
}
