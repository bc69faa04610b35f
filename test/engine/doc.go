// Package engine tests that package wasm and the patched wazero treat Wasm as V8 does, the engine of Node.js.
// go test runs a sample, and make engine-tests the full size. runtime/engine/README.md lists the parts.
package engine
