package wasi

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/runtime/wasm"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestExceptions_behaveAsUnderWasmtime runs random programs with exceptions and atomics. wasmtime knows only the standard
// encoding, so each program is written in both.
func TestExceptions_behaveAsUnderWasmtime(t *testing.T) {
	t.Parallel()
	const file = "testdata/exceptions.txt"
	c := inprocess.Start(t).Client()
	for seed := uint64(0); seed == 0 || *packages != "" && seed < 10; seed++ {
		want := read(t, file)
		if *packages != "" {
			path := filepath.Join(t.TempDir(), "random.wasm")
			write(t, path, randomPrograms(seed, false))
			stdout, _ := wasmtime(t, t.TempDir(), path, "", "random")
			want = windrow.JSON(stdout)
		}
		if *record && seed == 0 {
			write(t, file, want)
		}
		for _, legacy := range []bool{false, true} {
			if _, _, err := c.Modules.Push(t.Context(), "random", bytes.NewReader(randomPrograms(seed, legacy))); err != nil {
				t.Fatal(err)
			}
			checkCall(t, c, wire.Call{Task: "random.main", Output: "base64"}, string(want))
		}
	}
}

// Indexes of types. Tag 0 has no value, and tags 1 and 2 have one.
const (
	typeNothing = iota
	typeTakesI32
	typeMapsI32
	typeCaught
)

// randomPrograms returns a command that runs 100 programs, and prints a checksum of the path that each has taken.
func randomPrograms(seed uint64, legacy bool) []byte {
	const count, functions, iovec, sums = 100, 4, 64, 128
	i32 := wasm.Types(wasm.I32)
	m := wasm.Module{
		Types: []wasm.FuncType{{}, {Params: i32}, {Params: i32, Results: i32}, {Results: wasm.Types(wasm.I32, wasm.ExnRef)}},
		Tags:  []uint32{typeNothing, typeTakesI32, typeTakesI32}, Memories: []wasm.Size{{Min: 1}},
		Data: []wasm.Data{{Offset: wasm.Const(iovec), Bytes: binary.LittleEndian.AppendUint64(nil, 4*count<<32|sums)}},
	}
	m.AddGlobal(wasm.Global{Type: wasm.I32, Mutable: true, Value: slices.Concat(wasm.Const(6), wasm.Const(7), []byte{wasm.OpI32Mul})})
	m.AddImport("wasi_snapshot_preview1", "fd_write", wasm.KindFunction, m.AddFunction(wasm.FuncType{Params: strings.Repeat(i32, 4), Results: i32}, nil))
	random, start, table := rand.New(rand.NewPCG(seed, 0)), wasm.Writer{0}, []uint32{0}
	for i := range uint32(count) {
		var callees []uint32
		for n := range functions {
			g := generator{Rand: random, Writer: wasm.Writer{0}, legacy: legacy, callees: callees}
			g.function(n == functions-1)
			callees = append(callees, m.AddFunction(m.Types[typeMapsI32], g.Writer))
		}
		table = append(table, callees...)
		start.Const(sums + 4*i)
		start.Const(i)
		for range 8 {
			start.Op(wasm.OpCall, callees[functions-1])
		}
		start.Op(wasm.OpI32Store, 2, 0)
	}
	start = slices.Concat(start, wasm.Const(1), wasm.Const(iovec), wasm.Const(1), wasm.Const(0), []byte{wasm.OpCall, 0, wasm.OpDrop, wasm.OpEnd})
	m.Tables = []wasm.Table{{Type: wasm.FuncRef, Size: wasm.Size{Min: uint32(len(table))}}}
	m.Elements = []wasm.Element{{Type: wasm.FuncRef, Offset: wasm.Const(0), Functions: table}}
	m.AddExport("_start", wasm.KindFunction, m.AddFunction(wasm.FuncType{}, start))
	m.AddExport("memory", wasm.KindMemory, 0)
	return m.Encode()
}

// generator writes one function. Each of its steps changes local 0 and global 0.
type generator struct {
	*rand.Rand
	wasm.Writer
	legacy  bool
	callees []uint32
	depth   uint32   // number of open blocks
	exits   []uint32 // depths of those that a branch can leave
}

func (g *generator) function(catchesAll bool) {
	if catchesAll {
		g.try(1, func() { g.statements(2) }, func() {})
	} else {
		g.statements(2)
	}
	g.Put(wasm.OpLocalGet, 0, wasm.OpEnd)
}

func (g *generator) open(code ...byte) {
	g.Put(code...)
	g.depth++
}

func (g *generator) close(code ...byte) {
	g.Put(code...)
	g.depth--
}

// mix consumes an i32.
func (g *generator) mix() {
	g.Put(wasm.OpLocalGet, 0, wasm.OpI32Add, wasm.OpGlobalGet, 0, wasm.OpI32Const, 31, wasm.OpI32Mul, wasm.OpI32Add, wasm.OpLocalTee, 0, wasm.OpGlobalSet, 0)
}

func (g *generator) sometimes() {
	g.Put(wasm.OpLocalGet, 0, wasm.OpI32Const, 1<<g.IntN(6), wasm.OpI32And)
}

func (g *generator) statements(levels int) {
	g.open(wasm.OpBlock, wasm.Void)
	g.exits = append(g.exits, g.depth)
	for range 1 + g.IntN(3) {
		g.Const(g.Uint32())
		g.mix()
		g.statement(levels)
	}
	g.exits = g.exits[:len(g.exits)-1]
	g.close(wasm.OpEnd)
}

func (g *generator) statement(levels int) {
	inner := func() { g.statements(levels - 1) }
	switch kind := g.IntN(6 + 4*min(levels, 1)); {
	case kind == 0:
		g.atomic()
	case kind == 1:
		g.sometimes()
		g.Op(wasm.OpBrIf, g.depth-g.exits[g.IntN(len(g.exits))])
	case kind < 4 && len(g.callees) > 0:
		g.Put(wasm.OpLocalGet, 0)
		if callee := g.callees[g.IntN(len(g.callees))]; kind == 2 {
			g.Op(wasm.OpCall, callee)
		} else {
			g.Const(callee)
			g.Op(wasm.OpCallIndirect, typeMapsI32, 0)
		}
		g.mix()
	case kind < 6:
		g.sometimes()
		g.Put(wasm.OpIf, wasm.Void, wasm.OpLocalGet, 0, wasm.OpThrow, byte(g.IntN(3)), wasm.OpEnd)
	case kind < 8:
		g.try(byte(kind-5), inner, inner)
	case kind == 8:
		g.cleanUp(inner)
	case g.legacy: // a delegate that skips a handler changes nothing
		g.open(wasm.OpTry, wasm.Void)
		g.open(wasm.OpTry, wasm.Void)
		inner()
		g.close(wasm.OpDelegate, 1)
		g.close(wasm.OpCatchAll, wasm.OpUnreachable, wasm.OpEnd)
	default:
		inner()
	}
}

// Kinds of clauses in a try_table.
const clauseTag, clauseTagRef, clauseAll = 0, 1, 2

// try writes a try with a parameter, a handler for one tag, and an empty one for all others.
func (g *generator) try(tag byte, body, handler func()) {
	if g.legacy {
		g.open(wasm.OpLocalGet, 0, wasm.OpTry, typeTakesI32)
	} else {
		g.open(wasm.OpBlock, wasm.Void)
		g.open(wasm.OpBlock, wasm.I32)
		g.open(wasm.OpLocalGet, 0, wasm.OpTryTable, typeTakesI32, 2, clauseTag, tag, 0, clauseAll, 1)
	}
	g.mix()
	body()
	g.beginHandler(tag)
	g.mix()
	handler()
	if g.legacy {
		g.Put(wasm.OpCatchAll)
	}
	g.close(wasm.OpEnd)
}

func (g *generator) beginHandler(tag byte) {
	if g.legacy {
		g.Put(wasm.OpCatch, tag)
		return
	}
	g.close(wasm.OpEnd)
	g.close(wasm.OpBr, 1, wasm.OpEnd)
}

// cleanUp writes a handler that throws its exception again, after code that can catch others.
func (g *generator) cleanUp(code func()) {
	rethrow := []byte{wasm.OpRethrow, 0, wasm.OpEnd}
	if g.legacy {
		g.open(wasm.OpTry, wasm.Void)
	} else {
		g.open(wasm.OpBlock, wasm.Void)
		g.open(wasm.OpBlock, typeCaught)
		g.open(wasm.OpTryTable, wasm.Void, 1, clauseTagRef, 1, 0)
		rethrow = []byte{wasm.OpThrowRef, wasm.OpEnd}
	}
	code()
	g.beginHandler(1)
	code()
	g.close(rethrow...)
}

// atomic writes any atomic access. The low half of each operand is 0 or 1, so that a comparison often succeeds.
func (g *generator) atomic() {
	op := wasm.Opcode(0xfe10 + g.IntN(63))
	spec := op.Spec()
	g.Const(0)
	for _, t := range []byte(spec.Type.Params[1:]) {
		g.Const(g.Uint32() & 0x8001_0001)
		if t == wasm.I64 {
			g.Put(wasm.OpI64ExtendU)
		}
	}
	g.Op(op, uint32(bits.TrailingZeros8(spec.Width)), 8)
	if spec.Type.Results == wasm.Types(wasm.I64) {
		g.Put(wasm.OpI32Wrap)
	}
	if spec.Type.Results != "" {
		g.mix()
	}
}
