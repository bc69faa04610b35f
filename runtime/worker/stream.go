package worker

import (
	"context"
	"time"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// StreamOpener opens streams from attempts to external systems.
type StreamOpener interface {
	// OpenStream opens a session with the system that the data of a CONNECT name. The
	// context ends with the attempt.
	OpenStream(ctx context.Context, q *HostCall) (connect.Session, error)
}

// streamEndWithin is the time that a session has to end after its attempt. It can still
// send what the guest has sent.
const streamEndWithin = 5 * time.Second

// streamCodes contains the error codes of the guest ABI.
var streamCodes = map[connect.Kind]int64{
	connect.Unreachable: abi.CodeUnreachable, connect.Refused: abi.CodeConnectionRefused,
	connect.TimedOut: abi.CodeTimedOut, connect.Denied: abi.CodeRefused,
}

// acceptStreams lets an attempt open streams.
func (w *Worker) acceptStreams(j *job, a *host.Attempt, rate *callRate) {
	if w.cfg.Streams == nil {
		return
	}
	a.OnStream = func(r host.StreamRequest) {
		if j.streams == nil {
			j.streams, j.endStreams = context.WithCancel(j.trace.in(w.ctx))
		}
		attempt, wait := j.streams, rate.next(time.Now(), questionEvery)
		w.slow.Go(func() {
			pause(attempt, wait)
			w.stream(attempt, r, &HostCall{ID: j.id, Fence: j.fence, Op: abi.OpConnect, Data: r.Data(), Namespace: a.Module.Namespace})
		})
	}
}

// stream opens a stream and serves it until it ends.
func (w *Worker) stream(attempt context.Context, r host.StreamRequest, q *HostCall) {
	session, err := w.cfg.Streams.OpenStream(attempt, q)
	if err != nil {
		e := connect.Explain(err)
		r.Refuse(streamCodes[e.Kind], e.Message)
		return
	}
	if pool := (namedPool{q.Namespace, connect.PoolOf(session)}); pool.Size > 0 {
		w.countStream(pool, 1)
		defer w.countStream(pool, -1)
	}
	flags := uint32(0)
	if connect.IsSecure(session) {
		flags = abi.StreamSecure
	}
	guest := r.Accept(flags)
	defer guest.Close() // has no effect after Serve
	ctx, cancel := context.WithCancel(w.ctx)
	defer cancel()
	stop := context.AfterFunc(attempt, func() {
		pause(ctx, streamEndWithin)
		cancel()
	})
	defer stop()
	if err := session.Serve(ctx, guest); err != nil && attempt.Err() == nil {
		w.log.Debug("a task's stream ended with an error", "task", q.ID, "err", err)
	}
}
