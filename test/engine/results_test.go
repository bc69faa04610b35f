package engine

import (
	"flag"
	"fmt"
	"math"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/runtime/wasm"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

var functionCount = flag.Int("functions", 0, "number of random functions to compare with V8")

const functionsPerModule = 20

var programInputs = [][2]uint64{
	{0, 0}, {3, 5}, {math.MaxUint64, 1 << 63}, {0x7fffffff80000000, 0xff},
	{0x9e3779b97f4a7c15, 0xc2b2ae3d27d4eb4f}, {0x400921fb54442d18, 0xbf8000003fc00000},
}

func TestResults_equalThoseOfV8(t *testing.T) {
	configs := configs(t)
	modules := make([][]byte, max(sampleSize(*functionCount, 500)/functionsPerModule, 1))
	for i := range modules {
		modules[i] = randomModule(*firstSeed+uint64(i), functionsPerModule).Encode()
	}
	args := []string{"run"}
	for _, input := range programInputs {
		args = append(args, fmt.Sprint(input[0]), fmt.Sprint(input[1]))
	}
	differing, traps := map[[2]int]bool{}, 0
	for i, line := range askV8(t, modules, args...) {
		traps += strings.Count(line, "trap")
		code := prepared(t, modules[i])
		for name, config := range configs {
			got := runInWazero(t, config, code, programInputs)
			for call, want := range strings.Fields(line) {
				function := call / len(programInputs)
				if got[call] != want && !differing[[2]int{i, function}] {
					differing[[2]int{i, function}] = true
					t.Errorf("-seed %d, function %d, with %s: %#x gives %s, but %s in V8",
						*firstSeed+uint64(i), function, name, programInputs[call%len(programInputs)], got[call], want)
				}
			}
		}
	}
	functions := len(modules) * functionsPerModule
	calls := functions * len(programInputs)
	t.Logf("%s: %d of %d functions differ; %d of %d calls trap", runtime.GOARCH, len(differing), functions, traps, calls)
	if traps > calls/4 {
		t.Error("too many calls trap, so their values are not compared")
	}
}

func TestResults_initialMemoryEqualsThatInV8(t *testing.T) {
	config := configs(t)["bounds checks"]
	modules := make([][]byte, sampleSize(0, 500))
	for i := range modules {
		modules[i] = randomData(*firstSeed + uint64(i)).Encode()
	}
	for i, want := range askV8(t, modules, "run", "0", "0") {
		if got := runInWazero(t, config, prepared(t, modules[i]), [][2]uint64{{0, 0}}); got[0] != want {
			t.Errorf("-seed %d: the checksum is %s, but %s in V8", *firstSeed+uint64(i), got[0], want)
		}
	}
}

func TestRandomModule_usesEveryInstruction(t *testing.T) {
	missing := slices.Collect(wasm.Opcodes())
	used := map[wasm.Opcode]bool{}
	for _, f := range randomModule(0, 500).Functions {
		_, code := wasm.SplitBody(f.Body)
		for in := range wasm.Instructions(code) {
			used[in.Op] = true
		}
	}
	missing = slices.DeleteFunc(missing, func(op wasm.Opcode) bool { return used[op] || op.Spec().Extension != 0 })
	if len(missing) > 0 {
		t.Errorf("it lacks %#x", missing)
	}
}

// TestFaults_areFixed runs a small program for each wrong result of wazero 1.12 that a patch fixes. Each fails
// without its patch on the processor in its comment. After you change one, run wat2wasm and check that it still does.
func TestFaults_areFixed(t *testing.T) {
	for name, want := range map[string]any{
		"copysign":     3,                  // patch 9, amd64: a reload evicts a temporary
		"select":       5,                  // the same
		"replace_lane": 2,                  // the same
		"convert_u64":  0x43ef000000000016, // the same
		"after_loop":   3,                  // patch 9, amd64: dead values evict a temporary
		"ctz":          90,                 // patch 10, amd64 without BMI1
		"remainder":    1466,               // patch 11, arm64
		"active_data":  "trap",             // patch 12, all
		"popcnt":       32,                 // patch 13, arm64
		"bitmask":      1650,               // patch 14, arm64
	} {
		code := readFile(t, "testdata/faults/"+name+".wasm")
		for mode, config := range configs(t) {
			if got := runInWazero(t, config, code, [][2]uint64{{3, 5}}); got[0] != fmt.Sprint(want) {
				t.Errorf("%s with %s: got %s, want %v", name, mode, got[0], want)
			}
		}
	}
}

// TestOldProcessor_hasNoFaultsEither hides an extension from wazero, which then compiles as for a processor from before 2013.
func TestOldProcessor_hasNoFaultsEither(t *testing.T) {
	configs(t)
	if runtime.GOARCH != "amd64" {
		t.Skip("this system is not amd64")
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), self, "-test.run=^TestFaults")
	cmd.Env = append(os.Environ(), "GODEBUG=cpu.bmi1=off")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// TestArm64_passesASample runs these tests in an emulator.
func TestArm64_passesASample(t *testing.T) {
	checkout.OnlyFull(t) // it compiles for another architecture
	configs(t)
	if runtime.GOOS != "linux" || runtime.GOARCH == "arm64" {
		t.Skip("this system does not emulate arm64")
	}
	if _, err := exec.LookPath("qemu-aarch64"); err != nil {
		t.Skip("needs qemu: apt-get install qemu-user")
	}
	cmd := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-count=1", "-short", "-exec=qemu-aarch64", "-run=^TestResults|^TestFaults")
	cmd.Env = append(os.Environ(), "GOARCH=arm64", "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func readFile(t *testing.T, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return b
}
