// Package language contains the language runtimes: interpreters compiled to Wasm,
// each with the SDK that its scripts import. It does not run them.
//
// A host needs three steps to run scripts of a language: compile Runtime.Wasm once,
// pass Runtime.SDK to the first windrow_load, and the user's files to the second.
package language

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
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
