package worker

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// attach connects to the leader. If the session has ended, it gives up all jobs of that
// session.
func (w *Worker) attach(ctx context.Context) (workerproto.Conn, error) {
	sent := time.Now()
	w.mu.Lock()
	t := w.session
	h := &workerproto.Hello{
		Worker: w.cfg.Name, Incarnation: w.cfg.Incarnation, LockID: w.cfg.LockID,
		Queues: w.cfg.Queues, Labels: w.cfg.Labels, Namespaces: w.cfg.Namespaces, Session: t.id, Held: t.held(),
	}
	w.mu.Unlock()
	link, err := w.cfg.Leader.Connect(ctx, h)
	if err != nil {
		return nil, err
	}
	a := link.HelloReply()
	if !a.Resumed {
		w.replaceSession(newSession(a.Session))
		w.log.Info("opened a worker session", "session", a.Session.String(), "timeout", a.Timeout)
	}
	w.renewLease(sent, a.Timeout)
	w.setConcurrency(a.Concurrency)
	return link, nil
}

// replaceSession starts another session, and kills the attempts of the current one.
func (w *Worker) replaceSession(next *session) {
	w.mu.Lock()
	old := w.session
	w.session = next
	old.over()
	w.credit.asked = false
	w.noteDrained()
	ids := old.lose()
	w.mu.Unlock()
	for _, id := range ids {
		w.cfg.Host.Kill(id, queue.ErrWorkerLost)
	}
}

// lose gives up all jobs that have not ended, and returns the ids of those to kill.
func (t *session) lose() []queue.ID {
	var ids []queue.ID
	for _, j := range t.jobs {
		if j.phase == handed {
			ids = j.stop(ids, queue.ErrWorkerLost)
			t.handed--
		}
		if j.phase == handed || j.phase == preparing {
			j.phase = lost
		}
	}
	return ids
}

// activeConn is a connection in use.
type activeConn struct {
	workerproto.Conn
	seq  atomic.Uint64 // number of the last push
	once sync.Once
	err  error
	end  context.CancelFunc
	// leaving is set while the session is being ended, which also ends the connection.
	// Then only the outcome of that counts.
	leaving atomic.Bool
}

// fail ends the connection. Only the first reason counts.
func (l *activeConn) fail(err error) {
	if l.leaving.Load() && !errors.Is(err, errLeft) {
		return
	}
	l.once.Do(func() {
		l.err = err
		l.end()
	})
}

// serve works over a connection until it fails.
func (w *Worker) serve(ctx context.Context, link workerproto.Conn) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer link.Close()
	l := &activeConn{Conn: link, end: cancel}
	w.gaps.conn.Store(l)
	defer w.gaps.conn.Store(nil)
	w.mu.Lock()
	t := w.session
	t.resendProgress()
	w.mu.Unlock()
	var work sync.WaitGroup
	for range reporters {
		work.Go(func() { l.fail(w.report(ctx, l, t)) })
	}
	work.Go(func() { l.fail(w.receive(ctx, l, t)) })
	work.Go(func() { l.fail(w.beat(ctx, l, t)) })
	work.Go(func() { l.fail(w.end(ctx, l, t)) })
	signal(w.work)
	<-ctx.Done()
	l.fail(context.Cause(ctx))
	work.Wait()
	return l.err
}

// receive handles pushes. A gap in their numbers ends the connection.
func (w *Worker) receive(ctx context.Context, l *activeConn, t *session) error {
	for {
		p, err := l.Recv(ctx)
		if err != nil {
			return err
		}
		if want := l.seq.Load() + 1; p.Seq != want {
			return fmt.Errorf("message %d arrived instead of %d", p.Seq, want)
		}
		l.seq.Store(p.Seq)
		if p.Concurrency != nil {
			w.setConcurrency(*p.Concurrency)
		}
		if p.WarmUp != nil {
			w.warmer.receive(p.WarmUp)
		}
		if err := w.take(t, &p); err != nil {
			return err
		}
	}
}

// beat sends heartbeats, and sends one earlier when it has news. While jobs are cold, it sends one at
// each check, because that makes the leader look for a warm worker with room.
func (w *Worker) beat(ctx context.Context, l *activeConn, t *session) error {
	last := time.Now()
	var warmVersion uint64 // of the list that the leader has
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-w.fresh:
		case <-timer.C:
		}
		now := time.Now()
		w.mu.Lock()
		due := now.Sub(last) >= beatEvery || t.hasUnreportedStart() || now.Sub(last) >= progressEvery && t.hasUnreportedProgress()
		b := workerproto.Heartbeat{Seq: l.seq.Load(), Cold: t.coldAssignments(), WantsWarmUp: w.warmer.wantsList.Load()}
		b.Warm, warmVersion = w.warmer.changedSince(warmVersion)
		due = due || len(b.Cold) > 0 || b.Warm != nil || b.WantsWarmUp
		if due {
			b.Begun = t.running()
		}
		w.followWaiting(now, t.handed)
		w.credit.relax(now, t.handed)
		_, _, changed := w.credit.want()
		w.mu.Unlock()
		if changed {
			signal(w.work)
		}
		if due {
			if err := w.beatOnce(ctx, l, b); err != nil {
				return err
			}
			last = now
		}
		timer.Reset(w.nextBeat(t, last, len(b.Cold) > 0))
	}
}

// soon is the interval for checking which attempts have begun.
const soon = 50 * time.Millisecond

// nextBeat returns the time until a heartbeat may be due.
func (w *Worker) nextBeat(t *session, last time.Time, hasCold bool) time.Duration {
	left := max(time.Until(last.Add(beatEvery)), 0)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.drowsy = t.handed == 0 && !hasCold
	if w.drowsy {
		return left
	}
	return min(left, soon)
}

// beatWithin returns the time limit for the reply to a heartbeat, for a session's timeout. It only guards against a leader that
// hangs, because a dead connection ends by itself. On a slow link, the reply can wait for seconds behind pushes and reports.
func beatWithin(timeout time.Duration) time.Duration { return max(2*time.Second, timeout/4) }

func (w *Worker) beatOnce(ctx context.Context, l *activeConn, b workerproto.Heartbeat) error {
	sent := time.Now()
	limited, cancel := context.WithTimeout(ctx, beatWithin(l.HelloReply().Timeout))
	defer cancel()
	if err := l.Heartbeat(limited, b); err != nil {
		return fmt.Errorf("heartbeat: %w", err)
	}
	w.renewLease(sent, l.HelloReply().Timeout)
	return nil
}

// end ends the session of a stopping worker, after its attempts have ended and their results are reported.
func (w *Worker) end(ctx context.Context, l *activeConn, t *session) error {
	select {
	case <-w.leave:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	for !w.reported(t) {
		select {
		case <-w.quiet:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	l.leaving.Store(true)
	err := l.End(ctx, w.unanswered(t))
	if err != nil {
		l.leaving.Store(false)
		return fmt.Errorf("end the session: %w", err)
	}
	return errLeft
}

func (w *Worker) reported(t *session) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return t.handed == 0 && t.unreported() == 0
}

// unanswered lists the attempts that had begun and whose results will not be reported.
func (w *Worker) unanswered(t *session) []queue.Fence {
	w.mu.Lock()
	defer w.mu.Unlock()
	var begun []queue.Fence
	for _, j := range t.jobs {
		if j.begun() {
			begun = append(begun, j.fence)
		}
	}
	return begun
}
