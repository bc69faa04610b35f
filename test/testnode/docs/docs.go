// Package docs runs the commands of the documentation in tests.
package docs

import (
	"bytes"
	"context"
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
	_, part, found := strings.Cut(Read(t, filepath.Join(checkout.Root(t), file)), from)
	part, _, end := strings.Cut(part, to)
	if !found || !end {
		t.Fatalf("%s has no part from %q to %q any more", file, from, to)
	}
	script, promised := Commands(part)
	if strings.Count(script, "\n") < 4 {
		t.Fatalf("%s has next to no commands: %q", file, script)
	}
	for _, program := range []string{"curl", "python3"} {
		if _, err := exec.LookPath(program); err != nil && strings.Contains("\n"+script, "\n"+program+" ") {
			t.Skipf("needs %s: apt-get install %[1]s", program)
		}
	}
	out := run(t, n, script)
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

// run runs commands in a shell. The current folder contains bin/windrow.
func run(t *testing.T, n *testnode.Node, script string) string {
	t.Helper()
	tools, dir := filepath.Dir(testnode.CommandLine(t)), t.TempDir()
	if err := os.Symlink(tools, filepath.Join(dir, "bin")); err != nil {
		t.Fatal(err)
	}
	script = strings.NewReplacer("http://127.0.0.1:8080", n.URL(), "/tmp/", dir+"/", "$HOME/windrow/", checkout.Root(t)+"/").Replace(script)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-euxo", "pipefail", "-c", script)
	shell.Dir = dir
	shell.WaitDelay = time.Second
	shell.Env = append(os.Environ(), "PATH="+tools+":"+os.Getenv("PATH"), "WINDROW_SERVER="+n.URL(),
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
