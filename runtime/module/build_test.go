package module

import (
	"bytes"
	"encoding/binary"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// Ids of the sections. The tests write modules by hand, so that they do not depend on the encoder.
const (
	secCustom = iota
	secType
	secImport
	secFunction
	secTable
	secMemory
	secGlobal
	secExport
	secStart
	secElement
	secCode
	secData
	secDataCount
	secTag
)

// u encodes a number as unsigned LEB128.
func u(n uint64) []byte { return binary.AppendUvarint(nil, n) }

func join(parts ...[]byte) []byte { return bytes.Join(parts, nil) }

// list encodes a list with the number of its entries.
func list(entries ...[]byte) []byte { return append(u(uint64(len(entries))), join(entries...)...) }

func text8(s string) []byte { return append(u(uint64(len(s))), s...) }

// sized returns b after its length.
func sized(b []byte) []byte { return append(u(uint64(len(b))), b...) }

func section(id byte, body ...[]byte) []byte {
	return append([]byte{id}, sized(join(body...))...)
}

func custom(name string, body ...[]byte) []byte {
	return section(secCustom, text8(name), join(body...))
}

var head = []byte("\x00asm\x01\x00\x00\x00")

func module(sections ...[]byte) []byte { return append(bytes.Clone(head), join(sections...)...) }

// funcType encodes a type in the short form of hostFunctions, such as "ii>i".
func funcType(short string) []byte {
	s := hostType(short)
	return join([]byte{0x60}, text8(s.Params), text8(s.Results))
}

func imp(module, name string, kind byte, desc ...byte) []byte {
	return join(text8(module), text8(name), []byte{kind}, desc)
}

func exp(name string, kind byte, index uint64) []byte {
	return join(text8(name), []byte{kind}, u(index))
}

// fn encodes a function for the code section. locals is its declaration. code
// does not include the final end.
func fn(locals []byte, code ...byte) []byte {
	return sized(join(locals, code, []byte{0x0b}))
}

var noLocals = []byte{0}

// guest is a module with the parts that tests vary.
type guest struct {
	types    [][]byte
	imports  [][]byte
	funcs    []byte // type of each function
	tables   [][]byte
	memory   []byte
	globals  [][]byte
	exports  [][]byte
	start    []byte
	elements [][]byte
	count    []byte // data count section
	code     [][]byte
	data     [][]byte
	custom   [][]byte // custom sections at the end
}

// command returns the smallest command: an empty _start and a page of memory.
func command() guest {
	return guest{
		types:   [][]byte{funcType(">")},
		funcs:   []byte{0},
		memory:  []byte{0, 1},
		exports: [][]byte{exp("_start", 0, 0), exp("memory", 2, 0)},
		code:    [][]byte{fn(noLocals)},
	}
}

// reactor returns the smallest reactor.
func reactor() guest {
	return guest{
		types:   [][]byte{funcType(">i")},
		funcs:   []byte{0, 0},
		memory:  []byte{0, 1},
		exports: [][]byte{exp("windrow_describe", 0, 0), exp("windrow_run", 0, 1), exp("memory", 2, 0)},
		code:    [][]byte{fn(noLocals, 0x41, 0), fn(noLocals, 0x41, 0)},
	}
}

// withCode returns a command whose _start has the given code.
func withCode(code ...byte) guest {
	g := command()
	g.code = [][]byte{fn(noLocals, code...)}
	return g
}

func (g guest) bytes() []byte {
	var s [][]byte
	add := func(id byte, entries [][]byte) {
		if entries != nil {
			s = append(s, section(id, list(entries...)))
		}
	}
	add(secType, g.types)
	add(secImport, g.imports)
	if g.funcs != nil {
		s = append(s, section(secFunction, sized(g.funcs)))
	}
	add(secTable, g.tables)
	if g.memory != nil {
		s = append(s, section(secMemory, list(g.memory)))
	}
	add(secGlobal, g.globals)
	add(secExport, g.exports)
	if g.start != nil {
		s = append(s, section(secStart, g.start))
	}
	add(secElement, g.elements)
	if g.count != nil {
		s = append(s, section(secDataCount, g.count))
	}
	add(secCode, g.code)
	add(secData, g.data)
	s = append(s, g.custom...)
	return module(s...)
}

// rep repeats code n times.
func rep(n int, code ...byte) []byte { return bytes.Repeat(code, n) }

// locals declares n locals of type i32.
func locals(n int) []byte { return list(append(u(uint64(n)), wasm.I32)) }

// get reads n locals and drops the values. touch increments each.
func get(n int) []byte {
	var b []byte
	for i := range uint64(n) {
		b = append(append(append(b, 0x20), u(i)...), 0x1a)
	}
	return b
}

func touch(n int) []byte {
	var b []byte
	for i := range uint64(n) {
		b = append(append(b, 0x20), u(i)...)
		b = append(append(b, 0x41, 1, 0x6a, 0x21), u(i)...)
	}
	return b
}

// brTable returns a br_table with n targets and a default, all for label 0.
func brTable(n int) []byte { return join([]byte{0x0e}, u(uint64(n)), make([]byte, n+1)) }

// with returns a command whose _start has n locals and the given code.
func with(n int, code ...[]byte) []byte {
	g := command()
	g.code = [][]byte{fn(locals(n), join(code...)...)}
	return g.bytes()
}
