package submit

import (
	"errors"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Error is a refusal with a text for the client.
type Error struct {
	Code   string // one of wire.Code…
	Detail string
	Field  string // path of the wrong field
	Line   int    // line of a batch, from 1
	ID     string // id of the task with the same unique key
	// Missing lists the digests of the parts that an upload must contain.
	Missing []string
}

// Error implements error.
func (e *Error) Error() string { return e.Code + ": " + e.Detail }

// Refuse creates an Error.
func Refuse(code, format string, args ...any) *Error {
	return &Error{Code: code, Detail: fmt.Sprintf(format, args...)}
}

// fieldError returns an error about one field.
func fieldError(field, why string) error { return &wire.FieldError{Field: field, Reason: why} }

// ErrorOf converts an Error, or an error of package wire, possibly wrapped. It returns nil for
// any other error.
func ErrorOf(err error) *Error {
	var own *Error
	var field *wire.FieldError
	var syntax *wire.SyntaxError
	var line *wire.LineError
	switch {
	case errors.As(err, &own):
		return own
	case errors.As(err, &line):
		in := ErrorOf(line.Err)
		if in == nil {
			return nil
		}
		e := *in
		e.Line = line.Line
		e.Detail = fmt.Sprintf("call %d: %s", line.Line, e.Detail)
		return &e
	case errors.As(err, &field):
		return &Error{Code: wire.CodeInvalidField, Detail: field.Error(), Field: field.Field}
	case errors.As(err, &syntax):
		return &Error{Code: wire.CodeInvalidJSON, Detail: syntax.Error()}
	}
	return nil
}

// temporary lists the codes of errors that can be gone a moment later.
var temporary = []string{wire.CodeTimeout, wire.CodeQuota, wire.CodeIdempotencyFull, wire.CodeThrottleFull, wire.CodeInternal,
	wire.CodeBusy, wire.CodeNoLeader, wire.CodeUnknownOutcome, wire.CodeDiskFull}

// permanentError converts an error like ErrorOf. It returns nil if the same request can succeed
// later.
func permanentError(err error) *Error {
	e := ErrorOf(err)
	if e == nil || slices.Contains(temporary, e.Code) {
		return nil
	}
	return e
}

// taskError converts an error about the request of a task. If the request itself is wrong,
// failed is the error of the task. Otherwise the caller tries again.
func taskError(kind string, err error) (failed *queue.Error, again error) {
	if e := permanentError(err); e != nil {
		return &queue.Error{Type: kind, Message: e.Detail}, nil //nolint:nilerr // it becomes the task's error
	}
	return nil, err
}
