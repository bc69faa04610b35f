package mail

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/textproto"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	mail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
)

// Session is a logged-in connection to a mail server, for callers that send their own
// commands.
type Session struct {
	client *smtp.Client
	line   *line
}

// Connect logs in to a server.
func (s *Sender) Connect(ctx context.Context, to *Server) (*Session, error) {
	within := defaultTime
	if end, ok := ctx.Deadline(); ok {
		within = time.Until(end)
	}
	if within <= 0 {
		return nil, context.DeadlineExceeded
	}
	line := &line{sender: s, server: to}
	stop := context.AfterFunc(ctx, line.close)
	client, err := s.login(ctx, to, within, line)
	if !stop() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		line.close()
		return nil, err
	}
	return &Session{client, line}, nil
}

func (s *Sender) login(ctx context.Context, to *Server, within time.Duration, line *line) (*smtp.Client, error) {
	setup, err := mail.NewClient(to.Host, options(to, within, line, s.config(to))...)
	if err != nil {
		return nil, err
	}
	client, err := setup.DialToSMTPClientWithContext(ctx)
	if err != nil {
		return nil, err
	}
	return client, line.conn.SetDeadline(time.Time{})
}

// RefusedLogin returns the server's answer to a wrong login or password, and "" for other
// errors of Connect.
func RefusedLogin(err error) string {
	if answer, ok := errors.AsType[*textproto.Error](err); ok && (answer.Code == 535 || answer.Code == 534 || answer.Code == 530) {
		return answer.Msg
	}
	return ""
}

// LacksTLS reports whether a connection has failed because the server does not offer STARTTLS.
func LacksTLS(err error) bool {
	return err != nil && strings.HasSuffix(err.Error(), "does not support STARTTLS") // the library has no error value for it
}

// Text returns the connection for commands and responses.
func (s *Session) Text() *textproto.Conn { return s.client.Text }

// Conn returns the network connection.
func (s *Session) Conn() net.Conn { return s.line.conn }

// Extension returns the parameters of an extension, and whether the server supports it.
func (s *Session) Extension(name string) (parameters string, ok bool) {
	ok, parameters = s.client.Extension(name)
	return parameters, ok
}

// Greeting returns how the server calls itself.
func (s *Session) Greeting() string {
	name, _, _ := strings.Cut(s.client.HelloResponse(), " ")
	return name
}

// IsEncrypted reports whether the connection uses TLS.
func (s *Session) IsEncrypted() bool {
	_, err := s.client.GetTLSConnectionState()
	return err == nil
}

// Close ends the connection.
func (s *Session) Close() error {
	s.line.close()
	return nil
}

// line is the connection for one message. It closes the connection after errors
// and at the end of the context, because the library does not always do so.
type line struct {
	sender *Sender
	server *Server

	mu     sync.Mutex
	conn   net.Conn
	closed bool
}

// dial connects to the server. It ignores the address of the library, which is wrong for
// IPv6.
func (l *line) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	conn, err := l.sender.Guard.DialContext(ctx, network, net.JoinHostPort(l.server.Host, strconv.Itoa(l.server.Port)))
	if err != nil {
		return nil, err
	}
	conn = &answers{Conn: conn}
	if l.server.Security == Implicit {
		secure := tls.Client(conn, l.sender.config(l.server))
		if err := secure.HandshakeContext(ctx); err != nil {
			_ = conn.Close()
			return nil, err
		}
		conn = secure
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		_ = conn.Close()
		return nil, net.ErrClosed
	}
	l.conn = conn
	return conn, nil
}

func (l *line) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	if l.conn != nil {
		_ = l.conn.Close()
	}
}

// maxAnswer limits what a server can send before the client writes again, in bytes. The
// library would keep an answer without end in memory.
const maxAnswer = 256 << 10

var errLongAnswer = errors.New("the mail server sent too long an answer")

// answers limits the answers of a server.
type answers struct {
	net.Conn
	received atomic.Int64 // bytes since the last Write
}

// Read implements net.Conn.
func (a *answers) Read(p []byte) (int, error) {
	n, err := a.Conn.Read(p)
	if a.received.Add(int64(n)) > maxAnswer {
		return 0, errLongAnswer
	}
	return n, err
}

// Write implements net.Conn.
func (a *answers) Write(p []byte) (int, error) {
	a.received.Store(0)
	return a.Conn.Write(p)
}

// SyscallConn implements syscall.Conn, to check whether the server has closed the connection.
func (a *answers) SyscallConn() (syscall.RawConn, error) {
	if c, ok := a.Conn.(syscall.Conn); ok {
		return c.SyscallConn()
	}
	return nil, errors.ErrUnsupported
}
