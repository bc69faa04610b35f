package worker

import (
	"bytes"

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
	a.OnLog = func(b []byte) {
		j.log = append(j.log, b...)
		if j.secrets.Load() == nil || bytes.IndexByte(b, '\n') >= 0 {
			w.sendLog(j, false)
		}
	}
	j.number = uint32(a.Number)
	a.OnProgress = func(b []byte) { w.progressed(j, j.number, b) }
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
