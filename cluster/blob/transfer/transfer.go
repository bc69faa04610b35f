// Package transfer copies blobs between nodes.
package transfer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/windrow-dev/windrow/cluster/blob"
	"github.com/windrow-dev/windrow/cluster/peer"
)

// Kind names the streams between nodes that carry blobs.
const Kind = "blob"

// chunk is the largest part of a blob in one frame, in bytes. Streams reuse their buffers for frames of this size, so a
// large file leaves no garbage.
const chunk = 60 << 10

// Peers implements blob.Peers for the other servers of a cluster.
type Peers struct {
	Net *peer.Net
	// Votes reports whether this node is one of the servers that count for a majority.
	Votes func() bool
	// Addrs returns the addresses of the other servers that do.
	Addrs func() []string
	// Namespace returns the namespace that uploads a blob, from the context of the upload. It may be nil.
	Namespace func(context.Context) string
}

// Policy decides what another node may do. The context is that of its stream.
type Policy interface {
	// CanFetch reports whether the node may read a blob.
	CanFetch(ctx context.Context, digest string) bool
	// AdmitPush returns an error if the node may store no further blob.
	AdmitPush(ctx context.Context) error
	// Pushed records a stored blob, with the namespace that the node has named, if any.
	Pushed(ctx context.Context, namespace string, stored blob.Info)
}

// Others implements blob.Peers.
func (p *Peers) Others() []string { return p.Addrs() }

// Need implements blob.Peers.
func (p *Peers) Need(others int) int {
	if p.Votes() {
		return (others + 1) / 2 // together with this node
	}
	return others/2 + 1
}

// header is the first frame of a stream, with the request.
type header struct {
	Digest string `json:"digest"`
	Size   int64  `json:"size"` // of the blob to push
	Push   bool   `json:"push"`
	// Namespace has uploaded the blob to push.
	Namespace string `json:"namespace,omitempty"`
}

// Push implements blob.Peers.
func (p *Peers) Push(ctx context.Context, addr, digest string, size int64, r io.Reader) error {
	h := header{Digest: digest, Size: size, Push: true}
	if p.Namespace != nil {
		h.Namespace = p.Namespace(ctx)
	}
	s, err := p.open(ctx, addr, h)
	if err != nil {
		return err
	}
	defer func() { _ = s.Close() }()
	defer closeWithContext(ctx, s)()
	if err := sendAll(s, r); err != nil {
		return err
	}
	if ctx.Err() != nil { // a new deadline would replace that of closeWithContext
		return ctx.Err()
	}
	answer, err := recvWithin(s, syncWithin, nil)
	if err != nil {
		return err
	}
	if len(answer) > 0 {
		return fmt.Errorf("%s: %s", addr, answer)
	}
	return nil
}

// Fetch implements blob.Peers.
func (p *Peers) Fetch(ctx context.Context, addr, digest string) (io.ReadCloser, error) {
	s, err := p.open(ctx, addr, header{Digest: digest})
	if err != nil {
		return nil, err
	}
	free := closeWithContext(ctx, s)
	answer, err := recvWithin(s, pieceWithin, nil)
	if err == nil && len(answer) > 0 {
		err = fmt.Errorf("%w: %s: %s", blob.ErrNotFound, addr, answer)
	}
	if err != nil {
		free()
		_ = s.Close()
		return nil, err
	}
	return &reader{s: s, free: free}, nil
}

// closeWithContext makes reads and writes of a stream fail when the context ends. free
// ends that.
func closeWithContext(ctx context.Context, s peer.Stream) (free func() bool) {
	return context.AfterFunc(ctx, func() {
		_ = s.SetReadDeadline(time.Unix(1, 0)) // fails if the stream is closed, which does no harm
		_ = s.SetWriteDeadline(time.Unix(1, 0))
	})
}

func (p *Peers) open(ctx context.Context, addr string, h header) (peer.Stream, error) {
	s, err := p.Net.Dial(ctx, addr, Kind)
	if err != nil {
		return nil, err
	}
	head, err := json.Marshal(h)
	if err == nil {
		err = s.Send(head)
	}
	if err != nil {
		_ = s.Close()
		return nil, err
	}
	return s, nil
}

// Serve answers a stream from another node. limit is the largest size of a pushed blob.
func Serve(ctx context.Context, s peer.Stream, local *blob.Store, limit int64, policy Policy) {
	defer func() { _ = s.Close() }()
	head, err := s.Recv()
	if err != nil {
		return
	}
	var h header
	if err := json.Unmarshal(head, &h); err != nil {
		_ = s.Send([]byte("damaged header"))
		return
	}
	if h.Push {
		_ = s.Send(refusal(store(ctx, s, &h, local, limit, policy)))
		return
	}
	if !policy.CanFetch(ctx, h.Digest) { // whether it exists or not
		_ = s.Send([]byte("the certificate of this worker gives no access to the blob"))
		return
	}
	f, _, err := local.Verified(h.Digest)
	if err != nil {
		_ = s.Send(refusal(err))
		return
	}
	defer f.Close()
	if s.Send(nil) == nil {
		_ = sendAll(s, f) // the reader detects an incomplete blob by its digest
	}
}

func store(ctx context.Context, s peer.Stream, h *header, local *blob.Store, limit int64, policy Policy) error {
	if err := policy.AdmitPush(ctx); err != nil {
		return err
	}
	info, err := local.Put(ctx, &reader{s: s}, h.Digest, limit)
	if err == nil {
		policy.Pushed(ctx, h.Namespace, info)
	}
	return err
}

func refusal(err error) []byte {
	if err == nil {
		return nil
	}
	return []byte(err.Error())
}

// sendAll sends all bytes of r, and an empty frame at the end.
func sendAll(s peer.Stream, r io.Reader) error {
	buf := make([]byte, chunk)
	for {
		n, err := io.ReadFull(r, buf)
		if n > 0 {
			if err := sendSoon(s, buf[:n]); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return sendSoon(s, nil)
		}
		if err != nil {
			return err
		}
	}
}

// The connection of a peer survives frames that it could not write within a second,
// for example because a node was suspended. So a stream can lose a frame, and these
// time limits end the wait for it. pieceWithin is the limit for one frame, syncWithin
// for the receiver to write the whole blob to its disk.
const (
	pieceWithin = 10 * time.Second
	syncWithin  = 20 * time.Second
)

func recvWithin(s peer.Stream, limit time.Duration, buf []byte) ([]byte, error) {
	if err := s.SetReadDeadline(time.Now().Add(limit)); err != nil {
		return nil, err
	}
	return s.RecvInto(buf)
}

func sendSoon(s peer.Stream, frame []byte) error {
	if err := s.SetWriteDeadline(time.Now().Add(pieceWithin)); err != nil {
		return err
	}
	return s.Send(frame)
}

// reader reads what sendAll has sent.
type reader struct {
	s     peer.Stream
	free  func() bool // of closeWithContext; may be nil
	frame []byte      // the last one
	rest  []byte      // its unread part
	done  bool
}

// Read implements io.Reader.
func (r *reader) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		if r.done {
			return 0, io.EOF
		}
		frame, err := recvWithin(r.s, pieceWithin, r.frame)
		if err != nil {
			return 0, fmt.Errorf("read the blob stream: %w", err)
		}
		if len(frame) == 0 {
			r.done = true
		}
		r.frame, r.rest = frame, frame
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// Close implements io.Closer.
func (r *reader) Close() error {
	if r.free != nil {
		r.free()
	}
	return r.s.Close()
}
