package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
)

// newProject creates a project and returns its folder.
func newProject(t *testing.T, name string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "sub", name)
	invoke(t, "", "init", dir, "--lang", "go").Want(t, cli.ExitOK)
	return dir
}

// offline returns an environment in which Go cannot download anything.
func offline() []string {
	return append(os.Environ(), "GOPROXY=off", "GOWORK=off", "GOTOOLCHAIN=local")
}

// TestInitBuilds verifies that a new project passes its tests and can be built
// offline.
func TestInitBuilds(t *testing.T) {
	dir := newProject(t, "hello")
	for _, args := range [][]string{{"vet", "."}, {"test", "."}, {"mod", "verify"}} {
		cmd := exec.Command("go", args...)
		cmd.Dir, cmd.Env = dir, offline()
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("go %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
	out, err := exec.Command("gofmt", "-l", dir).CombinedOutput()
	if err != nil || len(out) > 0 {
		t.Errorf("gofmt: %s, %v", out, err)
	}
	if _, err := os.Stat(filepath.Join(dir, ".gitignore")); err != nil {
		t.Error(err)
	}
	readme, err := os.ReadFile(filepath.Join(dir, "README.md"))
	if err != nil || !strings.Contains(string(readme), "windrow task run hello.summarize") {
		t.Errorf("README: %s, %v", readme, err)
	}
}

func TestInitRefuses(t *testing.T) {
	dir := newProject(t, "hello")
	main := filepath.Join(dir, "main.go")
	if err := os.WriteFile(main, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	invoke(t, "", "init", dir).Want(t, cli.ExitUsage).Says(t, "not empty")
	if b, err := os.ReadFile(main); err != nil || string(b) != "mine" {
		t.Errorf("main.go is %q, %v", b, err)
	}
	invoke(t, "", "init", filepath.Join(t.TempDir(), "Hello")).Want(t, cli.ExitUsage).Says(t, "not a valid module name")
	invoke(t, "", "init", filepath.Join(t.TempDir(), "x"), "--lang", "cobol").Want(t, cli.ExitUsage).Says(t, "wasm32-wasip1")
	invoke(t, "", "init", filepath.Join(main, "x")).Want(t, cli.ExitUsage)
	left, err := filepath.Glob(filepath.Join(filepath.Dir(dir), ".*"))
	if err != nil || len(left) > 0 {
		t.Errorf("left behind: %q, %v", left, err)
	}
	empty := filepath.Join(t.TempDir(), "empty")
	if err := os.Mkdir(empty, 0o700); err != nil {
		t.Fatal(err)
	}
	invoke(t, "", "init", empty, "-o", "json").Want(t, cli.ExitOK)
}

// TestInitC verifies that the C project can be built, run and rebuilt by dev.
// Without clang, the error names what is missing.
func TestInitC(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "counter")
	o := invoke(t, "", "init", dir, "--lang", "c").Want(t, cli.ExitOK)
	if !strings.Contains(o.Stdout, "./build.sh") {
		t.Errorf("it says %q", o.Stdout)
	}
	readme, err := os.ReadFile(filepath.Join(dir, "README.md"))
	if err != nil || !strings.Contains(string(readme), "windrow push counter.wasm") {
		t.Errorf("README: %s, %v", readme, err)
	}
	none := exec.Command(filepath.Join(dir, "build.sh"))
	none.Env = []string{"PATH=/bin:/usr/bin", "WASI_SDK_PATH=" + t.TempDir()}
	out, err := none.CombinedOutput()
	if err == nil || strings.Count(string(out), "\n") != 1 || !strings.Contains(string(out), "apt-get install clang") {
		t.Errorf("without a compiler: %v, %s", err, out)
	}
	if _, err := os.Stat("/usr/lib/wasm32-wasi/libc.a"); err != nil && os.Getenv("WASI_SDK_PATH") == "" {
		t.Skip("needs a C compiler for Wasm: apt-get install clang lld wasi-libc libclang-rt-14-dev-wasm32")
	}
	useGuests(t)
	if o := invoke(t, "", "dev", dir, "--once").Want(t, cli.ExitOK); !strings.Contains(o.Stderr, "counter is version 1") {
		t.Errorf("dev says %q", o.Stderr)
	}
	if out, err := exec.Command(filepath.Join(dir, "build.sh")).CombinedOutput(); err != nil || len(out) > 0 {
		t.Fatalf("build.sh: %v, %s", err, out)
	}
	invoke(t, "", "push", filepath.Join(dir, "counter.wasm")).Want(t, cli.ExitOK)
	o = invoke(t, "", "task", "run", "counter", "--raw", "one two\nthree", "--logs").Want(t, cli.ExitOK)
	if strings.TrimSpace(o.Stdout) != `{"bytes":13,"lines":1,"words":3}` || !strings.Contains(o.Stderr, "attempt 1: counted 13 bytes") {
		t.Errorf("%q %q", o.Stdout, o.Stderr)
	}
	if err := os.WriteFile(filepath.Join(dir, "main.c"), []byte("int main(void) { return x; }"), 0o600); err != nil {
		t.Fatal(err)
	}
	invoke(t, "", "dev", dir, "--once").Want(t, cli.ExitUsage).Says(t, "error: use of undeclared identifier", "does not build")
}
