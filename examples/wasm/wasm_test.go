// Package wasm_test builds the examples with the flags of the Makefile and runs
// them as command modules.
package wasm_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"
	"github.com/tetratelabs/wazero/sys"

	wasmmodule "github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// memoryPages is the default memory limit of a task: 64 MiB.
const memoryPages = 64 << 20 >> 16

func TestLogETL(t *testing.T) {
	checkout.OnlyFull(t)
	m := build(t, "log-etl")
	log, err := os.ReadFile("log-etl/data/access.log")
	if err != nil {
		t.Fatal(err)
	}
	var got bytes.Buffer
	if err := json.Indent(&got, m.run(t, log), "", "  "); err != nil {
		t.Fatal(err)
	}
	want, err := os.ReadFile("log-etl/expected.json")
	if err != nil {
		t.Fatal(err)
	}
	if got.String() != string(want) {
		t.Error("the module's result is not log-etl/expected.json")
	}
}

func TestGradeUpdates(t *testing.T) {
	checkout.OnlyFull(t)
	m := build(t, "grade-updates")
	calls, err := exec.Command("go", "run", "./grade-updates/split", "-data", "grade-updates/data").Output()
	if err != nil {
		t.Fatal(err)
	}
	var results []json.RawMessage
	for line := range bytes.Lines(calls) {
		var call struct{ Input json.RawMessage }
		if err := json.Unmarshal(line, &call); err != nil {
			t.Fatal(err)
		}
		results = append(results, m.run(t, call.Input))
	}
	merge, err := json.Marshal(results)
	if err != nil {
		t.Fatal(err)
	}
	var summary struct {
		Grades string `json:"grades_csv"`
	}
	if err := json.Unmarshal(m.run(t, merge), &summary); err != nil {
		t.Fatal(err)
	}
	want, err := os.ReadFile("grade-updates/expected-grades.csv")
	if err != nil {
		t.Fatal(err)
	}
	if summary.Grades != string(want) {
		t.Error("the module's grades are not grade-updates/expected-grades.csv")
	}
}

type module struct {
	runtime  wazero.Runtime
	compiled wazero.CompiledModule
}

// build builds a module with the flags of the Makefile and compiles it.
func build(t *testing.T, name string) module {
	t.Helper()
	file := filepath.Join(t.TempDir(), name+".wasm")
	cmd := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-o", file, "./"+name)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=wasip1", "GOARCH=wasm")
	if msg, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", name, err, msg)
	}
	return load(t, name, read(t, file))
}

// load compiles a command module after validating it like a node.
func load(t *testing.T, name string, code []byte) module {
	t.Helper()
	if info, err := wasmmodule.Read(code, wasmmodule.Defaults()); err != nil || info.Kind != wasmmodule.Command {
		t.Fatalf("a node would refuse %s: %v", name, err)
	}
	rt := wazero.NewRuntimeWithConfig(t.Context(), wazero.NewRuntimeConfig().WithMemoryLimitPages(memoryPages))
	t.Cleanup(func() { _ = rt.Close(context.Background()) })
	wasi_snapshot_preview1.MustInstantiate(t.Context(), rt)
	compiled, err := rt.CompileModule(t.Context(), code)
	if err != nil {
		t.Fatalf("compile %s: %v", name, err)
	}
	return module{runtime: rt, compiled: compiled}
}

// run passes stdin to a new instance and returns its output.
func (m module) run(t *testing.T, stdin []byte) []byte {
	t.Helper()
	stdout, stderr, code := m.start(t, stdin)
	if code != 0 {
		t.Fatalf("exit code %d\n%s", code, stderr)
	}
	if stderr == "" {
		t.Error("the task logs nothing")
	}
	return stdout
}

// fails verifies that a task ends with exit code 1 and a line in its log.
func (m module) fails(t *testing.T, stdin, want string) {
	t.Helper()
	if stdout, stderr, code := m.start(t, []byte(stdin)); code != 1 || len(stdout) > 0 || !strings.Contains(stderr, want) {
		t.Errorf("%q: exit code %d, stdout %q, stderr %q, want %q", stdin, code, stdout, stderr, want)
	}
}

// start runs a new instance to its end.
func (m module) start(t *testing.T, stdin []byte) (out []byte, logged string, code uint32) {
	t.Helper()
	var stdout, stderr strings.Builder
	config := wazero.NewModuleConfig().WithName("").WithStdin(bytes.NewReader(stdin)).WithStdout(&stdout).WithStderr(&stderr).
		WithSysWalltime().WithSysNanotime()
	// Instantiating the module runs _start to its end.
	mod, err := m.runtime.InstantiateModule(t.Context(), m.compiled, config)
	var exit *sys.ExitError
	switch {
	case err == nil:
		if err := mod.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
	case errors.As(err, &exit):
		code = exit.ExitCode()
	default:
		t.Fatalf("%v\n%s", err, stderr.String())
	}
	return []byte(stdout.String()), stderr.String(), code
}
