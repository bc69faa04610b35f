// Package smtp lets guests send mail with their own libraries, for connections of type
// smtp. The guest speaks SMTP with the host and uses any login. The host has logged in to
// the mail server and passes on the commands, the message and the answers.
package smtp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/internal/mail"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
)

// loginLimit is the longest time to connect and log in.
const loginLimit = 30 * time.Second

// Protocol implements connect.Protocol.
type Protocol struct {
	guard  egress.Guard
	log    *slog.Logger
	relays *pool.Pool[*relay]
}

// New returns a Protocol.
func New(o connect.Options) *Protocol {
	p := &Protocol{guard: o.Guard, log: o.Log}
	p.relays = pool.New(p.login)
	return p
}

// Close implements connect.Protocol.
func (p *Protocol) Close() error {
	return p.relays.Close()
}

// Open implements connect.Protocol. It starts the login, and fails if the mail server is down.
func (p *Protocol) Open(ctx context.Context, to *connect.Target) (connect.Session, error) {
	if _, err := serverOf(to); err != nil {
		return nil, err
	}
	s := &session{Protocol: p, to: to, ready: make(chan struct{})}
	ctx, s.abandon = context.WithCancel(ctx)
	go func() { // Serve waits for it
		defer close(s.ready)
		s.first, s.failed = p.relays.Get(ctx, to)
	}()
	select {
	case <-s.ready:
		if connect.IsDown(s.failed) {
			s.abandon()
			return nil, s.failed
		}
	case <-time.After(connect.DownWithin):
	}
	return s, nil
}

// securities contains the values of the setting tls.
var securities = map[string]mail.Security{"starttls": mail.StartTLS, "implicit": mail.Implicit, "none": mail.Clear}

// serverOf reads the settings of a connection.
func serverOf(to *connect.Target) (*mail.Server, error) {
	mode, err := to.Text("tls")
	if err != nil {
		return nil, err
	}
	security, ok := securities[mode]
	if !ok && mode != "" {
		return nil, &connect.Error{Kind: connect.Denied, Message: fmt.Sprintf("extra.tls is %q: use starttls, implicit or none", mode)}
	}
	port := cmp.Or(to.Port, 587)
	return &mail.Server{Host: to.Host, Port: port, Security: security, Login: to.Login, Password: to.Password}, nil
}

// login connects to the mail server of a connection.
func (p *Protocol) login(ctx context.Context, to *connect.Target) (*relay, error) {
	server, err := serverOf(to)
	if err != nil {
		return nil, err
	}
	check := connect.TLSVerify
	if string(to.Extra["verify"]) == "false" {
		check = connect.TLSRequire
	}
	if server.TLS, err = to.TLSConfig(check); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, loginLimit)
	defer cancel()
	s, err := (&mail.Sender{Guard: p.guard}).Connect(ctx, server)
	if answer := mail.RefusedLogin(err); answer != "" {
		answer = string(redact.New(append([]string{to.Password}, to.Hide...)...).Bytes([]byte(answer)))
		return nil, &connect.Error{Kind: connect.Refused, Message: fmt.Sprintf("wrong password for user %s, or none: the mail server says %q", to.Login, answer)}
	}
	if mail.LacksTLS(err) {
		return nil, &connect.Error{Kind: connect.Denied,
			Message: "the mail server does not offer STARTTLS: set tls to off in the extra settings of the connection, or to implicit"}
	}
	if err != nil {
		return nil, err
	}
	return &relay{s}, nil
}

type session struct {
	*Protocol
	to *connect.Target

	// Open starts the first login.
	abandon func()        // ends it
	ready   chan struct{} // closed when first or failed is set
	first   *pool.Lease[*relay]
	failed  error
}

// Serve implements connect.Session.
func (s *session) Serve(ctx context.Context, guest net.Conn) error {
	defer guest.Close()
	defer context.AfterFunc(ctx, func() { _ = guest.Close() })()
	defer s.abandon()
	defer context.AfterFunc(ctx, s.abandon)()
	<-s.ready
	c := newConversation(guest, s)
	defer c.leave()
	return c.serve(ctx)
}

// Test implements connect.Tester. It sends no mail.
func (p *Protocol) Test(ctx context.Context, to *connect.Target) (connect.Status, error) {
	r, err := p.login(ctx, to)
	if err != nil {
		return connect.Status{}, err
	}
	defer func() { _ = r.Close() }()
	return connect.Status{Version: "SMTP server " + r.Greeting(), TLS: r.IsEncrypted()}, nil
}

// answer is a response of a mail server.
type answer struct {
	code int
	text string // lines are separated by \n
}

// relay is a logged-in connection to a mail server. It implements pool.Conn.
type relay struct{ *mail.Session }

// Alive implements pool.Conn.
func (r *relay) Alive() bool { return pool.Alive(r.Conn()) }

// Reset implements pool.Conn.
func (r *relay) Reset(ctx context.Context) error {
	if end, ok := ctx.Deadline(); ok {
		_ = r.Conn().SetDeadline(end)
		defer func() { _ = r.Conn().SetDeadline(time.Time{}) }()
	}
	a, err := r.do("RSET")
	if err == nil && a.code != 250 {
		err = errors.New("the mail server refuses RSET: " + a.text)
	}
	return err
}

// do sends a command and returns the response.
func (r *relay) do(line string) (answer, error) {
	id, err := r.Text().Cmd("%s", line)
	if err != nil {
		return answer{}, err
	}
	r.Text().StartResponse(id)
	defer r.Text().EndResponse(id)
	return r.response()
}

// response reads a response. Any code is a response, not an error.
func (r *relay) response() (answer, error) {
	code, text, err := r.Text().ReadResponse(0)
	return answer{code, text}, err
}
