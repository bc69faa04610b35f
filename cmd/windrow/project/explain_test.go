package project

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project/projecttest"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
)

func TestArchive_namesPythonVersionForApplications(t *testing.T) {
	for entry, want := range map[string]bool{"shop.celery:app": true, "job": false} {
		a := &Archive{root: t.TempDir()}
		a.Language, a.Entry = Python, entry
		if got := a.Explain("Traceback"); strings.Contains(got, "Python 3.14") != want {
			t.Errorf("%s: got %q", entry, got)
		}
	}
}

func TestArchive_explainsMissingModules(t *testing.T) {
	dir := projecttest.Write(t, map[string]string{"job.py": "", "requirements.txt": "", "test_a.py": "", ".env": "", ".python-version": "3.13\n"})
	a := &Archive{root: dir, files: map[string]string{"job.py": filepath.Join(dir, "job.py"), "site-packages/x.py": "/cache/x.py"}}
	a.Language, a.Entry = Python, "job"
	a.Unavailable = []pydeps.Unavailable{{Package: "mysqlclient", Version: "2.2", Modules: []string{"MySQLdb"}, Reason: "use pymysql"}}
	for module, want := range map[string]string{"yaml": "add it to the dependencies",
		"MySQLdb": "mysqlclient 2.2 cannot work: use pymysql. If", "test_a": "was not uploaded", "sklearn": "if scikit-learn is a package"} {
		if got := a.Explain("No module named '" + module + ".x'"); !strings.Contains(got, want) {
			t.Errorf("%s: %s", module, got)
		}
	}
	for text, want := range map[string]string{"No such file or directory: '/app/.env'": ".env exists, but was not uploaded", "Traceback": "has 3.13: check"} {
		if got := a.Explain(text); !strings.Contains(got, want) {
			t.Errorf("%s: %s", text, got)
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

func TestArchive_explainsAllMissingModules(t *testing.T) {
	a := &Archive{root: projecttest.Write(t, map[string]string{"pyproject.toml": "[project.optional-dependencies]\ns3 = ['django-storages']"})}
	a.Language = Python
	got := a.Explain("a.py:1: No module named 'storages'\na.py:2: No module named 'cgi'")
	if !strings.Contains(got, `add "s3" to extras`) || !strings.Contains(got, "add legacy-cgi") {
		t.Errorf("got %s", got)
	}
}
