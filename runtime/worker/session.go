package worker

import (
	"bytes"
	"context"
	"encoding/json"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
	"github.com/windrow-dev/windrow/runtime/durable/recordkey"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/taskfiles"
)

// session is a session with its assignments. The worker's mutex protects it.
type session struct {
	id   queue.Fence
	jobs map[queue.Fence]*job      // all assignments whose results are not committed
	out  []*job                    // results for the next report
	keys map[string]recordkey.Ring // by namespace
	code host.CodeStore
	// handed counts the jobs of the host, sending the results in flight, and late those
	// that the leader could not accept yet.
	handed, sending, late int
	// live ends when another session replaces this one.
	live context.Context
	over context.CancelFunc
}

func newSession(id queue.Fence) *session {
	t := &session{id: id, jobs: map[queue.Fence]*job{}, keys: map[string]recordkey.Ring{}}
	t.live, t.over = context.WithCancel(context.Background())
	return t
}

// unreported returns the number of results that are not committed yet.
func (t *session) unreported() int { return len(t.out) + t.sending + t.late }

// job is an assignment in this worker.
type job struct {
	session     *session
	id          queue.ID
	call        queue.ID // owner of its records, see queue.View.CallID
	fence       queue.Fence
	spec        *queue.Spec
	namespace   string
	continues   bool // from a record
	phase       phase
	beganAt     int64  // in Unix nanoseconds, 0 if it has not begun
	told        bool   // a heartbeat has reported that it has begun
	dropped     bool   // hand it back instead of starting it
	submitted   bool   // the host has received it
	interrupted bool   // the host must cancel it
	kill        string // reason for the host to kill it
	// cold is the code for which it waits, or nil.
	cold *workerproto.Code
	// aborted replaces the error of that kill. See abortAll.
	aborted *queue.Error
	// outcome is the result to report, nil to hand the task back.
	outcome    *queue.Outcome
	blobs      []string
	code       atomic.Pointer[host.Code] // on which a script without recordCode runs
	storedAt   time.Time                 // when the worker began to store its outcome
	recordCode []string                  // of the record from which it continues
	recordBase storedBase
	files      *taskfiles.Exchange // nil if it has no files
	rest       time.Duration       // pause before the last repeated report
	release    func()              // releases the host's memory for the result
	number     uint32              // number of the attempt
	// attempt ends with the attempt. It is nil until the first call of attemptContext.
	attempt    context.Context
	endAttempt context.CancelFunc
	log        []byte // its log; until done, only the host's goroutine or that of unmasked writes it
	logSent    int    // bytes of log that followers have received
	trace      *trace // nil if the attempt belongs to no recorded trace
	// progress is the attempt's newest progress. unreported means that no heartbeat on this
	// connection has carried it.
	progress   []byte
	unreported bool
	secrets    atomic.Pointer[redact.Exact] // that the attempt has received; nil for none

	work      sync.WaitGroup // host calls and masking; the result waits for them, so that the job keeps its slot
	unmasked  unmasked
	logHasGap bool        // followers have received the notice of a truncation
	unmetered atomic.Bool // see account.reserve
}

// stop marks a job as killed. If the host already has it, its id is added to the list of
// those to kill; otherwise submit kills it.
func (j *job) stop(ids []queue.ID, why string) []queue.ID {
	j.kill = why
	if j.submitted {
		ids = append(ids, j.id)
	}
	return ids
}

// phase is the current phase of a job.
type phase uint8

const (
	preparing phase = iota // its module or input is being loaded
	handed                 // the host has it
	storing                // its result is being stored as a blob
	answering              // its result waits in out, or is being sent
	lost                   // killed; its result is not reported
)

// begun reports whether the attempt has begun, as far as the worker knows.
func (j *job) begun() bool {
	switch j.phase {
	case preparing:
		return false
	case handed:
		return j.beganAt != 0
	case storing:
		return true
	case lost:
		return j.beganAt != 0
	default:
		return j.outcome != nil
	}
}

// held lists all jobs for a hello.
func (t *session) held() []workerproto.HeldAssignment {
	list := make([]workerproto.HeldAssignment, 0, len(t.jobs))
	for _, j := range t.jobs {
		list = append(list, workerproto.HeldAssignment{ID: j.id, Fence: j.fence, Begun: j.begun()})
	}
	return list
}

// running lists the attempts for a heartbeat.
func (t *session) running() []workerproto.Begun {
	var list []workerproto.Begun
	remaining := beatProgress
	for _, j := range t.jobs {
		if !j.begun() {
			continue
		}
		j.told = true
		b := workerproto.Begun{ID: j.id, Fence: j.fence, At: j.beganAt}
		if j.unreported && remaining > 0 {
			b.Progress, j.unreported = j.progress, false
			remaining -= len(b.Progress)
		}
		list = append(list, b)
	}
	return list
}

// hasUnreportedStart reports whether an attempt has begun that no heartbeat has reported.
func (t *session) hasUnreportedStart() bool {
	if t.handed == 0 {
		return false
	}
	for _, j := range t.jobs {
		if j.phase == handed && !j.told && j.begun() {
			return true
		}
	}
	return false
}

// answer queues a job's result.
func (t *session) answer(j *job) {
	j.phase = answering
	t.out = append(t.out, j)
}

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

// hasUnreportedProgress reports whether there is progress that no heartbeat has carried.
func (t *session) hasUnreportedProgress() bool {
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
