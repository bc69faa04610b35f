package host

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/runtime/link"
	"github.com/windrow-dev/windrow/runtime/source"
)

// library is a handmade library. Its only function is exported as f, and has the type 0, without parameters and results.
type library struct {
	imports int    // how often it imports the runtime's function tzset
	globals int    // number of mutable i32
	slots   int    // how often its table has its function
	start   bool   // f is also its start function
	code    string // of f, without the end
	size    int    // of its part of the memory

}

func leb(n int) string { return string(binary.AppendUvarint(nil, uint64(n))) }

func (l library) encode() string {
	sized := func(text string) string { return leb(len(text)) + text }
	list := func(id string, n int, entry string) string { return id + sized(leb(n)+strings.Repeat(entry, n)) }
	const memory, table, tzset = "\x03env\x06memory\x02\x00\x00", "\x03env\x05table\x01\x70\x00\x00", "\x03env\x05tzset\x00\x00"
	imports := leb(2+l.imports) + memory + table + strings.Repeat(tzset, l.imports)
	f, start := leb(l.imports), ""
	if l.start {
		start = "\x08" + sized(f)
	}
	return "\x00asm\x01\x00\x00\x00" +
		"\x00" + sized(sized("dylink.0")+"\x01"+sized(leb(l.size)+"\x02\x00\x00")) +
		list("\x01", 1, "\x60\x00\x00") + "\x02" + sized(imports) + list("\x03", 1, "\x00") +
		list("\x06", l.globals, "\x7f\x01\x41\x00\x0b") + list("\x07", 1, "\x01f\x00"+f) + start +
		list("\x09", 1, "\x00\x41\x00\x0b"+leb(l.slots)+strings.Repeat(f, l.slots)) + list("\x0a", 1, sized("\x00"+l.code+"\x0b"))
}

// hostileModule returns a module with copies of a library. Its import runs a line, and its task call runs the function of the last copy.
func hostileModule(t *testing.T, l library, copies int, line string) Module {
	dir := t.TempDir()
	last := fmt.Sprintf("%03d.so", copies-1)
	job := "import ctypes\nfrom windrow import task\ndef load(): return ctypes.PyDLL('/app/" + last + "')\n" + line +
		"\n@task\ndef call():\n    f = load().f\n    f.restype = None\n    f()\n"
	files := map[string]string{"job.py": filepath.Join(dir, "job.py")}
	for i := range copies {
		files[fmt.Sprintf("%03d.so", i)] = filepath.Join(dir, "so")
	}
	for name, content := range map[string]string{"job.py": job, "so": l.encode()} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return sourceModule(t, source.Manifest{Language: "python", Entry: "job"}, files)
}

// Instructions.
const (
	endlessLoop = "\x03\x40\x0c\x00\x0b"
	// onlyOnce traps if global 0 is set, and then sets all six.
	onlyOnce = "\x23\x00\x04\x40\x00\x0b" + "\x23\x00\x41\x01\x72\x24\x00" + "\x41\x01\x24\x01\x41\x01\x24\x02\x41\x01\x24\x03\x41\x01\x24\x04\x41\x01\x24\x05"
)

func TestLibraries_hostileOnesHarmOnlyTheirModule(t *testing.T) {
	h := newLanguageHost(t)
	neighbour := withLibraries(t, nil)
	neighbour.Namespace = "neighbour"
	runtime, err := h.compiler.language(t.Context(), "python", "")
	if err = errors.Join(err, h.Compile(t.Context(), neighbour)); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		library
		copies           int
		line             string
		refusal, failure string // of the upload; type of the attempt's error
	}{
		"table.set":               {library: library{code: "\x41\x00\xd0\x70\x26\x00"}, refusal: "changes the table"},
		"table.fill":              {library: library{code: "\x41\x00\xd0\x70\x41\x7f\xfc\x11\x00"}, refusal: "changes the table"},
		"a tail call":             {library: library{code: "\x12\x00"}, refusal: "cannot be used"},
		"code that is not valid":  {library: library{code: "\x6a"}, refusal: "cannot be used"},
		"a huge table":            {library: library{slots: 1 << 20}, refusal: "functions in the table"},
		"huge tables together":    {library: library{slots: 200_000}, copies: 3, refusal: "too many functions"},
		"huge imports":            {library: library{imports: 60_000}, refusal: "imports"},
		"huge imports together":   {library: library{imports: 20_000}, copies: 100, refusal: "too many functions and imports"},
		"huge variables":          {library: library{size: 1 << 31}, refusal: "variables need more"},
		"too many libraries":      {copies: link.MaxLibraries + 1, refusal: "more than 512 libraries"},
		"a start that traps":      {library: library{start: true, code: "\x00"}, line: "load()", refusal: "unreachable"},
		"a start that never ends": {library: library{start: true, code: endlessLoop}, failure: "timeout"},
		"an endless recursion":    {library: library{code: "\x10\x00"}, failure: "stack_overflow"},
		"a call of any slot":      {library: library{code: "\x41\x7f\x11\x00\x00"}, failure: "trap"},
		"an overwritten memory":   {library: library{code: "\x41\x00\x41\x7f\x3f\x00\x41\x10\x74\xfc\x0b\x00"}, failure: "trap"},
		"all globals":             {library: library{globals: 6, code: onlyOnce}, copies: link.MaxLibraries, line: "load()"},
	} {
		t.Run(name, func(t *testing.T) {
			m := hostileModule(t, c.library, max(c.copies, 1), c.line)
			err := h.Compile(t.Context(), m)
			if (err != nil || c.refusal != "") && (c.refusal == "" || !IsModuleFault(err) || !strings.Contains(err.Error(), c.refusal)) {
				t.Fatalf("got %v", err)
			}
			for i := 0; err == nil && i < 2; i++ { // the second attempt finds what the first one has found
				a := call(m, "call", `{}`)
				a.Timeout = time.Hour
				if c.failure == "timeout" {
					a.Timeout = 100 * time.Millisecond
				}
				if o := run(t, h, a); o.OK != (c.failure == "") || !o.OK && o.Error.Type != c.failure {
					t.Errorf("got %+v", o.Error)
				}
			}
			if o := run(t, h, call(neighbour, "call", `{"args":["counts"]}`)); string(o.Result) != "11" {
				t.Errorf("the neighbour got %s %+v", o.Result, o.Error)
			}
		})
	}
	if now, err := h.compiler.language(t.Context(), "python", ""); err != nil || now != runtime {
		t.Errorf("the runtime was compiled again: %v", err)
	}
}
