package loader

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// CommitOf returns the commit that is checked out at a file or folder. It returns nil without git, or outside of a repository.
// It runs no program that the configuration of the repository names.
func CommitOf(ctx context.Context, path string) *wire.Commit {
	if info, err := os.Stat(path); err == nil && !info.IsDir() {
		path = filepath.Dir(path) // a file can import those beside it
	}
	git := func(args ...string) (string, error) {
		cmd := exec.CommandContext(ctx, "git", append([]string{"-c", "core.fsmonitor=", "--no-optional-locks"}, args...)...)
		cmd.Dir, cmd.Env = path, append(os.Environ(), "GIT_NO_LAZY_FETCH=1", "GIT_ALLOW_PROTOCOL=none")
		out, err := cmd.Output()
		return strings.TrimSuffix(string(out), "\n"), err
	}
	head, err := git("log", "-1", "--no-show-signature", "--format=%H%n%an%n%s")
	lines := strings.Split(head, "\n")
	if err != nil || len(lines) != 3 {
		return nil
	}
	commit := &wire.Commit{ID: lines[0], Author: lines[1], Subject: lines[2], Modified: true}
	filters, _ := git("config", "--name-only", "--get-regexp", `^filter\.`) // fails if there are none
	if strings.Contains(filters, "=") {                                     // -c could not turn it off
		return commit
	}
	var args []string
	for key := range strings.Lines(filters) {
		args = append(args, "-c", strings.TrimSuffix(key, "\n")+"=")
	}
	changes, err := git(append(args, "status", "--porcelain", "--ignore-submodules", "--", ".")...)
	commit.Modified = changes != "" || err != nil
	return commit
}

// CommitText describes a commit in one line. It is empty for nil.
func CommitText(c *wire.Commit) string {
	if c == nil {
		return ""
	}
	text := c.ID[:min(len(c.ID), 8)]
	if c.Modified {
		text += "+changes"
	}
	if c.Author != "" {
		text += " (" + c.Author + ")"
	}
	return strings.TrimSpace(text + " " + terminal.Short(c.Subject, 50))
}
