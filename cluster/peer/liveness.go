package peer

import (
	"io"
	"net"
	"sync/atomic"
	"time"

	"github.com/hashicorp/yamux"
)

// A session is alive as long as any bytes arrive. Both ends send pings, so that they do even if it is idle.
// Nobody waits for the answer to a ping: on a slow link it can queue behind seconds of data.
const (
	pingEvery = 300 * time.Millisecond
	// callSilence is short, so that callers soon try another server.
	callSilence = 4 * pingEvery
	// bulkSilence is longer, because a transfer that is cut starts over.
	bulkSilence = 20 * pingEvery
)

// stretch lengthens a time limit for a slow network.
func (n *Net) stretch(limit time.Duration) time.Duration {
	return limit * time.Duration(max(n.cfg.TimeoutFactor, 1))
}

// multiplex starts one side of a session on a kind of connection. After an error, the connection is closed.
func (n *Net) multiplex(side func(io.ReadWriteCloser, *yamux.Config) (*yamux.Session, error), conn net.Conn, kind byte) (*yamux.Session, error) {
	watched := &watchedConn{Conn: conn}
	session, err := side(&joinedWrites{Conn: watched}, n.yamux(kind))
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	silence := callSilence
	if kind == bulkStream {
		silence = bulkSilence
	}
	go watched.watch(session, n.stretch(silence))
	return session, nil
}

// watchedConn notes when bytes arrive.
type watchedConn struct {
	net.Conn
	heard atomic.Bool // since the last ping
}

// Read implements net.Conn.
func (c *watchedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.heard.Store(true)
	return n, err
}

// watch sends pings until the session ends, and ends it after a time of silence. It counts ticks instead of reading
// a clock, so that a node which was itself suspended does not blame its peer.
func (c *watchedConn) watch(session *yamux.Session, limit time.Duration) {
	tick := time.NewTicker(pingEvery)
	defer tick.Stop()
	for silence := time.Duration(0); silence < limit; {
		select {
		case <-tick.C:
		case <-session.CloseChan():
			return
		}
		silence += pingEvery
		if c.heard.Swap(false) {
			silence = 0
		}
		go func() { _, _ = session.Ping() }() // it ends with the session at the latest
	}
	_ = session.Close()
}
