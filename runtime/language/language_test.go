package language

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/windrow-dev/windrow/runtime/module"
)

func TestJavaScript_hasTheEntryPointsAndFewImports(t *testing.T) {
	r, err := Get("javascript")
	if err != nil {
		t.Fatal(err)
	}
	wasm, err := r.Wasm()
	if err != nil {
		t.Fatal(err)
	}
	info, err := module.Read(wasm, module.Defaults())
	if err != nil {
		t.Fatal(err)
	}
	var exports []string
	for _, e := range info.Exports {
		exports = append(exports, e.Name)
	}
	for _, want := range []string{"memory", "_initialize", "windrow_load", "windrow_describe", "windrow_run"} {
		if !slices.Contains(exports, want) {
			t.Errorf("the export %s is missing", want)
		}
	}
	// Files and descriptors must be in the guest's memory, so that an image
	// contains them.
	allowed := []string{
		"windrow.call", "windrow.read",
		"wasi_snapshot_preview1.clock_time_get", "wasi_snapshot_preview1.clock_res_get",
		"wasi_snapshot_preview1.random_get", "wasi_snapshot_preview1.poll_oneoff",
		"wasi_snapshot_preview1.sched_yield", "wasi_snapshot_preview1.proc_exit",
	}
	for _, i := range info.Imports {
		if !slices.Contains(allowed, i.Module+"."+i.Name) {
			t.Errorf("imports %s.%s", i.Module, i.Name)
		}
	}
	if m := info.Mutates; m.Tables || m.Segments || m.WideGlobals {
		t.Errorf("an instance cannot be reset: %+v", m)
	}
}

func TestPython_systemLibraryIsBuiltFromItsSources(t *testing.T) {
	files, _ := filepath.Glob("python/system/*")
	sum := sha256.New()
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		sum.Write(text)
	}
	if built, _ := os.ReadFile("python/system.sum"); string(built) != fmt.Sprintf("%x\n", sum.Sum(nil)) {
		t.Error("python/system has changed: run python/build.sh")
	}
}

func TestGet_unknownLanguageNamesTheOthers(t *testing.T) {
	_, err := Get("cobol")
	if err == nil || !strings.Contains(err.Error(), "python, javascript") {
		t.Errorf("got the error %v", err)
	}
}

func TestArchive_containsFilesBelowTheFolder(t *testing.T) {
	files := fstest.MapFS{
		"embed.go":             {Data: []byte("package python")},
		"windrow/__init__.py":  {Data: []byte("a = 1")},
		"windrow/_guest.py":    {Data: []byte("b = 2")},
		"windrow/tests/one.py": {Data: []byte("c = 3")},
	}
	b, err := archive(folder{files, "sdk"})
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for r := tar.NewReader(bytes.NewReader(b)); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		got[h.Name] = string(content)
	}
	if len(got) != 2 || got["sdk/windrow/__init__.py"] != "a = 1" || got["sdk/windrow/_guest.py"] != "b = 2" {
		t.Errorf("got %v", got)
	}
}
