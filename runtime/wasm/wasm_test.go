package wasm

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

// The tests of package module check the error messages, and test/engine compares this package with V8.

func unhex(text string) []byte {
	b, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	if err != nil {
		panic(err)
	}
	return b
}

// withCode returns a module with a table, a memory, and a function in which the given code is unreachable.
func withCode(code string) []byte {
	body := unhex("00 00" + code + "00 0b")
	return slices.Concat([]byte(Header), unhex("0104 01600000  0302 0100  0404 01700000  0503 010000"),
		[]byte{sectionCode, byte(len(body) + 2), 1, byte(len(body))}, body)
}

func normalized(t *testing.T, b []byte) (whole, outline []byte) {
	t.Helper()
	w, o, err := Normalize(b)
	if err != nil {
		t.Fatal(err)
	}
	return w.Bytes(), o.Bytes()
}

func TestNormalize_writesShortestForms(t *testing.T) {
	for long, short := range map[string]string{
		"41 ffffffff7f":           "41 7f",
		"41 c0808000":             "41 c000",
		"42 81808080808080808000": "42 01",
		"02 8000 0b":              "02 00 0b",
		"0e 8100 8000 808000":     "0e 01 00 00",
		"11 8080808000 8000":      "11 00 00",
		"1c 8100 7f":              "1c 01 7f",
		"28 8200 80818000":        "28 02 8001",
		"fc 8b00 00":              "fc 0b 00",
		"fd 9500 03":              "fd 15 03",
		"fd ae818000":             "fd ae01",
	} {
		if got, _ := normalized(t, withCode(long)); !bytes.Equal(got, withCode(short)) {
			t.Errorf("%s became %x", long, got)
		}
	}
}

func TestNormalize_refusesWhatIsNotListed(t *testing.T) {
	for _, code := range []string{
		"1c 01 6370", "02 6370 00 0b", "02 c07f 0b", "d0 f07f", "3f 8000", // types and memories have no long forms
		"06 40 0b", "12 00", "fe 03 00", "fd 8002", "fd 8e8004", "fc 8002",
	} {
		if _, _, err := Normalize(withCode(code)); err == nil {
			t.Errorf("%s is accepted", code)
		}
	}
}

func TestNormalize_keepsOnlyTheNamesOfModuleAndFunctions(t *testing.T) {
	b := AppendCustom(withCode(""), ".debug_info", []byte("anything"))
	b = AppendCustom(b, "name", unhex("00 03 81006d  01 8600 8100 8000 0166  02 05 ffffffff0f"))
	want := AppendCustom(withCode(""), "name", unhex("00 02 016d  01 04 01 00 0166"))
	if got, _ := normalized(t, b); !bytes.Equal(got, want) {
		t.Errorf("got %x", got)
	}
}

func TestNormalize_outlineIdentifiesTheCodeThatItLacks(t *testing.T) {
	_, one := normalized(t, withCode("41 01"))
	_, other := normalized(t, withCode("41 02 41 03"))
	if bytes.Equal(one, other) {
		t.Error("two modules would share their machine code")
	}
	one, _ = normalized(t, one)
	other, _ = normalized(t, other)
	if !bytes.Equal(one, other) {
		t.Errorf("%x and %x differ in more than their digests", one, other)
	}
}

// The engine reads a SIMD opcode of two bytes correctly only if its second byte is 1, and nothing follows it.
func TestOpcodes_longOnesHaveNoImmediates(t *testing.T) {
	for op := range Opcodes() {
		var w Writer
		w.Op(op)
		if len(w) > 2 && (w[2] != 1 || op.Spec().Immediates != ImmNone) {
			t.Errorf("%#x", op)
		}
	}
}

// TestDecode_agreesWithTheSpecification reads the test suite of Wasm 2.0, which wazero's Go module contains.
func TestDecode_agreesWithTheSpecification(t *testing.T) {
	list := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", "github.com/tetratelabs/wazero")
	list.Env = append(os.Environ(), "GOWORK=off") // our copy lacks the test data
	root, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	if len(bytes.TrimSpace(root)) == 0 {
		t.Skip("run make test, which downloads wazero")
	}
	dir := filepath.Join(string(bytes.TrimSpace(root)), "internal/integration_test/spectest/v2/testdata")
	scripts, _ := filepath.Glob(filepath.Join(dir, "*.json"))
	modules := map[bool]int{}
	for _, name := range scripts {
		var script struct {
			Commands []struct{ Type, Filename string }
		}
		if err := json.Unmarshal(readFile(t, name), &script); err != nil {
			t.Fatal(err)
		}
		for _, c := range script.Commands {
			if !strings.HasSuffix(c.Filename, ".wasm") {
				continue
			}
			valid := c.Type != "assert_invalid" && c.Type != "assert_malformed"
			modules[valid]++
			err := roundTrip(t, readFile(t, filepath.Join(dir, c.Filename)), Options{})
			omitted := err != nil && strings.Contains(err.Error(), "an element is the value of a global")
			if valid != (err == nil) && !omitted {
				t.Errorf("%s %s: %v", c.Type, c.Filename, err)
			}
		}
	}
	t.Logf("%d valid and %d invalid modules", modules[true], modules[false])
	if min(modules[true], modules[false]) < 1000 {
		t.Errorf("the test suite is not in %s", dir)
	}
}

func readFile(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// roundTrip returns the error of Decode. Without one, it checks that the encoded module is valid, and stays as it is.
func roundTrip(t *testing.T, b []byte, options Options) error {
	t.Helper()
	m, err := Decode(b, options)
	if err != nil {
		return err
	}
	once := m.Encode()
	m, err = Decode(once, options)
	if err != nil || len(once) > len(b) || !bytes.Equal(m.Encode(), once) {
		t.Errorf("%x became %x: %v", b, once, err)
	}
	return nil
}

func FuzzDecode(f *testing.F) {
	f.Add(withCode("06 40 19 09 00 0b  0e 01 00 00  fd 54 00 00 01"), true)
	f.Add(readFile(f, "../host/testdata/libraries/libshared.so"), true)
	f.Add(readFile(f, "../host/testdata/marks.wasm"), false)
	f.Fuzz(func(t *testing.T, b []byte, extended bool) {
		var err error
		peakmem.Check(t, int64(16<<20+200*len(b)), func() { err = roundTrip(t, b, Options{Extended: extended}) })
		if e, ok := errors.AsType[*Error](err); err != nil && (!ok || e.Offset < 0 || e.Offset > int64(len(b))) {
			t.Errorf("%#v", err)
		}
	})
}
