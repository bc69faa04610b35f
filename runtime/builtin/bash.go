package builtin

import (
	"bytes"
	"compress/gzip"
	"embed"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/windrow-dev/windrow/queue"
)

// dist has the shell of the task windrow.bash, once make has run bash/build.sh.
//
//go:embed dist
var dist embed.FS

// Bash returns the Wasm module with the shell. The caller should not keep it, because it is
// several times larger than the compressed one.
func Bash() ([]byte, error) {
	packed, err := dist.ReadFile("dist/bash.wasm.gz")
	if err != nil {
		return nil, errors.New("this program was built without the shell: build it with make")
	}
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, fmt.Errorf("decompress the shell: %w", err)
	}
	return io.ReadAll(r)
}

// BashDigest returns the digest of the module with the shell.
var BashDigest = sync.OnceValue(func() string {
	sum, _ := dist.ReadFile("dist/bash.digest") // Bash reports that it is missing
	return "sha256:" + string(sum)
})

// Program returns the digest of the Wasm module that runs a built-in task on this node. It
// reports false for all other tasks, which are functions of their own module.
func Program(s *queue.Spec) (digest string, ok bool) {
	if s.Module != queue.Builtin || s.Task != "bash" {
		return "", false
	}
	return BashDigest(), true
}
