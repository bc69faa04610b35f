// Package language contains the language runtimes: interpreters compiled to Wasm,
// each with the SDK that its scripts import. It does not run them.
//
// A host needs three steps to run scripts of a language: compile Runtime.Wasm once,
// pass Runtime.SDK to the first windrow_load, and the user's files to the second.
package language

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/unwind"
	javascript "github.com/windrow-dev/windrow/sdk/javascript"
	python "github.com/windrow-dev/windrow/sdk/python"
)

// Runtime is an interpreter with its SDK. It never changes. The caller should keep the results of its
// functions only while it prepares the runtime, because they are large.
type Runtime struct {
	// Digest identifies the interpreter and the SDK, such as "sha256:9f86…".
	Digest string
	// Wasm returns the interpreter: a module, or a pair of a core and its system library (frame.BeginPair).
	Wasm func() ([]byte, error)
	// SDK returns a tar archive with the SDK's files below sdk/, and the interpreter's own files.
	SDK func() ([]byte, error)
}

// Names returns the names of all language runtimes, sorted.
func Names() []string { return slices.Sorted(maps.Keys(runtimes)) }

// Get returns the language runtime with this name.
func Get(name string) (*Runtime, error) {
	load, ok := runtimes[name]
	if !ok {
		return nil, fmt.Errorf("unknown language %q: use one of %s", name, strings.Join(Names(), ", "))
	}
	return load()
}

func digest(parts ...[]byte) string {
	h := sha256.New()
	for _, part := range parts {
		sum := sha256.Sum256(part)
		h.Write(sum[:])
	}
	return "sha256:" + hex.EncodeToString(h.Sum(nil))
}

// runtimes lists the language runtimes by name.
var runtimes = map[string]func() (*Runtime, error){
	"javascript": sync.OnceValues(javascriptRuntime),
	"python":     sync.OnceValues(pythonRuntime),
}

//go:embed javascript/javascript.wasm.zst
var javascriptWasm []byte

// The functions whose frames a wait can save. TestSnapshots_areTakenInAllPlaces in runtime/host writes these lists.
var (
	//go:embed javascript/waits.txt
	javascriptWaits []byte
	//go:embed python/waits.txt
	pythonWaits []byte
)

func javascriptRuntime() (*Runtime, error) {
	sdk, err := archive(folder{javascript.Files, "sdk"})
	if err != nil {
		return nil, err
	}
	return &Runtime{
		Digest: digest(javascriptWasm, javascriptWaits, sdk),
		SDK:    func() ([]byte, error) { return sdk, nil },
		Wasm: func() ([]byte, error) {
			d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
			if err != nil {
				return nil, err
			}
			defer d.Close()
			wasm, err := d.DecodeAll(javascriptWasm, nil)
			return unwind.AppendList(wasm, javascriptWaits), err
		},
	}, nil
}

// pythonFiles has the interpreter in core/dist if make has fetched it.
//
//go:embed python/core/dist python/etc python/lib/*.py python/system.so
var pythonFiles embed.FS

var errNoPython = errors.New("this program was built without Python's interpreter: build it with make, which fetches that")

func pythonRuntime() (*Runtime, error) {
	core, err := pythonFiles.ReadFile("python/core/dist/core.wasm.gz")
	library, libraryErr := pythonFiles.ReadFile("python/core/dist/library.tar.gz")
	if err != nil || libraryErr != nil {
		return nil, errNoPython
	}
	system, _ := pythonFiles.ReadFile("python/system.so") // these three are embedded by their names
	lib, _ := fs.Sub(pythonFiles, "python/lib")
	etc, _ := fs.Sub(pythonFiles, "python/etc")
	own, err := archive(folder{lib, "lib"}, folder{etc, "etc"}, folder{python.Files, "sdk"})
	if err != nil {
		return nil, err
	}
	return &Runtime{
		Digest: digest(core, library, system, pythonWaits, own),
		Wasm: func() ([]byte, error) {
			wasm, err := gunzip(core)
			return unwind.AppendList(append(frame.BeginPair(wasm), system...), pythonWaits), err
		},
		SDK: func() ([]byte, error) {
			standard, err := gunzip(library)
			return append(own[:len(own)-archiveEnd:len(own)-archiveEnd], standard...), err
		},
	}, nil
}

func gunzip(b []byte) ([]byte, error) {
	z, err := gzip.NewReader(bytes.NewReader(b))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(z)
}
