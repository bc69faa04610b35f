// Package module decides whether an uploaded WebAssembly module can run here, and prepares it for that.
//
// Read runs in the node's own process, on untrusted input. It never panics, and its time is linear in the
// length of the input. Package wasm decodes and validates the module. Read then determines the kind of the guest
// and its requirements. It refuses modules that the host cannot start, or that would need too much time or
// memory to compile. The error explains how to fix the module. DESIGN.md contains the measurements for the limits.
package module
