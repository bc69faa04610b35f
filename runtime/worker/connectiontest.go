package worker

import (
	"time"

	"github.com/windrow-dev/windrow/queue"
)

// testConnection runs a builtin.ConnectionTest. The job never reaches the host, because no guest code takes part.
func (w *Worker) testConnection(j *job) {
	started := time.Now().UnixNano()
	code, result := w.cfg.HostCalls.HandleHostCall(j.trace.in(w.ctx), &HostCall{ID: j.id, Fence: j.fence, Op: OpTestConnection})
	if code != 0 {
		w.refuse(j, &fault{err: unavailable("%s", result)})
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if j.phase != preparing { // its session was lost
		return
	}
	j.outcome = &queue.Outcome{OK: true, Result: result, Started: started, Finished: time.Now().UnixNano()}
	j.trace.end(j.outcome)
	j.session.answer(j)
	signal(w.work)
}
