package connect

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"syscall"
	"time"

	"github.com/windrow-dev/windrow/internal/egress"
)

// Kind says why a stream cannot be opened. A task can retry after all kinds except
// Denied and Missing.
type Kind int

// Kinds of errors.
const (
	Unreachable Kind = iota + 1 // the system is unreachable
	Refused                     // the system refused the connection or the login
	TimedOut                    // the system did not respond in time
	Denied                      // the task may not use the connection, or its settings are wrong
	// Missing means that the task has not been given access to the host. The attempt fails even if its code handles the error.
	Missing
)

// Error is an error for the guest. The message says what to do, and contains no
// credentials.
type Error struct {
	Kind    Kind
	Message string
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// IsKind reports whether err wraps an Error of the given kind.
func IsKind(err error, kind Kind) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Kind == kind
}

// IsDown reports whether an error says that a system cannot be found, or accepts no connection. A direct
// connect fails then. So Open should, too: the task then gets the error that it knows.
func IsDown(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial" && !op.Timeout() && !errors.Is(err, context.Canceled)
}

// IsClosed reports whether an error says that the other side has closed a connection.
func IsClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// DownWithin limits how long Open waits to find out whether a system is down. The guest cannot end this
// wait, so its own time limits would not count.
const DownWithin = time.Second

// unexplained is the message for errors that Explain does not know.
const unexplained = "the system is unreachable: see the log of the worker"

// Explain returns an error for the guest. If err already has one, it returns that. For
// other errors, the message contains no text that could be secret.
func Explain(err error) *Error {
	if known, ok := errors.AsType[*Error](err); ok {
		return known
	}
	if certificate, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return &Error{Denied, "the certificate of the system cannot be verified (" + certificate.Err.Error() +
			"): set ca in the extra settings of the connection, or tls to require, which accepts any certificate"}
	}
	if name, ok := errors.AsType[*net.DNSError](err); ok && !name.IsTimeout {
		return &Error{Unreachable, "the host name " + name.Name + " is unknown: check the host of the connection"}
	}
	var timeout net.Error
	var header tls.RecordHeaderError
	switch {
	case errors.Is(err, egress.ErrRefused):
		return &Error{Missing, "the address of the system is not allowed: windrow connection test shows why, and whether --egress-allow helps"}
	case errors.Is(err, egress.ErrProxy):
		return &Error{Unreachable, "the worker does not reach the system through its proxy: windrow connection test shows why"}
	case errors.As(err, &header):
		return &Error{Denied, "the system does not use TLS on this port: set tls to off in the extra settings of the connection"}
	case errors.Is(err, syscall.ECONNREFUSED):
		return &Error{Refused, "the system refused the connection: check the host and the port of the connection"}
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &timeout) && timeout.Timeout():
		return &Error{TimedOut, "the system did not respond in time: check the host and the port of the connection"}
	case IsClosed(err):
		return &Error{Unreachable, "the system closed the connection: see its log"}
	}
	return &Error{Unreachable, unexplained}
}

// ExplainPublic is like Explain, for a host of the public internet. The message contains no address of the
// node's network.
func ExplainPublic(host string, err error) *Error {
	e := Explain(err)
	_, unknown := errors.AsType[*net.DNSError](err)
	certificate, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	switch {
	case errors.Is(err, egress.ErrRefused):
		return &Error{Denied, host + " is not a public address: a system in a private network needs a connection"}
	case errors.Is(err, egress.ErrProxy):
		return &Error{Unreachable, host + ": " + err.Error()}
	case untrusted:
		return &Error{Denied, "the certificate of " + host + " cannot be verified: " + certificate.Err.Error()}
	case e.Kind == Refused:
		return &Error{Refused, host + " refused the connection"}
	case e.Kind == TimedOut:
		return &Error{TimedOut, host + " did not respond in time"}
	case unknown:
		return &Error{Unreachable, "the host name " + host + " is unknown"}
	}
	return &Error{Unreachable, host + " is unreachable"}
}

// Describe explains an error to people who configure connections. Unlike the message of
// Explain, the text can contain addresses and other details.
func Describe(err error) string {
	if errors.Is(err, egress.ErrRefused) {
		return refusedAddress(err)
	}
	if known := Explain(err); known.Message != unexplained && !errors.Is(err, egress.ErrProxy) {
		return known.Message
	}
	return err.Error()
}

// refusedAddress returns the part of an error that names the address and the flag to set.
func refusedAddress(err error) string {
	for {
		inner := errors.Unwrap(err)
		if inner == nil || errors.Is(inner, egress.ErrRefused) && errors.Unwrap(inner) == nil {
			return err.Error()
		}
		err = inner
	}
}
