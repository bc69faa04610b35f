package cluster

import (
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/raftstore"
)

// transport is Raft's network transport. It uses the node's single listener,
// and a separate transport for snapshots.
type transport struct {
	*raft.NetworkTransport
	node   *Node
	stream *streamLayer
	guard  *requestFilter
	// snapshots sends snapshots. It has its own time limit.
	snapshots *raft.NetworkTransport
}

func newTransport(n *Node, logger hclog.Logger) *transport {
	stream := &streamLayer{Listener: n.cfg.Net.Raft(), node: n, out: map[*outgoing]struct{}{}}
	t := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Logger: logger, Stream: stream, MaxPool: 4, Timeout: n.cfg.scaled(raftTimeout),
		// This turns off the pipeline of hashicorp/raft. It deadlocks if a follower refuses a
		// request while others are in flight. Heartbeats continue, so the follower never gets another entry.
		MaxRPCsInFlight: 1,
	})
	snapshots := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Logger: logger, Stream: &dialOnly{streamLayer: stream, closed: make(chan struct{})}, Timeout: snapshotTimeout,
	})
	snapshots.TimeoutScale = snapshotScale
	return &transport{NetworkTransport: t, node: n, stream: stream, guard: newRequestFilter(n.logs, n.snapshotIndex), snapshots: snapshots}
}

// Consumer implements raft.Transport. Raft calls it once.
func (t *transport) Consumer() <-chan raft.RPC {
	t.guard.done.Go(func() { t.guard.pass(t.NetworkTransport.Consumer()) })
	return t.guard.out
}

// SetHeartbeatHandler implements raft.Transport.
func (t *transport) SetHeartbeatHandler(serve func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) {
		if err := t.guard.check(rpc.Command); err != nil {
			rpc.Respond(nil, err)
			return
		}
		serve(rpc)
	})
}

// toSelf passes a request to this node's own Raft, and waits until it is processed.
func (t *transport) toSelf(request any) error {
	if !t.node.admitted.Load() {
		return errStarting
	}
	if err := t.guard.check(request); err != nil {
		return err
	}
	response := make(chan raft.RPCResponse, 1)
	select {
	case t.guard.out <- raft.RPC{Command: request, RespChan: response}:
	case <-t.guard.stop:
		return errMuted
	case <-t.node.ctx.Done():
		return errMuted
	}
	select {
	case r := <-response:
		return r.Error
	case <-t.node.ctx.Done():
		return errMuted
	}
}

// Close implements raft.WithClose.
func (t *transport) Close() error {
	t.guard.close()
	return errors.Join(t.snapshots.Close(), t.NetworkTransport.Close())
}

// errMuted reports that this node no longer takes part in the cluster.
var errMuted = errors.New("this node is shutting down")

// mute ends all of this node's messages to other servers, above all its
// heartbeats.
func (t *transport) mute() error {
	t.stream.mute()
	return t.Close()
}

// InstallSnapshot implements raft.Transport. Raft opens a snapshot before it
// knows whether the follower can be reached, and needs its exact size before
// the first byte. So the file is written here, after the follower has answered.
// Otherwise each attempt to reach a stopped follower would copy the state.
func (t *transport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest,
	resp *raft.InstallSnapshotResponse, data io.Reader) error {
	lazy, ok := data.(*raftstore.LazySnapshot)
	if !ok {
		return t.snapshots.InstallSnapshot(id, target, args, resp, data)
	}
	conn, err := t.node.cfg.Net.DialRaft(string(target), t.node.cfg.scaled(raftTimeout))
	if err != nil {
		return err
	}
	if err := conn.Close(); err != nil {
		return err
	}
	began := time.Now()
	if args.Size, err = lazy.Prepare(); err != nil {
		return err
	}
	t.node.log.Info("sending a snapshot", "to", nodeOf(id), "index", args.LastLogIndex,
		"bytes", args.Size, "written_in", time.Since(began))
	if err := t.snapshots.InstallSnapshot(id, target, args, resp, lazy); err != nil {
		return fmt.Errorf("send snapshot of %d bytes: %w", args.Size, err)
	}
	return nil
}

// streamLayer connects Raft to the node's single listener.
type streamLayer struct {
	net.Listener
	node *Node

	mu    sync.Mutex
	muted bool
	out   map[*outgoing]struct{} // open connections, which Raft itself cannot close while they are in use
}

// Accept implements net.Listener. A server that is not admitted does not answer
// to Raft's requests, so it neither votes nor acknowledges entries.
func (s *streamLayer) Accept() (net.Conn, error) {
	for {
		conn, err := s.Listener.Accept()
		if err != nil || s.node.admitted.Load() {
			return conn, err
		}
		_ = conn.Close()
	}
}

// outgoing is a connection that Raft has opened. Raft sets one deadline for a whole exchange, which a large request
// on a slow link would miss again and again. So the time starts anew with each piece that is written.
type outgoing struct {
	net.Conn
	layer *streamLayer
	limit time.Duration // that Raft has set for the current exchange; 0 for none
}

// progressPiece is the number of bytes whose writing counts as progress.
const progressPiece = 32 << 10

// SetDeadline implements net.Conn.
func (c *outgoing) SetDeadline(t time.Time) error {
	c.limit = max(time.Until(t), 0)
	return c.Conn.SetDeadline(t)
}

// Write implements net.Conn.
func (c *outgoing) Write(p []byte) (written int, err error) {
	if c.limit == 0 {
		return c.Conn.Write(p)
	}
	for piece := range slices.Chunk(p, progressPiece) {
		// The limit of a snapshot grows with its size, but only the wait for the response needs that.
		if err := c.SetWriteDeadline(time.Now().Add(min(c.limit, snapshotTimeout))); err != nil {
			return written, err
		}
		n, err := c.Conn.Write(piece)
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, c.SetReadDeadline(time.Now().Add(c.limit))
}

// Close implements net.Conn.
func (c *outgoing) Close() error {
	c.layer.mu.Lock()
	delete(c.layer.out, c)
	c.layer.mu.Unlock()
	return c.Conn.Close()
}

// Dial implements raft.StreamLayer.
func (s *streamLayer) Dial(addr raft.ServerAddress, limit time.Duration) (net.Conn, error) {
	s.mu.Lock()
	muted := s.muted
	s.mu.Unlock()
	if muted {
		return nil, errMuted
	}
	conn, err := s.node.cfg.Net.DialRaft(string(addr), limit)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.muted {
		return nil, errors.Join(errMuted, conn.Close())
	}
	c := &outgoing{Conn: conn, layer: s}
	s.out[c] = struct{}{}
	return c, nil
}

func (s *streamLayer) mute() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.muted = true
	for c := range s.out {
		_ = c.Conn.Close() // Raft's goroutines notice it and also close the connection
	}
}

// Addr implements net.Listener. Raft sends it to other servers as this node's
// address.
func (s *streamLayer) Addr() net.Addr { return advertised(s.node.cfg.RaftAddr) }

// dialOnly is a streamLayer that accepts no connections.
type dialOnly struct {
	*streamLayer
	closed chan struct{}
}

// Accept implements net.Listener.
func (d *dialOnly) Accept() (net.Conn, error) {
	<-d.closed
	return nil, net.ErrClosed
}

// Close implements net.Listener. Raft's transport calls it once.
func (d *dialOnly) Close() error {
	close(d.closed)
	return nil
}

// Dial implements raft.StreamLayer. It uses the normal limit for connecting,
// because only the response to a snapshot takes long.
func (d *dialOnly) Dial(addr raft.ServerAddress, _ time.Duration) (net.Conn, error) {
	return d.streamLayer.Dial(addr, d.node.cfg.scaled(raftTimeout))
}

type advertised string

// Network implements net.Addr.
func (advertised) Network() string { return "tcp" }

// String implements net.Addr.
func (a advertised) String() string { return string(a) }
