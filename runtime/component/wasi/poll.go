package wasi

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// event is something that the guest can wait for.
type event interface {
	// ready never blocks. If it returns false, it has added to w whatever can change the answer.
	ready(w *waitSet) bool
}

// eventFunc adapts a function to event.
type eventFunc func(*waitSet) bool

func (f eventFunc) ready(w *waitSet) bool { return f(w) }

// immediate is always ready.
type immediate struct{}

func (immediate) ready(*waitSet) bool { return true }

type pollable struct {
	canon.Resource `wit:"wasi:io/poll#pollable"`
	event
}

// waitSet collects the streams and the time that end one wait.
type waitSet struct {
	system  System
	streams []uint32 // as POLL takes them
	until   deadline
	clock   *deadline // read at most once, because each reading is recorded
}

func (w *waitSet) now() deadline {
	if w.clock == nil {
		w.clock = new(deadline(w.system.MonotonicClock()))
	}
	return *w.clock
}

func (w *waitSet) watch(stream uint32) {
	if !slices.Contains(w.streams, stream) {
		w.streams = append(w.streams, stream)
	}
}

// wait blocks until something in the set may have changed.
func (w *waitSet) wait() {
	left := time.Hour
	if w.until != never {
		left = time.Duration(min(max(w.until, w.now())-w.now(), deadline(left)))
	}
	if len(w.streams) == 0 {
		w.system.Sleep(int64(left))
		return
	}
	arg := binary.LittleEndian.AppendUint32(nil, uint32((left + time.Millisecond - 1).Milliseconds()))
	for _, stream := range w.streams {
		arg = binary.LittleEndian.AppendUint32(arg, stream)
	}
	if message, code := w.system.Call(abi.OpPoll, arg); code < 0 {
		canon.Trapf("cannot wait for the network: %s", message)
	}
}

// advance does the work that other hosts do in the background: it continues handshakes, and sends buffered bytes.
func (h *Host) advance() *waitSet {
	w := &waitSet{system: h.system, until: never}
	for _, c := range h.conns {
		c.advance(w)
	}
	h.conns = slices.DeleteFunc(h.conns, (*conn).isClosed)
	return w
}

func (h *Host) isReady(e event) bool { return e.ready(h.advance()) }

// await is the only place that waits for the guest. Whatever that waits for, all connections keep sending.
func (h *Host) await(e event) {
	for w := h.advance(); !e.ready(w); w = h.advance() {
		for _, c := range h.conns {
			c.watchOutput(w)
		}
		w.wait()
	}
}

func (h *Host) poll(list []*pollable) (ready []uint32) {
	if len(list) == 0 {
		canon.Trapf("poll needs at least one pollable")
	}
	h.await(eventFunc(func(w *waitSet) bool {
		for i, p := range list {
			if p.ready(w) {
				ready = append(ready, uint32(i))
			}
		}
		return ready != nil
	}))
	return ready
}
