package worker

import (
	"bytes"
	"sync"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
)

// Logs receives the logs and the progress of running attempts, for users who follow
// them. Its methods do not block.
type Logs interface {
	// Log adds to the log of an attempt. It may keep b.
	Log(id queue.ID, attempt uint32, b []byte)
	// Progress sets the newest progress of an attempt, one JSON text. It may keep b.
	Progress(id queue.ID, attempt uint32, b []byte)
	// Ended is called after the last of them.
	Ended(id queue.ID, attempt uint32)
}

// listen collects the log of an attempt. If it is longer than the end that an outcome
// contains, it becomes a blob.
func (w *Worker) listen(j *job, a *host.Attempt) {
	a.MaxLog, a.MaxOutput = w.cfg.MaxLog, w.cfg.MaxResult
	j.number = uint32(a.Number)
	a.OnLog = func(b []byte) { w.collect(j, b, nil) }
	a.OnProgress = func(b []byte) { w.collect(j, nil, b) }
}

// collect takes a piece of a job's log, or its progress. The host's goroutine serves all namespaces, so another one
// searches for secrets.
func (w *Worker) collect(j *job, log, progress []byte) {
	if j.secrets.Load() == nil {
		w.publish(j, log, progress)
		return
	}
	if isFirst := j.unmasked.add(log, progress); !isFirst {
		return
	}
	attempt := w.attemptContext(j)
	w.goFor(j, func() {
		for more := true; more; {
			err := w.accountOf(j).Compute(attempt, func() {
				log, progress, more = j.unmasked.take()
				if more {
					w.publish(j, log, progress)
				}
			})
			if err != nil {
				return // searchResult takes the rest
			}
		}
	})
}

// publish adds to the log of a job, and sets its progress unless that is nil.
func (w *Worker) publish(j *job, log, progress []byte) {
	j.log = append(j.log, log...)
	if j.secrets.Load() == nil || bytes.IndexByte(log, '\n') >= 0 {
		w.sendLog(j, false)
	}
	if progress != nil {
		w.progressed(j, j.number, progress)
	}
}

// unmasked holds the log and the newest progress of an attempt until they are searched for secrets.
type unmasked struct {
	mu            sync.Mutex
	log, progress []byte
	hasReader     bool
}

// add reports whether the caller must start a reader, which calls take until nothing is left.
func (u *unmasked) add(log, progress []byte) (isFirst bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.log = append(u.log, log...)
	if progress != nil {
		u.progress = bytes.Clone(progress)
	}
	isFirst, u.hasReader = !u.hasReader, true
	return isFirst
}

func (u *unmasked) take() (log, progress []byte, ok bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	log, progress = u.log, u.progress
	u.log, u.progress = nil, nil
	u.hasReader = log != nil || progress != nil
	return log, progress, u.hasReader
}

// sendLog passes the new part of a job's log to followers.
func (w *Worker) sendLog(j *job, ended bool) {
	if w.cfg.Logs == nil {
		return
	}
	if b := j.unsentLog(ended); len(b) > 0 {
		w.cfg.Logs.Log(j.id, j.number, b)
	}
}

// endLog reports the end of a job's attempt to followers.
func (w *Worker) endLog(j *job) {
	w.sendLog(j, true)
	if w.cfg.Logs != nil && len(j.log)+len(j.progress) > 0 {
		w.cfg.Logs.Ended(j.id, j.number)
	}
}

// keepEnd adds the known log to the outcome of a killed attempt, because its sandbox
// could not report it.
func (j *job) keepEnd(o *queue.Outcome) {
	if o.LogLen == 0 && len(j.log) > 0 {
		o.LogLen, o.Log = int64(len(j.log)), bytes.Clone(j.log[max(0, len(j.log)-queue.LogTail):])
	}
}

// longLog reports whether a job's log does not fit into its outcome.
func (j *job) longLog() bool { return len(j.log) > len(j.outcome.Log) }
