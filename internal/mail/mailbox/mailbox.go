// Package mailbox provides a mail server for tests. It speaks SMTP on loopback
// and stores the messages that it receives.
package mailbox

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"mime/quotedprintable"
	"net"
	"net/http/httptest"
	"net/mail"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
)

// Mail is a received message.
type Mail struct {
	From   string // From and To come from the envelope
	To     []string
	Header mail.Header
	Text   string
}

// Options configures a server.
type Options struct {
	Implicit bool   // encrypted from the first byte; otherwise the server offers STARTTLS
	Password string // password of the login "me"; if empty, the server needs no login
	// Refuse returns an error for an unknown recipient, and nil for a known
	// one.
	Refuse func(to string) error
	// Discard lets the server forget the messages, for tests of large ones.
	Discard bool
}

// Server is a mail server that runs until the test ends.
type Server struct {
	Port  int
	Roots *x509.CertPool // trusts the server as 127.0.0.1 and example.com
	CA    string         // the same in PEM format

	o     Options
	mu    sync.Mutex
	mails []Mail
	conns int
}

// Start starts a server.
func Start(t testing.TB, o Options) *Server {
	t.Helper()
	web := httptest.NewTLSServer(nil) // only provides a certificate
	defer web.Close()
	config := &tls.Config{Certificates: web.TLS.Certificates, MinVersion: tls.VersionTLS12}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{Roots: x509.NewCertPool(), o: o, Port: ln.Addr().(*net.TCPAddr).Port} //nolint:forcetypeassert // it is what Listen gives for tcp
	s.Roots.AddCert(web.Certificate())
	s.CA = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}))
	server := smtp.NewServer(smtp.BackendFunc(s.newSession))
	server.Domain, server.TLSConfig = "mailbox", config
	if o.Implicit {
		ln = tls.NewListener(ln, config)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(ln) // ends after Close
	}()
	t.Cleanup(func() {
		_ = server.Close()
		_ = ln.Close()
		<-done
	})
	return s
}

func (s *Server) newSession(c *smtp.Conn) (smtp.Session, error) {
	if _, encrypted := c.TLSConnectionState(); !encrypted || s.o.Implicit {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.conns++
	}
	return &session{server: s}, nil
}

// Connections returns the number of connections so far.
func (s *Server) Connections() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.conns
}

// Mails returns the messages received so far.
func (s *Server) Mails() []Mail {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.mails)
}

type session struct {
	server *Server
	known  bool
	mail   Mail
}

func (s *session) AuthMechanisms() []string { return []string{sasl.Plain} }

func (s *session) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, login, password string) error {
		if login != "me" || password != s.server.o.Password {
			return smtp.ErrAuthFailed
		}
		s.known = true
		return nil
	}), nil
}

func (s *session) Mail(from string, _ *smtp.MailOptions) error {
	if !s.known && s.server.o.Password != "" {
		return smtp.ErrAuthRequired
	}
	s.mail.From = from
	return nil
}

func (s *session) Rcpt(to string, _ *smtp.RcptOptions) error {
	if s.server.o.Refuse != nil {
		if err := s.server.o.Refuse(to); err != nil {
			return err
		}
	}
	s.mail.To = append(s.mail.To, to)
	return nil
}

func (s *session) Data(r io.Reader) error {
	if s.server.o.Discard {
		_, err := io.Copy(io.Discard, r)
		return err
	}
	m, err := mail.ReadMessage(r)
	if err != nil {
		return err
	}
	body := m.Body
	if m.Header.Get("Content-Transfer-Encoding") == "quoted-printable" {
		body = quotedprintable.NewReader(body)
	}
	text, err := io.ReadAll(body)
	if err != nil {
		return err
	}
	s.mail.Header, s.mail.Text = m.Header, strings.ReplaceAll(string(text), "\r\n", "\n")
	s.server.mu.Lock()
	defer s.server.mu.Unlock()
	s.server.mails = append(s.server.mails, s.mail)
	return nil
}

func (s *session) Reset() { s.mail = Mail{} }

func (s *session) Logout() error { return nil }
