// Package blob stores modules and large values on a majority of servers. Each
// blob is a file, named after the sha256 of its content.
//
// A blob is stored as a zstd file if that makes it at least an eighth smaller;
// its first 128 KiB decide. Digests and sizes always refer to the uncompressed
// bytes. Servers also exchange uncompressed bytes, so each can store them in
// its own way. Modules and blobs that were requested with Path stay
// uncompressed. The window of 1 MiB limits the memory for reading or writing a
// blob to 1 to 4 MiB. Costs for 8 MiB on a server with two busy cores
// (BenchmarkStore):
//
//	                       on disk   CPU to put   CPU to read
//	JSON, plain             100 %       15 ms         9 ms
//	JSON, compressed       22.5 %       75 ms        18 ms
//	random bytes, plain     100 %       15 ms        10 ms
//	random bytes, as kept   100 %       17 ms        10 ms
//
// The package has no access to the log or the state machine. Callers pass a
// function that reports which blobs are referenced, and implement Peers for
// transfers. Callers also decide when to sweep.
//
// Sweep keeps blobs that are referenced or recently put. To keep a new
// blob, first call Put, then propose the command that references it.
// Put also updates the blob's time on every server that
// receives it.
package blob
