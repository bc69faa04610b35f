package worker

import (
	"context"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/queue"
)

const (
	// leaveWithin is the time limit for ending the session. If that fails, the leader notices on its own.
	leaveWithin = 3 * time.Second
	// A draining worker logs up to maxLoggedTasks of the tasks that it waits for, every drainLogEvery.
	maxLoggedTasks = 10
	drainLogEvery  = 30 * time.Second
)

// Drain accepts no new work, hands back what has not begun, and lets running attempts finish until ctx ends
// or the lease expires. Then it kills the rest, ends the session and makes Run return.
// The error is the cause of ctx, if that has ended the wait.
func (w *Worker) Drain(ctx context.Context) error {
	w.mu.Lock()
	if w.draining {
		w.mu.Unlock()
		<-w.stopped
		return nil
	}
	w.draining = true
	w.credit.none = true
	started := w.cancel != nil
	for _, j := range w.session.jobs {
		if j.phase == preparing {
			j.session.answer(j)
		}
	}
	w.noteDrained()
	w.mu.Unlock()
	if !started {
		return nil
	}
	w.cfg.Host.TakeBack(0)
	signal(w.work)
	signal(w.checkLease)
	err := w.awaitAttempts(ctx)
	if n := w.abortAll(queue.LossShutdown, "the worker shut down before the attempt had finished: see --drain-timeout"); n > 0 {
		w.log.Warn("killed the attempts that had not finished", "count", n, "reason", err)
	}
	close(w.leave)
	select {
	case <-w.stopped:
	case <-time.After(leaveWithin):
		w.cancel()
		<-w.stopped
	}
	return err
}

// awaitAttempts waits for the end of a drain, and logs what delays it.
func (w *Worker) awaitAttempts(ctx context.Context) error {
	for {
		if tasks := w.begunTasks(); len(tasks) > 0 {
			log := w.log
			if deadline, ok := ctx.Deadline(); ok {
				log = log.With("time_left", time.Until(deadline).Round(time.Second))
			}
			log.Info("waiting for running attempts to finish", "count", len(tasks), "tasks", tasks[:min(len(tasks), maxLoggedTasks)])
		}
		select {
		case <-w.drained:
			return nil
		case <-w.stopped:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(drainLogEvery):
		}
	}
}

// begunTasks returns "ID (NAME)" for each attempt that has begun and is not reported yet.
func (w *Worker) begunTasks() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var tasks []string
	for _, j := range w.session.jobs {
		if j.begun() {
			tasks = append(tasks, j.id.String()+" ("+j.spec.Name()+")")
		}
	}
	slices.Sort(tasks)
	return tasks
}

// noteDrained ends the wait of a draining worker that has reported everything. The caller holds the lock.
func (w *Worker) noteDrained() {
	if w.draining && len(w.session.jobs) == 0 {
		signal(w.drained)
	}
}
