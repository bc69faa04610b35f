// Package transfer copies blobs between nodes. A transfer has no time limit: it ends with its context, or with its
// connection if the other node falls silent.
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
	// Pushed records a stored blob.
	Pushed(from Origin, stored blob.Info)
}

// Origin says who has brought a blob into the cluster. It travels with each copy, so that a majority knows it.
type Origin struct {
	Namespace string      `json:"namespace,omitempty"` // that has uploaded it
	Worker    *peer.Scope `json:"worker,omitempty"`    // set for a worker with a limited certificate
}

// originKey is the key of the Origin in the context of a server that passes a blob on.
type originKey struct{}

// Others implements blob.Peers.
func (p *Peers) Others() []string { return p.Addrs() }

// Voter implements blob.Peers.
func (p *Peers) Voter() bool { return p.Votes != nil && p.Votes() }

// header is the first frame of a stream, with the request. A verdict is an empty frame, or the text of an error.
//
//	fetch  → header  ← verdict, content
//	push   → header  ← verdict or alreadyStored  → content, unless it is stored  ← verdict
type header struct {
	Digest string `json:"digest"`
	Size   int64  `json:"size"` // of the blob to push
	Push   bool   `json:"push"`
	PassOn bool   `json:"pass_on,omitempty"` // the last verdict waits until a majority has the blob
	Origin
}

// alreadyStored spares the sender the content, for example if it repeats a push whose verdict was lost.
const alreadyStored = "="

// Push implements blob.Peers.
func (p *Peers) Push(ctx context.Context, addr, digest string, size int64, r io.Reader) error {
	h := header{Digest: digest, Size: size, Push: true, PassOn: !p.Voter()}
	if from, ok := ctx.Value(originKey{}).(Origin); ok {
		h.Origin = from
	} else if p.Namespace != nil {
		h.Namespace = p.Namespace(ctx)
	}
	s, err := p.open(ctx, addr, h)
	if err != nil {
		return err
	}
	defer func() { _ = s.Close() }()
	defer closeWithContext(ctx, s)()
	if err := push(s, r); err != nil {
		return fmt.Errorf("push to %s: %w", addr, err)
	}
	return nil
}

func push(s peer.Stream, content io.Reader) error {
	answer, err := s.Recv()
	switch {
	case err != nil:
		return err
	case len(answer) == 0:
		if err := sendAll(s, content); err != nil {
			return err
		}
	case string(answer) != alreadyStored:
		return errors.New(string(answer))
	}
	answer, err = s.Recv()
	if err == nil && len(answer) > 0 {
		return errors.New(string(answer))
	}
	return err
}

// Fetch implements blob.Peers.
func (p *Peers) Fetch(ctx context.Context, addr, digest string) (io.ReadCloser, error) {
	s, err := p.open(ctx, addr, header{Digest: digest})
	if err != nil {
		return nil, err
	}
	free := closeWithContext(ctx, s)
	answer, err := s.Recv()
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
	s, err := p.Net.DialBulk(ctx, addr, Kind)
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
func Serve(ctx context.Context, s peer.Stream, blobs *blob.Replicator, limit int64, policy Policy) {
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
		_ = s.Send(verdict(store(ctx, s, &h, blobs, limit, policy)))
		return
	}
	if !policy.CanFetch(ctx, h.Digest) { // whether it exists or not
		_ = s.Send([]byte("the certificate of this worker gives no access to the blob"))
		return
	}
	f, _, err := blobs.Local.Verified(h.Digest)
	if err != nil {
		_ = s.Send(verdict(err))
		return
	}
	defer f.Close()
	if s.Send(nil) == nil {
		_ = sendAll(s, f) // the reader detects an incomplete blob by its digest
	}
}

// store serves a push, up to its last verdict.
func store(ctx context.Context, s peer.Stream, h *header, blobs *blob.Replicator, limit int64, policy Policy) error {
	if h.Size > limit {
		return blob.ErrTooLarge
	}
	if h.PassOn && !blobs.Voter() {
		return errors.New("this server has no vote")
	}
	if err := policy.AdmitPush(ctx); err != nil {
		return err
	}
	if scope := peer.ScopeFrom(ctx); scope != nil {
		h.Origin = Origin{Worker: scope} // whatever it claims
	}
	// Pushing a blob gives the right to read it, so whoever lacks that right must prove that it has the content.
	info, err := receive(ctx, s, h.Digest, blobs.Local, limit, policy.CanFetch(ctx, h.Digest))
	if err != nil {
		return err
	}
	policy.Pushed(h.Origin, info)
	if !h.PassOn {
		return nil
	}
	return blobs.Ensure(context.WithValue(ctx, originKey{}, h.Origin), info.Digest)
}

// receive stores the content of a push. With maySkip, an intact copy in the store is enough.
func receive(ctx context.Context, s peer.Stream, digest string, local *blob.Store, limit int64, maySkip bool) (blob.Info, error) {
	if maySkip && local.Touch(digest) == nil && isIntact(local, digest) {
		info, err := local.Stat(digest)
		return info, errors.Join(err, s.Send([]byte(alreadyStored)))
	}
	if err := s.Send(nil); err != nil {
		return blob.Info{}, err
	}
	content := &reader{s: s}
	info, err := local.Put(ctx, content, digest, limit)
	if err != nil {
		_, _ = io.CopyN(io.Discard, content, limit) // the sender reads the verdict only after its last frame
	}
	return info, err
}

func isIntact(local *blob.Store, digest string) bool {
	f, _, err := local.Verified(digest)
	if err != nil {
		return false
	}
	defer f.Close()
	_, err = io.Copy(io.Discard, f)
	return err == nil
}

func verdict(err error) []byte {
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
			if err := s.Send(buf[:n]); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return s.Send(nil)
		}
		if err != nil {
			return err
		}
	}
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
		frame, err := r.s.RecvInto(r.frame)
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
