package worker

import (
	"context"
	"errors"
	"time"

	"github.com/windrow-dev/windrow/queue"
)

// A worker runs attempts only while it has a lease. Each reply to a hello or a heartbeat renews the lease, counted
// from when the request was sent. Every leader counts the session's timeout from a later moment: the request's
// arrival, or the start of its own term. So the lease expires first, and no task runs in two places:
//
//	0.0 s   the worker sends the last heartbeat that gets a reply
//	0.1 s   the leader receives it
//	28.5 s  the lease expires, and the worker kills its attempts
//	30.1 s  the leader ends the session, and assigns its tasks to others
//
// The session can outlive the lease, for example if all servers were down. The worker then reports the
// killed attempts as lost, together with the results of those that had finished.

// errLeaseExpired ends a connection whose assignments may belong to other workers by now.
var errLeaseExpired = errors.New("no leader has responded within the worker timeout")

// leaseOf returns the length of the lease for a session's timeout. The margin covers the kills, and clocks of different speeds.
func leaseOf(timeout time.Duration) time.Duration { return timeout - max(time.Second, timeout/20) }

// renewLease is called after the leader's reply to a request that was sent at the given time.
func (w *Worker) renewLease(sent time.Time, timeout time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.leaseEnds = sent.Add(leaseOf(timeout))
	signal(w.checkLease)
}

// watchLease kills all attempts whenever the lease has expired. That also ends a drain, which needs a leader.
func (w *Worker) watchLease(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.checkLease:
		case <-timer.C:
		}
		w.mu.Lock()
		left, draining := time.Until(w.leaseEnds), w.draining
		w.mu.Unlock()
		if left > 0 {
			timer.Reset(left)
			continue
		}
		if n := w.abortAll(queue.LossWorker, "the worker could not reach the cluster within --worker-timeout"); n > 0 {
			w.log.Warn("no leader has responded within the worker timeout, so all attempts were killed", "count", n)
		}
		if draining {
			signal(w.drained)
		}
	}
}

// abortAll kills the attempts of the session, which are then reported as lost, and returns their number.
// Those that have not started are handed back.
func (w *Worker) abortAll(cause queue.Loss, message string) int {
	var ids []queue.ID
	w.mu.Lock()
	for _, j := range w.session.jobs {
		switch {
		case j.phase == preparing:
			j.session.answer(j)
			signal(w.work)
		case j.phase == handed && j.kill == "":
			j.aborted = &queue.Error{Type: queue.ErrWorkerLost, Message: message, Loss: cause}
			ids = j.stop(ids, queue.ErrWorkerLost)
		}
	}
	w.mu.Unlock()
	for _, id := range ids {
		w.cfg.Host.Kill(id, queue.ErrWorkerLost)
	}
	return len(ids)
}
