package worker

import (
	"bytes"
	"encoding/json"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
)

// Heartbeats carry the progress of attempts to the leader, which keeps the newest value
// in memory. Only the last value is stored, with the outcome.
const (
	// progressEvery is the shortest time between two heartbeats that are only sent for
	// progress.
	progressEvery = 100 * time.Millisecond
	// beatProgress is the approximate limit for the progress in one heartbeat, in bytes.
	// The rest follows in the next one.
	beatProgress = 256 << 10
)

// progressed stores an attempt's progress. It drops text that is not valid JSON, because
// responses contain it unchanged.
func (w *Worker) progressed(j *job, attempt uint32, b []byte) {
	j.secrets.Load().Mask(b)
	var compact bytes.Buffer
	if json.Compact(&compact, b) != nil {
		return
	}
	if w.cfg.Logs != nil {
		w.cfg.Logs.Progress(j.id, attempt, compact.Bytes())
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	j.progress, j.unreported = compact.Bytes(), true
}

// unheard reports whether there is progress that no heartbeat has carried.
func (t *session) unheard() bool {
	if t.handed == 0 {
		return false
	}
	for _, j := range t.jobs {
		if j.unreported && j.phase == handed && j.begun() {
			return true
		}
	}
	return false
}

// resendProgress sends all progress again on a new connection, because a new leader does not
// have it.
func (t *session) resendProgress() {
	for _, j := range t.jobs {
		j.unreported = j.progress != nil
	}
}

// lastWord adds an attempt's last progress to its outcome, if it is short enough.
func (j *job) lastWord(r *host.Result) {
	if len(j.progress) <= queue.MaxProgress {
		r.Outcome.Progress = j.progress
	}
}
