package host

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// job is an attempt inside the host. The loop owns it.
type job struct {
	a           *Attempt
	done        func(Result)
	describe    bool
	cold        bool   // as last reported to OnCold
	extended    bool   // a has a longer record than the caller gave
	since       int64  // time of submission
	graceEnds   int64  // time at which a cancelled job is killed, or 0
	sideEffects bool   // it has made a host call that may have changed something outside the sandbox
	killed      string // the error type of a call of Kill, after which it must not start again
}

// child is a child process that runs attempts. The loop owns all fields except
// those of the reader and the writer.
type child struct {
	*proc
	m        *module
	language *language // nil unless the module is a script
	code     *Code     // the same
	memory   int64     // highest memory limit of its attempts, in bytes
	kept     keptChildren

	ready    bool
	started  int64 // time of its start
	idle     int64 // last time at which it became idle
	resident int64 // resident memory in bytes at the last check; 0 before the first
	expected int64 // memory that was reserved when it became busy, in bytes
	loaded   int64 // resident memory in bytes after it had loaded its module; 0 before that

	idleUsage idleUsage

	// sent lists the unanswered jobs in order. The first one has the number
	// first. A recalled job leaves a nil.
	sent  []*job
	first uint64
	live  int // number of jobs in sent that are not nil
	// recalled is the highest number that was recalled.
	recalled uint64

	// began is the number of the running attempt, and beganAt its start. They
	// come from the first report on the child's status page; the host ignores
	// later changes to it.
	began      uint64
	beganAt    int64
	cpuThen    int64 // approximate processor time of the process at beganAt, in nanoseconds
	waitsSince int64 // since when each tick has seen the attempt wait; 0 if the last one has not
	wokeAt     int64 // when an attempt last stopped waiting
	measured   int64 // time of the last check of resident
	lagging    int64 // since when the answers of finished attempts are overdue; 0 if they are not
	// answering reports whether a large answer is being read or waits for
	// memory. The child must not be killed for the delay.
	answering bool

	logged     map[uint64]*logState // by number of the attempt
	progressAt int64
	late       *frame.Chunk            // progress that followed the previous report too quickly
	asking     uint64                  // number of the attempt that waits for a host call; 0 if none
	reply      *frame.HostCallReply    // reply that waits for the pipe
	streams    [abi.MaxStreams]*stream // of the running attempt, by number minus 1
	// streamRefusal is the message of the last refusal on one of those streams. Their goroutines set it.
	streamRefusal atomic.Pointer[string]

	dying   string // error type for the running attempt after a kill; empty while the child lives
	reason  string // explanation of the kill for people
	blame   uint64 // number of the attempt that caused the kill; 0 means any
	evicted bool   // the kill was to free memory for other attempts
	hostile bool   // the child broke the protocol, so all its messages are ignored
	damaged bool   // the child reported that it cannot load its compiled code

	out        []byte // frame that is being written
	writes     bool   // the writer goroutine owns out
	frameSlots chan struct{}
	killed     chan struct{} // closed by the loop when it expects no more messages
}

// last returns the highest number that was sent.
func (c *child) last() uint64 { return c.first + uint64(len(c.sent)) - 1 }

// at returns the job with a number, or nil.
func (c *child) at(seq uint64) *job {
	if seq < c.first || seq > c.last() {
		return nil
	}
	return c.sent[seq-c.first]
}

// framesAhead is the maximum number of frames of a child that wait for the
// loop. Beyond it the reader stops, the pipe fills up, and the child waits.
const framesAhead = 4

// read is the child's reader goroutine. It ends when the child's end of the
// pipe is closed, which happens when the process ends.
func (c *child) read(h *Host) {
	var said []byte
	var drain sync.WaitGroup
	drain.Go(func() { said = drainStderr(c.stderr) })
	err := c.readFrames(h)
	if !errors.Is(err, io.EOF) {
		_ = c.Kill() // after a violation, later messages are ignored
	}
	_ = c.fromChild.Close()
	state, werr := c.Wait()
	drain.Wait()
	h.post(exitEvent{c: c, err: err, state: state, werr: werr, said: said})
}

func (c *child) readFrames(h *Host) error {
	r := frame.NewReader(c.fromChild, true)
	for {
		e := messageEvent{c: c}
		kind, body, err := c.nextFrame(h, r, &e)
		if err != nil {
			e.claim.release()
			return err
		}
		if err := c.checkOrder(kind); err != nil {
			e.claim.release()
			return err
		}
		switch kind {
		case frame.KindReady:
			_, err = frame.DecodeReady(body)
			e.ready = true
		case frame.KindFailed:
			e.failed = text([]byte(frame.DecodeFailed(body)))
		case frame.KindMessages:
			e.answers, err = frame.DecodeMessages(body)
			if err == nil && e.claim != nil && (len(e.answers) != 1 || e.answers[0].Result == nil) {
				err = fmt.Errorf("%w: a long frame with more than one result", frame.ErrProtocol)
			}
		default:
			err = fmt.Errorf("%w: unexpected frame of kind %d", frame.ErrProtocol, kind)
		}
		if err != nil {
			e.claim.release()
			return err
		}
		c.frameSlots <- struct{}{}
		h.post(e)
	}
}

// copies is the memory that a large result needs, as a multiple of its length.
// Its buffer grows while it is read, and text is copied when it becomes JSON.
const copies = 2

// errKilled stops reading from a child that was killed while it waited for
// memory.
var errKilled = errors.New("killed")

// nextFrame reads a frame. For a long one, it first waits for memory. The rest
// must then arrive without a pause, because other children wait for the memory.
func (c *child) nextFrame(h *Host, r *frame.Reader, e *messageEvent) (frame.Kind, []byte, error) {
	n, err := r.Peek()
	if err != nil {
		return 0, nil, err
	}
	if n <= frame.SoftFrame || n > frame.MaxFrame {
		return r.Next(frame.MaxFrame)
	}
	h.post(longEvent{c})
	e.claim = h.outputs.claim(copies * n)
	select {
	case <-e.claim.granted:
	case <-c.killed:
		return 0, nil, errKilled
	}
	if err := c.fromChild.SetReadDeadline(time.Now().Add(h.cfg.patience)); err != nil {
		return 0, nil, err
	}
	kind, body, err := r.Next(frame.MaxFrame)
	if err != nil {
		return 0, nil, err
	}
	return kind, body, c.fromChild.SetReadDeadline(time.Time{})
}

// longEvent reports that a child has begun to send a long frame.
type longEvent struct{ c *child }

func (e longEvent) apply(*loop) { e.c.answering = true }

// messageEvent is a frame from a child.
type messageEvent struct {
	c       *child
	ready   bool
	failed  string
	answers []frame.Message
	claim   *claim // memory for a long frame
}

// exitEvent reports the end of a child. It follows all messages of the child.
type exitEvent struct {
	c     *child
	err   error
	state *os.ProcessState
	werr  error
	said  []byte
}

// why explains the end of a child that the host did not kill.
func (e exitEvent) why() (errType, message string) {
	switch {
	case errors.Is(e.err, frame.ErrProtocol):
		return errCrashed, e.err.Error()
	case errors.Is(e.err, os.ErrDeadlineExceeded):
		return errCrashed, "the sandbox stopped in the middle of a message"
	case outOfMemory(e.said):
		return errOutOfMemory, "the sandbox exceeded its memory limit: raise it with the option memory"
	case e.werr != nil:
		return errCrashed, e.werr.Error()
	case len(e.said) > 0:
		return errCrashed, fmt.Sprintf("the sandbox exited with %s: %s", e.state, firstLine(e.said))
	}
	return errCrashed, fmt.Sprintf("the sandbox exited with %s", e.state)
}

// write sends the frame in c.out without blocking the loop. If the pipe is
// full, a goroutine sends the rest.
func (c *child) write(h *Host) {
	rest := c.out
	raw, err := c.toChild.SyscallConn()
	if err == nil {
		_ = raw.Write(func(fd uintptr) bool {
			n, err := syscall.Write(int(fd), rest)
			if err == nil {
				rest = rest[n:]
			}
			return true
		})
	}
	if len(rest) == 0 {
		c.trim()
		return
	}
	c.writes = true
	h.work.Go(func() {
		_, err := c.toChild.Write(rest)
		h.post(writtenEvent{c: c, err: err})
	})
}

// trim frees the buffer of a long frame.
func (c *child) trim() {
	if cap(c.out) > 4*frame.SoftFrame {
		c.out = nil
	}
}

// wake sends a frame without attempts, so that a waiting attempt looks at the status page.
func (c *child) wake(h *Host) {
	if c.writes || c.dying != "" {
		return
	}
	c.out = frame.End(frame.Begin(c.out, frame.KindAttempts))
	c.write(h)
}

// writtenEvent reports that a long frame was written. The error can be ignored:
// the child is then dead or dying, and its reader reports that.
type writtenEvent struct {
	c   *child
	err error
}

func (e writtenEvent) apply(l *loop) {
	e.c.writes = false
	e.c.trim()
	l.sendReply(e.c)
}
