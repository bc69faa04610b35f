package guest

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Error types of this package. Handlers can use any other type except those of
// the host, such as exit_code, trap, timeout, soft_timeout and out_of_memory.
// A handler that passes on such an error of a child fails as child_failed.
const (
	// TypeError is the type of an error without its own type.
	TypeError = "error"
	// TypeFatal is the type of a permanent error without its own type.
	TypeFatal = "fatal"
	// TypeArguments means that the input does not match the task's schema.
	TypeArguments = "invalid_arguments"
	// TypePanic means that the handler panicked.
	TypePanic = "panic"
	// TypeDeadline means that the handler stopped at its deadline, just before
	// the host would have killed it.
	TypeDeadline = "deadline_exceeded"
	// TypeSkipped ends a task that called [Skip].
	TypeSkipped = "skipped"
	// TypeInvalidResult means that the output cannot be encoded as JSON.
	TypeInvalidResult = "invalid_result"
)

// Error is an error with a type, which is a name such as no_stock. Retry
// policies and callers use it to distinguish errors. Your own error types can
// have a method ErrorType() string instead.
type Error struct {
	Type string // [A-Za-z_][A-Za-z0-9_.-]*, at most 64 characters
	Err  error
}

// Errorf returns an error with a type. Like fmt.Errorf, it supports %w.
func Errorf(kind, format string, args ...any) error {
	return &Error{Type: kind, Err: fmt.Errorf(format, args...)}
}

// Error returns the message without the type.
func (e *Error) Error() string { return e.Err.Error() }

// Unwrap returns the error without the type.
func (e *Error) Unwrap() error { return e.Err }

// ErrorType returns the type.
func (e *Error) ErrorType() string { return e.Type }

// decision is an error with the handler's decision about another attempt.
type decision struct {
	error
	retry   bool
	restart bool // see Failure.Restart
	after   time.Duration
}

func (d *decision) Unwrap() error { return d.error }

// Fatal marks an error as permanent: the task is not retried, whatever its
// retry policy says. Fatal(nil) returns nil.
func Fatal(err error) error {
	if err == nil {
		return nil
	}
	return &decision{error: err}
}

// Retry asks for another attempt after a delay, or after the delay of the retry
// policy if after is 0. The policy limits the number of retries; without a
// policy, the limit is three. The handler starts at its first line, even if it
// has waited. Retry(nil) returns nil.
func Retry(err error, after time.Duration) error {
	if err == nil {
		return nil
	}
	return &decision{error: err, retry: true, restart: true, after: after}
}

// Skip ends the task as skipped, because there is nothing to do. In a workflow,
// downstream nodes are skipped too, unless their trigger rule allows them to
// run.
func Skip(why string) error { return Fatal(Errorf(TypeSkipped, "%s", why)) }

// Failure describes a failed attempt to the host.
type Failure struct {
	Type    string `json:"type"`
	Message string `json:"message"`
	Retry   *bool  `json:"retry,omitempty"` // nil leaves the decision to the retry policy
	After   string `json:"after,omitempty"` // duration until the next attempt
	Trace   string `json:"trace,omitempty"`
	Restart bool   `json:"restart,omitempty"` // allows a retry even after a wait or an exactly_once commit
}

// failure describes an error that a handler returned.
func failure(ctx context.Context, err error) *Failure {
	f := &Failure{Type: TypeError, Message: err.Error()}
	var d *decision
	if errors.As(err, &d) {
		f.Retry, f.Restart = &d.retry, d.restart
		if d.after > 0 {
			f.After = d.after.String()
		}
		if !d.retry {
			f.Type = TypeFatal
		}
	}
	var typed interface{ ErrorType() string }
	var crash *crash
	switch {
	case errors.As(err, &crash):
		f.Type, f.Trace = TypePanic, crash.stack
	case errors.As(err, &typed):
		f.Type = typed.ErrorType()
	case d == nil && errors.Is(err, context.DeadlineExceeded) && ctx.Err() != nil:
		f.Type = TypeDeadline
	}
	return f
}

// stopped reports whether the handler only returned the error of its context
// after the soft time limit. The host has its own type for that.
func stopped(ctx *Context, err error) bool {
	var d *decision
	var typed interface{ ErrorType() string }
	if errors.As(err, &d) || errors.As(err, &typed) {
		return false
	}
	return errors.Is(err, ErrSoftTimeout) || errors.Is(err, context.DeadlineExceeded) && ctx.Err() != nil && ctx.soft
}

// maxFailure is the host's limit for an encoded failure, in bytes.
const maxFailure = 4096

// text encodes the failure within maxFailure. It first shortens the trace, then
// the message. It may need several steps, because one byte of either can take
// several bytes in JSON.
func (f *Failure) text() []byte {
	cut := *f
	cut.Message, cut.Trace = shorten(f.Message, len(f.Message)-maxFailure), shorten(f.Trace, len(f.Trace)-maxFailure)
	for {
		b, err := encode(cut)
		over := len(b) - maxFailure
		switch {
		case err != nil:
			return []byte(`{"type":"` + TypeError + `"}`) // text always encodes
		case over <= 0:
			return b
		case cut.Trace != "":
			cut.Trace = shorten(cut.Trace, min(over, len(cut.Trace)/8+16))
		case cut.Message != "":
			cut.Message = shorten(cut.Message, min(over, len(cut.Message)/8+16))
		default:
			cut.Type, cut.After = TypeError, ""
		}
	}
}

// shorten removes at least the given number of bytes from the end, or the whole
// text if it is shorter.
func shorten(s string, by int) string {
	const mark = "…"
	if by <= 0 {
		return s
	}
	keep := len(s) - by - len(mark)
	if keep <= 0 {
		return ""
	}
	for keep > 0 && s[keep]&0xC0 == 0x80 { // keep whole runes
		keep--
	}
	return s[:keep] + mark
}
