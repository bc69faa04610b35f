package sandbox

import (
	"io"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// parentWriter collects messages for the parent and sends them in frames. It
// sends a frame after the last attempt of a batch, when enough messages are
// waiting, or after a millisecond. The timer can be late while a guest
// computes, because Go cannot interrupt its thread. So a finished attempt also
// sends the frame if the oldest message is older than staleAfter.
type parentWriter struct {
	mu    sync.Mutex
	w     io.Writer
	buf   []byte
	n     int
	since time.Time // when the oldest unsent message was added
	timer *time.Timer
	armed bool
	soon  bool // the timer was started for the unsent messages
	err   error

	progress     frame.Chunk // latest report that has not been sent
	progressSent time.Time
}

const (
	flushAfter = time.Millisecond
	staleAfter = 200 * time.Microsecond
	// progressEvery is the minimum interval between two progress reports.
	progressEvery = 100 * time.Millisecond
)

func newParentWriter(w io.Writer) *parentWriter {
	a := &parentWriter{w: w}
	a.buf = frame.Begin(make([]byte, 0, 64<<10), frame.KindMessages)
	a.timer = time.AfterFunc(time.Hour, a.tick)
	a.timer.Stop()
	return a
}

// result adds the result of an attempt. now is the approximate time.
func (a *parentWriter) result(r *frame.Result, now time.Time, flush bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.progress.Data != nil {
		a.addProgress() // the last report is always sent, even if the previous one is recent
	}
	a.flushIfFull(r.Size())
	a.buf = r.Append(a.buf)
	a.added(now)
	// The parent may delay a long frame. It must not count that time for the
	// next attempt.
	if flush || len(a.buf) > frame.SoftFrame || now.Sub(a.since) > staleAfter {
		a.send()
	}
	a.sendSoon()
}

// chunk adds a piece of a log.
func (a *parentWriter) chunk(seq uint64, p []byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for len(p) > 0 {
		c := frame.Chunk{Seq: seq, Data: p[:min(len(p), frame.MaxChunk)]}
		a.flushIfFull(len(c.Data) + 16)
		a.buf = c.AppendLog(a.buf)
		a.added(time.Now())
		p = p[len(c.Data):]
	}
	a.sendSoon()
}

// logEnd adds the end of a long log.
func (a *parentWriter) logEnd(e *frame.LogEnd) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.flushIfFull(len(e.Data) + 32)
	a.buf = e.Append(a.buf)
	a.added(time.Now())
	a.sendSoon()
}

// ask sends a host call after all earlier messages.
func (a *parentWriter) ask(q *frame.HostCall) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.flushIfFull(len(q.Data) + 32)
	a.buf = q.Append(a.buf)
	a.added(time.Now())
	a.send()
	return a.err
}

// report adds a progress report. If the previous one is too recent, it waits
// and can be replaced by a newer one.
func (a *parentWriter) report(seq uint64, p []byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.progress = frame.Chunk{Seq: seq, Data: append([]byte(nil), p...)}
	if wait := progressEvery - time.Since(a.progressSent); wait > 0 {
		if !a.armed {
			a.armed = true
			a.timer.Reset(wait)
		}
		return
	}
	a.addProgress()
	a.sendSoon()
}

func (a *parentWriter) addProgress() {
	a.flushIfFull(len(a.progress.Data) + 16)
	a.buf = a.progress.AppendProgress(a.buf)
	now := time.Now()
	a.progress, a.progressSent = frame.Chunk{}, now
	a.added(now)
}

// flush sends the collected messages.
func (a *parentWriter) flush() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.send()
	return a.err
}

// say sends a message in a separate frame.
func (a *parentWriter) say(k frame.Kind, body func([]byte) []byte) error {
	_, err := a.w.Write(frame.End(body(frame.Begin(nil, k))))
	return err
}

// tick handles the timer.
func (a *parentWriter) tick() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.armed = false
	if a.progress.Data != nil && time.Since(a.progressSent) >= progressEvery {
		a.addProgress()
	}
	a.send()
	if a.progress.Data != nil {
		a.armed = true
		a.timer.Reset(max(flushAfter, progressEvery-time.Since(a.progressSent)))
	}
}

// added records that a message was appended. The caller holds the lock.
func (a *parentWriter) added(now time.Time) {
	a.n++
	if a.n == 1 {
		a.since, a.soon = now, false
	}
}

// sendSoon starts the timer for the collected messages. The timer wakes another thread,
// so messages that are sent immediately do not start it. The caller holds the lock.
func (a *parentWriter) sendSoon() {
	if a.n > 0 && !a.soon {
		a.armed, a.soon = true, true
		a.timer.Reset(flushAfter)
	}
}

// flushIfFull sends the collected messages if another one would make the frame too
// long. The caller holds the lock.
func (a *parentWriter) flushIfFull(n int) {
	if a.n > 0 && (len(a.buf)+n > frame.SoftFrame || a.n == frame.MaxFrameMessages) {
		a.send()
	}
}

// send writes the frame. The caller holds the lock. send does not stop the
// timer, which then finds nothing to do or sends the next frame slightly early.
func (a *parentWriter) send() {
	if a.n == 0 {
		return
	}
	if a.err == nil {
		_, a.err = a.w.Write(frame.End(a.buf))
	}
	if cap(a.buf) > 4*frame.SoftFrame {
		a.buf = nil
	}
	a.buf, a.n = frame.Begin(a.buf, frame.KindMessages), 0
}
