package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
)

func TestMan(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "man1")
	invoke(t, "", "man", dir).Want(t, cli.ExitOK)
	page, err := os.ReadFile(filepath.Join(dir, "windrow-task-run.1"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`.TH "WINDROW-TASK-RUN" "1"`, "--queue", "--server", "windrow-task(1)", ".SH EXAMPLE"} {
		if !strings.Contains(string(page), want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
	for _, name := range []string{"windrow.1", "windrow-task.1", "windrow-cluster-status.1"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			t.Error(err)
		}
	}
	invoke(t, "", "man", filepath.Join(dir, "windrow.1")).Want(t, cli.ExitUsage)
	t.Run("mandoc", func(t *testing.T) {
		if _, err := exec.LookPath("mandoc"); err != nil {
			t.Skip("needs mandoc: apt-get install mandoc")
		}
		pages, _ := filepath.Glob(filepath.Join(dir, "*.1"))
		if out, err := exec.Command("mandoc", append([]string{"-Tlint", "-Werror"}, pages...)...).CombinedOutput(); err != nil {
			t.Errorf("mandoc: %s", out)
		}
	})
}

func TestEscapeHelp_keepsCronExpressions(t *testing.T) {
	const text = "Use */5 * * * * for <NAME> in __init__"
	c := &cobra.Command{Use: "cron", Long: text}
	escapeHelp(c)
	var page strings.Builder
	if err := doc.GenMan(c, nil, &page); err != nil || !strings.Contains(page.String(), text) {
		t.Errorf("%v\n%s", err, &page)
	}
}
