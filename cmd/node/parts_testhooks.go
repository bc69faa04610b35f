//go:build testhooks

package main

import (
	"bytes"
	"os"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/node"
	"github.com/windrow-dev/windrow/runtime/language"
	"github.com/windrow-dev/windrow/test/testnode/compiled"
)

// testLanguage returns runtimes with other Wasm, like those of another release, if WINDROW_TEST_OTHER_RUNTIME is set.
func testLanguage(name string) (*language.Runtime, error) {
	l, err := language.Get(name)
	if err != nil || os.Getenv("WINDROW_TEST_OTHER_RUNTIME") == "" {
		return l, err
	}
	return &language.Runtime{Digest: l.Digest + "-other", Files: l.Files, SDKDigest: l.SDKDigest, Wasm: func() ([]byte, error) {
		wasm, err := l.Wasm()
		const beforeSize = "\x08dylink.0\x01"
		if at := bytes.LastIndex(wasm, []byte(beforeSize)); at >= 0 { // Python's system library gets more memory, which moves the heap
			size := &wasm[at+len(beforeSize)+2]
			*size |= 0x7f
		}
		return append(wasm, "\x00\x06\x05other"...), err // a custom section
	}}, nil
}

// parts lets tests change the node with environment variables. Only package testnode builds this file.
func parts() node.Parts {
	panics, ignored := os.Getenv("WINDROW_TEST_PANIC_AT"), os.Getenv("WINDROW_TEST_IGNORE") // names of documents
	return node.Parts{
		ShareCode: compiled.Cache(os.Getenv("WINDROW_TEST_COMPILED")).Share,
		Language:  testLanguage,
		CommandFault: func(c command.Command) (ignore bool) {
			d, ok := c.(*command.PutDocument)
			if !ok || d.Name == "" {
				return false
			}
			if d.Name == panics {
				panic("a fault for a test")
			}
			return d.Name == ignored
		},
	}
}
