package link

import (
	"bytes"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

// The tests of package host run libraries. These look at what is refused.

var testSymbols = symbols{unresolvedSymbol: {value: 1, signature: "i>"}, directorySymbol: {value: 9}, "__cxa_throw": {2, "iii>", true}}.encode()

// handmade returns a library with one function, whose code has no end. change can add to it.
func handmade(code []byte, change func(*builder)) []byte {
	b := &builder{}
	b.addImport("env", "memory", kindMemory, 0, 0)
	if change != nil {
		change(b)
	}
	b.export("f", kindFunction, b.function(signature{}, code))
	var dylink writer
	dylink.name("dylink.0")
	dylink.put(1, 4, 16, 2, 0, 0) // 16 bytes of memory
	out := b.encode()
	out.put(sectionCustom)
	out.bytes(dylink)
	return out
}

func TestLibrary_refusesWhatAResetCouldNotUndo(t *testing.T) {
	setAll := func(n byte) (code []byte) {
		for i := range n {
			code = append(code, opConst, 0, opGlobalSet, i)
		}
		return code
	}
	for want, so := range map[string][]byte{
		"changes the table":    handmade([]byte{opConst, 0, opRefNull, funcref, opTableSet, 0}, nil),
		"changes the table of": handmade([]byte{opRefNull, funcref, opConst, 1, opPrefix, opTableGrow, 0, opDrop}, nil),
		"passive segments":     handmade([]byte{opPrefix, 9, 0}, nil),
		"function 1 does not":  handmade([]byte{opCall, 1}, nil), // it would be a function that Library adds
		"global 0 does not":    handmade(setAll(1), nil),         // it would be the stop variable
		"label 1 does not":     handmade([]byte{opBr, 1}, nil),
		"is outside its try":   handmade([]byte{opCatchAll}, nil),
		"proposal for threads": handmade([]byte{0xfe, 3, 0}, nil),
		"does not start as a":  handmade(nil, func(b *builder) { b.global(funcref, []byte{opRefNull, funcref}) }),
		"unknown global env.x": handmade(nil, func(b *builder) { b.addImport("env", "x", kindGlobal, i32, 1) }),
		"outside its part":     handmade(nil, func(b *builder) { b.data(0, []byte("an address of the runtime")) }),
		"has gaps":             handmade(nil, func(b *builder) { b.elements([]byte{0, opGlobalGet, 5, opEnd}, []uint32{0}) }),
		"a program, not":       handmade(nil, func(b *builder) { b.add(sectionMemory).put(0, 1) }),
		"without -pthread":     handmade(nil, func(b *builder) { b.addImport("env", "m", kindMemory, 3, 1, 1) }),
		"not a WebAssembly":    []byte("\x7fELF"),
		"in the middle of an":  []byte(header + "\x01\x05\xff\xff\xff\xff\x0f"),
		"more than 8 results":  handmade(nil, func(b *builder) { b.function(signature{results: strings.Repeat("\x7b", 255)}, nil) }), // 4 bytes would become 4,600
		"changes more than 6 gl": handmade(setAll(7), func(b *builder) {
			for range 7 {
				b.global(i32, zero)
			}
		}),
	} {
		if _, _, err := Library(so, testSymbols); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestLibrary_describesWhatTheLoaderMustFind(t *testing.T) {
	so, err := os.ReadFile("../host/testdata/libraries/cases.so")
	if err != nil {
		t.Fatal(err)
	}
	wasm, file, err := Library(so, testSymbols)
	if again, againFile, _ := Library(so, testSymbols); err != nil || !bytes.Equal(wasm, again) || !bytes.Equal(file, againFile) {
		t.Fatalf("two runs differ: %v", err)
	}
	line, _, _ := bytes.Cut(file, []byte{'\n'})
	var d description
	if err := json.Unmarshal(line, &d); err != nil {
		t.Fatal(err)
	}
	has := func(name string, required bool) bool {
		return slices.ContainsFunc(d.Imports, func(f foreign) bool { return f.Name == name && f.Required == required })
	}
	if _, ok := d.Functions["unwind"]; !ok || !slices.Equal(d.Needed, []string{"libshared.so"}) || !has("shared_number", true) ||
		!has("shared_double", false) || has("__cxa_throw", false) {
		t.Errorf("got %s", line)
	}
}

// FuzzLibrary checks what isolation relies on. The engine validates the rest. Run it with -fuzzminimizetime 100x, as
// make fuzz does: otherwise the fuzzer only shortens the first seed.
func FuzzLibrary(f *testing.F) {
	for _, name := range []string{"cases.so", "libshared.so"} {
		so, err := os.ReadFile("../host/testdata/libraries/" + name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(so)
	}
	f.Add(handmade([]byte{opTry, void, opLoop, void, opBr, 0, opEnd, opDelegate, 0}, func(b *builder) { b.global(i64, []byte{0x42, 0}) }))
	f.Fuzz(func(t *testing.T, so []byte) {
		var wasm, file []byte
		var err error
		if peakmem.Check(t, int64(1<<20+1000*len(so)), func() { wasm, file, err = Library(so, testSymbols) }); err != nil {
			return
		}
		if len(wasm)+len(file) > 1000*len(so) {
			t.Fatalf("%d bytes became %d and %d", len(so), len(wasm), len(file))
		}
		o := parseCode(wasm)
		for i, f := range o.functions[:len(o.functions)-1] { // the last one is AttachExport
			for r, last := codeOf(&f), (instruction{}); r.more(); {
				in := r.instruction()
				if in.usesTable() || in.op == opGlobalSet && in.arg == 0 || in.op == opCall && in.arg >= int64(len(o.functions)-2) {
					t.Fatalf("function %d has the instruction %x", i, in.raw)
				}
				if last.op == opLoop && (in.op != opGlobalGet || in.arg != 0) {
					t.Fatalf("function %d has a loop that cannot be stopped", i)
				}
				last = in
			}
		}
	})
}

// parseCode reads the output of Library without its passive elements.
func parseCode(wasm []byte) *object {
	out := writer(header)
	for r := (reader{wasm[len(header):]}); r.more(); {
		if id, body := r.u8(), r.bytes(); id != sectionElement {
			out.put(id)
			out.bytes(body)
		}
	}
	return parse(out)
}

// codeOf returns the instructions of a function, which can have more locals than an input.
func codeOf(f *function) *reader {
	r := &reader{f.body}
	if r.more() {
		for range r.u32() {
			r.u32()
			r.u8()
		}
	}
	return r
}
