package engine

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// Opcodes that only the tests name.
const (
	opI64Load, opI64Store, opV128Store         = 0x29, 0x37, 0xfd0b
	opI32And, opI32Or, opI64And, opI64Or       = 0x71, 0x72, 0x83, 0x84
	opI64Rotl, opI32Wrap, opI64ExtendU         = 0x89, 0xa7, 0xad
	opF32Eq, opF32Lt, opF32Abs, opF32FromI64   = 0x5b, 0x5d, 0x8b, 0xb4
	opF64Eq, opF64Lt, opF64Abs, opF64FromI64   = 0x61, 0x63, 0x99, 0xb9
	opI64ExtendS, opI64Extend8, opI64Extend32  = 0xac, 0xc2, 0xc4
	opF64Ge                                    = 0x66
	opF32Bits, opF64Bits                       = 0xbc, 0xbd
	opI64x2Splat, opI64x2Extract, opI64x2Place = 0xfd12, 0xfd1d, 0xfd1e
	opF32x4Eq, opF64x2Eq, opV128And            = 0xfd41, 0xfd47, 0xfd4e
)

var valueTypes = []byte{wasm.I32, wasm.I64, wasm.F32, wasm.F64, wasm.V128}

// operations lists the instructions that the generator needs no own rule for, by their results.
var operations = func() map[string][]wasm.Opcode {
	all := map[string][]wasm.Opcode{}
	for op := range wasm.Opcodes() {
		if spec := op.Spec(); spec.Fixed && !op.IsBulk() && spec.Extension == 0 {
			all[spec.Type.Results] = append(all[spec.Type.Results], op)
		}
	}
	return all
}()

// usedMemory is the number of bytes that programs read and write.
const usedMemory = 256

// generator writes programs that keep more integers, floats and vectors alive than a processor has registers. They
// always end, rarely trap, and have one right result: a checksum of their locals and their memory.
type generator struct {
	*rand.Rand
	wasm.Writer
	m *wasm.Module

	// first is the first index in use in most index spaces. In some modules it needs two bytes.
	first          uint32
	helpers        []uint32 // functions to call; the first table has them in this order
	fill, checksum uint32   // functions for the memory

	// Of the current function:
	locals   []wasm.Locals
	named    map[byte][]uint32 // by type, the locals that statements read
	written  map[byte][]uint32 // those that they also write; the others live across all loops
	scratch  map[byte]uint32
	labels   []bool // for each open block, whether any statement may branch to its end
	callOdds int    // calls empty the registers, so some functions have few
}

// randomModule returns a command that also exports functions of the type (i64, i64) -> i64 as "0", "1", and so on.
func randomModule(seed uint64, functions int) *wasm.Module {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), m: &wasm.Module{}}
	if seed%4 == 3 {
		g.first = 130
	}
	g.declare()
	for i := range functions {
		g.m.AddExport(strconv.Itoa(i), wasm.KindFunction, g.function())
	}
	return g.m
}

// randomData returns a module with some data segments, whose export "0" returns a checksum of its initial memory.
func randomData(seed uint64) *wasm.Module {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), m: &wasm.Module{Memories: []wasm.Size{{Min: 1}}}}
	for range g.IntN(12) {
		content := binary.LittleEndian.AppendUint64(nil, g.Uint64())[:g.IntN(9)]
		g.m.Data = append(g.m.Data, wasm.Data{Offset: wasm.Const(g.Uint32N(usedMemory - 8)), Bytes: content})
	}
	g.mixMemory()
	g.m.AddExport("0", wasm.KindFunction, g.finish(wasm.Types(wasm.I64, wasm.I64), wasm.Types(wasm.I64)))
	return g.m
}

func pick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func (g *generator) types(n int) string {
	list := make([]byte, n)
	for i := range list {
		list[i] = pick(g.Rand, valueTypes...)
	}
	return string(list)
}

func (g *generator) declare() {
	m := g.m
	for range g.first {
		m.Types = append(m.Types, wasm.FuncType{})
		m.AddFunction(wasm.FuncType{}, []byte{0, wasm.OpEnd})
		m.AddGlobal(wasm.Global{Type: wasm.I32, Value: wasm.Const(0)})
		m.Tables = append(m.Tables, wasm.Table{Type: wasm.ExternRef})
		m.Elements = append(m.Elements, wasm.Element{Type: wasm.FuncRef})
		m.Data = append(m.Data, wasm.Data{})
	}
	for _, t := range valueTypes {
		g.constant(t)
		m.AddGlobal(wasm.Global{Type: t, Mutable: true, Value: g.Writer})
		g.Writer = nil
	}
	for _, params := range []int{1, 1, 2, 2, 3, 5, 12, 40} {
		g.helpers = append(g.helpers, g.helper(g.types(params)))
	}
	g.addMemoryFunctions()
	// Programs change the second table, and drop the second segments.
	table := wasm.Table{Type: wasm.FuncRef, Size: wasm.Size{Min: 8, Max: 8, Bounded: true}}
	m.Tables = append(m.Tables, table, table)
	passive := wasm.Element{Type: wasm.FuncRef, Functions: slices.Repeat([]uint32{g.fill, wasm.Null}, 4)}
	m.Elements = append(m.Elements, passive, passive, wasm.Element{Type: wasm.FuncRef, Table: g.first, Offset: wasm.Const(0), Functions: g.helpers})
	m.Data = append(m.Data, wasm.Data{Bytes: []byte("windrow")}, wasm.Data{})
	m.DataCount = true
	m.Memories = []wasm.Size{{Min: 1, Max: 1, Bounded: true}}
	m.AddExport("memory", wasm.KindMemory, 0)
	m.AddExport("_start", wasm.KindFunction, g.finish("", ""))
}

// finish adds the code that was written as a function.
func (g *generator) finish(params, results string) uint32 {
	var body wasm.Writer
	body.Locals(g.locals)
	body.Put(g.Writer...)
	body.Put(wasm.OpEnd)
	g.Writer, g.locals = nil, nil
	return g.m.AddFunction(wasm.FuncType{Params: params, Results: results}, body)
}

// helper adds a function that returns some of its parameters.
func (g *generator) helper(params string) uint32 {
	var results []byte
	for _, i := range g.Perm(len(params))[:1+g.IntN(len(params))] {
		g.Op(wasm.OpLocalGet, uint32(i))
		results = append(results, params[i])
	}
	return g.finish(params, string(results))
}

func (g *generator) addMemoryFunctions() {
	for at := uint32(0); at < usedMemory; at += 8 {
		g.Const(at)
		g.fromArguments(wasm.I64)
		g.Op(opI64Store, 0, 0)
	}
	for _, t := range valueTypes { // so a wrong value does not reach the next function
		g.fromArguments(t)
		g.Op(wasm.OpGlobalSet, g.global(t))
	}
	g.fill = g.finish(wasm.Types(wasm.I64, wasm.I64), "")

	g.mixMemory()
	g.checksum = g.finish(wasm.Types(wasm.I64), wasm.Types(wasm.I64))
}

// mixMemory computes a checksum of the first parameter and the memory.
func (g *generator) mixMemory() {
	g.Op(wasm.OpLocalGet, 0)
	for at := uint32(0); at < usedMemory; at += 8 {
		g.Const(at)
		g.Op(opI64Load, 0, 0)
		g.mix(wasm.I64)
	}
}

func (g *generator) global(t byte) uint32 { return g.first + uint32(wasm.I32-t) }

func (g *generator) newLocal(t byte) uint32 {
	g.locals = append(g.locals, wasm.Locals{Count: 1, Type: t})
	return uint32(len(g.locals)) + 1 // after two parameters
}

func (g *generator) function() uint32 {
	g.named, g.written, g.scratch = map[byte][]uint32{}, map[byte][]uint32{}, map[byte]uint32{}
	g.callOdds = pick(g.Rand, 5, 15, 100)
	for range g.first {
		g.newLocal(wasm.ExternRef)
	}
	g.Put(wasm.OpLocalGet, 0, wasm.OpLocalGet, 1)
	g.Op(wasm.OpCall, g.fill)
	for _, i := range g.Perm(len(valueTypes)) {
		t := valueTypes[i]
		g.scratch[t] = g.newLocal(t)
		for range pick(g.Rand, 2, 7, 18) {
			local := g.newLocal(t)
			g.named[t] = append(g.named[t], local)
			g.fromArguments(t)
			g.Op(wasm.OpLocalSet, local)
		}
		g.written[t] = g.named[t][g.IntN(len(g.named[t])):]
	}
	for range 3 {
		g.statements(2)
	}
	g.number(wasm.I64, 0)
	liveOdds := pick(g.Rand, 1, 1, 10)
	for _, t := range valueTypes {
		for _, local := range g.named[t] {
			if g.oneIn(liveOdds) {
				g.Op(wasm.OpLocalGet, local)
				g.mix(t)
			}
		}
	}
	g.Op(wasm.OpCall, g.checksum)
	return g.finish(wasm.Types(wasm.I64, wasm.I64), wasm.Types(wasm.I64))
}

// fromArguments computes a value that the compiler cannot know.
func (g *generator) fromArguments(t byte) {
	g.Op(wasm.OpLocalGet, g.Uint32N(2))
	g.number(wasm.I64, g.Uint64N(64))
	g.Op(opI64Rotl)
	switch t {
	case wasm.I32:
		g.Op(opI32Wrap)
	case wasm.F32:
		g.Op(opF32FromI64)
	case wasm.F64:
		g.Op(opF64FromI64)
	case wasm.V128:
		g.Op(opI64x2Splat)
		g.Op(wasm.OpLocalGet, 1)
		g.Op(opI64x2Place, 1)
	}
}

// mix adds a value to the checksum below it.
func (g *generator) mix(t byte) {
	switch t {
	case wasm.I32:
		g.Op(opI64ExtendU)
	case wasm.F32:
		g.Put(opF32Bits, opI64ExtendU)
	case wasm.F64:
		g.Op(opF64Bits)
	case wasm.V128:
		g.Op(wasm.OpLocalTee, g.scratch[t])
		g.Op(opI64x2Extract, 0)
		g.mix(wasm.I64)
		g.Op(wasm.OpLocalGet, g.scratch[t])
		g.Op(opI64x2Extract, 1)
	}
	g.Put(wasm.OpI64Add, wasm.OpI64Const, 7, opI64Rotl)
}

// number writes a constant with the given bits.
func (g *generator) number(t byte, bits uint64) {
	in := wasm.Instruction{Op: wasm.Opcode(wasm.OpI32Const + wasm.I32 - t), Value: int64(bits)}
	if t == wasm.I32 {
		in.Value = int64(int32(bits))
	}
	in.Bytes = binary.LittleEndian.AppendUint64(nil, bits)[:in.Op.Spec().Width]
	g.Instruction(&in)
}

func floatBits(t byte, f float64) uint64 {
	if t == wasm.F32 {
		return uint64(math.Float32bits(float32(f))) * (1<<32 + 1)
	}
	return math.Float64bits(f)
}

func (g *generator) edgeBits(t byte) uint64 {
	if t == wasm.F32 || t == wasm.F64 {
		return floatBits(t, pick(g.Rand, 0, 0.5, 1, 2.5, 1<<31, 1<<32, 1<<63, 1e-40, math.Inf(1), 1000*g.Float64())*pick(g.Rand, 1.0, -1.0))
	}
	return pick(g.Rand, 0, 1, math.MaxUint64, 1<<31, 1<<63, 1<<g.IntN(64), 1<<g.IntN(64)-1, g.Uint64N(70), -g.Uint64N(5000), g.Uint64())
}

func (g *generator) constant(t byte) {
	if t != wasm.V128 {
		g.number(t, g.edgeBits(t))
		return
	}
	g.Op(wasm.OpV128Const)
	for range 2 {
		g.Put(binary.LittleEndian.AppendUint64(nil, g.edgeBits(pick(g.Rand, valueTypes...)))...)
	}
}

func (g *generator) values(types string, depth int) {
	for _, t := range []byte(types) {
		g.value(t, depth)
	}
}

// value writes an expression with at most depth levels of operations.
func (g *generator) value(t byte, depth int) {
	switch n := g.IntN(30); {
	case n < 8 && depth > 0:
		g.compute(t, depth-1)
	case n < 24:
		g.Op(wasm.OpLocalGet, pick(g.Rand, g.named[t]...))
	case n < 27:
		g.constant(t)
	case n < 29: // compilers merge a load into its use
		g.operation(g.load(t), 0)
	default:
		g.Op(wasm.OpGlobalGet, g.global(t))
	}
}

func (g *generator) load(t byte) wasm.Opcode {
	for {
		if op := pick(g.Rand, operations[wasm.Types(t)]...); op.Spec().Immediates == wasm.ImmAccess {
			return op
		}
	}
}

// masked writes an i32 that has only bits of the mask.
func (g *generator) masked(mask uint32) {
	g.value(wasm.I32, 0)
	g.Const(mask)
	g.Op(opI32And)
}

func (g *generator) condition() {
	if g.oneIn(2) {
		g.masked(1 << g.IntN(3))
	} else {
		g.compute(wasm.I32, 1)
	}
}

// simplifiable writes an i32 with conversions and negations that the engine leaves out, or with similar ones that it needs.
func (g *generator) simplifiable(depth int) {
	switch g.IntN(4) {
	case 0:
		g.constant(wasm.I64)
		g.Op(opI32Wrap)
	case 1:
		g.operation(pick[wasm.Opcode](g.Rand, opI64ExtendS, opI64ExtendU, opI64Extend8, opI64Extend32), depth)
		g.Op(opI32Wrap)
	default:
		g.operation(wasm.OpI32Eqz+wasm.Opcode(g.IntN(opF64Ge-wasm.OpI32Eqz+1)), depth) // any comparison
	}
	for range g.IntN(4) {
		if g.oneIn(4) { // the value has another use
			g.Op(wasm.OpLocalTee, pick(g.Rand, g.written[wasm.I32]...))
		}
		g.Put(pick(g.Rand, []byte{wasm.OpI32Eqz}, []byte{opI64ExtendU, opI32Wrap})...)
	}
}

func (g *generator) compute(t byte, depth int) {
	if t == wasm.I32 && g.oneIn(4) {
		g.simplifiable(depth)
		return
	}
	if !g.oneIn(12) {
		g.operation(pick(g.Rand, operations[wasm.Types(t)]...), depth)
		return
	}
	g.values(wasm.Types(t, t), depth)
	g.condition()
	g.Instruction(&wasm.Instruction{Op: pick[wasm.Opcode](g.Rand, wasm.OpSelect, wasm.OpSelectTyped), Type: t})
}

func (g *generator) operation(op wasm.Opcode, depth int) {
	spec := op.Spec()
	params := spec.Type.Params
	if spec.Immediates == wasm.ImmAccess || spec.Immediates == wasm.ImmAccessLane {
		g.masked(31)
		params = params[1:]
	}
	g.values(params, depth)
	if op.CanTrap() && !g.oneIn(50) {
		g.avoidTrap(params[0])
	}
	in := wasm.Instruction{Op: op, Offset: g.Uint32N(usedMemory - 48), Value: int64(g.Int32())}
	in.Lane = byte(g.IntN(16 / int(max(spec.Width, 1))))
	for range spec.Width {
		in.Bytes = append(in.Bytes, byte(g.IntN(32)))
	}
	g.Instruction(&in)
	g.replaceNaN(op)
}

// avoidTrap changes the last operand of a division or a truncation.
func (g *generator) avoidTrap(t byte) {
	if t == wasm.I32 || t == wasm.I64 { // neither 0 nor -1
		g.number(t, pick[uint64](g.Rand, 0xfffe, math.MaxUint64-1))
		g.Op(map[byte]wasm.Opcode{wasm.I32: opI32And, wasm.I64: opI64And}[t])
		g.number(t, 2)
		g.Op(map[byte]wasm.Opcode{wasm.I32: opI32Or, wasm.I64: opI64Or}[t])
		return
	}
	g.Op(map[byte]wasm.Opcode{wasm.F32: opF32Abs, wasm.F64: opF64Abs}[t])
	g.Op(wasm.OpLocalTee, g.scratch[t])
	g.number(t, floatBits(t, 9))
	g.Op(wasm.OpLocalGet, g.scratch[t])
	g.number(t, floatBits(t, 1e9))
	g.Op(map[byte]wasm.Opcode{wasm.F32: opF32Lt, wasm.F64: opF64Lt}[t])
	g.Op(wasm.OpSelect)
}

// replaceNaN follows float arithmetic, for which the specification leaves the bits of a NaN open.
func (g *generator) replaceNaN(op wasm.Opcode) {
	var equal wasm.Opcode
	switch {
	case op >= 0x8d && op <= 0x97, op == 0xb6:
		equal = opF32Eq
	case op >= 0x9b && op <= 0xa5, op == 0xbb:
		equal = opF64Eq
	case op >= 0xfde3 && op <= 0xfde9, op >= 0xfd67 && op <= 0xfd6a, op == 0xfd5e:
		equal = opF32x4Eq
	case op >= 0xfdef && op <= 0xfdf5, op == 0xfd74, op == 0xfd75, op == 0xfd7a, op == 0xfd94, op == 0xfd5f:
		equal = opF64x2Eq
	default:
		return
	}
	t, choose := op.Spec().Type.Results[0], wasm.Opcode(opV128And)
	g.Op(wasm.OpLocalTee, g.scratch[t])
	if t != wasm.V128 {
		g.number(t, floatBits(t, 7))
		choose = wasm.OpSelect
	}
	g.Op(wasm.OpLocalGet, g.scratch[t])
	g.Op(wasm.OpLocalGet, g.scratch[t])
	g.Op(equal)
	g.Op(choose)
}

// assign moves values from the stack to locals.
func (g *generator) assign(types string) {
	for _, t := range slices.Backward([]byte(types)) {
		g.Op(wasm.OpLocalSet, pick(g.Rand, g.written[t]...))
	}
}

func (g *generator) statements(depth int) {
	for range 1 + g.IntN(6) {
		t := pick(g.Rand, valueTypes...)
		switch n := g.IntN(40); {
		case g.oneIn(g.callOdds):
			g.call()
		case n < 11 && depth > 0:
			g.block(depth - 1)
		case n < 32: // the store keeps the value from being optimized away
			g.Const(16 * g.Uint32N(usedMemory/16))
			g.compute(t, 2)
			g.Op(wasm.OpLocalTee, pick(g.Rand, g.written[t]...))
			if t == wasm.V128 {
				g.Op(opV128Store, 0, 0)
			} else {
				g.Op(wasm.Opcode(wasm.OpI32Store+wasm.I32-t), 0, 0)
			}
		case n < 34:
			g.operation(pick(g.Rand, operations[""]...), 1)
		case n < 35:
			g.value(t, 1)
			g.Op(wasm.OpGlobalSet, g.global(t))
		case n < 37: // copies, which become moves and swaps between blocks
			types := g.types(4)
			g.values(types, 0)
			g.assign(types)
		case n < 38:
			g.bulk()
		default:
			g.branch()
		}
	}
}

func (g *generator) call() {
	slot := g.IntN(len(g.helpers))
	f := g.helpers[slot]
	// Arguments have fixed registers, so it matters if a local is both an argument and the operand of another one.
	all := g.named
	if g.oneIn(2) {
		g.named = map[byte][]uint32{}
		for _, t := range valueTypes {
			g.named[t] = []uint32{pick(g.Rand, all[t]...), pick(g.Rand, all[t]...)}
		}
	}
	g.values(g.m.TypeOf(f).Params, 1)
	g.named = all
	if g.oneIn(3) {
		g.Const(uint32(slot))
		g.Op(wasm.OpCallIndirect, g.m.Functions[f].Type, g.first)
	} else {
		g.Op(wasm.OpCall, f)
	}
	g.assign(g.m.TypeOf(f).Results)
}

// block writes a block, an if or a loop. Some take and return values.
func (g *generator) block(depth int) {
	types := g.types(pick(g.Rand, 0, 0, 1, 3))
	in := wasm.Instruction{Op: pick[wasm.Opcode](g.Rand, wasm.OpBlock, wasm.OpIf, wasm.OpIf, wasm.OpLoop, wasm.OpLoop), Type: wasm.Void}
	if types != "" {
		in.Type, in.Index = 0, g.m.AddType(wasm.FuncType{Params: types, Results: types})
	}
	body := func() {
		g.labels = append(g.labels, types == "" && in.Op != wasm.OpLoop)
		g.statements(depth)
		g.labels = g.labels[:len(g.labels)-1]
		g.assign(types)
		g.values(types, 1)
	}
	g.values(types, 0)
	if in.Op == wasm.OpIf {
		g.condition()
	}
	g.Instruction(&in)
	body()
	switch {
	case in.Op == wasm.OpLoop: // it runs twice
		counter := g.newLocal(wasm.I32)
		g.Op(wasm.OpLocalGet, counter)
		g.Op(wasm.OpI32Eqz)
		g.Op(wasm.OpLocalTee, counter)
		if g.oneIn(4) {
			g.Op(wasm.OpBrIf, 0)
			break
		}
		// Before an unconditional branch, the allocator wants each value in the register that the loop expects.
		in.Op = wasm.OpIf
		g.Instruction(&in)
		g.labels = append(g.labels, false)
		depth = 0
		body()
		g.labels = g.labels[:len(g.labels)-1]
		g.Put(wasm.OpBr, 1, wasm.OpEnd)
	case in.Op == wasm.OpIf && !g.oneIn(3):
		g.Op(wasm.OpElse)
		body()
	case g.oneIn(5): // the compiler must skip unreachable instructions with their immediates
		g.Op(wasm.OpBr, 0)
		body()
		g.Put(wasm.OpUnreachable, wasm.OpDrop, wasm.OpReturn)
	}
	g.Op(wasm.OpEnd)
	g.assign(types)
}

func (g *generator) branch() {
	targets := []uint32{0}
	for i, allowed := range g.labels {
		if allowed {
			targets = append(targets, uint32(len(g.labels)-i))
		}
	}
	g.Put(wasm.OpBlock, wasm.Void)
	g.condition()
	in := wasm.Instruction{Op: pick[wasm.Opcode](g.Rand, wasm.OpBrIf, wasm.OpBrTable), Index: pick(g.Rand, targets...)}
	for range 1 + g.IntN(5) {
		in.Labels = append(in.Labels, pick(g.Rand, targets...))
	}
	g.Instruction(&in)
	g.Op(wasm.OpEnd)
}

// bulk writes an instruction for a range of the memory, a table or a segment, and then looks at the table.
func (g *generator) bulk() {
	table := g.first + 1
	reference := func() {
		g.Instruction(&wasm.Instruction{Op: pick[wasm.Opcode](g.Rand, wasm.OpRefNull, wasm.OpRefFunc), Type: wasm.FuncRef, Index: g.fill})
	}
	ranges := func(mask uint32) {
		for range 3 {
			g.masked(mask)
		}
	}
	in := wasm.Instruction{Op: wasm.OpMemoryInit + wasm.Opcode(g.IntN(10)), Index: table, Table: table}
	switch in.Op {
	case wasm.OpMemoryCopy, wasm.OpMemoryFill:
		ranges(usedMemory/2 - 1)
	case wasm.OpMemoryInit, wasm.OpTableInit:
		ranges(3)
		in.Index = g.first
	case wasm.OpTableCopy:
		ranges(3)
		in.Table -= g.Uint32N(2)
	case wasm.OpTableFill:
		g.masked(3)
		reference()
		g.masked(3)
	case wasm.OpTableGrow:
		reference()
		g.masked(1)
	default:
		g.masked(7)
		reference()
		g.Op(wasm.OpTableSet, table)
	}
	g.Instruction(&in)
	if in.Op != wasm.OpTableGrow && in.Op != wasm.OpTableSize {
		g.masked(7)
		g.Op(wasm.OpTableGet, table)
		g.Op(wasm.OpRefIsNull)
	}
	g.assign(wasm.Types(wasm.I32))
}
