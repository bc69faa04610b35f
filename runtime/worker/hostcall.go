package worker

import (
	"context"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/taskfiles"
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
}

// HostCallHandler performs host calls.
type HostCallHandler interface {
	// HandleHostCall returns an error code of the guest ABI, 0 for success, and the
	// answer or error message. While the cluster is unavailable, it waits until ctx ends.
	HandleHostCall(ctx context.Context, q *HostCall) (code int64, data []byte)
}

// Limits for the host calls of an attempt: a burst, then one per interval. Further calls
// wait.
const (
	questionBurst = 50
	questionEvery = 20 * time.Millisecond
	// startEvery is the interval for calls that start runs, read tasks or resolve names. Celery's tasks often do
	// so for thousands of others, one by one.
	startEvery = time.Millisecond
)

// goFor starts a goroutine for which the result of a job waits. Only the host's goroutine calls it.
func (w *Worker) goFor(j *job, work func()) {
	j.work.Add(1)
	w.slow.Go(func() {
		defer j.work.Done()
		work()
	})
}

// answer lets an attempt make host calls.
func (w *Worker) answer(j *job, a *host.Attempt) {
	if w.cfg.HostCalls == nil {
		return
	}
	rate := &callRate{}
	w.acceptStreams(j, a, rate)
	if j.files != nil {
		a.OnRestart = j.files.Restart
	}
	a.OnHostCall = func(op int32, data []byte, reply func(int64, []byte)) {
		ctx := w.attemptContext(j)
		if taskfiles.Handles(op) { // the job's account limits them
			w.goFor(j, func() { reply(j.files.Handle(ctx, op, data)) })
			return
		}
		every := questionEvery
		if op == abi.OpStart || op == abi.OpAPI || op == abi.OpResolve || op == abi.OpMask {
			every = startEvery
		}
		wait := rate.next(time.Now(), every)
		w.goFor(j, func() {
			pause(ctx, wait)
			switch op {
			case OpRecordKey, OpSaveRecord, OpTestConnection, OpReserve:
				reply(abi.CodeUnknown, nil)
			case frame.OpExtendRecord:
				reply(w.records.extend(ctx, j, a.Record, frame.DecodeRecordExtension(data)))
			default:
				reply(w.performHostCall(ctx, j, &HostCall{ID: j.id, Fence: j.fence, Op: op, Data: data, Namespace: a.Module.Namespace}))
			}
		})
	}
}

// attemptContext returns a context that ends with a job's attempt. Only the host's goroutine may call it.
func (w *Worker) attemptContext(j *job) context.Context {
	if j.attempt == nil {
		j.attempt, j.endAttempt = context.WithCancel(j.trace.in(w.ctx))
	}
	return j.attempt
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

// StreamOpener opens streams from attempts to external systems.
type StreamOpener interface {
	// OpenStream opens a session with the system that the data of a CONNECT name. The
	// context ends with the attempt.
	OpenStream(ctx context.Context, q *HostCall) (connect.Session, error)
}

// streamCodes contains the error codes of the guest ABI.
var streamCodes = map[connect.Kind]int64{
	connect.Unreachable: abi.CodeUnreachable, connect.Refused: abi.CodeConnectionRefused,
	connect.TimedOut: abi.CodeTimedOut, connect.Denied: abi.CodeRefused, connect.Missing: frame.CodeNoConnection,
}

// acceptStreams lets an attempt open streams.
func (w *Worker) acceptStreams(j *job, a *host.Attempt, rate *callRate) {
	if w.cfg.Streams == nil {
		return
	}
	a.OnStream = func(r host.StreamRequest) {
		attempt, wait := w.attemptContext(j), rate.next(time.Now(), questionEvery)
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
	defer guest.Close()
	ctx, cancel := context.WithCancel(w.ctx)
	defer cancel()
	stop := context.AfterFunc(attempt, func() {
		pause(ctx, connect.LingerOf(session))
		cancel()
	})
	defer stop()
	if err := session.Serve(ctx, guest); err != nil && attempt.Err() == nil {
		w.log.Debug("a task's stream ended with an error", "task", q.ID, "err", err)
	}
}
