package language

import (
	"bytes"
	"embed"
	"errors"
	"io"
	"io/fs"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/unwind"
	javascript "github.com/windrow-dev/windrow/sdk/javascript"
	python "github.com/windrow-dev/windrow/sdk/python"
)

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
