package guest

import (
	"iter"
	"sync"
	"unsafe"

	"github.com/windrow-dev/windrow/sdk/abi"
)

//go:wasmimport windrow call
//go:noescape
func windrowCall(op int32, ptr unsafe.Pointer, n int32) int64

//go:wasmimport windrow read
//go:noescape
func windrowRead(ptr unsafe.Pointer, n int32) int32

//go:wasmexport windrow_load
func windrowLoad() int32 { return enter(func() int32 { Prepare(); return 0 }) }

//go:wasmexport windrow_describe
func windrowDescribe() int32 { return Describe(&sandbox{}) }

//go:wasmexport windrow_run
func windrowRun() int32 { return enter(run) }

//go:wasmexport windrow_resume
func windrowResume() int32 { return enter(nil) }

// coroutine runs the handler, so that the entry point can return while it waits. Attempts find it in the image, with a grown stack.
var coroutine struct {
	work  func() int32
	next  func() (int32, bool)
	leave func(code int32) bool
}

func enter(work func() int32) int32 {
	coroutine.work = work
	if coroutine.next == nil {
		coroutine.next, _ = iter.Pull(func(leave func(int32) bool) {
			for coroutine.leave = leave; ; {
				leave(coroutine.work())
			}
		})
	}
	code, _ := coroutine.next()
	return code
}

func run() int32 {
	s := &sandbox{}
	n := read(envelope[:])
	if n < len(envelope) {
		return serve(s, envelope[:n], false) // the node has checked the JSON
	}
	return serve(s, append(envelope[:n:n], s.readAll()...), false)
}

// envelope is the first buffer for the envelope of an attempt. Most fit. It is not on
// the heap, because a new block of memory costs more than a small task.
var envelope [8 << 10]byte

// sandbox is the host of a module that runs on a node.
type sandbox struct {
	mu sync.Mutex // held until the answer is read, because the next call replaces it
}

// Call implements Host.
func (s *sandbox) Call(op int32, arg []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := windrowCall(op, unsafe.Pointer(unsafe.SliceData(arg)), int32(len(arg)))
	switch {
	case n < 0:
		return nil, &HostError{Code: n, Message: string(s.readAll())}
	case op == OpWait:
		coroutine.leave(abi.Waiting)
		return s.readAll(), nil
	case n == 0:
		return nil, nil
	}
	answer := make([]byte, n)
	for got := 0; got < len(answer); {
		m := read(answer[got:])
		if m == 0 {
			return answer[:got], nil
		}
		got += m
	}
	return answer, nil
}

// firstRead is the size of the first buffer in bytes. Most inputs fit.
const firstRead = 8 << 10

// readAll reads the complete pending answer. Its length is unknown, so the
// buffers double in size and are joined at the end. Memory holds at most two
// copies.
func (s *sandbox) readAll() []byte {
	var full [][]byte
	total := 0
	for size := firstRead; ; size *= 2 {
		piece := make([]byte, size)
		got := 0
		for got < size {
			n := read(piece[got:])
			if n == 0 {
				break
			}
			got += n
		}
		total += got
		if full == nil && got < size {
			return piece[:got]
		}
		full = append(full, piece[:got])
		if got < size {
			break
		}
	}
	whole := make([]byte, 0, total)
	for i, piece := range full {
		whole = append(whole, piece...)
		full[i] = nil
	}
	return whole
}

// read fills a buffer, which must not be empty, from the pending answer.
func read(b []byte) int {
	return max(0, int(windrowRead(unsafe.Pointer(unsafe.SliceData(b)), int32(len(b)))))
}
