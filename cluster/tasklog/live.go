// Package tasklog reads the logs and the progress of tasks. What a running attempt has
// written is only on its worker's node; the logs of finished attempts are in the store.
package tasklog

import (
	"context"
	"sync"

	"github.com/windrow-dev/windrow/queue"
)

// Live holds the logs and the progress of the attempts that run on this node. Each is
// deleted when its attempt ends: then the outcome has the log. It implements worker.Logs.
type Live struct {
	mu     sync.Mutex
	byTask map[queue.ID]*liveLog
	// recent has the last progress of the latest attempts that have ended. Their outcomes may not be committed
	// yet, and readers would see the progress disappear until then.
	recent [256]lastProgress
	oldest int // index in recent
}

type lastProgress struct {
	id       queue.ID
	attempt  uint32
	progress []byte
}

// NewLive returns an empty Live.
func NewLive() *Live { return &Live{byTask: map[queue.ID]*liveLog{}} }

// liveLog holds the log and the progress of one attempt.
type liveLog struct {
	attempt  uint32
	bytes    []byte
	progress []byte // the newest value, one JSON text
	reports  uint64 // number of progress reports
	ended    bool
	changed  chan struct{}
}

// Log implements worker.Logs.
func (l *Live) Log(id queue.ID, attempt uint32, b []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	x := l.of(id, attempt)
	x.bytes = append(x.bytes, b...)
	x.notify()
}

// Progress implements worker.Logs.
func (l *Live) Progress(id queue.ID, attempt uint32, b []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	x := l.of(id, attempt)
	x.progress = b
	x.reports++
	x.notify()
}

// of returns the log of an attempt, and creates it if necessary. The caller holds the
// lock.
func (l *Live) of(id queue.ID, attempt uint32) *liveLog {
	x := l.byTask[id]
	if x == nil || x.attempt != attempt {
		x = &liveLog{attempt: attempt, changed: make(chan struct{})}
		l.byTask[id] = x
	}
	return x
}

// Ended implements worker.Logs.
func (l *Live) Ended(id queue.ID, attempt uint32) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if x := l.byTask[id]; x != nil && x.attempt == attempt {
		x.ended = true
		x.notify()
		delete(l.byTask, id)
		if x.progress != nil {
			l.recent[l.oldest] = lastProgress{id, attempt, x.progress}
			l.oldest = (l.oldest + 1) % len(l.recent)
		}
	}
}

func (x *liveLog) notify() {
	close(x.changed)
	x.changed = make(chan struct{})
}

// listener receives the log and the progress of a running attempt.
type listener interface {
	heard(b []byte) error
	reported(progress []byte) error
}

// follow passes on a running attempt's log after an offset, and its progress, until the
// attempt has ended. It returns immediately if the attempt does not run here.
func (l *Live) follow(ctx context.Context, id queue.ID, attempt uint32, from int64, to listener) error {
	l.mu.Lock()
	x := l.byTask[id]
	l.mu.Unlock()
	if x == nil || x.attempt != attempt {
		return nil
	}
	var seen uint64
	for {
		l.mu.Lock()
		var text, progress []byte
		if from < int64(len(x.bytes)) {
			text = x.bytes[from:]
		}
		if x.reports > seen {
			progress, seen = x.progress, x.reports
		}
		ended, changed := x.ended, x.changed
		l.mu.Unlock()
		switch {
		case text != nil || progress != nil:
			from += int64(len(text))
			if err := send(to, text, progress); err != nil {
				return err
			}
			continue
		case ended:
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func send(to listener, text, progress []byte) error {
	if text != nil {
		if err := to.heard(text); err != nil {
			return err
		}
	}
	if progress != nil {
		return to.reported(progress)
	}
	return nil
}

// LastProgress returns the newest progress of an attempt that is running or has just ended, or nil.
func (l *Live) LastProgress(id queue.ID, attempt uint32) []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	if x := l.byTask[id]; x != nil && x.attempt == attempt {
		return x.progress
	}
	for i := range l.recent {
		if last := &l.recent[i]; last.id == id && last.attempt == attempt {
			return last.progress
		}
	}
	return nil
}

// Now returns the log of a running attempt.
func (l *Live) Now(id queue.ID, attempt uint32) []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	if x := l.byTask[id]; x != nil && x.attempt == attempt {
		return x.bytes
	}
	return nil
}
