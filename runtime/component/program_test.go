package component

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/runtime/component/fuse"
	"github.com/windrow-dev/windrow/runtime/component/wit"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/wasm"
	"github.com/windrow-dev/windrow/test/guests"
)

func TestBuild_providesEveryImportOfWASI(t *testing.T) {
	built, err := Build(guests.Component("all-imports"), module.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	if len(built.Imports) < 200 {
		t.Errorf("only %d imports were checked", len(built.Imports))
	}
}

func TestBuild_refusesWithTheReason(t *testing.T) {
	changed := func(from, to string) []byte {
		return bytes.ReplaceAll(guests.Component("all-imports"), []byte(from), []byte(to))
	}
	for want, b := range map[string][]byte{
		"composed of several components":    guests.Component("composed"),
		"several memories":                  guests.Component("two-memories"),
		"UTF-16":                            guests.Component("utf16"),
		"would both be the task orders.get": guests.Component("collision"),
		"too large after linking":           guests.Component("many-instances"),
		"has no tasks":                      []byte(module.ComponentHeader),
		"WASI 0.3":                          []byte(module.ComponentHeader + "\x08\x02\x01\x1f"),
		"threads":                           []byte(module.ComponentHeader + "\x01\x0e" + wasm.Header + "\x05\x04\x01\x03\x01\x01" + "\x02\x04\x01\x00\x00\x00"),
		"#get-random-u32":                   changed("get-random-u64", "get-random-u32"),
		`provide the import "wasi:io/poll`:  changed("poll@0.2", "poll@0.3"),
		"#now has another type":             changed("nanoseconds", "picoseconds"),
	} {
		if _, err := Build(b, module.Limits{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestBuild_lateSegmentsAllowAnImage(t *testing.T) {
	for _, name := range []string{"start-order", "probe"} {
		if built, err := Build(guests.Component(name), module.Limits{}); err != nil || !built.Reusable {
			t.Errorf("%s has no image: %v", name, err)
		}
	}
}

func TestDemangled_skipsHugeSymbols(t *testing.T) {
	huge := "_Z1fI" + strings.Repeat("P", 5000) + "iEvv"
	for symbol, want := range map[string]string{"_RNvC4shop5price": "shop::price", huge: huge} {
		if got := demangled(symbol); got != want {
			t.Errorf("got %.40s, want %.40s", got, want)
		}
	}
}

func TestManifest_refusesMistakes(t *testing.T) {
	program := &Program{Main: &canon.Export{}, Tasks: map[string]*canon.Export{"warn": {Type: wit.Func{Params: wit.New(wit.Record)}}}}
	for text, want := range map[string]string{
		`{"tasks": [{"name": "other"}]}`:                     "exports only main",
		`{"tasks": [{"name": "main"}, {"name": "main"}]}`:    "twice",
		`{"tasks": [{"name": "main", "params": {}}]}`:        `the field "params"`,
		`{"tasks": [{"name": "main", "on_retry": ".warn"}]}`: "use .main",
		`{"workflow": []}`:                                   "unknown field",
		`{} {}`:                                              "text after",
	} {
		var m manifest
		if err := errors.Join(m.read([]byte(text)), m.complete(program)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

// FuzzFuse checks that whatever is fused is a valid module, and that the work is bounded.
func FuzzFuse(f *testing.F) {
	for _, name := range []string{"square", "hostile", "start-order", "handle-from-start", "collision", "many-instances", "all-imports"} {
		f.Add(guests.Component(name))
	}
	host := NewRunner(nil, nil, nil).functions().Types()
	f.Fuzz(func(t *testing.T, b []byte) {
		var fused *wasm.Module
		var bindings canon.Bindings
		var err error
		peakmem.Check(t, int64(256<<20+200*len(b)), func() { fused, bindings, err = fuse.Fuse(b, host, module.Defaults().DecodeOptions()) })
		if err != nil {
			return
		}
		if p := (&Program{Tasks: map[string]*canon.Export{}}); p.addExports(bindings.Exports) == nil {
			if err := new(manifest).complete(p); err != nil {
				t.Error(err)
			}
		}
		prepared, err := module.Prepare(fused.Encode())
		if err == nil {
			_, _, err = wasm.Normalize(prepared.Encode())
		}
		if err != nil {
			t.Error(err)
		}
	})
}
