package worker

import (
	"context"
	"encoding/json"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// HostCall is a request of a running attempt to the cluster.
type HostCall struct {
	ID    queue.ID
	Fence queue.Fence // of its assignment
	Op    int32       // operation of the guest ABI
	Data  []byte
	// Namespace is that of the task, for limits of this node. Servers know it themselves.
	Namespace string `json:"-"`
	// Trace is the place of the attempt in a trace, as the headers of a task have it. It is set if
	// another node performs the call; on this node the context carries it.
	Trace json.RawMessage `json:"trace,omitempty"`
}

// HostCallHandler performs host calls.
type HostCallHandler interface {
	// HandleHostCall returns an error code of the guest ABI, 0 for success, and the
	// answer or error message.
	HandleHostCall(ctx context.Context, q *HostCall) (code int64, data []byte)
}

// Limits for the host calls of an attempt: a burst, then one per interval. Further calls
// wait.
const (
	questionBurst = 50
	questionEvery = 20 * time.Millisecond
	// startEvery is the interval for calls that start runs or read tasks. Celery's tasks often do
	// so for thousands of others, one by one.
	startEvery = time.Millisecond
)

// answer lets an attempt make host calls.
func (w *Worker) answer(j *job, a *host.Attempt) {
	if w.cfg.HostCalls == nil {
		return
	}
	limit := a.Timeout
	if limit <= 0 {
		limit = host.DefaultTimeout
	}
	rate := &callRate{}
	w.acceptStreams(j, a, rate)
	a.OnHostCall = func(op int32, data []byte, reply func(int64, []byte)) {
		if op == abi.OpShared || op == abi.OpShare { // they need no server, so they have no rate limit
			w.slow.Go(func() { reply(j.files.handle(w.ctx, w.cfg.Blobs, op, data)) })
			return
		}
		every := questionEvery
		if op == abi.OpStart || op == abi.OpAPI {
			every = startEvery
		}
		wait := rate.next(time.Now(), every)
		w.slow.Go(func() {
			ctx, cancel := context.WithTimeout(j.trace.in(w.ctx), limit)
			defer cancel()
			pause(ctx, wait)
			switch op {
			case OpRecordKey, OpSaveRecord:
				reply(abi.CodeUnknown, nil)
			case frame.OpExtendRecord:
				reply(w.records.extend(ctx, j, a.Record, data))
			default:
				reply(w.performHostCall(ctx, j, &HostCall{ID: j.id, Fence: j.fence, Op: op, Data: data, Namespace: a.Module.Namespace}))
			}
		})
	}
}

// callRate limits the rate of an attempt's host calls.
type callRate struct {
	free time.Time // when the next call is due at the allowed rate
}

// next returns the time that a call must wait. The next one is due after the interval every.
func (r *callRate) next(now time.Time, every time.Duration) time.Duration {
	if earliest := now.Add(-questionBurst * questionEvery); r.free.Before(earliest) {
		r.free = earliest
	}
	r.free = r.free.Add(every)
	return r.free.Sub(now)
}

// pause waits for a duration, which can be negative, or until ctx ends.
func pause(ctx context.Context, d time.Duration) {
	if d <= 0 {
		return
	}
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
