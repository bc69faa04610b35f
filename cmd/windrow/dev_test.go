package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/test/guests"
)

// commandSource is a module without the SDK, which builds quickly.
const commandSource = "package main\n\nfunc main() { println(\"VERSION\") }\n"

func commandProject(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "hello")
	write := func(name, text string) {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("go.mod", "module hello\n\ngo 1.26\n")
	write("main.go", commandSource)
	return dir
}

func TestDevOnce(t *testing.T) {
	use(t, &scripted)
	dir := commandProject(t)
	o := invoke(t, "", "dev", dir, "--once", "--task", "main").Want(t, cli.ExitOK)
	if o.Stdout != "\"done\"\n" {
		t.Errorf("stdout %q", o.Stdout)
	}
	o.Says(t, "hello is version 1", "built in")
	invoke(t, "", "dev", dir, "--once").Want(t, cli.ExitOK).Says(t, "hello is still version 1")
	invoke(t, "", "dev", dir, "--once", "--name", "bad", "--task", "main").Want(t, cli.ExitFailed)
	if err := os.WriteFile(filepath.Join(dir, "main.go"), []byte("package main\n\nfunc main() { undefined() }\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	invoke(t, "", "dev", dir, "--once").Want(t, cli.ExitUsage).Says(t, "undefined: undefined", "does not build")
	invoke(t, "", "dev", t.TempDir()).Want(t, cli.ExitUsage).Says(t, "windrow init NAME")
	invoke(t, "", "dev", dir, "--task", "main", "--input", "-").Want(t, cli.ExitUsage).Says(t, "only once")
	invoke(t, "", "dev", dir, "--name", "Hello World").Want(t, cli.ExitUsage).Says(t, "--name")
}

// transcript collects the output of a command.
type transcript struct {
	mu  sync.Mutex
	all bytes.Buffer
}

func (s *transcript) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.all.Write(p)
}

func (s *transcript) text() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.all.String()
}

func (s *transcript) await(t *testing.T, text string) {
	t.Helper()
	for end := time.Now().Add(time.Minute); time.Now().Before(end); <-time.After(10 * time.Millisecond) {
		if strings.Contains(s.text(), text) {
			return
		}
	}
	t.Fatalf("%q was not written, but\n%s", text, s.text())
}

func TestDevSeesChanges(t *testing.T) {
	use(t, &scripted)
	dir := commandProject(t)
	change := func(text string) {
		if err := os.WriteFile(filepath.Join(dir, "main.go"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var out, errs transcript
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	code := make(chan int)
	go func() {
		code <- execute(ctx, cli.NewApp(strings.NewReader(""), &out, &errs), []string{"dev", dir, "--task", "main"})
	}()
	errs.await(t, "waiting for changes")
	out.await(t, "\"done\"\n")
	change("package main\n\nfunc main() { println(1 +) }\n")
	errs.await(t, "does not build")
	change(strings.Replace(commandSource, "VERSION", "another one", 1))
	errs.await(t, "hello is version 2")
	out.await(t, "\"done\"\n\"done\"\n")
	cancel()
	if c := <-code; c != cli.ExitOK {
		t.Errorf("exit code %d", c)
	}
}

func TestDev_showsTheLogsOfAllTasksOfItsModule(t *testing.T) {
	useGuests(t)
	file := writeText(t, "job.wasm", string(guests.Wasm(guests.Fail)))
	var out, errs transcript
	ctx, cancel := context.WithCancel(t.Context())
	code := make(chan int)
	go func() { code <- execute(ctx, cli.NewApp(strings.NewReader(""), &out, &errs), []string{"dev", file}) }()
	defer func() { cancel(); <-code }()
	errs.await(t, "try: windrow task run job.main")
	for !strings.Contains(errs.text(), "| failed: exit_code") && t.Context().Err() == nil { // the stream of events may begin later
		invoke(t, "", "task", "run", "job.main", "--input", "3").Want(t, cli.ExitFailed)
	}
}
