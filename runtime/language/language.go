// Package language contains the language runtimes: interpreters compiled to Wasm,
// each with the SDK that its scripts import. It does not run them.
//
// A host needs three steps to run scripts of a language: compile Runtime.Wasm once,
// pass Runtime.Files to the first windrow_load, and the user's files to the second.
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
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/windrow-dev/windrow/runtime/durable/unwind"
	"github.com/windrow-dev/windrow/runtime/frame"
	javascript "github.com/windrow-dev/windrow/sdk/javascript/tasks"
	python "github.com/windrow-dev/windrow/sdk/python"
)

// Runtime is an interpreter with its SDK. It never changes. The caller should keep the results of its
// functions only while it prepares the runtime, because they are large.
type Runtime struct {
	// Digest identifies the interpreter and the SDK, such as "sha256:9f86…".
	Digest string
	// Wasm returns the interpreter: a module, or a pair of a core and its system library (frame.BeginPair).
	Wasm func() ([]byte, error)
	// Files returns a tar archive with the SDK's files below sdk/, and the interpreter's own files.
	Files func() ([]byte, error)
	// SDK is the SDK alone, as a tar archive in gzip. A cluster stores it with each module, so that an
	// upgrade cannot change how an accepted module is checked, imported or called.
	SDK []byte
	// SDKDigest is the digest of SDK as a blob.
	SDKDigest string
	// WithSDK returns the same interpreter with the SDK of another release.
	WithSDK func(sdk []byte) *Runtime
}

// interpreter is the part of a runtime that always comes from the node, so that its security fixes apply to all modules.
// It must keep working with the SDKs of earlier releases.
type interpreter struct {
	digest string
	wasm   func() ([]byte, error)
	files  func() ([]byte, error) // a tar archive
}

func (in interpreter) withSDK(sdk []byte) *Runtime {
	return &Runtime{
		Digest: digest([]byte(in.digest), sdk), Wasm: in.wasm,
		SDK: sdk, SDKDigest: fmt.Sprintf("sha256:%x", sha256.Sum256(sdk)), WithSDK: in.withSDK,
		Files: func() ([]byte, error) {
			first, err := gunzip(sdk)
			if err != nil {
				return nil, fmt.Errorf("unpack the SDK: %w", err)
			}
			rest, err := in.files()
			return joinArchives(first, rest), err
		},
	}
}

// Names returns the names of all language runtimes. The most used one is first, because a new node prepares them in this order.
func Names() []string { return []string{"python", "javascript"} }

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

// javascriptPlatform has the web APIs and the modules of Node.js if make has bundled them.
//
//go:embed javascript/platform/dist
var javascriptPlatform embed.FS

var errNoJavaScript = errors.New("this program was built without JavaScript's libraries: build it with make, which fetches them")

func javascriptRuntime() (*Runtime, error) {
	platform, _ := fs.Sub(javascriptPlatform, "javascript/platform/dist/lib") // the name is valid
	if _, err := fs.Stat(platform, "."); err != nil {
		return nil, errNoJavaScript
	}
	sdk, err := packSDK(javascript.Files, folder{platform, "sdk/windrow/platform"})
	if err != nil {
		return nil, err
	}
	return interpreter{
		digest: digest(javascriptWasm, javascriptWaits),
		files:  func() ([]byte, error) { return archive() },
		wasm: func() ([]byte, error) {
			d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
			if err != nil {
				return nil, err
			}
			defer d.Close()
			wasm, err := d.DecodeAll(javascriptWasm, nil)
			return unwind.AppendList(wasm, javascriptWaits), err
		},
	}.withSDK(sdk), nil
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
	own, err := archive(folder{lib, "lib"}, folder{etc, "etc"})
	if err != nil {
		return nil, err
	}
	sdk, err := packSDK(python.Files)
	if err != nil {
		return nil, err
	}
	return interpreter{
		digest: digest(core, library, system, pythonWaits, own),
		wasm: func() ([]byte, error) {
			wasm, err := gunzip(core)
			return unwind.AppendList(append(frame.BeginPair(wasm), system...), pythonWaits), err
		},
		files: func() ([]byte, error) {
			standard, err := gunzip(library)
			return joinArchives(own, standard), err
		},
	}.withSDK(sdk), nil
}

func gunzip(b []byte) ([]byte, error) {
	z, err := gzip.NewReader(bytes.NewReader(b))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(z)
}
