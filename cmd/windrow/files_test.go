package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
)

func TestTaskRun_sendsFilesAndSavesOutputs(t *testing.T) {
	useGuests(t, "copy")
	const content = "\xff\x00\n"
	file := writeText(t, "in.bin", content)
	run := func(args ...string) []string { return slices.Concat([]string{"task", "run", "copy"}, args) }
	folder := t.TempDir()
	o := invoke(t, "", run("--file", file, "--file", "sub="+filepath.Dir(file), "--file", "stdin="+file, "--env", "CODE=10", "--exit-codes", "10,20",
		"--outputs", "sub", "--save", folder, "--stdout", "file", "--", "in.bin", "sub/in.bin", "-", "-")...).Want(t, cli.ExitOK)
	if saved, err := os.ReadFile(filepath.Join(folder, "sub", "in.bin")); string(saved) != content+content || o.Stdout != content {
		t.Errorf("saved %q, %v; printed %q", saved, err, o.Stdout)
	}
	invoke(t, "", run("--outputs", "missing")...).Want(t, cli.ExitFailed).Says(t, "has not written /tmp/missing")
	invoke(t, "", run("--file", "../a="+file)...).Want(t, cli.ExitUsage).Says(t, "not a valid file name")

	id := strings.TrimSpace(invoke(t, "", "task", "submit", "copy", "--file", file, "--env", "CODE=1", "--", "in.bin", "-").Want(t, cli.ExitOK).Stdout)
	if o := invoke(t, "", "task", "wait", id, "--stdout").Want(t, cli.ExitFailed); o.Stdout != content {
		t.Errorf("stdout after a failure: %q", o.Stdout)
	}
}
