package sandbox

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/tetratelabs/wazero"

	"github.com/windrow-dev/windrow/runtime/module"
)

// FuzzPrepare verifies that a prepared module does the same as the original.
func FuzzPrepare(f *testing.F) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		choices := make([]byte, 300)
		for i := range choices {
			choices[i] = byte(random.Uint32())
		}
		f.Add(choices, uint32(random.IntN(5)))
	}
	f.Fuzz(func(t *testing.T, choices []byte, argument uint32) {
		wasm := newProgram(choices[:min(len(choices), 2000)])
		want := runProgram(t, wasm, argument)
		if got := runProgram(t, runnable(t, wasm).Bytes(), argument); got != want {
			t.Errorf("it ended with %s, and %s when prepared", want, got)
		}
	})
}

// runProgram returns the result or the error of a program, and a checksum of its
// memory.
func runProgram(t *testing.T, wasm []byte, argument uint32) string {
	ctx := context.Background()
	rt := wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfigCompiler())
	defer func() { _ = rt.Close(ctx) }()
	mod, err := rt.Instantiate(ctx, wasm)
	if err != nil {
		t.Fatal(err)
	}
	result, err := mod.ExportedFunction("run").Call(ctx, uint64(argument))
	reason, _, _ := bytes.Cut(fmt.Append(nil, err), []byte("\n"))
	memory, _ := mod.Memory().Read(0, mod.Memory().Size())
	return fmt.Sprintf("%v %s, memory %s", result, reason, module.Digest(memory))
}
