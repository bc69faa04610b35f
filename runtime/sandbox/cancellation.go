package sandbox

import (
	"encoding/json"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// cancellation lets running code find out that it must clean up: because its task was cancelled,
// or because its timeout is near. The guest has to ask. Only then is the moment in its replay
// log, and a later attempt can continue a clean-up that has waited.
type cancellation struct {
	page         *frame.StatusPage
	seq          uint64
	timeoutAt    time.Time // zero if a soft time limit gives the warning instead
	polled       string    // the last cause that has ended a POLL
	acknowledged string
}

const (
	// graceShare is the largest part of a timeout that is set aside for the clean-up: a tenth.
	graceShare = 10
	// cancelCheckEvery is the interval at which a blocked POLL looks at the status page, if the parent cannot wake it.
	cancelCheckEvery = 100 * time.Millisecond
	// wakeableCheckEvery is the interval if it can. The parent sends no wake-up while it is writing another frame.
	wakeableCheckEvery = time.Second
)

func newCancellation(page *frame.StatusPage, a *frame.Attempt, began time.Time) cancellation {
	c := cancellation{page: page, seq: a.Seq}
	if timeout := time.Duration(a.Timeout); a.Soft == 0 {
		c.timeoutAt = began.Add(timeout - min(timeout/graceShare, frame.CancelGrace))
	}
	return c
}

// cause returns the answer of CANCELLED.
func (c *cancellation) cause() string {
	switch {
	case c.acknowledged != "":
		return ""
	case c.page.Cancelled(c.seq):
		return abi.CancelledRevoked
	case !c.timeoutAt.IsZero() && !time.Now().Before(c.timeoutAt):
		return abi.CancelledTimeout
	}
	return ""
}

// acknowledge notes that the guest has raised the cancellation.
func (c *cancellation) acknowledge(cause string) {
	c.acknowledged = cause
	c.page.BeginCleanup(c.seq)
}

// cancelled performs CANCELLED. continuation.call notes the acknowledgement, because a replay must do that, too.
func (r *runner) cancelled(arg []byte) uint64 {
	cause := r.host.cancellation.cause()
	isCause := string(arg) == abi.CancelledRevoked || string(arg) == abi.CancelledTimeout
	if len(arg) > 0 && (cause == "" || !isCause) {
		return r.refuse(abi.CodeArgument, "CANCELLED accepts nothing, or its last answer")
	}
	return r.answer([]byte(cause))
}

// awaitOrCancel works like await, but also ends at a new cancellation, which it reports.
//
// The parent marks a cancellation on the status page, and then sends an empty frame. Waiting for that is much cheaper than
// looking at the page often, because each wake-up also wakes Go's scheduler. It only works while the pipe is otherwise empty.
func (r *runner) awaitOrCancel(list []unix.PollFd, milliseconds int32) bool {
	c := &r.host.cancellation
	end := time.Now().Add(time.Duration(milliseconds) * time.Millisecond)
	watched, interval := append(slices.Clip(list), unix.PollFd{Fd: frame.FDToChild, Events: unix.POLLIN}), wakeableCheckEvery
	fromParent := &watched[len(list)]
	for {
		if cause := c.cause(); cause != "" && cause != c.polled {
			c.polled = cause
			return true
		}
		step := interval
		if left := time.Until(c.timeoutAt); left > 0 {
			step = min(step, left)
		}
		last := milliseconds >= 0 && time.Until(end) <= step
		if last {
			step = max(time.Until(end), 0)
		}
		ready := r.await(watched, int32((step + time.Millisecond - 1).Milliseconds()))
		copy(list, watched)
		if fromParent.Revents != 0 {
			*fromParent, interval = unix.PollFd{Fd: -1}, cancelCheckEvery // poll ignores a negative descriptor
			ready, last = ready-1, false
		}
		if ready > 0 || last {
			return false
		}
	}
}

// timedOut reports whether a function that was cancelled by its timeout has finished its clean-up without an error of its own.
func (c *cancellation) timedOut(res *frame.Result) bool {
	if c.acknowledged != abi.CancelledTimeout {
		return false
	}
	var failure struct{ Type string }
	return res.Exit == frame.ExitOK || res.Exit == frame.ExitFail && json.Unmarshal(res.Message, &failure) == nil && failure.Type == queue.ErrCancelled
}
