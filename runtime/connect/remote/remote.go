// Package remote lets a node without credentials open sessions on a server. The bytes of
// each session are carried by one stream between the two nodes.
//
// The first frame is the request, the second one the reply. Each later frame starts with its type. It has
// bytes of the session or a refusal, or reports that the sender has closed or reset the session. If the stream ends
// without that report, the other node was lost. The node that receives the report closes the stream.
package remote

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/runtime/connect"
)

// Kind is the kind of stream between nodes that uses this protocol.
const Kind = "connect"

// Stream transfers frames in both directions. After Close, both methods return errors.
type Stream interface {
	Send(frame []byte) error
	Recv() ([]byte, error)
	SetReadDeadline(t time.Time) error
	Close() error
}

// reply is the second frame of a stream.
type reply struct {
	Kind    connect.Kind  `json:"kind,omitempty"` // of an error
	Message string        `json:"message,omitempty"`
	Secure  bool          `json:"secure,omitempty"`
	Pool    connect.Pool  `json:"pool,omitzero"`
	Linger  time.Duration `json:"linger,omitempty"`
}

// Open opens a session on the server at the other end of a stream. It closes the stream
// if it returns an error. After connect.ErrRelayLost, another server can open the session.
func Open(ctx context.Context, s Stream, request []byte) (connect.Session, error) {
	stop := context.AfterFunc(ctx, func() { _ = s.Close() })
	r, err := ask(s, request)
	if !stop() && err == nil {
		err = context.Cause(ctx)
	}
	if err == nil && r.Kind != 0 {
		err = &connect.Error{Kind: r.Kind, Message: r.Message}
	}
	if err != nil {
		_ = s.Close()
		return nil, err
	}
	return connect.WithPool(&session{stream: s, secure: r.Secure, linger: r.Linger}, r.Pool), nil
}

func ask(s Stream, request []byte) (r reply, err error) {
	if err := s.Send(request); err != nil {
		return r, fmt.Errorf("%w: %w", connect.ErrRelayLost, err)
	}
	frame, err := s.Recv()
	if err != nil {
		return r, fmt.Errorf("%w: %w", connect.ErrRelayLost, err)
	}
	if err := json.Unmarshal(frame, &r); err != nil {
		return r, fmt.Errorf("the server's reply: %w", err)
	}
	return r, nil
}

// session is a session on a server.
type session struct {
	stream Stream
	secure bool
	linger time.Duration
}

// Secure reports what connect.IsSecure reports on the server.
func (s *session) Secure() bool { return s.secure }

// Linger returns what connect.LingerOf returns on the server.
func (s *session) Linger() time.Duration { return s.linger }

// Serve implements connect.Session.
func (s *session) Serve(ctx context.Context, guest net.Conn) error {
	return relay(ctx, guest, s.stream)
}

// requestWithin is the time for which a server waits for the request of a new stream.
const requestWithin = 5 * time.Second

// Serve opens a session for another node, and serves it until it ends. It closes the
// stream. If open returns connect.ErrRelayLost, another server can open the session.
func Serve(ctx context.Context, s Stream, open func(ctx context.Context, request []byte) (connect.Session, error)) error {
	defer func() { _ = s.Close() }()
	if err := s.SetReadDeadline(time.Now().Add(requestWithin)); err != nil {
		return err
	}
	request, err := s.Recv()
	if err == nil {
		err = s.SetReadDeadline(time.Time{})
	}
	if err != nil {
		return fmt.Errorf("read a request: %w", err)
	}
	session, err := open(ctx, request)
	if errors.Is(err, connect.ErrRelayLost) {
		return err // without a reply, the other node tries another server
	}
	if err != nil {
		e := connect.Explain(err)
		return answer(s, &reply{Kind: e.Kind, Message: e.Message})
	}
	guest, far := newPipe()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var work sync.WaitGroup
	defer work.Wait()
	linger := connect.LingerOf(session)
	if err = answer(s, &reply{Secure: connect.IsSecure(session), Pool: connect.PoolOf(session), Linger: linger}); err != nil {
		_ = far.Close() // Serve must be called anyway
	} else {
		work.Go(func() {
			far.reported.lost.Store(relay(ctx, far, s) != nil)
			_ = far.Close()
			timer := time.AfterFunc(linger, cancel)
			context.AfterFunc(ctx, func() { timer.Stop() })
		})
	}
	if err := session.Serve(ctx, guest); err != nil {
		connect.Reset(guest)
		return err
	}
	_ = guest.Close()
	return err
}

func answer(s Stream, r *reply) error {
	frame, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return s.Send(frame)
}
