package module

import (
	"bytes"
	"testing"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

func TestPrepare_exportsMutableNumbers(t *testing.T) {
	g := reactor()
	g.globals = [][]byte{
		{wasm.I32, 1, 0x41, 0x80, 1, 0x0b},
		{wasm.I64, 0, 0x42, 7, 0x0b},
		{wasm.FuncRef, 1, 0xd0, 0x70, 0x0b},
		{wasm.I64, 1, 0x42, 0x7f, 0x0b},
	}
	got := prepared(t, g.bytes())
	for _, name := range []string{GlobalExport(0) + "\x03\x00", GlobalExport(1) + "\x03\x03", StopExport + "\x03\x04"} {
		if !bytes.Contains(got, []byte(name)) {
			t.Errorf("the export %q is missing", name)
		}
	}
	if bytes.Contains(got, []byte(GlobalExport(2))) {
		t.Error("it exports another global")
	}
}

func TestPrepare_replacesStartSection(t *testing.T) {
	g := command()
	g.start = []byte{0}
	info, err := Read(g.bytes(), Limits{})
	if err != nil || !info.Start {
		t.Fatalf("%+v, %v", info, err)
	}
	if !bytes.Contains(prepared(t, g.bytes()), []byte(StartExport+"\x00\x00")) {
		t.Error("the start function is not exported")
	}
}

// prepared returns the result of Prepare. It verifies that Read would accept that, if not for the reserved names.
func prepared(t *testing.T, b []byte) []byte {
	t.Helper()
	m, err := Prepare(b)
	if err != nil {
		t.Fatal(err)
	}
	got := m.Encode()
	more := Defaults().Times(10)
	more.ModuleBytes = len(got)
	if _, err := Read(bytes.ReplaceAll(got, []byte(reservedPrefix), []byte("windrow_")), more); err != nil {
		t.Errorf("the prepared module is not valid: %v", err)
	}
	return got
}

func TestPrepare_refusesInvalidModules(t *testing.T) {
	setsStop := withCode(wasm.OpI32Const, 0, wasm.OpGlobalSet, 0).bytes()
	for _, b := range [][]byte{nil, []byte("(module)"), reactor().bytes()[:30], setsStop} {
		if _, err := Prepare(b); err == nil {
			t.Errorf("%q is accepted", b)
		}
	}
}
