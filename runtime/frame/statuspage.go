//go:build unix

package frame

import (
	"fmt"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

const (
	// PageSize is the size of a status page in bytes: the fixed fields and the
	// end of a long log.
	PageSize = pageHead + MaxLogEnd
	pageHead = 4096
	// MaxLogEnd is the maximum size in bytes of the end of a log on the page.
	MaxLogEnd = 64 << 10
)

// StatusPage is memory that a parent shares with one child. The child records
// which attempt it has started and when, so that the parent knows which one a
// kill affects. The parent records up to which number it recalls attempts that
// have not started. All fields are atomic. The parent must check every value,
// because a hostile child can write anything at any time.
type StatusPage struct {
	mem []byte
	at  *layout
}

type layout struct {
	begun   atomic.Uint64 // child: number of the last attempt that it started
	beganAt atomic.Int64  // child: start time of that attempt, by Now
	waiting atomic.Uint32 // child: 1 while the guest sleeps
	_       uint32
	memory  atomic.Int64  // child: memory of the guest in bytes, as in Result.Memory
	logged  atomic.Int64  // child: number of bytes passed to AppendLog since ClearLog
	cleans  atomic.Uint64 // child: number of the last attempt that has acknowledged a cancellation
	_       [2]uint64     // puts the parent's field on a separate cache line
	recall  atomic.Uint64 // parent: attempts up to this number must not start
	cancel  atomic.Uint64 // parent: number of the last attempt that was cancelled
	resets  atomic.Uint32 // parent: bit n-1 is set if stream n of the running attempt was reset
	refused atomic.Uint64 // parent: number of the last attempt that has had a refusal on a stream
}

// MapStatusPage maps the page of a file. The caller closes fd.
func MapStatusPage(fd int) (*StatusPage, error) {
	mem, err := syscall.Mmap(fd, 0, PageSize, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("map the status page: %w", err)
	}
	return &StatusPage{mem: mem, at: (*layout)(unsafe.Pointer(&mem[0]))}, nil
}

// Close unmaps the page. Do not use it afterwards.
func (p *StatusPage) Close() error { return syscall.Munmap(p.mem) }

// Begin records that attempt seq starts now, and reports whether it may start.
// It returns false if the parent has recalled the attempt. Only the child calls
// it.
//
// Begin writes the number before it reads the recall, and Recall does both in
// the reverse order. So at least one side sees the value of the other, and an
// attempt never runs twice.
func (p *StatusPage) Begin(seq uint64, now int64) bool {
	p.at.beganAt.Store(now)
	p.at.begun.Store(seq)
	return p.at.recall.Load() < seq
}

// Recall prevents attempts up to seq from starting. It returns the number of
// the last one that may have started. Only for that one, the child's message
// tells whether it ran. Only the parent calls it.
func (p *StatusPage) Recall(seq uint64) (begun uint64) {
	p.at.recall.Store(seq)
	return p.at.begun.Load()
}

// Begun returns the number and the start time of the last attempt that the
// child claims to have started.
func (p *StatusPage) Begun() (seq uint64, at int64) {
	for range 4 {
		seq, at = p.at.begun.Load(), p.at.beganAt.Load()
		if p.at.begun.Load() == seq {
			break
		}
	}
	return seq, at
}

// CancelGrace is the time that running code has to end or wait after it was cancelled.
const CancelGrace = 5 * time.Second

// Cancel asks an attempt to clean up and end. Only the parent calls it.
func (p *StatusPage) Cancel(seq uint64) { p.at.cancel.Store(seq) }

// Cancelled reports whether an attempt was cancelled.
func (p *StatusPage) Cancelled(seq uint64) bool { return p.at.cancel.Load() == seq }

// BeginCleanup records that an attempt has acknowledged its cancellation. Only the child calls it.
func (p *StatusPage) BeginCleanup(seq uint64) { p.at.cleans.Store(seq) }

// CleansUp reports whether an attempt has acknowledged its cancellation.
func (p *StatusPage) CleansUp(seq uint64) bool { return p.at.cleans.Load() == seq }

// SetWaiting records whether the guest sleeps. Only the child calls it.
func (p *StatusPage) SetWaiting(on bool) {
	var v uint32
	if on {
		v = 1
	}
	p.at.waiting.Store(v)
}

// SetMemory records the guest's memory in bytes. Only the child calls it.
func (p *StatusPage) SetMemory(n int64) { p.at.memory.Store(n) }

// Memory returns the guest's memory in bytes, as the child reports it.
func (p *StatusPage) Memory() int64 { return p.at.memory.Load() }

// AppendLog stores the end of a log, so that the parent can read it after a
// kill. Only the child calls it.
func (p *StatusPage) AppendLog(b []byte) {
	at := p.at.logged.Load()
	if skip := len(b) - MaxLogEnd; skip > 0 {
		b, at = b[skip:], at+int64(skip)
	}
	ring := p.mem[pageHead:]
	n := copy(ring[at%MaxLogEnd:], b)
	copy(ring, b[n:])
	p.at.logged.Store(at + int64(len(b)))
}

// ClearLog deletes the stored log. Only the child calls it.
func (p *StatusPage) ClearLog() { p.at.logged.Store(0) }

// LogEnd returns a copy of the last bytes passed to AppendLog, and the number
// of bytes before them.
func (p *StatusPage) LogEnd() (before int64, end []byte) {
	all := p.at.logged.Load()
	if all <= 0 || len(p.mem) < PageSize {
		return 0, nil
	}
	ring := p.mem[pageHead:PageSize]
	if all <= MaxLogEnd {
		return 0, append([]byte(nil), ring[:all]...)
	}
	from := all % MaxLogEnd
	return all - MaxLogEnd, append(append(make([]byte, 0, MaxLogEnd), ring[from:]...), ring[:from]...)
}

// Waiting reports whether the guest sleeps.
func (p *StatusPage) Waiting() bool { return p.at.waiting.Load() != 0 }

// SetReset records whether a stream of the running attempt has ended because of an
// error. The parent sets it before it closes the stream.
func (p *StatusPage) SetReset(stream uint32, on bool) {
	if bit := uint32(1) << (stream - 1); on {
		p.at.resets.Or(bit)
	} else {
		p.at.resets.And(^bit)
	}
}

// IsReset reports whether a stream has ended because of an error.
func (p *StatusPage) IsReset(stream uint32) bool { return p.at.resets.Load()&(1<<(stream-1)) != 0 }

// Refuse records a refusal on a stream of an attempt. The parent calls it before it sends the error for the guest's driver.
func (p *StatusPage) Refuse(seq uint64) { p.at.refused.Store(seq) }

// Refused reports whether an attempt has had a refusal on a stream. OpStreamRefusal returns its message.
func (p *StatusPage) Refused(seq uint64) bool { return p.at.refused.Load() == seq }
