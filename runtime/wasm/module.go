// Package wasm decodes, validates and encodes the binary format of WebAssembly. It is the only reader of that
// format in front of the engine, and the engine gets only what this package has written (see Binary).
//
// The input is untrusted. Decode takes linear time, and its memory depends on the real length of the input, not
// on the counts that it claims. DESIGN.md explains what is supported, and why.
package wasm

import (
	"math"
	"slices"
	"strings"
)

// Header begins each module: the magic number, and version 1.
const Header = "\x00asm\x01\x00\x00\x00"

// PageSize is the unit of a memory's size, in bytes.
const PageSize = 1 << 16

// Module is a decoded module. Its slices alias the input of Decode.
//
// The lists of functions, tables, memories, globals and tags are index spaces, so imports come first in each.
// Fields named Pos are offsets in the input, for error messages.
type Module struct {
	Types     []FuncType
	Imports   []Import
	Functions []Function
	Tables    []Table
	Memories  []Size
	Tags      []uint32 // type of each; only with Options.Extended
	Globals   []Global
	Exports   []Export
	Start     *uint32
	Elements  []Element
	Data      []Data
	DataCount bool   // the module has a data count section, so its code may refer to Data
	Names     []byte // content of the name section
	CodeBytes int    // length of the code section in the input

	Extensions Extension // all that the module uses
}

// Types of values, and the type of a block without any.
const (
	I32       = 0x7f
	I64       = 0x7e
	F32       = 0x7d
	F64       = 0x7c
	V128      = 0x7b
	FuncRef   = 0x70
	ExternRef = 0x6f
	ExnRef    = 0x69
	Void      = 0x40
)

var typeNames = map[byte]string{I32: "i32", I64: "i64", F32: "f32", F64: "f64", V128: "v128", FuncRef: "funcref", ExternRef: "externref", ExnRef: "exnref"}

// IsNumber reports whether a type is an integer or a float.
func IsNumber(t byte) bool { return t >= F64 && t <= I32 }

// IsReference reports whether a type is a reference.
func IsReference(t byte) bool { return t == FuncRef || t == ExternRef || t == ExnRef }

// FuncType is the type of a function, a block or an instruction. Each byte is the type of a value.
type FuncType struct {
	Params, Results string
}

// Types returns a list of types for a FuncType.
func Types(list ...byte) string { return string(list) }

// String returns a text such as "(i32, i32) -> i64".
func (t FuncType) String() string {
	if len(t.Results) == 1 {
		return formatTypes(t.Params) + " -> " + typeNames[t.Results[0]]
	}
	return formatTypes(t.Params) + " -> " + formatTypes(t.Results)
}

func formatTypes(list string) string {
	const shown = 16
	var names []string
	for i := range min(len(list), shown) {
		names = append(names, typeNames[list[i]])
	}
	if len(list) > shown {
		names = append(names, "…")
	}
	return "(" + strings.Join(names, ", ") + ")"
}

// Kind is the index space of an import or an export.
type Kind byte

// The kinds, with their numbers in the binary format.
const (
	KindFunction Kind = iota
	KindTable
	KindMemory
	KindGlobal
	KindTag
)

// String returns a word such as "function".
func (k Kind) String() string {
	return [...]string{"function", "table", "memory", "global", "tag"}[k]
}

// Import names the entry of an index space that another module provides.
type Import struct {
	Module, Name string
	Kind         Kind
	Index        uint32
	Pos          int
}

// Export names an entry of an index space for other modules and the host.
type Export struct {
	Name  string
	Kind  Kind
	Index uint32
	Pos   int
}

// Function is an imported or a defined function.
type Function struct {
	Type uint32
	Body []byte // locals and code (see SplitBody); nil for an import
	Pos  int
}

// Size contains the bounds of a memory in pages, or of a table in elements.
type Size struct {
	Min, Max uint32
	Bounded  bool // Max is valid
	Pos      int
}

// Table is an imported or a defined table.
type Table struct {
	Type byte
	Size
}

// Global is an imported or a defined global.
type Global struct {
	Type    byte
	Mutable bool
	Value   []byte // constant instructions without their end; nil for an import
}

// Element is an element segment.
type Element struct {
	Type        byte
	Offset      []byte // constant instructions without their end; nil unless the segment is active
	Table       uint32 // of an active segment
	Declarative bool
	Functions   []uint32 // indexes, or Null
	Pos         int
}

// Null stands for the null reference in an Element.
const Null = math.MaxUint32

// Data is a data segment.
type Data struct {
	Offset []byte // constant instructions without their end; nil for a passive segment
	Bytes  []byte
	Pos    int
}

// Imported returns the number of imports of a kind.
func (m *Module) Imported(kind Kind) int {
	n := 0
	for i := range m.Imports {
		if m.Imports[i].Kind == kind {
			n++
		}
	}
	return n
}

// count returns the size of an index space.
func (m *Module) count(kind Kind) int {
	return [...]int{len(m.Functions), len(m.Tables), len(m.Memories), len(m.Globals), len(m.Tags)}[kind]
}

// TypeOf returns the type of a function.
func (m *Module) TypeOf(function uint32) FuncType { return m.Types[m.Functions[function].Type] }

// BlockType returns the type of the block that an instruction opens.
func (m *Module) BlockType(in *Instruction) FuncType {
	switch in.Type {
	case 0:
		return m.Types[in.Index]
	case Void:
		return FuncType{}
	}
	return FuncType{Results: Types(in.Type)}
}

// AddType returns the index of a type, and adds the type if it is new.
func (m *Module) AddType(t FuncType) uint32 {
	if i := slices.Index(m.Types, t); i >= 0 {
		return uint32(i)
	}
	m.Types = append(m.Types, t)
	return uint32(len(m.Types) - 1)
}

// AddFunction adds a function and returns its index.
func (m *Module) AddFunction(t FuncType, body []byte) uint32 {
	m.Functions = append(m.Functions, Function{Type: m.AddType(t), Body: body})
	return uint32(len(m.Functions) - 1)
}

// AddGlobal adds a global and returns its index.
func (m *Module) AddGlobal(g Global) uint32 {
	m.Globals = append(m.Globals, g)
	return uint32(len(m.Globals) - 1)
}

// AddImport marks an entry as imported. All entries before it in its index space must be imports already.
func (m *Module) AddImport(module, name string, kind Kind, index uint32) {
	m.Imports = append(m.Imports, Import{Module: module, Name: name, Kind: kind, Index: index})
}

// AddExport adds an export.
func (m *Module) AddExport(name string, kind Kind, index uint32) {
	m.Exports = append(m.Exports, Export{Name: name, Kind: kind, Index: index})
}
