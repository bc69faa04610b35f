package wasi

import (
	"bytes"
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var (
	packages = flag.String("packages", "", "folder in which make wasi-tests has installed wasmtime and the programs")
	record   = flag.Bool("record", false, "record wasmtime's answers again")
)

// wasmtime runs a command whose files are in dir, and returns its stdout and its exit code.
func wasmtime(t *testing.T, dir, module, stdin string, argv ...string) (stdout []byte, code int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "python3", append([]string{"testdata/run_wasmtime.py", dir, module}, argv...)...)
	cmd.Env = append(os.Environ(), "PYTHONPATH="+filepath.Join(*packages, "python"))
	cmd.Stdin = strings.NewReader(stdin)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	stdout, err := cmd.Output()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		t.Fatal(err)
	}
	if err != nil {
		t.Logf("wasmtime: %v\n%s", err, &stderr)
	}
	return stdout, cmd.ProcessState.ExitCode()
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func write(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)); err != nil {
		t.Fatal(err)
	}
}
