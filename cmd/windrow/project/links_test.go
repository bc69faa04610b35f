package project

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project/projecttest"
)

func TestBuild_refusesLinksThatLeaveTheProject(t *testing.T) {
	for _, x := range []struct {
		push, link, target string
		refused            bool
	}{
		{"", "assets", "../../home/.aws", true},
		{"", "notes.txt", "../../home/notes.txt", true},
		{"", "notes.txt", ".env", true},
		{"", "notes.txt", "../.git/HEAD", true},
		{"tasks.py", "helper.py", "../../home/notes.txt", true},
		{"", "shared", "../shared", false},
		{"chosen.py", "chosen.py", "../../home/notes.txt", false},
	} {
		dir := filepath.Join(projecttest.Write(t, map[string]string{"repo/app/tasks.py": "import helper\n", "repo/app/.env": "", "repo/shared/a.py": "",
			"repo/.git/HEAD": "", "home/.aws/credentials": "", "home/notes.txt": ""}), "repo", "app")
		if err := os.Symlink(x.target, filepath.Join(dir, x.link)); err != nil {
			t.Fatal(err)
		}
		_, err := Build(t.Context(), filepath.Join(dir, x.push), Options{})
		if (err != nil) != x.refused || err != nil && !strings.Contains(err.Error(), "a link leads from "+x.link) {
			t.Errorf("%+v: %v", x, err)
		}
	}
}

func TestBuild_runsNoProgramThatARepositoryNames(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("needs git")
	}
	dir, mark := projecttest.Write(t, map[string]string{"tasks.py": "", "left.py": "", ".gitignore": "left.py"}), filepath.Join(t.TempDir(), "ran")
	for _, args := range [][]string{{"init", "-q"}, {"add", "."}, {"config", "core.fsmonitor", "touch " + mark + "; false"}} {
		if out, err := exec.Command("git", append([]string{"-C", dir}, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	if a, err := Build(t.Context(), dir, Options{}); err != nil || names(a) != "tasks.py" {
		t.Errorf("%+v, %v", a, err)
	}
	if _, err := os.Stat(mark); err == nil {
		t.Error("Git has started the program")
	}
}
