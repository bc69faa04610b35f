package fuse

import (
	"github.com/windrow-dev/windrow/runtime/lower"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// part is one instance of a core module. It translates the module's indexes to those of the fused module.
type part struct {
	*wasm.Module
	to     *linker
	spaces [wasm.KindTag + 1][]*entity

	firstElement, firstData uint32
	referenced              []uint32 // by ref.func, which may have relied on an export that is now gone
}

func (p *part) declare(e *entity) { p.spaces[e.kind] = append(p.spaces[e.kind], e) }

func (p *part) index(kind wasm.Kind, old uint32) uint32 { return p.spaces[kind][old].index }

// emit appends the code and the segments of the instance to the fused module.
func (p *part) emit() {
	out := &p.to.out
	p.firstElement, p.firstData = uint32(len(out.Elements)), uint32(len(out.Data))
	p.emitFunctions()
	for _, e := range p.spaces[wasm.KindGlobal][p.Imported(wasm.KindGlobal):] {
		out.Globals[e.index].Value = p.constant(out.Globals[e.index].Value)
	}
	for _, e := range p.Elements {
		for i, f := range e.Functions {
			if f != wasm.Null {
				e.Functions[i] = p.index(wasm.KindFunction, f)
			}
		}
		if e.Offset != nil {
			e.Table = p.index(wasm.KindTable, e.Table)
			copyIn := wasm.Instruction{Op: wasm.OpTableInit, Index: uint32(len(out.Elements)), Table: e.Table}
			e.Offset = p.place(e.Offset, len(e.Functions), &copyIn, wasm.OpElemDrop)
		}
		out.Elements = append(out.Elements, e)
	}
	for _, d := range p.Data {
		if d.Offset != nil {
			copyIn := wasm.Instruction{Op: wasm.OpMemoryInit, Index: uint32(len(out.Data))}
			d.Offset = p.place(d.Offset, len(d.Bytes), &copyIn, wasm.OpDataDrop)
		}
		out.Data = append(out.Data, d)
	}
	if p.referenced != nil {
		out.Elements = append(out.Elements, wasm.Element{Type: wasm.FuncRef, Declarative: true, Functions: p.referenced})
	}
	if p.Start != nil {
		p.to.start.Op(wasm.OpCall, p.index(wasm.KindFunction, *p.Start))
	}
}

func (p *part) emitFunctions() {
	out, imported := &p.to.out, p.Imported(wasm.KindFunction)
	for i, e := range p.spaces[wasm.KindFunction][imported:] {
		e.index = uint32(len(out.Functions) + i)
	}
	for _, f := range p.Functions[imported:] {
		locals, code := wasm.SplitBody(f.Body)
		w := make(wasm.Writer, 0, len(f.Body))
		w.Locals(locals)
		for in := range wasm.Instructions(code) {
			p.renumber(in)
			w.Instruction(in)
		}
		out.Functions = append(out.Functions, wasm.Function{Type: p.to.typeIndex(p.Types[f.Type]), Body: w})
	}
	for index, name := range p.FunctionNames() {
		if int(index) >= imported {
			p.to.names[p.index(wasm.KindFunction, index)] = name
		}
	}
}

// place returns the new offset of an active segment. An engine applies all of them before the start function. But if an earlier
// instance has a start function, that must run first. The segment then becomes passive, and our start function applies it.
func (p *part) place(offset []byte, length int, copyIn *wasm.Instruction, drop wasm.Opcode) []byte {
	start := &p.to.start
	if len(*start) == 0 {
		return p.constant(offset)
	}
	start.Put(p.constant(offset)...)
	start.Const(0)
	start.Const(uint32(length))
	start.Instruction(copyIn)
	start.Op(drop, copyIn.Index)
	return nil
}

// constant translates a constant expression. It can only read imported globals, whose values are known by now.
func (p *part) constant(code []byte) []byte {
	var w wasm.Writer
	for in := range wasm.Instructions(code) {
		p.renumber(in)
		if in.Op == wasm.OpGlobalGet {
			w.Put(p.to.out.Globals[in.Index].Value...)
		} else {
			w.Instruction(in)
		}
	}
	return lower.Fold(w)
}

func (p *part) renumber(in *wasm.Instruction) {
	switch in.Op {
	case wasm.OpTryTable:
		for i, c := range in.Catches {
			if !c.All {
				in.Catches[i].Tag = p.index(wasm.KindTag, c.Tag)
			}
		}
		fallthrough
	case wasm.OpBlock, wasm.OpLoop, wasm.OpIf, wasm.OpTry:
		if in.Type == 0 {
			in.Index = p.to.typeIndex(p.Types[in.Index])
		}
	case wasm.OpThrow, wasm.OpCatch:
		in.Index = p.index(wasm.KindTag, in.Index)
	case wasm.OpCall:
		in.Index = p.index(wasm.KindFunction, in.Index)
	case wasm.OpRefFunc:
		in.Index = p.index(wasm.KindFunction, in.Index)
		p.referenced = append(p.referenced, in.Index)
	case wasm.OpCallIndirect:
		in.Index, in.Table = p.to.typeIndex(p.Types[in.Index]), p.index(wasm.KindTable, in.Table)
	case wasm.OpGlobalGet, wasm.OpGlobalSet:
		in.Index = p.index(wasm.KindGlobal, in.Index)
	case wasm.OpTableGet, wasm.OpTableSet, wasm.OpTableGrow, wasm.OpTableSize, wasm.OpTableFill:
		in.Index = p.index(wasm.KindTable, in.Index)
	case wasm.OpTableCopy:
		in.Index, in.Table = p.index(wasm.KindTable, in.Index), p.index(wasm.KindTable, in.Table)
	case wasm.OpTableInit:
		in.Index, in.Table = p.firstElement+in.Index, p.index(wasm.KindTable, in.Table)
	case wasm.OpElemDrop:
		in.Index += p.firstElement
	case wasm.OpMemoryInit, wasm.OpDataDrop:
		in.Index += p.firstData
	}
}
