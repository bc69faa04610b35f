package guest

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/sdk/abi"
)

// cancelCheckEvery is the interval at which a context asks the host for a cancellation.
const cancelCheckEvery = 50 * time.Millisecond

// cancellation passes the cancellation of a task to its handler, once. A closed Done channel does
// not count for that, because the handler may no longer watch it. Its next wait must still fail.
type cancellation struct {
	cause atomic.Pointer[string] // the answer of CANCELLED that the handler has received
}

// received returns the cause if the handler knows of it, and "" otherwise.
func (c *cancellation) received() string {
	if cause := c.cause.Load(); cause != nil {
		return *cause
	}
	return ""
}

// receive reports whether this is the first time.
func (c *cancellation) receive(cause string) bool { return c.cause.CompareAndSwap(nil, &cause) }

// pending returns the cause of a cancellation that the handler has not received yet, or "".
func (c *cancellation) pending(h Host) string {
	if c.received() != "" {
		return ""
	}
	cause, _ := h.Call(OpCancelled, nil) // a host without the operation cancels nothing
	return string(cause)
}

// acknowledge returns a pending cause, which the caller must then report to the handler.
func (c *cancellation) acknowledge(h Host) string {
	cause := c.pending(h)
	if cause == "" || !c.receive(cause) {
		return ""
	}
	_, _ = h.Call(OpCancelled, []byte(cause)) // the host has just given this answer
	return cause
}

// explains reports whether a handler's error passes the cancellation on.
func (c *cancellation) explains(err error) bool {
	cause := c.received()
	return cause != "" && (errors.Is(err, ErrCancelled) || errors.Is(err, contextError(cause)))
}

// otherErrors returns what remains of an error without the cancellation, or nil. A handler often
// joins the error of its clean-up with the one that has caused it, and that failure must not get lost.
func (c *cancellation) otherErrors(err error) error {
	if !c.explains(err) {
		return err
	}
	var joined interface{ Unwrap() []error }
	if !errors.As(err, &joined) {
		return nil
	}
	parts := joined.Unwrap()
	others := make([]error, len(parts))
	for i, part := range parts {
		others[i] = c.otherErrors(part)
	}
	return errors.Join(others...)
}

func contextError(cause string) error {
	if cause == abi.CancelledTimeout {
		return context.DeadlineExceeded
	}
	return context.Canceled
}
