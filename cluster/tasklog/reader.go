package tasklog

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"time"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/queue"
)

// pollInterval is the time between two checks whether a task has started another attempt.
const pollInterval = 200 * time.Millisecond

// Tasks reads tasks from the state that this node has applied.
type Tasks interface {
	Task(namespace string, id queue.ID) (queue.Detail, bool, error)
	// WaitTask returns when the task has ended.
	WaitTask(ctx context.Context, id queue.ID) error
}

// Reader reads the logs of tasks on all nodes.
type Reader struct {
	Tasks Tasks
	// Open reads the blob of a long log.
	Open func(ctx context.Context, digest string) (io.ReadCloser, int64, error)
	Live *Live
	Net  *peer.Net
	Node string // id of this node
	// Addr returns the address of a worker's node, empty if it is unknown.
	Addr func(worker string) string
}

// Read passes on the log of each attempt that has ended, and that of a running attempt.
// It reports false if the task does not exist.
func (r *Reader) Read(ctx context.Context, namespace string, id queue.ID, q queue.LogQuery, to queue.LogSink) (found bool, err error) {
	f := follower{r: r, id: id, q: q, to: to, sent: map[uint32]int64{}, worker: map[uint32]string{}}
	if p := q.After; p.Attempt > 0 {
		f.sent[p.Attempt], f.worker[p.Attempt] = p.Offset, p.Worker
	}
	for {
		d, ok, err := r.Tasks.Task(namespace, id)
		if err != nil || !ok {
			return false, err
		}
		if err := f.ended(ctx, d.Attempts); err != nil {
			return true, err
		}
		if d.State.Final() {
			return true, nil
		}
		if !q.Follow {
			return true, f.snapshot(&d.View)
		}
		if err := f.running(ctx, &d.View); err != nil {
			return true, err
		}
		again, cancel := context.WithTimeout(ctx, pollInterval)
		err = r.Tasks.WaitTask(again, id)
		cancel()
		if err != nil && ctx.Err() != nil {
			return true, ctx.Err()
		}
	}
}

// follower passes on a task's log, and knows the position in that of each attempt.
type follower struct {
	r        *Reader
	id       queue.ID
	q        queue.LogQuery
	to       queue.LogSink
	sent     map[uint32]int64
	worker   map[uint32]string // that has written the log
	progress []byte            // newest progress
	at       uint32            // attempt that running follows
}

// wants reports whether the query selects an attempt that was not read yet.
func (f *follower) wants(attempt uint32) bool {
	return (f.q.Attempt == 0 || attempt == f.q.Attempt) && attempt >= f.q.After.Attempt
}

// by sets the worker of an attempt. If a lost worker's attempt is repeated by another one,
// its log starts again.
func (f *follower) by(attempt uint32, worker string) {
	if f.worker[attempt] != worker {
		f.worker[attempt], f.sent[attempt] = worker, 0
	}
}

// ended passes on the rest of the attempts that have ended.
func (f *follower) ended(ctx context.Context, list []queue.Attempt) error {
	for i := range list {
		a := &list[i]
		if !f.wants(a.Number) {
			continue
		}
		f.by(a.Number, a.Worker)
		f.at = a.Number
		if f.sent[a.Number] < a.LogLen {
			if err := f.copy(ctx, a); err != nil {
				return err
			}
			f.sent[a.Number] = math.MaxInt64
		}
		if a.Progress != nil {
			if err := f.reported(a.Progress); err != nil {
				return err
			}
		}
	}
	return nil
}

func (f *follower) copy(ctx context.Context, a *queue.Attempt) error {
	from := f.sent[a.Number]
	if a.LogBlob == "" {
		// Without a blob the tail is the whole log, unless the blob could not be stored.
		begin := max(0, a.LogLen-int64(len(a.LogTail)))
		f.sent[a.Number] = max(from, begin)
		return f.heard(a.LogTail[min(max(from-begin, 0), int64(len(a.LogTail))):])
	}
	r, _, err := f.r.Open(ctx, a.LogBlob)
	if err != nil {
		return err
	}
	defer r.Close()
	if _, err := io.CopyN(io.Discard, r, from); err != nil {
		if errors.Is(err, io.EOF) {
			return nil
		}
		return err
	}
	_, err = io.Copy(logWriter{f}, r)
	return err
}

// logWriter writes to a follower.
type logWriter struct{ f *follower }

// Write implements io.Writer.
func (w logWriter) Write(p []byte) (int, error) { return len(p), w.f.heard(p) }

// heard implements listener, for the attempt f.at.
func (f *follower) heard(b []byte) error {
	if len(b) == 0 {
		return nil
	}
	f.sent[f.at] += int64(len(b))
	return f.to.Log(queue.LogPosition{Attempt: f.at, Offset: f.sent[f.at], Worker: f.worker[f.at]}, b)
}

// reported implements listener.
func (f *follower) reported(b []byte) error {
	if bytes.Equal(b, f.progress) {
		return nil
	}
	f.progress = bytes.Clone(b)
	return f.to.Progress(f.at, f.progress)
}

// running follows the current attempt.
func (f *follower) running(ctx context.Context, v *queue.View) error {
	if v.State != queue.Received || !f.wants(v.Attempt) {
		return nil
	}
	f.by(v.Attempt, v.Worker)
	f.at = v.Attempt
	from := f.sent[v.Attempt]
	if v.Worker == f.r.Node {
		return f.r.Live.follow(ctx, f.id, v.Attempt, from, f)
	}
	if addr := f.r.Addr(v.Worker); addr != "" {
		return followRemote(ctx, f.r.Net, addr, request{ID: f.id, Attempt: v.Attempt, From: from}, f)
	}
	return nil
}

// snapshot passes on the current log of an attempt that runs on this node.
func (f *follower) snapshot(v *queue.View) error {
	if !f.wants(v.Attempt) {
		return nil
	}
	f.by(v.Attempt, v.Worker)
	f.at = v.Attempt
	log := f.r.Live.Now(f.id, v.Attempt)
	return f.heard(log[min(f.sent[v.Attempt], int64(len(log))):])
}
