// Package tcp connects tasks to systems whose protocol Windrow does not know. It carries
// the bytes unchanged. With TLS, it encrypts them and verifies the system's certificate.
// It also connects tasks to the public internet.
package tcp

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
)

// Protocol implements connect.Protocol for connections of the type tcp.
type Protocol struct{ guard egress.Guard }

// New returns the protocol.
func New(o connect.Options) *Protocol { return &Protocol{guard: o.Guard} }

// Close implements connect.Protocol. No connections are kept.
func (*Protocol) Close() error { return nil }

// connectWithin is the time limit for a connection, including the TLS handshake.
const connectWithin = 15 * time.Second

// Open implements connect.Protocol.
func (p *Protocol) Open(ctx context.Context, to *connect.Target) (connect.Session, error) {
	ctx, span := connect.StartSpan(ctx, to)
	s, err := p.open(ctx, to)
	span.EndWith(err)
	if err != nil {
		return nil, err
	}
	return s, nil
}

// Test implements connect.Tester. It only connects, because the login is part of the unknown
// protocol.
func (p *Protocol) Test(ctx context.Context, to *connect.Target) (connect.Status, error) {
	s, err := p.open(ctx, to)
	if err != nil {
		return connect.Status{}, err
	}
	_ = s.conn.Close()
	return connect.Status{TLS: s.secure}, nil
}

func (p *Protocol) open(ctx context.Context, to *connect.Target) (*session, error) {
	if to.Port == 0 {
		return nil, &connect.Error{Kind: connect.Denied, Message: "the connection has no port: set one"}
	}
	ctx, cancel := context.WithTimeout(ctx, connectWithin)
	defer cancel()
	conn, err := connect.Dial(ctx, &p.guard, to, 0)
	if err != nil {
		return nil, err
	}
	secured, err := secure(ctx, conn, to)
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	return secured, nil
}

// secure performs the TLS handshake if the connection asks for it. The protocol is
// unknown, so there is no TLS by default.
func secure(ctx context.Context, conn net.Conn, to *connect.Target) (*session, error) {
	mode, err := to.Text("tls")
	if err == nil && mode == "" {
		config, err := to.TLSConfig(connect.TLSVerify)
		return &session{conn: conn, offered: config}, err
	}
	config, err := to.TLS(conn.RemoteAddr())
	if err != nil || config == nil {
		return &session{conn: conn}, err
	}
	name, err := to.Text("server_name")
	if err != nil {
		return nil, err
	}
	config.ServerName = cmp.Or(name, config.ServerName)
	wrapped := tls.Client(conn, config)
	return &session{conn: wrapped, secure: true}, wrapped.HandshakeContext(ctx)
}

// session is a connection to a system.
type session struct {
	conn   net.Conn
	secure bool
	// offered contains the settings with which the guest can start TLS. It is nil if it cannot.
	offered *tls.Config
}

// Secure reports whether the connection uses TLS. Otherwise, the guest can do so.
func (s *session) Secure() bool { return s.secure }

// Linger is about as long as Linux tries to deliver the last bytes of a closed socket. Unlike with a database, a guest
// need not wait for an answer that confirms them.
func (*session) Linger() time.Duration { return 2 * time.Minute }

// abort resets the connection. After a normal end, the system would assume that it has received everything.
func (s *session) abort() {
	conn := s.conn
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // fails only if it is closed
	}
	_ = conn.Close()
}

// leavingGuest drops what a guest no longer reads, so that its own last bytes are still sent.
type leavingGuest struct{ io.Writer }

// Write implements io.Writer.
func (g leavingGuest) Write(p []byte) (int, error) {
	_, _ = g.Writer.Write(p)
	return len(p), nil
}

// Serve implements connect.Session.
func (s *session) Serve(ctx context.Context, guest net.Conn) error {
	stop := context.AfterFunc(ctx, func() {
		s.abort()
		connect.Reset(guest)
	})
	defer stop()
	var work sync.WaitGroup
	start := &tlsStart{asked: make(chan tlsRequest, 1), done: make(chan net.Conn, 1)}
	work.Go(func() {
		defer s.conn.Close()
		if to := s.sendFirst(guest, start); to != nil {
			_, err := io.Copy(to, guest) // the other direction notices an error of the system, too
			if errors.Is(err, io.ErrUnexpectedEOF) || ctx.Err() != nil {
				s.abort()
			}
			_ = to.Close()
		}
	})
	_, err := io.Copy(leavingGuest{guest}, s.conn)
	if errors.Is(err, os.ErrDeadlineExceeded) { // sendFirst has interrupted it
		err = s.continueWithTLS(ctx, guest, start)
	}
	close(start.done)
	if errors.Is(err, net.ErrClosed) {
		err = nil // the guest has closed the stream
	}
	if err != nil {
		connect.Reset(guest)
	} else {
		_ = guest.Close()
	}
	work.Wait()
	return err
}

// OpenPublic connects a task to a host of the public internet. The guard must allow no other addresses.
// An error has the type *connect.Error.
//
// It waits for at most connect.DownWithin. After that, the session continues to connect, so that the
// guest's own time limits count.
func OpenPublic(ctx context.Context, guard *egress.Guard, host string, port int) (connect.Session, error) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	d := &dialing{done: make(chan struct{}), cancel: cancel, session: session{offered: guard.TLS(host)}}
	go func() { // Open or Serve waits for it
		defer close(d.done)
		d.conn, d.err = guard.Tunnel(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
	}()
	select {
	case <-time.After(connect.DownWithin):
	case <-d.done:
		if d.err != nil {
			cancel()
			return nil, connect.ExplainPublic(host, d.err)
		}
	}
	return d, nil
}

// dialing is a session whose connection exists when done is closed.
type dialing struct {
	session
	done   chan struct{}
	cancel context.CancelFunc
	err    error
}

// Serve implements connect.Session.
func (d *dialing) Serve(ctx context.Context, guest net.Conn) error {
	defer d.cancel()
	defer context.AfterFunc(ctx, d.cancel)()
	<-d.done
	if d.err != nil {
		connect.Reset(guest)
		return d.err
	}
	return d.session.Serve(ctx, guest)
}
