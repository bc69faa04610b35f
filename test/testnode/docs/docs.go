// Package docs runs the commands of the documentation in tests.
package docs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// Check runs the commands in a part of a page with a node, and compares the output with the
// documented one. Only the addresses and folders differ. The path of the page is relative to the
// repository.
func Check(t *testing.T, n *testnode.Node, file, from, to string) {
	t.Helper()
	NewShell(t, n.URL()).Check(file, from, to)
}

// Shell runs the commands of pages in a folder that contains bin/windrow.
type Shell struct {
	t    *testing.T
	urls []string
	Dir  string
}

// NewShell returns a shell for the nodes that the documentation expects at the ports 8080, 8081 and so on.
func NewShell(t *testing.T, urls ...string) *Shell {
	t.Helper()
	s := &Shell{t: t, urls: urls, Dir: t.TempDir()}
	s.Install(testnode.CommandLine(t))
	return s
}

// Install links a binary into bin/.
func (s *Shell) Install(binary string) {
	s.t.Helper()
	bin := filepath.Join(s.Dir, "bin")
	if err := errors.Join(os.MkdirAll(bin, 0o700), os.Symlink(binary, filepath.Join(bin, filepath.Base(binary)))); err != nil {
		s.t.Fatal(err)
	}
}

// Check works like the function Check.
func (s *Shell) Check(file, from, to string) {
	t := s.t
	t.Helper()
	_, part, found := strings.Cut(Read(t, filepath.Join(checkout.Root(t), file)), from)
	part, _, end := strings.Cut(part, to)
	if !found || !end {
		t.Fatalf("%s has no part from %q to %q any more", file, from, to)
	}
	script, promised := Commands(part)
	if strings.Count(script, "\n") < 2 {
		t.Fatalf("%s has next to no commands: %q", file, script)
	}
	for _, program := range []string{"curl", "python3"} {
		if _, err := exec.LookPath(program); err != nil && strings.Contains("\n"+script, "\n"+program+" ") {
			t.Skipf("needs %s: apt-get install %[1]s", program)
		}
	}
	out := s.run(script)
	for _, p := range promised {
		if !strings.Contains(out, p) {
			t.Errorf("%s promises %q, but its commands print\n%s", file, p, out)
		}
	}
}

// Read returns the text of a file.
func Read(t testing.TB, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// run runs commands and returns their output. An HTTP error makes curl fail.
func (s *Shell) run(script string) string {
	t, dir := s.t, s.Dir
	t.Helper()
	tools := filepath.Dir(testnode.CommandLine(t))
	replacements := []string{"/tmp/", dir + "/", "$HOME/windrow/", checkout.Root(t) + "/"}
	for i, url := range s.urls {
		replacements = append(replacements, fmt.Sprint("127.0.0.1:", 8080+i), strings.TrimPrefix(url, "http://"))
	}
	script = `curl() { command curl -sS --fail-with-body "$@"; }; ` + strings.NewReplacer(replacements...).Replace(script)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-euxo", "pipefail", "-c", script)
	shell.Dir = dir
	shell.WaitDelay = time.Second
	shell.Env = append(os.Environ(), "PATH="+tools+":"+os.Getenv("PATH"), "WINDROW_SERVER="+s.urls[0],
		"XDG_CACHE_HOME="+filepath.Join(dir, "cache"), "GOCACHE="+goEnv(t, "GOCACHE"), "GOPROXY=off", "GOWORK=off")
	var stdout, stderr bytes.Buffer
	shell.Stdout, shell.Stderr = &stdout, &stderr
	if err := shell.Run(); err != nil {
		t.Fatalf("%v\nstdout:\n%s\nstderr:\n%s", err, &stdout, &stderr)
	}
	return stdout.String()
}

// goEnv returns a setting of the Go toolchain, which would otherwise change
// with the cache folder.
func goEnv(t *testing.T, name string) string {
	t.Helper()
	b, err := exec.Command("go", "env", name).Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(b))
}
