package project

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project/projecttest"
	"github.com/windrow-dev/windrow/runtime/source"
)

func TestBuild_selectsTheFilesOfAnApplication(t *testing.T) {
	kept := []string{".config/worker.yml", "app.py", "docs/terms.md", "lab/__init__.py", "lab/tests/results.html", "lab/tests/results.py",
		"locale/de/LC_MESSAGES/django.mo", "pyproject.toml", "shop/static/data.json", "shop/static/logo.png", "shop/static/mail.css", "shop/tests/__init__.py",
		"shop/tests/factories.py", "staticfiles/staticfiles.json"}
	files := map[string]string{}
	for _, name := range append([]string{".config/other.yml", "docs/index.md", "local_settings.py", "locale/de/LC_MESSAGES/django.po", "locale/fr/LC_MESSAGES/django.po",
		"shop/static/site.js", "shop/tests/test_a.py", "shop/tests/cassettes/a.yaml", "staticfiles/a.css", "tests/helper.py", ".venv/a.mo",
		"logs/.gitkeep", "logs/worker.log.1", "data/.gitkeep", "data/a.csv"}, kept...) {
		files[name] = ""
	}
	files["app.py"], files[".gitignore"] = `open("shop/static/logo.png")`, "*.mo\nstaticfiles/\nlocal_settings.py\nlogs\n*.csv"
	files["pyproject.toml"] = "[tool.windrow]\ninclude = ['.config/w*.yml', 'docs/terms.md', '*/static/*.css']\nexclude = ['docs']"
	dir := projecttest.Write(t, files)
	if out, err := exec.Command("git", "init", "-q", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	var notes string
	a, err := Build(t.Context(), dir, Options{Entry: "app:celery", Progress: func(line string) { notes += line + "\n" }})
	if err != nil {
		t.Fatal(err)
	}
	if got := names(a); got != strings.Join(kept, " ") {
		t.Errorf("got %s", got)
	}
	for _, want := range []string{"cannot use them: locale/fr/LC_MESSAGES/django.po. Run", "not uploaded: local_settings.py.", "found no list of packages"} {
		if !strings.Contains(notes, want) {
			t.Errorf("the notes lack %q:\n%s", want, notes)
		}
	}
	generated := []source.File{{Name: staticList, Size: int64(len("shop/static/site.js"))}, {Name: "logs/.keep"}}
	if list, err := source.Files(a.Bytes); err != nil || !slices.Equal(list[:len(list)-len(kept)], generated) {
		t.Errorf("got %v, %v", list, err)
	}
}
