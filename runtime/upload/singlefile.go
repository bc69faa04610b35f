package upload

import (
	"bytes"
	"errors"
	"regexp"

	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// inlineDependencies matches script metadata (PEP 723) whose list of dependencies is not empty.
const inlineDependencies = `(?m)^# /// script\r?\n(?:#.*\n)*?#\s*dependencies\s*=\s*\[[\s#]*[^\]\s#]`

// packFile returns the source archive that windrow push would create from a file with the module's name.
func packFile(name, mediaType string, text []byte) ([]byte, error) {
	if bytes.IndexByte(text, 0) >= 0 {
		return nil, errors.New("the body is not source code: send a Wasm module with Content-Type: " + wire.TypeWasm)
	}
	if mediaType == wire.TypeJavaScript {
		file := name + ".js"
		return source.Head(source.Manifest{Language: "javascript", Entry: file}, nil, map[string][]byte{file: text})
	}
	if regexp.MustCompile(inlineDependencies).Match(text) {
		return nil, errors.New("the file declares dependencies, and a node installs no packages: upload it with windrow push")
	}
	return source.Head(source.Manifest{Language: "python", Entry: name}, nil, map[string][]byte{name + ".py": text})
}
