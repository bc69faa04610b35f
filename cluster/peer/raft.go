package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

// raftListener passes accepted Raft connections to Raft's transport.
type raftListener struct {
	addr net.Addr
	ch   chan net.Conn
	done chan struct{}
	once sync.Once
}

func newRaftListener(addr net.Addr) *raftListener {
	return &raftListener{addr: addr, ch: make(chan net.Conn), done: make(chan struct{})}
}

func (l *raftListener) offer(conn net.Conn) {
	select {
	case l.ch <- conn:
	case <-l.done:
		_ = conn.Close()
	}
}

// Accept implements net.Listener.
func (l *raftListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.ch:
		return conn, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *raftListener) Close() error {
	l.once.Do(func() { close(l.done) })
	return nil
}

// Addr implements net.Listener.
func (l *raftListener) Addr() net.Addr { return l.addr }

// Raft returns the listener for Raft's connections. Closing it refuses only
// Raft connections.
func (n *Net) Raft() net.Listener { return n.raft }

// DialRaft opens a connection for Raft's transport.
func (n *Net) DialRaft(addr string, limit time.Duration) (net.Conn, error) {
	conn, who, err := n.connect(context.Background(), addr, raftStream, limit)
	if err != nil {
		return nil, err
	}
	if who.role != RoleServer {
		return nil, errors.Join(fmt.Errorf("%s: %w", addr, errRaftWorker), conn.Close())
	}
	return conn, nil
}
