package engine

import (
	"bytes"
	"encoding/binary"
	"flag"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/tetratelabs/wazero"

	"github.com/windrow-dev/windrow/runtime/link"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

var mutantCount = flag.Int("mutants", 0, "number of randomly mutated modules and libraries to compare with V8")

func TestMutants_areAcceptedOnlyIfV8AcceptsThem(t *testing.T) {
	m := newMutator(t)
	j := newJudge(t)
	for range sampleSize(*mutantCount, 10_000) {
		j.add(m.mutant())
	}
	j.finish()
}

// TestLongForms_areAcceptedOnlyIfV8AcceptsThem pads each byte of each instruction and section as if it ended a number.
func TestLongForms_areAcceptedOnlyIfV8AcceptsThem(t *testing.T) {
	paddings := []int{1, 2, 3, 4, 5, 9, 10}
	if testing.Short() {
		paddings = paddings[:1]
	}
	j := newJudge(t)
	addAll := func(s specimen, part, from, to int) {
		for at := from; at < to; at++ {
			for _, n := range paddings {
				j.add(s.with(part, pad(s.parts[part].content, at, n, 0)))
				j.add(s.with(part, pad(s.parts[part].content, at, n, 0x7f)))
			}
		}
	}
	for _, library := range []bool{false, true} {
		for op := range wasm.Opcodes() {
			operands, code := example(op)
			s := smallSpecimen(library, slices.Concat(operands, code))
			start := len(smallLocals) + len(operands)
			addAll(s, s.lastBody(), start, start+len(code))
		}
		s := smallSpecimen(library, nil)
		for i, p := range s.parts {
			addAll(s, i, 0, len(p.content))
		}
	}
	j.finish()
}

// The mutants of an invalid example would prove nothing.
func TestExamples_areValid(t *testing.T) {
	var modules [][]byte
	for op := range wasm.Opcodes() {
		s := smallSpecimen(op.Spec().Extension != 0, slices.Concat(example(op)))
		if isKnownToV8(s.encode()) {
			modules = append(modules, s.encode())
		}
		if _, err := accept(s.encode(), s.library); err != nil {
			t.Errorf("%#x: %v", op, err)
		}
	}
	if i := slices.Index(askV8(t, modules, "validate"), "false"); i >= 0 {
		t.Errorf("V8 refuses %x", modules[i])
	}
}

// isKnownToV8 reports whether Node.js 20 can judge a module. It lacks the standard encoding of exceptions.
func isKnownToV8(b []byte) bool {
	m, _ := wasm.Decode(b, wasm.Options{Extended: true})
	return m.Extensions&wasm.ExceptionRefs == 0
}

// accept does what a node does with an upload before wazero sees it.
func accept(b []byte, library bool) ([]byte, error) {
	if library {
		m, _, err := link.Library(b, []byte("\nwindrow_directory 9 \nwindrow_unresolved 1 i>"))
		return forEngine(m, err)
	}
	if _, err := module.Read(b, module.Limits{}); err != nil {
		return nil, err
	}
	return forEngine(module.Prepare(b))
}

// judge checks that V8 accepts what we accept, and that both engines accept what we make of it.
type judge struct {
	t        *testing.T
	total    int
	accepted [][]byte
	outputs  map[string]bool
}

func newJudge(t *testing.T) *judge { return &judge{t: t, outputs: map[string]bool{}} }

func (j *judge) add(s specimen) {
	j.total++
	b := s.encode()
	if output, err := accept(b, s.library); err == nil {
		if isKnownToV8(b) {
			j.accepted = append(j.accepted, b)
		}
		j.outputs[string(output)] = true
	}
}

func (j *judge) finish() {
	t, ctx := j.t, j.t.Context()
	modules := slices.Clone(j.accepted)
	rt := wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfigCompiler().WithDebugInfoEnabled(false))
	defer func() { _ = rt.Close(ctx) }()
	for output := range j.outputs {
		modules = append(modules, []byte(output))
		compiled, err := rt.CompileModule(ctx, []byte(output))
		if err == nil {
			err = compiled.Close(ctx)
		}
		if err != nil {
			t.Errorf("wazero: %v, in %.1000x", err, output)
		}
	}
	refused := 0
	for i, verdict := range askV8(t, modules, "validate") {
		if verdict != "true" {
			refused++
			t.Errorf("V8 refuses %.1000x", modules[i])
		}
	}
	t.Logf("we accept %d of %d mutants, with %d different outputs; V8 refuses %d of these", len(j.accepted), j.total, len(j.outputs), refused)
	if len(j.accepted) < j.total/25 {
		t.Error("too few mutants are valid to prove anything")
	}
}

// specimen is a module or a library in parts. Lengths are computed when it is encoded, so a mutation gets past them.
type specimen struct {
	library bool
	parts   []part
}

// part is the content of a section, or of one function in the code section.
type part struct {
	section byte
	content []byte
}

const codeSection = 10

func split(library bool, b []byte) specimen {
	cut := func(b []byte) (content, rest []byte) {
		length, n := binary.Uvarint(b)
		return b[n:][:length], b[n:][length:]
	}
	s := specimen{library: library}
	for rest := b[len(wasm.Header):]; len(rest) > 0; {
		p := part{section: rest[0]}
		p.content, rest = cut(rest[1:])
		if p.section != codeSection {
			s.parts = append(s.parts, p)
			continue
		}
		_, n := binary.Uvarint(p.content)
		for bodies := p.content[n:]; len(bodies) > 0; {
			p.content, bodies = cut(bodies)
			s.parts = append(s.parts, p)
		}
	}
	return s
}

func (s specimen) encode() []byte {
	prefixed := func(n int, b []byte) []byte { return append(binary.AppendUvarint(nil, uint64(n)), b...) }
	out := []byte(wasm.Header)
	for rest := s.parts; len(rest) > 0; {
		p, n := rest[0], 1
		if p.section == codeSection {
			var bodies []byte
			for n = 0; n < len(rest) && rest[n].section == codeSection; n++ {
				bodies = append(bodies, prefixed(len(rest[n].content), rest[n].content)...)
			}
			p.content = prefixed(n, bodies)
		}
		out = append(append(out, p.section), prefixed(len(p.content), p.content)...)
		rest = rest[n:]
	}
	return out
}

func (s specimen) with(part int, content []byte) specimen {
	s.parts = slices.Clone(s.parts)
	s.parts[part].content = content
	return s
}

func (s specimen) lastBody() (last int) {
	for i, p := range s.parts {
		if p.section == codeSection {
			last = i
		}
	}
	return last
}

// pad makes the number that ends at an offset n bytes longer. bits is 0x7f for a negative number, and otherwise 0.
func pad(b []byte, at, n int, bits byte) []byte {
	return slices.Concat(b[:at], []byte{b[at] | 0x80}, bytes.Repeat([]byte{bits | 0x80}, n-1), []byte{bits}, b[at+1:])
}

var smallLocals = []byte{3, 1, wasm.I32, 1, wasm.F64, 1, wasm.FuncRef}

// smallSpecimen returns a module or a library with each kind of section. Its last function has the given code.
func smallSpecimen(library bool, code []byte) specimen {
	m := &wasm.Module{
		Types:     []wasm.FuncType{{}, {Params: wasm.Types(wasm.I32)}, {Params: wasm.Types(wasm.I32), Results: wasm.Types(wasm.I32, wasm.I64)}},
		Functions: []wasm.Function{{Type: 1}, {Body: []byte{0, wasm.OpEnd}}},
		Tables:    []wasm.Table{{Type: wasm.FuncRef, Size: wasm.Size{Min: 4, Max: 8, Bounded: true}}},
		Memories:  []wasm.Size{{Min: 1}},
		Globals:   []wasm.Global{{Type: wasm.I32, Mutable: true}},
		Start:     new(uint32(1)),
		Elements:  []wasm.Element{{Type: wasm.FuncRef, Offset: wasm.Const(0), Functions: []uint32{1}}},
		DataCount: true,
		Names:     []byte("\x00\x02\x01m\x01\x04\x01\x01\x01f"),
	}
	m.AddImport("wasi_snapshot_preview1", "proc_exit", wasm.KindFunction, 0)
	m.AddExport("_start", wasm.KindFunction, 1)
	m.AddExport("memory", wasm.KindMemory, 0)
	if library {
		m.AddImport("env", "t", wasm.KindTable, 0)
		m.AddImport("env", "m", wasm.KindMemory, 0)
		m.AddImport("env", "__stack_pointer", wasm.KindGlobal, 0)
		m.AddImport("env", "__memory_base", wasm.KindGlobal, m.AddGlobal(wasm.Global{Type: wasm.I32}))
		m.AddImport("env", "__c_longjmp", wasm.KindTag, 0)
		m.Tags = []uint32{1, 1}
		m.Data = []wasm.Data{{Offset: []byte{wasm.OpGlobalGet, 1, wasm.OpI32Const, 2, wasm.OpI32Add}, Bytes: []byte("x")}}
	} else {
		m.Globals[0].Value = wasm.Const(1)
		m.AddGlobal(wasm.Global{Type: wasm.V128, Value: append([]byte{0xfd, 0x0c}, make([]byte, 16)...)})
		m.AddGlobal(wasm.Global{Type: wasm.FuncRef, Value: []byte{wasm.OpRefFunc, 1}})
		m.Tables = append(m.Tables, wasm.Table{Type: wasm.ExternRef, Size: wasm.Size{Min: 1}})
		m.Elements = append(m.Elements,
			wasm.Element{Type: wasm.ExternRef, Table: 1, Offset: wasm.Const(0), Functions: []uint32{wasm.Null}},
			wasm.Element{Type: wasm.FuncRef, Functions: []uint32{1, wasm.Null}},
			wasm.Element{Type: wasm.FuncRef, Declarative: true, Functions: []uint32{0}})
		m.Data = []wasm.Data{{Bytes: []byte("x")}, {Offset: wasm.Const(1), Bytes: []byte("y")}}
	}
	m.AddGlobal(wasm.Global{Type: wasm.I64, Value: []byte{wasm.OpI64Const, 1}})
	s := split(library, wasm.AppendCustom(m.Encode(), "dylink.0", []byte{1, 4, 16, 2, 0, 0}))
	return s.with(s.lastBody(), slices.Concat(smallLocals, code, []byte{wasm.OpEnd}))
}

// blockExamples has the instructions that need others around them.
var blockExamples = map[wasm.Opcode][]byte{
	wasm.OpBlock:    {wasm.OpBlock, wasm.I32, wasm.OpI32Const, 0, wasm.OpEnd, wasm.OpDrop},
	wasm.OpLoop:     {wasm.OpI32Const, 0, wasm.OpLoop, 2, wasm.OpI64Const, 0, wasm.OpEnd, wasm.OpDrop, wasm.OpDrop},
	wasm.OpIf:       {wasm.OpI32Const, 0, wasm.OpIf, wasm.Void, wasm.OpEnd},
	wasm.OpElse:     {wasm.OpI32Const, 0, wasm.OpI32Const, 0, wasm.OpIf, 1, wasm.OpDrop, wasm.OpElse, wasm.OpDrop, wasm.OpEnd},
	wasm.OpEnd:      {wasm.OpBlock, 0, wasm.OpEnd},
	wasm.OpTry:      {wasm.OpTry, wasm.I32, wasm.OpI32Const, 0, wasm.OpEnd, wasm.OpDrop},
	wasm.OpCatch:    {wasm.OpTry, wasm.Void, wasm.OpCatch, 0, wasm.OpDrop, wasm.OpEnd},
	wasm.OpCatchAll: {wasm.OpTry, 0, wasm.OpCatch, 0, wasm.OpDrop, wasm.OpCatchAll, wasm.OpEnd},
	wasm.OpRethrow:  {wasm.OpTry, wasm.Void, wasm.OpCatchAll, wasm.OpRethrow, 0, wasm.OpEnd},
	wasm.OpTryTable: {wasm.OpTryTable, wasm.Void, 1, 2, 0, wasm.OpEnd},
	wasm.OpThrowRef: {wasm.OpRefNull, wasm.ExnRef, wasm.OpThrowRef},
	wasm.OpDelegate: {wasm.OpTry, wasm.Void, wasm.OpDelegate, 0},
}

// example returns valid code for smallSpecimen that uses an instruction, and leaves the stack as it was.
func example(op wasm.Opcode) (operands, code []byte) {
	if code, ok := blockExamples[op]; ok {
		return nil, code
	}
	const i32, ref = wasm.I32, wasm.FuncRef
	params, results := op.Spec().Type.Params, len(op.Spec().Type.Results)
	switch op {
	case wasm.OpBrIf, wasm.OpBrTable, wasm.OpCall, wasm.OpCallIndirect, wasm.OpThrow, wasm.OpDrop, wasm.OpLocalSet, wasm.OpGlobalSet:
		params = wasm.Types(i32)
	case wasm.OpLocalGet, wasm.OpGlobalGet, wasm.OpRefNull, wasm.OpRefFunc, wasm.OpTableSize:
		results = 1
	case wasm.OpLocalTee, wasm.OpTableGet:
		params, results = wasm.Types(i32), 1
	case wasm.OpSelect:
		params, results = wasm.Types(i32, i32, i32), 1
	case wasm.OpSelectTyped:
		params, results = wasm.Types(ref, ref, i32), 1
	case wasm.OpRefIsNull:
		params, results = wasm.Types(ref), 1
	case wasm.OpTableGrow:
		params, results = wasm.Types(ref, i32), 1
	case wasm.OpTableSet:
		params = wasm.Types(i32, ref)
	case wasm.OpTableFill:
		params = wasm.Types(i32, ref, i32)
	case wasm.OpMemoryInit, wasm.OpTableInit, wasm.OpTableCopy:
		params = wasm.Types(i32, i32, i32)
	}
	var align uint32
	if op.Spec().Extension == wasm.Atomics {
		align = uint32(bits.TrailingZeros8(op.Spec().Width))
	}
	var before, w wasm.Writer
	before.Zeros(params)
	w.Instruction(&wasm.Instruction{Op: op, Align: align, Type: ref, Value: -2, Labels: []uint32{0, 0}, Bytes: make([]byte, op.Spec().Width)})
	w.Put(bytes.Repeat([]byte{wasm.OpDrop}, results)...)
	return before, w
}

// mutator damages valid modules and libraries in small ways.
type mutator struct {
	*rand.Rand
	large        []specimen
	all, unusual []wasm.Opcode // the latter have their own rules in the validator
}

func newMutator(t *testing.T) *mutator {
	m := &mutator{Rand: rand.New(rand.NewPCG(*firstSeed, 1)), all: slices.Collect(wasm.Opcodes())}
	m.unusual = slices.DeleteFunc(slices.Clone(m.all), func(op wasm.Opcode) bool { return op.Spec().Fixed })
	const testdata = "../../runtime/host/testdata/"
	m.large = []specimen{
		split(true, readFile(t, testdata+"libraries/cases.so")),
		split(true, readFile(t, testdata+"libraries/libshared.so")),
		split(false, readFile(t, testdata+"react.wasm")),
		split(false, randomModule(0, 1).Encode()),
	}
	return m
}

func (m *mutator) code() []byte {
	return slices.Concat(example(pick(m.Rand, pick(m.Rand, m.all, m.unusual)...)))
}

func (m *mutator) mutant() specimen {
	s := pick(m.Rand, m.large...)
	if m.IntN(20) > 0 {
		s = smallSpecimen(m.IntN(2) == 0, slices.Concat(m.code(), m.code()))
	}
	for range pick(m.Rand, 1, 1, 1, 2, 3) {
		i := pick(m.Rand, s.lastBody(), m.IntN(len(s.parts)))
		s = s.with(i, m.change(s.parts[i].content))
	}
	switch i, k := m.IntN(len(s.parts)), m.IntN(len(s.parts)); m.IntN(60) {
	case 0:
		s.parts = slices.Delete(s.parts, i, i+1)
	case 1:
		s.parts = slices.Insert(s.parts, i, s.parts[k])
	case 2:
		s.parts[i], s.parts[k] = s.parts[k], s.parts[i]
	}
	return s
}

func (m *mutator) change(b []byte) []byte {
	if len(b) == 0 {
		return b
	}
	at := m.IntN(len(b))
	// Small indexes, types and opcodes are valid more often than other bytes.
	other := byte(pick(m.Rand, m.IntN(4), 0x60+m.IntN(32), m.IntN(0x28), m.IntN(256), int(b[at])^1<<m.IntN(8)))
	switch m.IntN(8) {
	case 0, 1:
		return pad(b, at, 1+m.IntN(5), pick[byte](m.Rand, 0, 0, 0, 0x7f, other&0x7f))
	case 2:
		return slices.Concat(b[:at], []byte{other}, b[at:])
	case 3:
		return slices.Concat(b[:at], b[min(at+1+m.IntN(3), len(b)):])
	case 4:
		return slices.Concat(b[:at], m.code(), b[at:])
	}
	return slices.Concat(b[:at], []byte{other}, b[at+1:])
}
