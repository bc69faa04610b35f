package worker

import (
	"context"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// Limits of reports. Normally one report is in flight, and later results wait for the
// next one. A second one is sent if it is full, or if so few attempts run that waiting
// gains nothing.
const (
	reporters        = 2
	fullReport       = 64
	maxReportResults = 256
	fewHanded        = 16
)

// report sends results and credit until the connection ends.
func (w *Worker) report(ctx context.Context, l *activeConn, t *session) error {
	for {
		jobs, r := w.gather(t)
		if r == nil {
			select {
			case <-w.work:
				continue
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
		a, err := l.Report(ctx, r)
		w.applyReply(t, jobs, r, &a, err)
		if err != nil {
			return err
		}
	}
}

// gather creates the next report. It returns nil if there is nothing to report.
func (w *Worker) gather(t *session) ([]*job, *workerproto.Report) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.session != t {
		return nil, nil
	}
	running, prefetch, changed := w.credit.want()
	if len(t.out) == 0 && !changed {
		return nil, nil
	}
	if t.sending > 0 && len(t.out) < fullReport && t.handed >= fewHanded {
		return nil, nil
	}
	r := &workerproto.Report{}
	if changed {
		w.credit.ask(running, prefetch)
		w.limitSeq++
		r.Limit = workerproto.Limit{Seq: w.limitSeq, Running: running, Prefetch: prefetch}
	}
	jobs := t.takeOut(r)
	t.sending += len(jobs)
	if len(t.out) > 0 {
		signal(w.work)
	}
	return jobs, r
}

// takeOut moves results into a report, as many as fit.
func (t *session) takeOut(r *workerproto.Report) []*job {
	size, n := 0, 0
	for _, j := range t.out {
		if n > 0 && (n >= maxReportResults || size+sizeOf(j) > queue.ReportSize) {
			break
		}
		n++
		if j.outcome == nil && j.dropped && j.cold != nil {
			r.ColdHandBacks = append(r.ColdHandBacks, j.coldAssignment())
			continue
		}
		if j.outcome == nil {
			r.HandBacks = append(r.HandBacks, queue.AssignmentRef{ID: j.id, Fence: j.fence})
			continue
		}
		j.dropOldRecord()
		size += sizeOf(j)
		r.Results = append(r.Results, workerproto.Result{ID: j.id, Fence: j.fence, Outcome: *j.outcome, Blobs: j.blobs})
	}
	jobs := t.out[:n:n]
	t.out = t.out[n:]
	if len(t.out) == 0 {
		t.out = nil
	}
	return jobs
}

// sizeOf returns an upper limit for the size of a result in a report.
func sizeOf(j *job) int {
	n := 64
	if j.outcome != nil {
		n += j.outcome.Size()
	}
	for _, digest := range j.blobs {
		n += 2 + len(digest)
	}
	return n
}

// applyReply removes the committed results. It keeps the others for the next connection.
func (w *Worker) applyReply(t *session, jobs []*job, r *workerproto.Report, a *workerproto.ReportReply, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	t.sending -= len(jobs)
	if err != nil {
		t.out = append(jobs, t.out...)
		if r.Limit.Seq > 0 {
			w.credit.asked = false
		}
		return
	}
	later := 0
	for _, j := range jobs {
		if j.outcome != nil && slices.Contains(a.Later, j.fence) {
			w.postpone(t, j)
			later++
			continue
		}
		delete(t.jobs, j.fence)
	}
	if later > 0 {
		w.log.Info("the leader cannot accept all results yet", "count", later)
	}
	if len(a.Refused) > 0 {
		w.log.Info("results rejected: tasks were reassigned to another worker", "count", len(a.Refused))
	}
	if len(t.out) > 0 {
		signal(w.work)
	}
	if w.draining {
		signal(w.quiet)
	}
	w.noteDrained()
}

// postpone reports a result again after a pause. The caller holds the lock.
func (w *Worker) postpone(t *session, j *job) {
	j.rest = min(max(2*j.rest, firstOffer), lastOffer)
	t.late++
	w.slow.Go(func() {
		select {
		case <-time.After(j.rest):
		case <-t.live.Done():
		case <-w.ctx.Done():
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		t.late--
		t.out = append(t.out, j)
		signal(w.work)
	})
}
