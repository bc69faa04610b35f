// Package connlimit prevents clients from using up a server's connections. If
// too many are open, it closes idle ones, longest idle first.
package connlimit

import (
	"container/list"
	"net"
	"net/netip"
	"sync"
)

// Limiter counts the open connections of a server. The server must report every
// change. Several goroutines can use it.
type Limiter struct {
	max       int // maximum number of connections
	perClient int // maximum number of connections from one address

	mu      sync.Mutex
	conns   map[net.Conn]*entry
	clients map[netip.Addr]*client
	waiting list.List // contains *entry, longest idle first
	closed  int       // number of connections closed because of the limits
}

type client struct {
	addr    netip.Addr
	open    int
	waiting list.List // contains *entry
}

type entry struct {
	conn net.Conn
	of   *client
	// all and own are the elements in the two lists. They are nil while the
	// connection is busy.
	all, own *list.Element
}

// New returns a Limiter for the given number of connections, in total and for
// each client.
func New(limit, perClient int) *Limiter {
	return &Limiter{max: limit, perClient: perClient, conns: map[net.Conn]*entry{}, clients: map[netip.Addr]*client{}}
}

// Opened counts a new connection, which is idle at first. If there are too
// many, it closes an idle one: of the same client if that has too many,
// otherwise of any client. If no connection is idle, it closes the new one.
func (l *Limiter) Opened(conn net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	addr := clientOf(conn)
	c := l.clients[addr]
	if c == nil {
		c = &client{addr: addr}
		l.clients[addr] = c
	}
	e := &entry{conn: conn, of: c}
	l.conns[conn] = e
	c.open++
	switch {
	case c.open > l.perClient:
		l.closeOldest(&c.waiting, e)
	case len(l.conns) > l.max:
		l.closeOldest(&l.waiting, e)
	}
	if l.conns[conn] == e {
		l.wait(e)
	}
}

func (l *Limiter) closeOldest(waiting *list.List, instead *entry) {
	if first := waiting.Front(); first != nil {
		instead = first.Value.(*entry) //nolint:forcetypeassert // the list has no others
	}
	l.closed++
	l.forget(instead)
	conn := instead.conn
	if secure, ok := conn.(interface{ NetConn() net.Conn }); ok {
		conn = secure.NetConn() // TLS would first send a close message and wait for the client
	}
	_ = conn.Close() // the server notices this on its own
}

// Waits marks a connection as idle: the server waits for its next request.
func (l *Limiter) Waits(conn net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if e := l.conns[conn]; e != nil {
		l.work(e)
		l.wait(e)
	}
}

// Receives notes that a request begins. The connection can still be closed, but after
// all other idle ones. So a client cannot keep it by sending only a part of a request.
func (l *Limiter) Receives(conn net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if e := l.conns[conn]; e != nil && e.all != nil {
		l.waiting.MoveToBack(e.all)
		e.of.waiting.MoveToBack(e.own)
	}
}

// Busy marks a connection as busy. It is then not closed.
func (l *Limiter) Busy(conn net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if e := l.conns[conn]; e != nil {
		l.work(e)
	}
}

// Closed removes a connection. Further calls have no effect.
func (l *Limiter) Closed(conn net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if e := l.conns[conn]; e != nil {
		l.forget(e)
	}
}

// Counts returns the number of open connections, and the number of those closed
// because of the limits.
func (l *Limiter) Counts() (open, closed int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.conns), l.closed
}

func (l *Limiter) wait(e *entry) {
	e.all, e.own = l.waiting.PushBack(e), e.of.waiting.PushBack(e)
}

func (l *Limiter) work(e *entry) {
	if e.all != nil {
		l.waiting.Remove(e.all)
		e.of.waiting.Remove(e.own)
		e.all, e.own = nil, nil
	}
}

func (l *Limiter) forget(e *entry) {
	l.work(e)
	delete(l.conns, e.conn)
	e.of.open--
	if e.of.open == 0 {
		delete(l.clients, e.of.addr)
	}
}

// clientOf returns the address of a client. For IPv6 it is the /64 network,
// because one client usually has a whole one.
func clientOf(conn net.Conn) netip.Addr {
	a, err := netip.ParseAddrPort(conn.RemoteAddr().String())
	if err != nil {
		return netip.Addr{}
	}
	addr := a.Addr().Unmap().WithZone("")
	if addr.Is6() {
		if p, err := addr.Prefix(64); err == nil {
			return p.Addr()
		}
	}
	return addr
}

// unknown is returned if there is no known limit. It is high enough to have no
// effect.
const unknown = 1 << 20

// ownFiles is the number of files that a node reserves for its log, its store,
// its sandboxes and other nodes, if the limit allows.
const ownFiles = 4096

// Share returns how many connections clients can have if the process can open
// the given number of files. It is the number that remains after the node's own
// files, but at least half.
func Share(openFiles int) int { return max(openFiles-ownFiles, openFiles/2) }

// FewFiles is the limit of open files below which a node can serve noticeably
// fewer clients.
const FewFiles = 2 * ownFiles
