package worker

import (
	"maps"
	"time"

	"github.com/windrow-dev/windrow/queue"
)

// A worker that cannot start its tasks, for example because a module is missing, has the
// most free slots, so it would get even more tasks. Therefore it hands back what it
// cannot start, and asks for less (see credit). A task only fails if it returns again
// and again.
const (
	// A task is handed back at least maxTrials times, and for at least trialTime,
	// before it fails.
	maxTrials = 5
	trialTime = 5 * time.Second
	// trialKept is the time for which a task that went to another worker is remembered.
	trialKept = 10 * time.Minute
	// postponeFor is the pause of a function that would otherwise fail in that way, and lose its record.
	postponeFor = time.Minute
	// warnEvery is the shortest time between two warnings.
	warnEvery = 10 * time.Second
)

// fault says why a job cannot start. Another worker may be able to start it, or this one
// later.
type fault struct {
	err     *queue.Error
	passing bool
	back    bool // hand the job back; this worker is not at fault
}

// startFailures records the tasks that could not start here. The worker's mutex protects
// it.
type startFailures struct {
	of     map[queue.ID]*startFailure
	warned time.Time
	quiet  int // number of faults since the last warning
}

type startFailure struct {
	n           int
	first, last time.Time
}

// again counts a failed start of a task, and reports whether to try again.
func (s *startFailures) again(id queue.ID, now time.Time) bool {
	x := s.of[id]
	if x == nil {
		s.sweep(now)
		x = &startFailure{first: now}
		s.of[id] = x
	}
	x.n++
	x.last = now
	if x.n > maxTrials && now.Sub(x.first) >= trialTime {
		delete(s.of, id)
		return false
	}
	return true
}

// sweep removes tasks that have not returned. There are only a few, because the worker
// asks for less after each fault.
func (s *startFailures) sweep(now time.Time) {
	maps.DeleteFunc(s.of, func(_ queue.ID, x *startFailure) bool { return now.Sub(x.last) > trialKept })
}

// warn reports whether to log a warning now, and the number of faults since the last
// one.
func (s *startFailures) warn(now time.Time) (quiet int, due bool) {
	if now.Sub(s.warned) < warnEvery {
		s.quiet++
		return 0, false
	}
	quiet = s.quiet
	s.warned, s.quiet = now, 0
	return quiet, true
}

// refuse handles a job that could not be prepared.
func (w *Worker) refuse(j *job, f *fault) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case j.phase != preparing:
		return
	case f.back, j.dropped, w.draining: // hand it back in any case
	case f.passing:
		w.unable(j, f.err)
	default:
		j.fail(f.err)
	}
	j.session.answer(j)
	signal(w.work)
}

// unable hands back a job that could not start here. If that has happened for a long
// time, the job fails. The caller holds the lock and reports the result.
func (w *Worker) unable(j *job, e *queue.Error) {
	now := time.Now()
	w.credit.unable(now)
	further := w.trials.again(j.id, now)
	if quiet, due := w.trials.warn(now); due {
		w.log.Warn("failed to start assigned tasks", "task_id", j.id.String(), "error", e.Message,
			"handed_back", further, "more_of_them", quiet)
	}
	if j.continues {
		e = &queue.Error{Type: queue.ErrUnavailable, Message: e.Message, After: int64(postponeFor)}
	}
	if !further {
		j.fail(e)
	}
}

// fail sets an error of the worker as the outcome.
func (j *job) fail(e *queue.Error) {
	now := time.Now().UnixNano()
	j.outcome = &queue.Outcome{Error: e, Started: now, Finished: now}
	j.trace.end(j.outcome)
}
