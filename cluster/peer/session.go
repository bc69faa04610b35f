package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/yamux"
)

// streamWindow is the limit of unread bytes in one stream.
const streamWindow = 1 << 20

// longestQueue is the time for which a frame may wait behind others on a connection that is alive.
const longestQueue = 5 * time.Minute

func (n *Net) yamux(kind byte) *yamux.Config {
	c := yamux.DefaultConfig()
	c.EnableKeepAlive = false // see watch
	c.ConnectionWriteTimeout = longestQueue
	c.MaxStreamWindowSize = streamWindow
	c.StreamOpenTimeout = 0 // streams fail together with their session
	c.StreamCloseTimeout = 10 * time.Second
	if kind == bulkStream { // the sender of a blob closes its stream long before the last byte arrives
		c.StreamCloseTimeout = longestQueue
	}
	c.LogOutput = nil
	c.Logger = muxLogger{n}
	return c
}

// muxLogger writes the messages of the multiplexer to the debug log. It reports
// every broken connection.
type muxLogger struct{ n *Net }

func (q muxLogger) Print(v ...any) { q.n.log.Debug("peer session", "detail", fmt.Sprint(v...)) }
func (q muxLogger) Printf(f string, v ...any) {
	q.n.log.Debug("peer session", "detail", fmt.Sprintf(f, v...))
}
func (q muxLogger) Println(v ...any) { q.n.log.Debug("peer session", "detail", fmt.Sprint(v...)) }

// serveSession serves the streams of one calling node.
func (n *Net) serveSession(conn net.Conn, kind byte, who identity) {
	session, err := n.multiplex(yamux.Server, conn, kind)
	if err != nil {
		return
	}
	defer session.Close()
	for {
		raw, err := session.AcceptStream()
		if err != nil {
			return
		}
		n.work.Go(func() { n.serveStream(newFramed(raw, who)) })
	}
}

// maxKind is the limit for the length of a stream kind's name.
const maxKind = 64

func (n *Net) serveStream(s *framed) {
	defer func() { _ = s.Close() }()
	kind, err := s.Recv()
	if err != nil || len(kind) > maxKind {
		return
	}
	n.mu.Lock()
	serve := n.streams[string(kind)]
	n.mu.Unlock()
	if serve == nil {
		n.log.Debug("reject a stream", "kind", string(kind), "node", s.who.node)
		return
	}
	if err := n.permit(string(kind), s.who); err != nil {
		n.log.Warn("rejected a stream from another node", "kind", string(kind), "node", s.who.node, "err", err)
		return
	}
	serve(context.WithValue(n.ctx, callerKey{}, s.who), s)
}

// route names an outgoing session.
type route struct {
	addr string
	kind byte // peerStream or bulkStream
}

// peerConn is the only outgoing session of its route. It is opened on first
// use. If it breaks, it is opened again after a pause that grows with each
// failure.
type peerConn struct {
	n *Net
	route

	turn        chan struct{}         // held while opening a session; a channel, so that waiting can be cancelled
	lastFailure atomic.Pointer[error] // of an attempt to connect that its caller has not cancelled

	mu       sync.Mutex
	session  *yamux.Session
	who      identity // role of the peer, and this node's cluster when it connected
	caller   *caller
	failures int
	retryAt  time.Time
}

// Pauses between attempts to connect to an address.
const (
	firstPause = 20 * time.Millisecond
	longPause  = time.Second
	dialLimit  = time.Second
)

// ErrUnreachable reports that no connection could be made and nothing was sent.
var ErrUnreachable = errors.New("node unreachable")

func (n *Net) connTo(to route) (*peerConn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return nil, ErrClosed
	}
	l := n.peerConns[to]
	if l == nil {
		l = &peerConn{n: n, route: to, turn: make(chan struct{}, 1)}
		n.peerConns[to] = l
	}
	return l, nil
}

// Dial opens a stream of a kind to the node at a Raft address.
func (n *Net) Dial(ctx context.Context, addr, kind string) (Stream, error) {
	return n.DialForNamespace(ctx, addr, kind, "")
}

// DialForNamespace is Dial for a stream with the data of a namespace. It refuses a worker whose certificate
// excludes that namespace, because an address can pass from one worker to another.
func (n *Net) DialForNamespace(ctx context.Context, addr, kind, namespace string) (Stream, error) {
	return n.dialStream(ctx, route{addr, peerStream}, kind, namespace)
}

// DialBulk is Dial for a large transfer. All such streams to a node share a connection of their own, so that no
// heartbeat waits behind them. It outlasts a few seconds of silence, and never ends because it is slow.
func (n *Net) DialBulk(ctx context.Context, addr, kind string) (Stream, error) {
	return n.dialStream(ctx, route{addr, bulkStream}, kind, "")
}

func (n *Net) dialStream(ctx context.Context, to route, kind, namespace string) (Stream, error) {
	addr := to.addr
	if len(kind) > maxKind {
		return nil, fmt.Errorf("stream kind of %d bytes", len(kind))
	}
	l, err := n.connTo(to)
	if err != nil {
		return nil, err
	}
	session, err := l.open(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrUnreachable, addr, err)
	}
	if err := n.ask(kind, l.peer().role); err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrUnreachable, addr, err)
	}
	if namespace != "" && !l.peer().scope.Allows(namespace) {
		return nil, fmt.Errorf("%w: %s: its certificate does not allow namespace %s", ErrUnreachable, addr, namespace)
	}
	return openStream(session, addr, kind)
}

func openStream(session *yamux.Session, addr, kind string) (*framed, error) {
	raw, err := session.OpenStream()
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrUnreachable, addr, err)
	}
	s := newFramed(raw, identity{node: addr})
	if err := s.Send([]byte(kind)); err != nil {
		_ = s.Close()
		return nil, fmt.Errorf("%w: %s: %w", ErrUnreachable, addr, err)
	}
	return s, nil
}

// current returns the open session, or nil.
func (l *peerConn) current() *yamux.Session {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.session != nil && (l.session.IsClosed() || l.outdated()) {
		_ = l.session.Close()
		l.session = nil
	}
	return l.session
}

// outdated reports whether this node has joined a cluster since it connected.
// The peer would still treat it as a node without a cluster. The caller holds
// l.mu.
func (l *peerConn) outdated() bool { return l.who.cluster != l.n.cfg.Cluster() }

// peer returns the identity of the session's peer.
func (l *peerConn) peer() identity {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.who
}

// open returns the open session or opens one. After a failure it first waits
// for the pause to end, unless ctx ends earlier. Callers that wait for an attempt share its failure.
// If each made its own, the last of a hundred would need minutes to move on from a dead server.
func (l *peerConn) open(ctx context.Context) (*yamux.Session, error) {
	if s := l.current(); s != nil {
		return s, nil
	}
	earlier := l.lastFailure.Load()
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-l.n.ctx.Done():
		return nil, ErrClosed
	}
	if s := l.current(); s != nil {
		return s, nil
	}
	if failure := l.lastFailure.Load(); failure != earlier {
		return nil, *failure
	}
	if err := l.pause(ctx); err != nil {
		return nil, err
	}
	return l.connect(ctx)
}

func (l *peerConn) pause(ctx context.Context) error {
	l.mu.Lock()
	wait := time.Until(l.retryAt)
	l.mu.Unlock()
	if wait <= 0 {
		return nil
	}
	select {
	case <-time.After(wait):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-l.n.ctx.Done():
		return ErrClosed
	}
}

func (l *peerConn) connect(ctx context.Context) (*yamux.Session, error) {
	conn, who, err := l.n.connect(ctx, l.addr, l.kind, l.n.stretch(dialLimit))
	if err != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		pause := min(firstPause<<min(l.failures, 10), longPause)
		l.failures++
		if ctx.Err() == nil {
			l.lastFailure.Store(new(err))
		}
		l.retryAt = time.Now().Add(pause)
		return nil, err
	}
	session, err := l.n.multiplex(yamux.Client, conn, l.kind)
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	l.session, l.who, l.failures = session, who, 0
	l.mu.Unlock()
	if l.n.ctx.Err() != nil { // Close may have run before l.session was set
		l.close()
		return nil, ErrClosed
	}
	return session, nil
}

func (l *peerConn) close() {
	l.mu.Lock()
	session, caller := l.session, l.caller
	l.session, l.caller = nil, nil
	l.mu.Unlock()
	if caller != nil {
		_ = caller.stream.Close()
	}
	if session != nil {
		_ = session.Close()
	}
}
