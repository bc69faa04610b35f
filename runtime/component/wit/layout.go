package wit

import (
	"math/bits"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// A function passes up to this many core values directly. More are passed in memory.
const (
	MaxFlatParams  = 16
	MaxFlatResults = 1
)

// Layout describes the two forms of a value: bytes in memory, and flat, as core values.
//
// For example, result<u8, f64> has 16 bytes: the case at 0, and either payload at 8. Its flat form is (i32, i64).
type Layout struct {
	Size, Align uint32
	Width       uint32 // bytes of the leading number: a scalar itself, or the index of a case
	Flat        string // types of the core values, cut off after MaxFlatParams+1
}

func (t *Type) layOut() {
	switch t.Kind {
	case Bool, S8, U8:
		t.Layout = scalar(1, wasm.I32)
	case S16, U16:
		t.Layout = scalar(2, wasm.I32)
	case S32, U32, Char, Own, Borrow, Stream, Future:
		t.Layout = scalar(4, wasm.I32)
	case S64, U64:
		t.Layout = scalar(8, wasm.I64)
	case F32:
		t.Layout = scalar(4, wasm.F32)
	case F64:
		t.Layout = scalar(8, wasm.F64)
	case Flags:
		t.Layout = scalar(widthOf(len(t.Fields)), wasm.I32)
	case String, List:
		t.Layout = Layout{Size: 8, Align: 4, Flat: wasm.Types(wasm.I32, wasm.I32)}
	case Record, Tuple:
		t.Layout = layOutFields(t.Fields)
	case Variant, Enum, Option, Result:
		t.Layout = layOutCases(t.Fields)
	}
}

// layOutTree lays out an optional type after its parts.
func (t *Type) layOutTree() {
	if t == nil {
		return
	}
	for _, f := range t.Fields {
		f.Type.layOutTree()
	}
	t.layOut()
}

func scalar(size uint32, core byte) Layout {
	return Layout{Size: size, Align: size, Width: size, Flat: wasm.Types(core)}
}

// widthOf returns the bytes of the smallest integer with a number of bits.
func widthOf(n int) uint32 {
	switch {
	case n <= 8:
		return 1
	case n <= 16:
		return 2
	}
	return 4
}

func roundUp(n, align uint32) uint32 { return (n + align - 1) &^ (align - 1) }

func cutOff(flat string) string { return flat[:min(len(flat), MaxFlatParams+1)] }

func layOutFields(fields []Field) Layout {
	l := Layout{Align: 1}
	for i := range fields {
		f := &fields[i]
		f.Offset, f.Slot = roundUp(l.Size, f.Type.Align), len(l.Flat)
		l.Size = f.Offset + f.Type.Size
		l.Align = max(l.Align, f.Type.Align)
		l.Flat = cutOff(l.Flat + f.Type.Flat)
	}
	l.Size = roundUp(l.Size, l.Align)
	return l
}

func layOutCases(cases []Field) Layout {
	l := scalar(widthOf(bits.Len(uint(len(cases)-1))), wasm.I32)
	var payload Layout
	for _, c := range cases {
		if c.Type != nil {
			l.Align = max(l.Align, c.Type.Align)
			payload.Size = max(payload.Size, c.Type.Size)
			payload.Flat = join(payload.Flat, c.Type.Flat)
		}
	}
	offset := roundUp(l.Width, l.Align)
	for i := range cases {
		cases[i].Offset, cases[i].Slot = offset, 1
	}
	l.Size = roundUp(offset+payload.Size, l.Align)
	l.Flat = cutOff(l.Flat + payload.Flat)
	return l
}

// join returns core types that can hold the bits of either list.
func join(a, b string) string {
	narrow := func(t byte) bool { return t == wasm.I32 || t == wasm.F32 }
	joined := []byte(a)
	for i, t := range []byte(b) {
		switch {
		case i == len(joined):
			joined = append(joined, t)
		case joined[i] == t:
		case narrow(joined[i]) && narrow(t):
			joined[i] = wasm.I32
		default:
			joined[i] = wasm.I64
		}
	}
	return string(joined)
}

// ParamsInMemory reports whether one pointer replaces the parameters.
func (f Func) ParamsInMemory() bool { return len(f.Params.Flat) > MaxFlatParams }

// ResultInMemory reports whether a pointer replaces the result.
func (f Func) ResultInMemory() bool { return f.Result != nil && len(f.Result.Flat) > MaxFlatResults }

// Exported returns the type of the core function with which a guest implements f.
func (f Func) Exported() wasm.FuncType {
	t := wasm.FuncType{Params: f.Params.Flat}
	if f.ParamsInMemory() {
		t.Params = wasm.Types(wasm.I32)
	}
	switch {
	case f.ResultInMemory():
		t.Results = wasm.Types(wasm.I32)
	case f.Result != nil:
		t.Results = f.Result.Flat
	}
	return t
}

// Imported returns the type of the core function with which a guest calls f. The guest provides the room for the result.
func (f Func) Imported() wasm.FuncType {
	t := f.Exported()
	if f.ResultInMemory() {
		return wasm.FuncType{Params: t.Params + t.Results}
	}
	return t
}
