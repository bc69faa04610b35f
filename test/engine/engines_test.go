package engine

import (
	"bytes"
	"encoding/binary"
	"flag"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"

	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

var firstSeed = flag.Uint64("seed", 0, "first seed of the random programs and mutations")

// sampleSize returns the size that a flag asks for, or else that for CI, or a fifth of it under -short.
func sampleSize(asked, inCI int) int {
	switch {
	case asked > 0:
		return asked
	case testing.Short():
		return inCI / 5
	}
	return inCI
}

// askV8 returns the line that testdata/v8.cjs prints for each module.
func askV8(t *testing.T, modules [][]byte, args ...string) []string {
	t.Helper()
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("needs Node.js 20 or newer")
	}
	var input []byte
	for _, m := range modules {
		input = binary.LittleEndian.AppendUint32(input, uint32(len(m)))
		input = append(input, m...)
	}
	cmd := exec.CommandContext(t.Context(), "node", append([]string{"testdata/v8.cjs"}, args...)...)
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), t.Output()
	out, err := cmd.Output()
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if err != nil || len(lines) != len(modules) {
		t.Fatalf("V8 answered for %d of %d modules: %v", len(lines), len(modules), err)
	}
	return lines
}

// patchedConfig is the configuration of wazero with our patches.
type patchedConfig interface{ WithGuardedMemory() wazero.RuntimeConfig }

// configs returns the ways in which sandboxes compile for this architecture, by name.
func configs(t *testing.T) map[string]wazero.RuntimeConfig {
	t.Helper()
	checked := wazero.NewRuntimeConfigCompiler().WithCoreFeatures(api.CoreFeaturesV2).WithDebugInfoEnabled(false)
	patched, ok := checked.(patchedConfig)
	if !ok {
		t.Skip("run make test FULL=1, which builds wazero with our patches")
	}
	all := map[string]wazero.RuntimeConfig{"bounds checks": checked}
	if runtime.GOARCH == "amd64" {
		all["guard pages"] = patched.WithGuardedMemory()
	}
	return all
}

// onePage is a memory that claims to have guard pages. The programs here stay within it. TestGuard in
// runtime/sandbox has those that do not.
type onePage [wasm.PageSize]byte

func (p *onePage) Allocate(_, _ uint64) experimental.LinearMemory { return p }
func (p *onePage) Reallocate(size uint64) []byte                  { return p[:size] }
func (p *onePage) Guarded() bool                                  { return true }
func (p *onePage) Free()                                          {}

// runInWazero does what the command run of testdata/v8.cjs does.
func runInWazero(t *testing.T, config wazero.RuntimeConfig, code []byte, inputs [][2]uint64) (results []string) {
	t.Helper()
	ctx := experimental.WithMemoryAllocator(t.Context(), new(onePage))
	rt := wazero.NewRuntimeWithConfig(ctx, config)
	defer func() { _ = rt.Close(ctx) }()
	instance, err := rt.InstantiateWithConfig(ctx, code, wazero.NewModuleConfig().WithStartFunctions())
	if err != nil {
		t.Fatal(err)
	}
	for name := 0; ; name++ {
		f := instance.ExportedFunction(strconv.Itoa(name))
		if f == nil {
			return results
		}
		for _, args := range inputs {
			result := "trap"
			if values, err := f.Call(ctx, args[0], args[1]); err == nil {
				result = strconv.FormatUint(values[0], 10)
			}
			results = append(results, result)
		}
	}
}

// forEngine takes the result of a rewriter, and returns the bytes that a compile child passes to wazero.
func forEngine(m *wasm.Module, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	whole, _, err := wasm.Normalize(m.Encode())
	return whole.Bytes(), err
}

func prepared(t *testing.T, b []byte) []byte {
	t.Helper()
	code, err := forEngine(module.Prepare(b))
	if err != nil {
		t.Fatal(err)
	}
	return code
}
