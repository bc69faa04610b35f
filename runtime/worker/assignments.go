package worker

import (
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/builtin"
	"github.com/windrow-dev/windrow/runtime/host"
)

// take handles a push: it passes new assignments to the host and drops killed ones.
func (w *Worker) take(t *session, p *workerproto.Push) error {
	jobs, err := w.admit(t, p.Assignments)
	if err != nil {
		return err
	}
	var needEnv []prepared
	for i, j := range jobs {
		if j == nil {
			continue
		}
		a := &p.Assignments[i]
		if w.cfg.Tracer != nil {
			j.trace = w.traceOf(a)
		}
		if a.Fault == "" && builtin.IsConnectionTest(a.Spec) {
			w.slow.Go(func() { w.testConnection(j) })
			continue
		}
		switch made, f, done := w.prepare(w.ctx, j, a, false); {
		case !done:
			w.slow.Go(func() { w.fetch(j, a) })
		case f == nil && made.Module.NeedsEnv:
			needEnv = append(needEnv, prepared{j, made})
		default:
			w.ready(j, made, f)
		}
	}
	if list := needEnv; len(list) > 0 {
		w.slow.Go(func() { w.startWithEnvironments(list) })
	}
	if len(p.Kills) > 0 {
		w.kill(t, p.Kills)
	}
	return nil
}

// fetch loads what a job needs and is not available here, and then passes the job on.
func (w *Worker) fetch(j *job, a *workerproto.Assignment) {
	made, f, _ := w.prepare(w.ctx, j, a, true)
	if f == nil && made.Module.NeedsEnv {
		w.startWithEnvironments([]prepared{{j, made}})
		return
	}
	w.ready(j, made, f)
}

// admit creates the jobs of assignments. The job is nil if the worker already has the
// assignment, or accepts none.
func (w *Worker) admit(t *session, list []workerproto.Assignment) ([]*job, error) {
	jobs := make([]*job, len(list))
	w.mu.Lock()
	defer w.mu.Unlock()
	if !time.Now().Before(w.leaseEnds) { // the push may have waited for long in the network, or in a suspended process
		return nil, errLeaseExpired
	}
	for i := range list {
		a := &list[i]
		if t.jobs[a.Fence] != nil {
			continue
		}
		j := &job{session: t, id: a.ID, fence: a.Fence, spec: a.Spec}
		t.jobs[a.Fence] = j
		if w.draining {
			t.answer(j)
			signal(w.work)
			continue
		}
		jobs[i] = j
	}
	return jobs, nil
}

// ready passes a prepared job to the host, or reports its fault.
func (w *Worker) ready(j *job, made *host.Attempt, f *fault) {
	if f != nil {
		w.refuse(j, f)
		return
	}
	if w.hand(j) {
		w.submit(j, made)
	}
}

// hand marks a prepared job as passed to the host, unless it was killed.
func (w *Worker) hand(j *job) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if j.phase != preparing {
		return false
	}
	if j.dropped || w.draining {
		j.session.answer(j)
		signal(w.work)
		return false
	}
	j.phase = handed
	j.session.handed++
	if w.drowsy {
		w.drowsy = false
		signal(w.fresh)
	}
	return true
}

// submit passes a job to the host. If the job was killed just before, the host did not
// know it yet, so submit kills it.
func (w *Worker) submit(j *job, made *host.Attempt) {
	w.listen(j, made)
	w.answer(j, made)
	if made.Module.Kind == host.KindScript {
		made.OnCode = j.code.Store
	}
	made.OnBegin = func(at time.Time) { w.began(j, at) }
	made.OnCold = func(code host.CodeName, cold bool) { w.setCold(j, workerproto.Code(code), cold) }
	if j.trace != nil {
		j.trace.submitted = time.Now()
	}
	w.cfg.Host.Submit(made, func(r host.Result) { w.done(j, &r) })
	w.mu.Lock()
	j.submitted = true
	why, dropped, interrupted := j.kill, j.dropped, j.interrupted
	w.mu.Unlock()
	switch {
	case why != "":
		w.cfg.Host.Kill(j.id, why)
	case interrupted:
		w.cfg.Host.Interrupt(j.id)
	case dropped:
		w.cfg.Host.Drop(j.id)
	}
}

// began is called by the host when a job's attempt runs.
func (w *Worker) began(j *job, at time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	j.beganAt = at.UnixNano()
	w.able(j)
}

// able records that a job could begin here. The caller holds the lock.
func (w *Worker) able(j *job) {
	delete(w.trials.of, j.id)
	w.credit.able(j.beganAt)
}

// kill drops jobs that have not begun, and stops running ones if the kill asks for it.
func (w *Worker) kill(t *session, kills []workerproto.Kill) {
	var stop, interrupt, drop []queue.ID
	w.mu.Lock()
	for _, k := range kills {
		j := t.jobs[k.Fence]
		switch {
		case j == nil:
		case j.phase == preparing:
			j.dropped = true
			if j.cold != nil { // it must not wait for the end of the fetch
				t.answer(j)
				signal(w.work)
			}
		case j.phase == handed && k.Terminate:
			stop = j.stop(stop, queue.ErrRevoked)
		case j.phase == handed && k.Interrupt:
			j.dropped, j.interrupted = true, true
			if j.submitted {
				interrupt = append(interrupt, j.id)
			}
		case j.phase == handed:
			j.dropped = true
			if j.submitted {
				drop = append(drop, j.id)
			}
		}
	}
	w.mu.Unlock()
	for _, id := range stop {
		w.cfg.Host.Kill(id, queue.ErrRevoked)
	}
	for _, id := range interrupt {
		w.cfg.Host.Interrupt(id)
	}
	for _, id := range drop {
		w.cfg.Host.Drop(id)
	}
}

// done is called by the host with the result of a job. It does not block.
func (w *Worker) done(j *job, r *host.Result) {
	if j.endAttempt != nil {
		j.endAttempt()
	} else if j.secrets.Load() == nil {
		w.finish(j, r)
		return
	}
	release := r.Hold()
	w.slow.Go(func() {
		j.work.Wait()
		if j.secrets.Load() != nil {
			w.searchResult(j, r)
		}
		w.finish(j, r)
		if j.release == nil {
			release()
		}
	})
}

// finish ends the log of a job, and keeps its result.
func (w *Worker) finish(j *job, r *host.Result) {
	now := time.Now()
	w.endLog(j)
	if w.keepOutcome(j, r, now) {
		j.trace.end(&r.Outcome)
	} else if j.files != nil {
		w.slow.Go(j.files.Close)
	}
}

// keepOutcome queues the result of a job for a report. It returns false if there is none, because
// the job was handed back or given up.
func (w *Worker) keepOutcome(j *job, r *host.Result, now time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	t := j.session
	if j.phase != handed {
		return false // nobody waits for its result
	}
	t.handed--
	if w.draining {
		signal(w.quiet)
	}
	if !r.Began && (r.Outcome.Error == nil || j.kill != "") {
		if !w.draining && !j.dropped && j.kill == "" {
			w.credit.bounced(now, t.handed)
		}
		t.answer(j)
		signal(w.work)
		return false
	}
	if r.LocalFault {
		if !w.draining {
			w.unable(j, r.Outcome.Error)
		}
		t.answer(j)
		signal(w.work)
		return false
	}
	if r.Began {
		w.credit.learn(r.Outcome.Usage.WallNanos)
		j.beganAt = r.Outcome.Started
		w.able(j)
	}
	if e := r.Outcome.Error; j.aborted != nil && e != nil && e.Type == queue.ErrWorkerLost {
		r.Outcome.Error = j.aborted
	}
	j.lastWord(r)
	j.keepEnd(&r.Outcome)
	j.outcome = &r.Outcome
	isLarge := len(r.Outcome.Result) > queue.MaxInline || len(r.Outcome.Artifacts.StdoutData) > queue.MaxInlineStdout
	hasManyChildren := queue.ChildrenSize(r.Outcome.Children) > queue.MaxInline
	if isLarge || hasManyChildren || j.longLog() || j.files != nil || r.Outcome.Record != nil {
		j.phase, j.release, j.storedAt = storing, r.Hold(), now
		w.slow.Go(func() { w.store(j) })
		return true
	}
	t.answer(j)
	signal(w.work)
	return true
}
