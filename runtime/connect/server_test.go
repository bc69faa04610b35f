package connect_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"syscall"
	"testing"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
)

// protocol fails with an error, or opens itself.
type protocol struct{ err error }

func (p protocol) Open(context.Context, *connect.Target) (connect.Session, error) { return p, p.err }
func (p protocol) Serve(context.Context, net.Conn) error                          { return nil }
func (p protocol) Close() error                                                   { return p.err }

func TestServer_explainsErrors(t *testing.T) {
	for _, c := range []struct {
		err  error
		kind connect.Kind
		says string
	}{
		{&connect.Error{Kind: connect.Refused, Message: "wrong password"}, connect.Refused, "wrong password"},
		{fmt.Errorf("%w: private", egress.ErrRefused), connect.Missing, "--egress-allow"},
		{&net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}, connect.Refused, "check the host"},
		{context.DeadlineExceeded, connect.TimedOut, "in time"},
		{&net.DNSError{Name: "db.invalid", IsNotFound: true}, connect.Unreachable, "db.invalid is unknown"},
		{&net.DNSError{IsTimeout: true}, connect.TimedOut, "in time"},
		{&tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}}, connect.Missing, "set ca"},
		{tls.RecordHeaderError{Msg: "no"}, connect.Missing, "tls to off"},
		{io.EOF, connect.Unreachable, "closed"},
		{errors.New("the password is 123"), connect.Unreachable, "see the log"},
	} {
		s := connect.Server{Protocols: map[string]connect.Protocol{"x": protocol{c.err}}, Log: slog.New(slog.DiscardHandler)}
		_, err := s.Open(t.Context(), &connect.Target{Name: "db", Type: "x"})
		e, ok := errors.AsType[*connect.Error](err)
		if !ok || e.Kind != c.kind || !strings.HasPrefix(e.Message, "connection db: ") || !strings.Contains(e.Message, c.says) || strings.Contains(e.Message, "123") {
			t.Errorf("%v becomes %+v", c.err, err)
		}
	}
}

func TestServer_refusesUnknownTypes(t *testing.T) {
	s := connect.Server{Protocols: map[string]connect.Protocol{"x": protocol{}}}
	if _, err := s.Open(t.Context(), &connect.Target{Type: "oracle"}); connect.Explain(err).Kind != connect.Missing || !strings.Contains(err.Error(), `"oracle"`) {
		t.Error(err)
	}
	if session, err := s.Open(t.Context(), &connect.Target{Type: "x"}); err != nil || !connect.IsSecure(session) {
		t.Errorf("%v, %v", session, err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}
