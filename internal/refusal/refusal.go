// Package refusal defines the error with which any part of a node refuses a request. The API turns it into
// a response with its code and text. Clients see all other errors as internal ones.
package refusal

import (
	"errors"
	"fmt"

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

// New returns an Error with one of the codes of package wire.
func New(code, format string, args ...any) *Error {
	return &Error{Code: code, Detail: fmt.Sprintf(format, args...)}
}

// Of converts an Error, or an error of package wire, possibly wrapped. It returns nil for
// any other error.
func Of(err error) *Error {
	var own *Error
	var field *wire.FieldError
	var syntax *wire.SyntaxError
	var line *wire.LineError
	switch {
	case errors.As(err, &own):
		return own
	case errors.As(err, &line):
		in := Of(line.Err)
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
