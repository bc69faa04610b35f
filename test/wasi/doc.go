// Package wasi checks that commands behave as they do under wasmtime.
//
// A plain test run compares the sandbox with wasmtime's recorded answers. `make wasi-tests` installs
// wasmtime and several programs that others have built for WASI, and compares with the real engine.
package wasi
