package link

import (
	"bytes"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// The tests of package host run libraries. These look at what is refused.

var testSymbols = symbols{unresolvedSymbol: {value: 1, signature: "i>"}, directorySymbol: {value: 9}, "__cxa_throw": {2, "iii>", true}}.encode()

// handmade returns a library with one function, whose code has no end. change can add to it.
func handmade(code []byte, change func(*builder)) []byte {
	b := newBuilder()
	b.importStorage()
	if change != nil {
		change(b)
	}
	b.AddExport("f", wasm.KindFunction, b.function(wasm.FuncType{}, code))
	return wasm.AppendCustom(b.Encode(), "dylink.0", []byte{1, 4, 16, 2, 0, 0}) // 16 bytes of memory
}

// linked returns the encoded result of Library.
func linked(so []byte) (code, file []byte, err error) {
	m, file, err := Library(so, testSymbols)
	if err != nil {
		return nil, nil, err
	}
	return m.Encode(), file, nil
}

func TestLibrary_refusesWhatAResetCouldNotUndo(t *testing.T) {
	setAll := func(n byte) (code []byte) {
		for i := range n {
			code = append(code, wasm.OpI32Const, 0, wasm.OpGlobalSet, i)
		}
		return code
	}
	// The encoder cannot write what is not supported.
	replaced := func(old, with string) []byte {
		return bytes.Replace(handmade([]byte{wasm.OpI32Const, 7, wasm.OpDrop}, nil), []byte(old), []byte(with), 1)
	}
	for want, so := range map[string][]byte{
		"changes the table":    handmade([]byte{wasm.OpI32Const, 0, wasm.OpRefNull, wasm.FuncRef, wasm.OpTableSet, 0}, nil),
		"changes the table of": handmade([]byte{wasm.OpRefNull, wasm.FuncRef, wasm.OpI32Const, 1, 0xfc, 15, 0, wasm.OpDrop}, nil),
		"passive segments":     handmade([]byte{0xfc, 13, 0}, func(b *builder) { b.elements(zero, nil) }),
		"function 1 does not":  handmade([]byte{wasm.OpCall, 1}, nil),                  // it would be a function that Library adds
		"global 0 does not":    handmade(setAll(1), nil),                               // it would be the stop variable
		"local 0 does not":     handmade([]byte{wasm.OpLocalGet, 0, wasm.OpDrop}, nil), // it could be a caught exception
		"type mismatch":        handmade([]byte{wasm.OpI32Add}, nil),
		"another table":        handmade(nil, func(b *builder) { b.Tables = append(b.Tables, b.Tables[0]) }),
		"leaves 1 blocks":      handmade([]byte{wasm.OpBr, 1}, nil),
		"is outside its try":   handmade([]byte{wasm.OpCatchAll}, nil),
		"uses threads":         replaced("\x41\x07\x1a", "\xfe\x04\x00"),
		"does not start as a":  handmade(nil, func(b *builder) { b.global(wasm.FuncRef, []byte{wasm.OpRefNull, wasm.FuncRef}) }),
		"unknown global env.x": handmade(nil, func(b *builder) { b.AddImport("env", "x", wasm.KindGlobal, b.global(wasm.I32, nil)) }),
		"outside its part":     handmade(nil, func(b *builder) { b.data(0, []byte("an address of the runtime")) }),
		"has gaps": handmade(nil, func(b *builder) {
			b.elements(zero, nil)
			b.elements(wasm.Const(5), nil)
		}),
		"a program, not":        handmade(nil, func(b *builder) { b.Imports = b.Imports[1:] }),
		"without -pthread":      replaced("memory\x02\x00", "memory\x02\x03"),
		"not a WebAssembly":     []byte("\x7fELF"),
		"only 0 bytes are left": []byte(wasm.Header + "\x01\x05\xff\xff\xff\xff\x0f"),
		"more than 8 results":   handmade(nil, func(b *builder) { b.typeOf(wasm.FuncType{Results: strings.Repeat("\x7b", 255)}) }), // 4 bytes would become 4,600
		"changes more than 6 gl": handmade(setAll(7), func(b *builder) {
			for range 7 {
				b.global(wasm.I32, zero)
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
	code, file, err := linked(so)
	if again, againFile, _ := linked(so); err != nil || !bytes.Equal(code, again) || !bytes.Equal(file, againFile) {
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

// FuzzLibrary checks what isolation relies on. Run it with -fuzzminimizetime 100x, as
// make fuzz does: otherwise the fuzzer only shortens the first seed.
func FuzzLibrary(f *testing.F) {
	for _, name := range []string{"cases.so", "libshared.so"} {
		so, err := os.ReadFile("../host/testdata/libraries/" + name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(so)
	}
	f.Add(handmade([]byte{wasm.OpTry, wasm.Void, wasm.OpLoop, wasm.Void, wasm.OpBr, 0, wasm.OpEnd, wasm.OpDelegate, 0}, func(b *builder) { b.global(wasm.I64, []byte{0x42, 0}) }))
	f.Fuzz(func(t *testing.T, so []byte) {
		var code, file []byte
		var err error
		peakmem.Check(t, int64(1<<20+1000*len(so)), func() { code, file, err = linked(so) })
		if err != nil {
			return
		}
		if len(code)+len(file) > 1000*len(so) {
			t.Fatalf("%d bytes became %d and %d", len(so), len(code), len(file))
		}
		m, err := wasm.Decode(code, wasm.Options{})
		if err != nil {
			return // a symbol has an unexpected type, so the library does not reach the engine
		}
		attach := len(m.Functions) - 1 // it follows the function that starts the library
		for i := m.Imported(wasm.KindFunction); i < attach; i++ {
			_, code := wasm.SplitBody(m.Functions[i].Body)
			inLoop := false
			for in := range wasm.Instructions(code) {
				setsStop := in.Op == wasm.OpGlobalSet && in.Index == 0
				callsAdded := in.Op == wasm.OpCall && int(in.Index) >= attach-1
				if usesTable(in.Op) || setsStop || callsAdded {
					t.Fatalf("function %d has the instruction %x", i, in.Raw)
				}
				if inLoop && (in.Op != wasm.OpGlobalGet || in.Index != 0) {
					t.Fatalf("function %d has a loop that cannot be stopped", i)
				}
				inLoop = in.Op == wasm.OpLoop
			}
		}
	})
}
