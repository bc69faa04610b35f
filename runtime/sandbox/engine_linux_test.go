package sandbox

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
)

// FuzzEngine runs random programs in wazero's interpreter, and in its compiler with and without guard pages. Results, traps,
// the global and the memory must be the same.
func FuzzEngine(f *testing.F) {
	seeds := uint64(150)
	if *thorough {
		seeds = 5000
	}
	for seed := range seeds {
		f.Add(seed)
	}
	memories := []*memory{{}}
	if !builtWithCgo && canGuard(nil) {
		memories = append(memories, guardedMemory(f))
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		if !Patched() {
			t.Skip("run make test FULL=1, which builds wazero with our patches")
		}
		g := generator{Rand: rand.New(rand.NewPCG(seed, 0))}
		wasm := g.module()
		for _, m := range memories {
			if err := m.begin(4 * wasmPage); err != nil {
				t.Fatal(err)
			}
			interpreter := wazero.NewRuntimeWithConfig(t.Context(), wazero.NewRuntimeConfigInterpreter().WithMemoryLimitPages(4))
			want, err := interpreter.Instantiate(t.Context(), []byte(wasm))
			if err != nil {
				t.Fatal(err)
			}
			got := instanceOf(t, wasm, m)
			for i := range 8 {
				compareCall(t, want, got, m.Guarded(), fmt.Sprint(i%functions), uint64(g.number()))
			}
			_ = got.Close(t.Context())
		}
	})
}

// compareCall compares a call in two instances.
func compareCall(t *testing.T, want, got api.Module, guarded bool, name string, arg uint64) {
	t.Helper()
	wantResult, wantErr := want.ExportedFunction(name).Call(t.Context(), arg)
	result, err := got.ExportedFunction(name).Call(t.Context(), arg)
	firstLine := func(err error) string { line, _, _ := strings.Cut(fmt.Sprint(err), "\n"); return line }
	if !slices.Equal(result, wantResult) || firstLine(err) != firstLine(wantErr) {
		t.Fatalf("function %s, guarded %t: got %v, %v; want %v, %v", name, guarded, result, err, wantResult, wantErr)
	}
	all := func(mod api.Module) []byte { b, _ := mod.Memory().Read(0, mod.Memory().Size()); return b }
	if !bytes.Equal(all(got), all(want)) || got.ExportedGlobal("g").Get() != want.ExportedGlobal("g").Get() {
		t.Fatalf("function %s, guarded %t: the memory or the global differs", name, guarded)
	}
}

// generator writes programs that always end. They have much of what our patches change: branches, addresses and traps.
type generator struct {
	*rand.Rand
	function int // it calls only those with a higher number
	labels   int // blocks around the current statement
}

const (
	functions = 4
	// The parameter and the next 7 locals are i64, and the following 8 are i32. The last one counts the turns of all loops.
	locals = "\x02\x07\x7e\x09\x7f"
	turns  = "\x10"
)

func (g *generator) module() string {
	bodies := make([]string, functions)
	for g.function = range functions {
		body := locals
		for i := range byte(15) {
			body += "\x20\x00\x42" + sleb(g.number()) + "\x7c" + map[bool]string{true: "\xa7"}[i >= 7] + "\x21" + string([]byte{i + 1})
		}
		body += g.statements(3) + "\x20\x00"
		for i := range byte(15) { // the result depends on all locals, so that many are live at once
			body += "\x42\x1f\x7e\x20" + string([]byte{i + 1}) + map[bool]string{true: "\xad"}[i >= 7] + "\x7c"
		}
		bodies[g.function] = body
	}
	return handmade(1, bodies...)
}

func (g *generator) number() int64 {
	edges := []int64{0, 0, 1, -1, wasmPage - 4, math.MaxInt32, math.MinInt32, math.MaxUint32, math.MinInt64, g.Int64N(64), g.Int64N(wasmPage), int64(g.Uint64())}
	return edges[g.IntN(len(edges))]
}

func (g *generator) opcode(first, n int) string { return string([]byte{byte(first + g.IntN(n))}) }

func (g *generator) statements(depth int) (code string) {
	for range 1 + g.IntN(5) {
		code += g.statement(depth)
	}
	return code
}

func (g *generator) block(depth int) string {
	g.labels++
	defer func() { g.labels-- }()
	return g.statements(depth - 1)
}

func (g *generator) statement(depth int) string {
	switch n := g.IntN(16); {
	case n < 2 && depth > 0:
		return "\x02\x40" + g.block(depth) + "\x0b"
	case n < 4 && depth > 0:
		return g.i32(2) + "\x04\x40" + g.block(depth) + "\x05" + g.block(depth) + "\x0b"
	case n < 5 && depth > 0: // a loop that returns after 20 turns
		return "\x03\x40\x20" + turns + "\x41\x01\x6a\x22" + turns + "\x41\x14\x4b\x04\x40\x20\x01\x0f\x0b" + g.block(depth) + "\x0b"
	case n < 7 && g.labels > 0:
		return g.i32(2) + "\x0d" + g.opcode(0, g.labels)
	case n < 8 && g.labels > 0:
		return g.i32(1) + "\x41\x03\x71\x0e\x02" + g.opcode(0, g.labels) + g.opcode(0, g.labels) + g.opcode(0, g.labels)
	case n < 10:
		all := accesses()
		return all[g.IntN(len(all))].code(g.address(1), g.offset())
	case n < 11:
		return g.address(1) + g.i64(2) + "\x37\x00" + uleb(uint64(g.offset()))
	case n < 12:
		return g.i64(2) + "\x24\x00"
	case n < 14:
		return g.i64(3) + "\x21" + g.opcode(0, 8)
	}
	return g.i32(3) + "\x21" + g.opcode(8, 8)
}

// address is mostly within the first page.
func (g *generator) address(depth int) string {
	switch n := g.IntN(100); {
	case n == 0:
		return g.i32(depth)
	case n < 15:
		return "\x41" + sleb(g.Int64N(256))
	case n < 40:
		return g.i64(depth) + "\x42" + sleb(math.MinInt64>>31|0xff) + "\x83\xa7"
	}
	return g.i32(depth) + "\x41\xff\x01\x71"
}

func (g *generator) offset() uint32 {
	if g.IntN(100) == 0 {
		return uint32(g.number())
	}
	return g.Uint32N(256)
}

func (g *generator) i32(depth int) string {
	if depth == 0 {
		return []string{"\x41" + sleb(int64(int32(g.number()))), "\x20" + g.opcode(8, 8)}[g.IntN(2)]
	}
	switch d := depth - 1; g.IntN(12) {
	case 0, 1:
		return g.i32(d) + g.i32(d) + g.opcode(0x46, 10) // comparisons
	case 2:
		return g.i64(d) + g.i64(d) + g.opcode(0x51, 10)
	case 3:
		and := g.i32(d) + g.i32(d) + "\x71"
		return []string{"\x41\x00" + and, and + "\x41\x00"}[g.IntN(2)] + g.opcode(0x46, 10)
	case 4:
		return g.i32(d) + "\xb7" + g.i32(d) + "\xb7" + g.opcode(0x61, 6) // as f64
	case 5:
		return g.i32(d) + g.i32(d) + g.opcode(0x6a, 3) // arithmetic
	case 6:
		return g.i32(d) + g.i32(d) + g.opcode(0x71, 8) // bits
	case 7:
		return g.i64(d) + "\xa7"
	case 8, 9:
		return g.address(d) + []string{"\x28", g.opcode(0x2c, 4)}[g.IntN(2)] + "\x00" + uleb(uint64(g.offset()))
	case 10:
		return g.i32(d) + g.i32(d) + g.i32(d) + "\x1b" // select
	}
	return g.i32(0) + []string{"", "", "", "\x45", "\xc0", "\x41\x01\x71\x40\x00"}[g.IntN(6)] // the last one grows the memory
}

func (g *generator) i64(depth int) string {
	if depth == 0 {
		return []string{"\x42" + sleb(g.number()), "\x20" + g.opcode(0, 8), "\x20" + g.opcode(0, 8), "\x23\x00"}[g.IntN(4)]
	}
	switch d, later := depth-1, functions-1-g.function; g.IntN(10) {
	case 0, 1:
		return g.i64(d) + g.i64(d) + g.opcode(0x7c, 3)
	case 2:
		return g.i64(d) + g.i64(d) + g.opcode(0x83, 8)
	case 3:
		return g.i64(d) + g.i64(d) + []string{"", "\x42\x01\x84"}[min(g.IntN(20), 1)] + g.opcode(0x7f, 4) // rarely by zero
	case 4:
		return g.i32(d) + g.opcode(0xac, 2)
	case 5, 6:
		return g.address(d) + []string{"\x29", g.opcode(0x30, 6)}[g.IntN(2)] + "\x00" + uleb(uint64(g.offset()))
	case 7:
		if later > 0 {
			callee := g.opcode(g.function+1, later)
			return g.i64(d) + []string{"\x10" + callee, "\x41" + callee + "\x11\x00\x00"}[g.IntN(2)]
		}
	}
	return g.i64(0)
}
