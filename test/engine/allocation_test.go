package engine

import (
	"archive/zip"
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/runtime/builtin"
	"github.com/windrow-dev/windrow/runtime/durable/unwind"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/language"
	"github.com/windrow-dev/windrow/runtime/link"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

var checkAllocation = flag.Bool("allocation", false, "check the register allocation of our runtimes and wheels")

func needAllocation(t *testing.T) {
	t.Helper()
	if !*checkAllocation {
		t.Skip("run make engine-allocation")
	}
}

// TestAllocation_losesNoValue checks all paths through the code that we ship, also those that no input takes.
func TestAllocation_losesNoValue(t *testing.T) {
	needAllocation(t)
	checker, modules := buildChecker(t), shippedCode(t)
	for seed := range uint64(20) {
		modules[fmt.Sprint("random module ", *firstSeed+seed)] = prepared(t, randomModule(*firstSeed+seed, functionsPerModule).Encode())
	}
	functions := 0
	for _, code := range modules {
		m, _ := wasm.Decode(code, wasm.Options{}) // it is normalized
		functions += len(m.Functions) - m.Imported(wasm.KindFunction)
	}
	t.Logf("%d functions in %d modules", functions, len(modules))
	for target, flags := range map[string]string{"guarded": "-guarded", "checked": "", "old": "-old -guarded", "arm64": "-arch arm64"} {
		t.Run(target, func(t *testing.T) {
			t.Parallel()
			for name, code := range modules {
				if report := runChecker(t, checker, flags, code); report != "" {
					t.Errorf("%s:\n%s", name, report)
				}
			}
		})
	}
}

func TestAllocation_checkerFindsKnownFaults(t *testing.T) {
	needAllocation(t)
	checker := buildChecker(t, "0009", "0010", "0011", "0014")
	for name, flags := range map[string]string{"copysign": "", "after_loop": "", "ctz": "-old", "remainder": "-arch arm64", "bitmask": "-arch arm64"} {
		if runChecker(t, checker, flags, readFile(t, "testdata/faults/"+name+".wasm")) == "" {
			t.Errorf("it finds no fault in %s", name)
		}
	}
}

// buildChecker builds the checker in a copy of our wazero, from which it can first remove patches by their numbers.
func buildChecker(t *testing.T, without ...string) (program string) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../bin/engine/wazero")); err != nil {
		t.Fatal(err)
	}
	run := func(input []byte, command ...string) {
		cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
		cmd.Dir, cmd.Stdin = dir, bytes.NewReader(input)
		cmd.Env = append(cmd.Environ(), "GIT_DIR=/nonexistent") // inside a repository, git would skip the patches
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", cmd, err, out)
		}
	}
	for _, number := range without {
		run(readFile(t, glob(t, "../../runtime/engine/"+number+"-*.patch")[0]), "git", "apply", "--reverse")
	}
	run(readFile(t, "testdata/check-allocation.patch"), "git", "apply")
	run(nil, "go", "build", "-trimpath", "-buildvcs=false", "./cmd/checkallocation")
	return filepath.Join(dir, "checkallocation")
}

func runChecker(t *testing.T, checker, flags string, code []byte) (report string) {
	cmd := exec.CommandContext(t.Context(), checker, strings.Fields(flags)...)
	cmd.Stdin, cmd.Env = bytes.NewReader(code), append(cmd.Environ(), "GOGC=400")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

func glob(t *testing.T, pattern string) []string {
	files, _ := filepath.Glob(pattern)
	if len(files) == 0 {
		t.Fatalf("no file matches %s", pattern)
	}
	return files
}

// shippedCode returns the language runtimes, the shell and the libraries of the wheelhouse, as a node rewrites them.
func shippedCode(t *testing.T) map[string][]byte {
	all := map[string][]byte{}
	add := func(name string, m *wasm.Module, err error) {
		all[name], err = forEngine(m, err)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
	symbols := map[string][]byte{}
	for _, name := range language.Names() {
		m, list, err := rewrittenRuntime(name)
		add(name, m, err)
		symbols[name] = list
	}
	for _, wheel := range glob(t, "../../packaging/wheelhouse/*.whl") {
		for name, so := range librariesIn(t, wheel) {
			m, _, err := link.Library(so, symbols["python"])
			add(filepath.Base(wheel)+"/"+name, m, err)
		}
	}
	shell, unpackErr := builtin.Bash()
	m, err := module.Prepare(shell)
	add("bash", m, errors.Join(unpackErr, err))
	return all
}

func rewrittenRuntime(name string) (m *wasm.Module, symbols []byte, err error) {
	runtime, err := language.Get(name)
	if err != nil {
		return nil, nil, err
	}
	source, err := runtime.Wasm()
	if err != nil {
		return nil, nil, err
	}
	if core, system, isPair := frame.CutPair(source); isPair {
		m, symbols, err = link.Runtime(core, system)
		source = system
	} else {
		m, err = module.Prepare(source)
	}
	if err != nil {
		return nil, nil, err
	}
	return m, symbols, unwind.Rewrite(m, source)
}

func librariesIn(t *testing.T, wheel string) map[string][]byte {
	b := readFile(t, wheel)
	archive, err := zip.NewReader(bytes.NewReader(b), int64(len(b)))
	if err != nil {
		t.Fatal(err)
	}
	found := map[string][]byte{}
	for _, file := range archive.File {
		if !strings.Contains(file.Name+".", ".so.") {
			continue
		}
		found[file.Name], err = fs.ReadFile(archive, file.Name)
		if err != nil {
			t.Fatal(err)
		}
	}
	return found
}
