// Package wasi implements WASI 0.2 for components.
//
// It runs in the sandbox process, and uses only what a core module could use itself. It is deterministic: it has no goroutines,
// and gets the time, random numbers and the network from System, which records them. So a replay also rebuilds its state.
package wasi

import (
	"fmt"
	"io"
	"net/netip"

	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// System is the sandbox as the current attempt sees it. Its methods panic to end the attempt.
type System interface {
	// Call performs an operation of package abi. A negative code is an error, and the answer is then its message.
	// The answer is valid until the next call.
	Call(op int32, arg []byte) (answer []byte, code int64)
	Charge(bytes int64) // see canon.Guest
	Random(into []byte)
	WallClock() int64      // in nanoseconds since 1970
	MonotonicClock() int64 // in nanoseconds
	Sleep(nanoseconds int64)
	Arguments() []string
	Environment() [][2]string
	Stdio() (stdin io.Reader, stdout, stderr io.Writer)
	Exit(code uint32)
}

// Host holds the state of WASI that belongs to no resource.
type Host struct {
	system System
	files  FileSystem
	buffer []byte // for bytes on their way to the guest

	conns []*conn
	names map[netip.Addr]string // of resolved hosts that CONNECT needs by name
	seed  *[2]uint64
}

// NewHost returns a host for a sequence of attempts.
func NewHost(system System, files FileSystem) *Host { return &Host{system: system, files: files} }

// Reset forgets the previous attempt.
func (h *Host) Reset() { *h = Host{system: h.system, files: h.files, buffer: h.buffer} }

// Functions returns the interfaces of io, cli, clocks, random, filesystem, sockets and http.
func (h *Host) Functions() canon.Functions {
	all := canon.Functions{}
	h.addIO(all)
	h.addCLI(all)
	h.addClocks(all)
	h.addRandom(all)
	h.addFiles(all)
	h.addNetwork(all)
	h.addTCP(all)
	h.addUDP(all)
	h.addFields(all)
	h.addRequests(all)
	h.addResponses(all)
	h.addServerTypes(all)
	return all
}

// readBuffer returns room for one read, which is valid until the next.
func (h *Host) readBuffer(limit uint64) []byte {
	if h.buffer == nil {
		h.buffer = make([]byte, chunkSize)
	}
	return h.buffer[:min(limit, chunkSize)]
}

// hold sets the bytes that are charged for one owner, whose current charge is in held.
func (h *Host) hold(held *int, size int) {
	h.system.Charge(int64(size - *held))
	*held = size
}

// refuse fails the attempt for something that the sandbox lacks, even if the guest handles the error.
func (h *Host) refuse(message string) {
	h.system.Call(abi.OpRefuse, fmt.Appendf(nil, `{"type":"no_connection","message":%q}`, message))
}

// explain logs the reason for an error of which the guest gets only a code.
func (h *Host) explain(message []byte) {
	h.system.Call(abi.OpLog, fmt.Appendf(nil, "[windrow: %s]", message))
}

// unobtainable declares a function that takes a resource which the host never creates. Runtimes import such functions without
// using them. A call traps on its handle.
func unobtainable[F any]() (none F) { return none }
