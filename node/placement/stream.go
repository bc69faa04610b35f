package placement

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/host"
)

// Kind names the streams between a Router and a Runner. Each carries one request and its reply. They
// are not plain calls, because a record can be larger than a frame, and closing a stream cancels its work.
const Kind = "placement"

// Limits of a request and of its reply. A tenant can control the worker that replies.
const (
	maxRequest  = 2 * frame.MaxRecord // bytes
	maxReply    = 8 << 20             // bytes
	replyWithin = 30 * time.Minute    // a first import also compiles the runtime and its libraries
)

// request has either an upload or a function.
type request struct {
	Namespace string
	Upload    *uploadRequest
	Function  *Function
}

type uploadRequest struct {
	Name, Digest, SDK string
	Env               *host.Environment
	Describe          bool // otherwise the module is only compiled or imported
}

type reply struct {
	Manifest []byte
	Stack    Stack
	Error    string
	// ModuleFault reports that the module has caused the error, so that another worker would fail, too.
	ModuleFault bool
}

// call sends a request to the node at a Raft address, and waits for its reply.
func call(ctx context.Context, net *peer.Net, addr string, q *request) (out reply, err error) {
	ctx, cancel := context.WithTimeout(ctx, replyWithin)
	defer cancel()
	s, err := net.DialForNamespace(ctx, addr, Kind, q.Namespace)
	if err != nil {
		return out, err
	}
	defer s.Close() //nolint:errcheck // the reply has arrived, or an error is reported already
	defer context.AfterFunc(ctx, func() { interrupt(s) })()
	if err := send(s, q); err != nil {
		return out, err
	}
	if err := receive(s, &out, maxReply); err != nil {
		return out, err
	}
	switch {
	case out.ModuleFault:
		return out, host.ModuleFault(out.Error)
	case out.Error != "":
		return out, fmt.Errorf("%.1000s", out.Error)
	}
	return out, nil
}

// Serve answers the request on a stream of this Kind.
func (r *Runner) Serve(ctx context.Context, s peer.Stream) {
	var q request
	if receive(s, &q, maxRequest) != nil {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer interrupt(s)
	watcher.Go(func() {
		_, _ = s.Recv() // returns when the server gives up
		cancel()
	})

	out, err := r.perform(ctx, &q)
	if err != nil {
		out = reply{Error: err.Error(), ModuleFault: host.IsModuleFault(err)}
	}
	_ = send(s, &out) // the server tries another worker
}

// interrupt ends the calls that wait for a stream, whatever the peer does.
func interrupt(s peer.Stream) {
	_ = s.SetReadDeadline(time.Now())
	_ = s.SetWriteDeadline(time.Now())
}

// send writes a message as one line of JSON, in as many frames as it needs.
func send(s peer.Stream, message any) error {
	line, err := json.Marshal(message)
	if err != nil {
		return err
	}
	for part := range slices.Chunk(append(line, '\n'), peer.MaxFrame) {
		if err := s.Send(part); err != nil {
			return err
		}
	}
	return nil
}

func receive(s peer.Stream, message any, limit int) error {
	var line []byte
	for len(line) == 0 || line[len(line)-1] != '\n' {
		part, err := s.Recv()
		if err != nil {
			return err
		}
		if len(line)+len(part) > limit {
			return errors.New("the message is too large")
		}
		line = append(line, part...)
	}
	return json.Unmarshal(line, message)
}
