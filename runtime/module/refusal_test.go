package module

import (
	"bytes"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

func TestRead_refusesOtherFiles(t *testing.T) {
	for _, c := range []struct{ begin, says string }{
		{"\x1f\x8b\x08\x00 and more", "gzip"},
		{"\x28\xb5\x2f\xfd and more", "zstd"},
		{"PK\x03\x04 and more", "zip archive"},
		{"\x7fELF and more", "ELF"},
		{"MZ\x90\x00", "Windows"},
		{"\xcf\xfa\xed\xfe1234", "macOS"},
		{"!<arch>\n", "library archive"},
		{"BC\xc0\xde1234", "LLVM bitcode"},
		{"AGFzbQEAAAA=", "base64"},
		{"version https://git-lfs.github.com/spec/v1", "git lfs pull"},
		{"(module)", "wat2wasm"},
		{"\n  ;; a comment\n(module (func))", "wat2wasm"},
		{"(component)", "component"},
		{`{"a": 1}`, "JSON"},
		{"<!DOCTYPE html>", "error page"},
		{"#!/usr/bin/env python3\n", "a script; upload Python or JavaScript code as a .py or .js file with windrow push"},
		{"// Hello\npackage main\n", "GOOS=wasip1"},
		{"#include <stdio.h>\n", "clang"},
		{"fn main() {}", "Rust"},
		{"\xef\xbb\xbfimport x from 'y'", "JavaScript"},
		{"/* licence */ export default 1", "windrow push FILE.js"},
		{"def main():\n", "windrow push FILE.py"},
		{"\"\"\"Prices orders.\"\"\"\n", "windrow push FILE.py"},
		{"async def main():\n", "Python"},
		{"hello", "text; upload Python"},
		{"\x01\x02\x03\x04", "unknown kind of file (it starts with 01 02 03 04)"},
		{strings.Repeat("\x00", 257) + "ustar\x00", "tar archive"},
	} {
		refused(t, []byte(c.begin), CodeNotWasm, c.says)
	}
	refused(t, nil, CodeEmpty, "--data-binary")
	for n := 1; n < 8; n++ {
		refused(t, head[:n], wasm.CodeTruncated, "send it again")
	}
	refused(t, []byte("\x00asm\x0d\x00\x01\x00"), CodeNoEntry, "exports no functions")
	refused(t, []byte("\x00asm\x02\x00\x00\x00"), wasm.CodeInvalid, "version 2")
	refused(t, bytes.Repeat([]byte{0}, 64<<20+1), CodeTooLarge, "67,108,865", "wasm-strip")
}

func TestRead_refusesModulesForOtherHosts(t *testing.T) {
	for _, c := range []struct{ module, name, code, says string }{
		{"go", "runtime.wasmExit", CodeJavaScriptHost, "GOOS=wasip1"},
		{"gojs", "runtime.wasmExit", CodeJavaScriptHost, "GOOS=wasip1"},
		{"wbg", "__wbg_new_1", CodeJavaScriptHost, "wasm-pack"},
		{"__wbindgen_placeholder__", "__wbindgen_describe", CodeJavaScriptHost, "wasm32-wasip1"},
		{"./task_bg.js", "log", CodeJavaScriptHost, "wasm-bindgen"},
		{"env", "emscripten_resize_heap", CodeJavaScriptHost, "-sSTANDALONE_WASM"},
		{"env", "invoke_ii", CodeJavaScriptHost, "emscripten"},
		{"a", "b", CodeJavaScriptHost, "emscripten"},
		{"env", "abort", CodeJavaScriptHost, "--use abort="},
		{"env", "seed", CodeJavaScriptHost, "wasi-shim"},
		{"rb-js-abi-host", "x", CodeJavaScriptHost, "Ruby"},
		{"teavm", "currentTimeMillis", CodeJavaScriptHost, "TeaVM"},
		{"wasi_unstable", "fd_write", CodeUnknownImport, "first draft"},
		{"wasi:cli/environment@0.2.0", "get-arguments", CodeUnknownImport, "preview 2"},
		{"wasi", "thread-spawn", wasm.CodeUnsupported, "threads"},
		{"windrow", "cal", CodeUnknownImport, "did you mean windrow.call?"},
		{"wasi_snapshot_preview1", "fd_writ", CodeUnknownImport, "did you mean wasi_snapshot_preview1.fd_write?"},
		{"windrow", "something_else_entirely", CodeUnknownImport, "windrow has call, read"},
		{"wasi_snapshot_preview2", "fd_write", CodeUnknownImport, `did you mean "wasi_snapshot_preview1"`},
		{"env", "my_function", CodeUnknownImport, "env.my_function"},
	} {
		g := command()
		g.imports = [][]byte{imp(c.module, c.name, 0, 0)}
		refused(t, g.bytes(), c.code, c.says, "import section")
	}
}

func TestRead_refusesOtherImports(t *testing.T) {
	with := func(types [][]byte, imports ...[]byte) []byte {
		g := command()
		g.types = append(g.types, types...)
		g.imports = imports
		return g.bytes()
	}
	for module, functions := range hostFunctions {
		for name, short := range functions {
			g := command()
			g.types = append(g.types, funcType(short))
			g.imports = [][]byte{imp(module, name, 0, 1)}
			g.exports[0] = exp("_start", 0, 1)
			accepted(t, g.bytes())
			refused(t, with([][]byte{funcType("IIIIIIIIII>I")}, imp(module, name, 0, 1)), CodeImportType, module+"."+name, hostType(short).String())
		}
	}
	refused(t, with(nil, imp("env", "memory", 2, 0, 1)), CodeUnknownImport, "imports the memory env.memory", "--import-memory")
	refused(t, with(nil, imp("env", "table", 1, wasm.FuncRef, 0, 1)), CodeUnknownImport, "imports the table")
	refused(t, with(nil, imp("x", "g", 3, wasm.I32, 0)), CodeUnknownImport, "imports the global")
	refused(t, with(nil, imp("env", "memory", 2, 3, 1, 1)), wasm.CodeUnsupported, "threads")
	refused(t, with(nil, imp("env", "__linear_memory", 2, 0, 1)), CodeUnknownImport, "not linked")
	refused(t, with(nil, imp("env", "__memory_base", 3, wasm.I32, 0)), CodeUnknownImport, "-shared")
	refused(t, with(nil, imp("env", "tag", 4, 0, 0)), CodeUnknownImport, "imports the tag")
	refused(t, with(nil, imp("env", "x", 9)), wasm.CodeInvalid, "not a valid kind of import")
	refused(t, with(nil, imp("env", "f", 0, 7)), wasm.CodeInvalid, "type 7 does not exist")
	// A later import can identify the host better than the first unknown one.
	refused(t, with(nil, imp("env", "my_function", 0, 0), imp("gojs", "x", 0, 0)), CodeJavaScriptHost, "GOOS=wasip1")
	refused(t, with(nil, imp("env", "my_function", 0, 0), imp("env", "\xff", 0, 0)), CodeUnknownImport, "my_function")
	many := make([][]byte, 201)
	for i := range many {
		many[i] = imp(wasiModule, "sched_yield", 0, 1)
	}
	refused(t, with([][]byte{funcType(">i")}, many...), wasm.CodeLimit, "201 imports", "import each only once")
}

func TestRead_checksEntryPoints(t *testing.T) {
	exports := func(g guest, e ...[]byte) []byte { g.exports = e; return g.bytes() }
	memory := exp("memory", 2, 0)
	start, describe, run := exp("_start", 0, 0), exp("windrow_describe", 0, 0), exp("windrow_run", 0, 1)
	for _, c := range []struct {
		code string
		says string
		b    []byte
	}{
		{CodeNoEntry, "It exports nothing", exports(command())},
		{CodeNoEntry, "It exports memory, main", exports(command(), memory, exp("main", 0, 0))},
		{CodeNoEntry, "-buildmode=c-shared", exports(command(), memory, exp("_initialize", 0, 0))},
		{CodeNoEntry, "not windrow_run", exports(reactor(), memory, describe)},
		{CodeNoEntry, "not windrow_describe", exports(reactor(), memory, run)},
		{CodeBadEntry, "has the type () -> i32; it must be () -> ()", exports(reactor(), memory, exp("_start", 0, 0))},
		{CodeBadEntry, "windrow_run has the type () -> ()", exports(command(), memory, exp("windrow_run", 0, 0), exp("windrow_describe", 0, 0))},
		{CodeBadEntry, "_initialize has the type () -> i32", exports(reactor(), memory, run, describe, exp("_initialize", 0, 0))},
		{CodeBadEntry, "_start is a memory", exports(command(), memory, exp("_start", 2, 0))},
		{CodeNoMemory, "does not export its memory", exports(command(), start)},
		{CodeNoMemory, `"memory" is a function`, exports(command(), start, exp("memory", 0, 0))},
		{CodeNoMemory, "has no memory", func() []byte { g := command(); g.memory = nil; return exports(g, start) }()},
		{CodeNoMemory, "does not export its memory", exports(reactor(), run, describe)},
		{wasm.CodeInvalid, `two exports have the name "memory"`, exports(command(), start, memory, memory)},
		{wasm.CodeInvalid, "function 7, which does not exist", exports(command(), exp("f", 0, 7))},
		{wasm.CodeInvalid, "table 0, which does not exist", exports(command(), exp("t", 1, 0))},
		{wasm.CodeInvalid, "not a valid kind of export", exports(command(), exp("t", 9, 0))},
		{wasm.CodeInvalid, "is not valid UTF-8", exports(command(), exp("\xff", 0, 0))},
	} {
		refused(t, c.b, c.code, c.says)
	}
	// Tasks in Go that were built as a program would fail at their first call.
	// Those in other languages work.
	for language, fits := range map[string]bool{"Go": false, "C": true} {
		g := reactor()
		g.types, g.funcs, g.code = append(g.types, funcType(">")), append(g.funcs, byte(len(g.types))), append(g.code, fn(noLocals))
		g.custom = [][]byte{custom("producers", list(join(text8("language"), list(join(text8(language), text8("1"))))))}
		started := exp("_start", 0, uint64(len(g.funcs)-1))
		if b := exports(g, memory, run, describe, started); fits {
			accepted(t, b)
		} else {
			refused(t, b, CodeBadEntry, "-buildmode=c-shared", "windrow dev")
		}
		accepted(t, exports(g, memory, run, describe, started, exp("_initialize", 0, uint64(len(g.funcs)-1))))
	}
	info := accepted(t, exports(reactor(), memory, run, describe))
	if info.Kind != Reactor || info.Initialize {
		t.Errorf("%+v", info)
	}
}

func TestRead_refusesInvalidSections(t *testing.T) {
	types := section(secType, list(funcType(">")))
	for _, c := range []struct {
		code string
		says string
		b    []byte
	}{
		{wasm.CodeInvalid, "two type sections", module(types, types)},
		{wasm.CodeInvalid, "wrong order", module(section(secMemory, list([]byte{0, 1})), types)},
		{wasm.CodeInvalid, "section id 14", module(section(14))},
		{wasm.CodeUnsupported, "only one pointer", module(section(secType, list(funcType("ii>"))), section(secTag, list([]byte{0, 0})))},
		{wasm.CodeInvalid, "1 extra bytes", module(section(secType, list(funcType(">")), []byte{0}))},
		{wasm.CodeTruncated, "type section of 9 bytes", module([]byte{secType, 9})},
		{wasm.CodeTruncated, "middle of a section", module([]byte{secType})},
		{wasm.CodeTruncated, "middle of a section", module([]byte{secType, 0x80})},
		{wasm.CodeInvalid, "more than 32 bits", module([]byte{secType, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0})},
		{wasm.CodeInvalid, "2 functions are declared, but 0 have code", module(types, section(secFunction, list([]byte{0}, []byte{0})))},
		{wasm.CodeInvalid, "1 functions are declared, but 0 have code", module(types, section(secFunction, list([]byte{0})), section(secCode, list()))},
		{wasm.CodeInvalid, "is not a function type", module(section(secType, list([]byte{0x61, 0, 0})))},
		{wasm.CodeUnsupported, "garbage collection", module(section(secType, list([]byte{0x5f, 0, 0})))},
		{wasm.CodeUnsupported, "garbage collection", module(section(secType, list([]byte{0x60, 1, 0x6e, 0})))},
		{wasm.CodeUnsupported, "tables of exceptions", module(section(secTable, list([]byte{0x69, 0, 0})))},
		{wasm.CodeUnsupported, "typed function references", module(section(secType, list([]byte{0x60, 1, 0x64, 0x70, 0})))},
		{wasm.CodeInvalid, "not a value type", module(section(secType, list([]byte{0x60, 1, 0x01, 0})))},
		{wasm.CodeLimit, "1,001 parameters", module(section(secType, list(join([]byte{0x60}, sized(rep(1001, wasm.I32)), []byte{0}))))},
		{wasm.CodeLimit, "1,001 results", module(section(secType, list(join([]byte{0x60, 0}, sized(rep(1001, wasm.I32))))))},
		{wasm.CodeInvalid, "ends in the middle", module(section(secType, []byte{1, 0x60, 1, wasm.I32}))},
		{wasm.CodeInvalid, "type 3 does not exist", module(types, section(secFunction, list([]byte{3})))},
		{wasm.CodeUnsupported, "multiple memories", module(section(secMemory, list([]byte{0, 1}, []byte{0, 1})))},
		{wasm.CodeUnsupported, "threads", module(section(secMemory, list([]byte{3, 1, 1})))},
		{wasm.CodeUnsupported, "memory64", module(section(secMemory, list([]byte{4, 1})))},
		{wasm.CodeUnsupported, "custom page sizes", module(section(secMemory, list([]byte{8, 1, 0})))},
		{wasm.CodeInvalid, "not a valid flag", module(section(secMemory, list([]byte{16, 1})))},
		{wasm.CodeInvalid, "greater than its maximum", module(section(secMemory, list([]byte{1, 2, 1})))},
		{wasm.CodeInvalid, "65,536 pages", module(section(secMemory, list(join([]byte{0}, u(65537)))))},
		{wasm.CodeLimit, "(512 MiB)", module(section(secMemory, list(join([]byte{0}, u(8193)))))},
		{wasm.CodeUnsupported, "typed function references", module(section(secTable, list([]byte{0x40, 0, 0x70, 0, 0})))},
		{wasm.CodeInvalid, "not a reference type", module(section(secTable, list([]byte{wasm.I32, 0, 0})))},
		{wasm.CodeLimit, "101 tables", module(section(secTable, list(bytes.SplitAfter(rep(101, 0x70, 0, 0x01), []byte{1})[:101]...)))},
		{wasm.CodeInvalid, "must be 0 (constant) or 1 (mutable)", module(section(secGlobal, list([]byte{wasm.I32, 4, 0x41, 0, 0x0b})))},
		{wasm.CodeUnsupported, "threads", module(section(secGlobal, list([]byte{wasm.I32, 2, 0x41, 0, 0x0b})))},
		{wasm.CodeInvalid, "reads a global", module(section(secGlobal, list([]byte{wasm.I32, 0, 0x23, 0, 0x0b})))},
		{wasm.CodeInvalid, "not a constant", module(section(secGlobal, list([]byte{wasm.I32, 0, 0x45, 0x0b})))},
		{wasm.CodeInvalid, "0x01, which is not a constant", module(section(secGlobal, list([]byte{wasm.I32, 0, 0x41, 0, 0x01, 0x0b})))},
		{wasm.CodeUnsupported, "garbage collection", module(section(secGlobal, list([]byte{0x70, 0, 0xfb, 0, 0x0b})))},
		{wasm.CodeInvalid, "0xfd0e, which is not a constant", module(section(secGlobal, list([]byte{wasm.V128, 0, 0xfd, 14, 0x0b})))},
		{wasm.CodeInvalid, "function 0 does not exist", module(section(secGlobal, list([]byte{0x70, 0, 0xd2, 0, 0x0b})))},
		{wasm.CodeInvalid, "more than 32 bits", module(section(secGlobal, list([]byte{wasm.I32, 0, 0x41, 0xff, 0xff, 0xff, 0xff, 0x0f, 0x0b})))},
		{wasm.CodeInvalid, "function 0 does not exist", module(section(secStart, []byte{0}))},
		{wasm.CodeInvalid, "the start function", func() []byte { g := reactor(); g.start = []byte{0}; return g.bytes() }()},
		{wasm.CodeInvalid, "there is no table", func() []byte { g := command(); g.elements = [][]byte{{0, 0x41, 0, 0x0b, 0}}; return g.bytes() }()},
		{wasm.CodeInvalid, "not a valid kind of element segment", func() []byte { g := command(); g.elements = [][]byte{{8, 0, 0}}; return g.bytes() }()},
		{wasm.CodeInvalid, "beyond table 0's initial 1 elements", func() []byte {
			g := command()
			g.tables = [][]byte{{wasm.FuncRef, 0, 1}}
			g.elements = [][]byte{{0, 0x41, 1, 0x0b, 1, 0}}
			return g.bytes()
		}()},
		{wasm.CodeInvalid, "there is no memory", func() []byte {
			g := command()
			g.memory = nil
			g.exports = nil
			g.data = [][]byte{{0, 0x41, 0, 0x0b, 0}}
			return g.bytes()
		}()},
		{wasm.CodeInvalid, "not a valid kind of data segment", func() []byte { g := command(); g.data = [][]byte{{3, 0}}; return g.bytes() }()},
		{wasm.CodeInvalid, "beyond the memory's initial 1 pages", func() []byte {
			g := command()
			g.data = [][]byte{join([]byte{0, 0x41}, []byte{0x80, 0x80, 4}, []byte{0x0b, 1, 1})}
			return g.bytes()
		}()},
		{wasm.CodeUnsupported, "multiple memories", func() []byte { g := command(); g.data = [][]byte{{2, 1, 0x41, 0, 0x0b, 0}}; return g.bytes() }()},
		{wasm.CodeInvalid, "declares 2 data segments, but there are 1", func() []byte { g := command(); g.count = []byte{2}; g.data = [][]byte{{1, 0}}; return g.bytes() }()},
		{wasm.CodeInvalid, "claims 9 bytes", func() []byte { g := command(); g.data = [][]byte{{1, 9}}; return g.bytes() }()},
		{wasm.CodeInvalid, "two name sections", func() []byte { g := command(); g.custom = [][]byte{custom("name"), custom("name")}; return g.bytes() }()},
	} {
		refused(t, c.b, c.code, c.says)
	}
}

func TestRead_refusesInvalidCode(t *testing.T) {
	for _, c := range []struct {
		code string
		says string
		body []byte
	}{
		{wasm.CodeUnsupported, "tail calls", []byte{0x12, 0}},
		{wasm.CodeUnsupported, "tail calls", []byte{0x13, 0, 0}},
		{wasm.CodeUnsupported, "typed function references", []byte{0x14, 0}},
		{wasm.CodeUnsupported, "garbage collection", []byte{0xfb, 0}},
		{wasm.CodeUnsupported, "garbage collection", []byte{0xd3}},
		{wasm.CodeUnsupported, "stack switching", []byte{0xe0, 0}},
		{wasm.CodeInvalid, "an atomic access", []byte{0xfe, 0x10, 1, 0}},
		{wasm.CodeUnsupported, "relaxed SIMD", []byte{0xfd, 0x80, 0x02}},
		{wasm.CodeUnsupported, "wide arithmetic", []byte{0xfc, 19}},
		{wasm.CodeUnsupported, "multiple memories", []byte{0x41, 0, 0x28, 0x42, 1, 0}},
		{wasm.CodeUnsupported, "multiple memories", []byte{0x3f, 1}},
		{wasm.CodeUnsupported, "memory64", []byte{0x41, 0, 0x28, 2, 0x80, 0x80, 0x80, 0x80, 0x80, 1}},
		{wasm.CodeUnsupported, "typed function references", []byte{0xd0, 0x00}},
		{wasm.CodeUnsupported, "ref.is_null of an exception", []byte{0xd0, 0x69, 0xd1}},
		{wasm.CodeUnsupported, "typed function references", []byte{0x02, 0x63, 0x00}},
		{wasm.CodeInvalid, "not an instruction", []byte{0xff}},
		{wasm.CodeInvalid, "not an instruction", []byte{0xfc, 40}},
		{wasm.CodeInvalid, "not an instruction", []byte{0xfd, 0x9a, 0x01}},
		{wasm.CodeInvalid, "not an instruction", []byte{0xfd, 0xc0, 0x02}},
		{wasm.CodeInvalid, "needs (i32, i32), but the stack has (i64)", []byte{0x42, 0, 0x6a}},
		{wasm.CodeInvalid, "local 0 does not exist", []byte{0x20, 0}},
		{wasm.CodeInvalid, "global 0 does not exist", []byte{0x23, 0}},
		{wasm.CodeInvalid, "function 9 does not exist", []byte{0x10, 9}},
		{wasm.CodeInvalid, "type 9 does not exist", []byte{0x11, 9, 0}},
		{wasm.CodeInvalid, "table 0 does not exist", []byte{0x11, 0, 0}},
		{wasm.CodeInvalid, "type 9 does not exist", []byte{0x02, 9}},
		{wasm.CodeInvalid, "table 0 does not exist", []byte{0x25, 0}},
		{wasm.CodeInvalid, "branch leaves 1 blocks, but only 1", []byte{0x0c, 1}},
		{wasm.CodeInvalid, "branch leaves 2 blocks", []byte{0x0e, 1, 0, 2}},
		{wasm.CodeInvalid, "an else without an if", []byte{0x05}},
		{wasm.CodeInvalid, "an else without an if", []byte{0x41, 0, 0x04, 0x40, 0x05, 0x05, 0x0b}},
		{wasm.CodeInvalid, "code after the end", []byte{0x0b}},
		{wasm.CodeInvalid, "ends in the middle", []byte{0x02, 0x40}},
		{wasm.CodeInvalid, "ends in the middle", []byte{0x44, 0}},
		{wasm.CodeInvalid, "not a block type", []byte{0x02, 0xff, 0x7e}},
		{wasm.CodeInvalid, "alignment of 2^5", []byte{0x41, 0, 0x28, 5, 0}},
		{wasm.CodeInvalid, "select has 2 results", []byte{0x1c, 2, wasm.I32, wasm.I32}},
		{wasm.CodeInvalid, "no data count section", []byte{0xfc, 8, 0, 0}},
		{wasm.CodeInvalid, "element segment 0 does not exist", []byte{0xfc, 13, 0}},
		{wasm.CodeInvalid, "lane 16 does not exist", []byte{0xfd, 0x15, 16}},
		{wasm.CodeInvalid, "lane 32 does not exist", join([]byte{0xfd, 0x0d}, rep(15, 0), []byte{32})},
		{wasm.CodeInvalid, "not a reference type", []byte{0xd0, wasm.I32}},
		{wasm.CodeInvalid, "more than 64 bits", join([]byte{0x42}, rep(10, 0x80), []byte{0})},
		{wasm.CodeInvalid, "more than 32 bits", join([]byte{0x41}, rep(5, 0x80), []byte{0})},
	} {
		g := command()
		g.code = [][]byte{fn(noLocals, c.body...)}
		e := refusal(t, g.bytes(), c.code, c.says, "code section", "function 0")
		if e.Function != 0 {
			t.Errorf("function %d for % x", e.Function, c.body)
		}
	}
	g := withCode(0x24, 0)
	g.globals = [][]byte{{wasm.I32, 0, 0x41, 0, 0x0b}}
	refused(t, g.bytes(), wasm.CodeInvalid, "global 0, which is constant")
	g = withCode(0x41, 0, 0x28, 2, 0, 0x1a)
	g.memory, g.exports = nil, g.exports[:1]
	refused(t, g.bytes(), wasm.CodeInvalid, "the module has none")
	g = command()
	g.code = [][]byte{{9, 0, 0x0b}}
	refused(t, g.bytes(), wasm.CodeInvalid, "the function claims 9 bytes")
	refused(t, withCode(rep(4<<20, 0x01)...).bytes(), wasm.CodeLimit, "4,194,306 bytes, the limit is", "Split it")
}

// TestRead_acceptsEveryInstruction accepts one instruction of each form in Wasm 2.0.
func TestRead_acceptsEveryInstruction(t *testing.T) {
	vector := join([]byte{0xfd, 12}, rep(16, 0))
	g := withCode(join(
		[]byte{0x41, 0x7f, 0x1a, 0x42, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x00, 0x1a},
		[]byte{0x43, 0, 0, 0, 0, 0x1a, 0x44, 0, 0, 0, 0, 0, 0, 0, 0, 0x1a},
		[]byte{0x02, wasm.I32, 0x41, 0, 0x0b, 0x04, 0x40, 0x01, 0x05, 0x01, 0x0b},                 // block, if, else
		[]byte{0x41, 0, 0x02, 1, 0x0b, 0x1a},                                                      // block with a type index
		[]byte{0x03, 0x40, 0x41, 0, 0x0d, 0, 0x0b},                                                // loop, br_if
		[]byte{0x41, 0, 0x11, 0, 0x80, 0x00},                                                      // call_indirect, a long table index
		[]byte{0x41, 0, 0x41, 0, 0x41, 0, 0x1c, 1, wasm.I32, 0x1a},                                // select
		[]byte{0xd0, 0x70, 0xd1, 0x1a, 0xd2, 0, 0x1a, 0x41, 0, 0x25, 0, 0x1a},                     // references
		[]byte{0x43, 0, 0, 0, 0, 0xfc, 0, 0x1a, 0x41, 0, 0xc0, 0x1a},                              // saturating conversion, sign extension
		[]byte{0x41, 0, 0x41, 0, 0x41, 0, 0xfc, 10, 0, 0, 0x41, 0, 0x41, 0, 0x41, 0, 0xfc, 11, 0}, // memory.copy, fill
		[]byte{0x41, 0, 0x41, 0, 0x41, 0, 0xfc, 8, 0, 0, 0xfc, 9, 0},                              // memory.init, data.drop
		[]byte{0x41, 0, 0x41, 0, 0x41, 0, 0xfc, 12, 0, 0, 0xfc, 13, 0},                            // table.init, elem.drop
		[]byte{0x41, 0, 0x41, 0, 0x41, 0, 0xfc, 14, 0, 0},                                         // table.copy
		[]byte{0xd0, 0x70, 0x41, 0, 0xfc, 15, 0, 0x1a, 0xfc, 16, 0, 0x1a},                         // table.grow, size
		[]byte{0x41, 0, 0xd0, 0x70, 0x41, 0, 0xfc, 17, 0, 0x3f, 0, 0x40, 0, 0x1a},                 // table.fill, memory.size, grow
		vector, []byte{0xfd, 0x15, 15, 0x1a}, vector, vector, join([]byte{0xfd, 13}, rep(16, 31), []byte{0x1a}),
		[]byte{0x41, 0}, vector, []byte{0xfd, 0x54, 0, 0, 15, 0x1a}, []byte{0x41, 0, 0xfd, 0x5c, 2, 0, 0x1a},
		[]byte{0x41, 0, 0x24, 0, 0x41, 0, 0x0e, 0, 0, 0x0f, 0x00})...)
	g.types = append(g.types, funcType("i>i"))
	g.tables = [][]byte{{wasm.FuncRef, 1, 1, 9}}
	g.globals = [][]byte{{wasm.I32, 1, 0x41, 0, 0x0b}}
	g.elements = [][]byte{{1, 0, 1, 0}, {0, 0x41, 0, 0x0b, 1, 0}, {2, 0, 0x41, 0, 0x0b, 0, 1, 0}, {3, 0, 1, 0},
		{4, 0x41, 0, 0x0b, 1, 0xd2, 0, 0x0b}, {5, 0x70, 1, 0xd0, 0x70, 0x0b}, {6, 0, 0x41, 0, 0x0b, 0x70, 0}, {7, 0x70, 0}}
	g.count = []byte{1}
	g.data = [][]byte{{1, 1, 7}}
	info := accepted(t, g.bytes())
	if !info.Mutates.Tables || !info.Mutates.Segments || info.Mutates.WideGlobals || info.TableElements != 9 {
		t.Errorf("%+v", info)
	}
	if got := strings.Join(info.Features, " "); got != "bulk-memory multi-value nontrapping-fptoint reference-types sign-ext simd128" {
		t.Errorf("features: %s", got)
	}
}
