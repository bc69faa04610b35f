package simulation

import (
	"context"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"
)

// network connects machines in memory. Like TCP, it loses no bytes: a cut link holds them back
// until it is repaired, or until one side gives up.
type network struct {
	mu        sync.Mutex
	random    *rand.Rand
	listeners map[string]*listener
	conns     map[*conn]bool
	cuts      map[link]int // number of faults that cut each link
}

// link is one direction between two machines.
type link struct{ from, to string }

func newNetwork(random *rand.Rand) *network {
	return &network{random: random, listeners: map[string]*listener{}, conns: map[*conn]bool{}, cuts: map[link]int{}}
}

// cut cuts links until the caller calls repair.
func (n *network) cut(links ...link) (repair func()) {
	change := func(by int) {
		n.mu.Lock()
		defer n.mu.Unlock()
		for _, l := range links {
			n.cuts[l] += by
		}
		for c := range n.conns {
			c.readable.Broadcast()
		}
	}
	change(1)
	return func() { change(-1) }
}

// sockets is the access of one process to the network. It implements peer.Network.
type sockets struct {
	net     *network
	machine string
	dead    bool
}

// kill closes all connections and listeners of the process.
func (s *sockets) kill() {
	n := s.net
	n.mu.Lock()
	defer n.mu.Unlock()
	s.dead = true
	for addr, l := range n.listeners {
		if l.owner == s {
			delete(n.listeners, addr)
		}
	}
	for c := range n.conns {
		if c.owner == s {
			c.closeLocked()
		}
	}
}

func (s *sockets) Listen(addr string) (net.Listener, error) {
	s.net.mu.Lock()
	defer s.net.mu.Unlock()
	l := &listener{owner: s, addr: addr, incoming: make(chan *conn, 4096), closed: make(chan struct{})}
	s.net.listeners[addr] = l
	return l, nil
}

func (s *sockets) Dial(ctx context.Context, addr string) (net.Conn, error) {
	n := s.net
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[addr]
	if err := ctx.Err(); err != nil {
		return nil, &net.OpError{Op: "dial", Err: err}
	}
	if l == nil || s.dead {
		return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	}
	from := tcpAddr("127.0.0.1:1")
	near := &conn{owner: s, local: from, remote: l.Addr(), readable: sync.NewCond(&n.mu)}
	far := &conn{owner: l.owner, local: l.Addr(), remote: from, readable: sync.NewCond(&n.mu)}
	near.other, far.other = far, near
	n.conns[near], n.conns[far] = true, true
	l.incoming <- far
	return near, nil
}

func tcpAddr(addr string) net.Addr { return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(addr)) }

type listener struct {
	owner    *sockets
	addr     string
	incoming chan *conn
	closed   chan struct{}
	once     sync.Once
}

func (l *listener) Addr() net.Addr { return tcpAddr(l.addr) }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.incoming:
		return c, nil
	case <-l.closed:
		return nil, &net.OpError{Op: "accept", Err: net.ErrClosed}
	}
}

func (l *listener) Close() error {
	n := l.owner.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listeners[l.addr] == l {
		delete(n.listeners, l.addr)
	}
	l.once.Do(func() { close(l.closed) })
	for {
		select {
		case c := <-l.incoming:
			c.closeLocked()
		default:
			return nil
		}
	}
}

type packet struct {
	sent, arrives time.Time
	started       bool   // whether a part was read
	data          []byte // nil if the other side has closed the connection
}

// conn is one end of a connection. The network's lock guards it.
type conn struct {
	owner         *sockets
	other         *conn
	local, remote net.Addr
	readable      *sync.Cond
	received      []packet
	deadline      time.Time
	closed, reset bool
}

// deliver queues bytes for this end, with a random delay. Writes at the same moment arrive together, and
// no cut divides them. yamux holds a mutex until a frame is complete, which would stop the virtual time.
func (c *conn) deliver(data []byte) {
	if last := len(c.received) - 1; last >= 0 && data != nil && c.received[last].sent.Equal(time.Now()) {
		c.received[last].data = append(c.received[last].data, data...)
		return
	}
	r := c.owner.net.random
	delay := time.Duration(100+r.IntN(900)) * time.Microsecond
	if r.IntN(500) == 0 {
		delay = time.Duration(r.IntN(300)) * time.Millisecond
	}
	c.received = append(c.received, packet{sent: time.Now(), arrives: time.Now().Add(delay), data: data})
	c.readable.Broadcast()
}

func (c *conn) Write(b []byte) (int, error) {
	c.owner.net.mu.Lock()
	defer c.owner.net.mu.Unlock()
	switch {
	case c.closed:
		return 0, &net.OpError{Op: "write", Err: net.ErrClosed}
	case c.reset:
		return 0, &net.OpError{Op: "write", Err: syscall.EPIPE}
	case c.other.closed:
		// As in TCP, this write succeeds, and the answer to it fails the next one.
		c.reset = c.closeHasArrived()
	case len(b) > 0:
		c.other.deliver(append([]byte{}, b...))
	}
	return len(b), nil
}

// closeHasArrived reports whether this machine can know that the other side has
// closed the connection, although nobody has read up to its end.
func (c *conn) closeHasArrived() bool {
	if c.owner.net.cuts[link{c.other.owner.machine, c.owner.machine}] > 0 {
		return false
	}
	end := c.received[len(c.received)-1] // Read never removes it
	return !time.Now().Before(end.arrives)
}

func (c *conn) Read(b []byte) (int, error) {
	n := c.owner.net
	n.mu.Lock()
	defer n.mu.Unlock()
	for {
		now, wake := time.Now(), c.deadline
		switch {
		case c.closed:
			return 0, &net.OpError{Op: "read", Err: net.ErrClosed}
		case !wake.IsZero() && !now.Before(wake):
			return 0, &net.OpError{Op: "read", Err: os.ErrDeadlineExceeded}
		case len(c.received) == 0 || !c.received[0].started && n.cuts[link{c.other.owner.machine, c.owner.machine}] > 0:
		case now.Before(c.received[0].arrives):
			if wake.IsZero() || c.received[0].arrives.Before(wake) {
				wake = c.received[0].arrives
			}
		case c.received[0].data == nil:
			c.reset = true
			return 0, io.EOF
		default:
			c.received[0].started = true
			size := copy(b, c.received[0].data)
			c.received[0].data = c.received[0].data[size:]
			if len(c.received[0].data) == 0 {
				c.received = c.received[1:]
			}
			return size, nil
		}
		c.waitUntil(wake)
	}
}

// waitUntil waits for a change of the connection, or until a time that is not zero.
func (c *conn) waitUntil(wake time.Time) {
	if !wake.IsZero() {
		defer time.AfterFunc(time.Until(wake), func() {
			c.owner.net.mu.Lock()
			defer c.owner.net.mu.Unlock()
			c.readable.Broadcast()
		}).Stop()
	}
	c.readable.Wait()
}

func (c *conn) closeLocked() {
	if !c.closed {
		c.closed, c.received = true, nil
		delete(c.owner.net.conns, c)
		c.other.deliver(nil)
		c.readable.Broadcast()
	}
}

func (c *conn) Close() error {
	c.owner.net.mu.Lock()
	defer c.owner.net.mu.Unlock()
	c.closeLocked()
	return nil
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.owner.net.mu.Lock()
	defer c.owner.net.mu.Unlock()
	c.deadline = t
	c.readable.Broadcast()
	return nil
}

func (c *conn) SetDeadline(t time.Time) error    { return c.SetReadDeadline(t) }
func (c *conn) SetWriteDeadline(time.Time) error { return nil } // writes never block
func (c *conn) LocalAddr() net.Addr              { return c.local }
func (c *conn) RemoteAddr() net.Addr             { return c.remote }
