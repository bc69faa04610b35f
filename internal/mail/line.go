package mail

import (
	"context"
	"crypto/tls"
	"net"
	"strconv"
	"sync"
)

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
	if l.closed = true; l.conn != nil {
		_ = l.conn.Close()
	}
}
