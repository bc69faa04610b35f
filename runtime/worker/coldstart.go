package worker

import (
	"context"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/host"
)

// A job is cold while it waits until its module has been fetched, compiled or imported. The worker keeps such a job, and lists
// it in its heartbeats. Only the leader knows whether another worker is warm and has room. If so, it asks for the job with a kill.

// setCold records whether a job waits for some code.
func (w *Worker) setCold(j *job, code workerproto.Code, cold bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	j.cold = nil
	if cold {
		j.cold = new(code)
		signal(w.fresh)
	}
}

// coldAssignments lists the cold jobs for a heartbeat, oldest first.
func (t *session) coldAssignments() []workerproto.ColdAssignment {
	var list []workerproto.ColdAssignment
	for _, j := range t.jobs {
		if j.cold != nil && (j.phase == preparing || j.phase == handed) && !j.begun() {
			list = append(list, j.coldAssignment())
		}
	}
	slices.SortFunc(list, func(a, b workerproto.ColdAssignment) int { return a.Assignment.Fence.Compare(b.Assignment.Fence) })
	return list
}

func (j *job) coldAssignment() workerproto.ColdAssignment {
	return workerproto.ColdAssignment{Assignment: queue.AssignmentRef{ID: j.id, Fence: j.fence}, Code: *j.cold}
}

// fetchModule fetches the module of a job, which is cold if that takes long.
func (w *Worker) fetchModule(ctx context.Context, j *job, digest, sdk string) (host.Module, *fault) {
	code := workerproto.Code{Namespace: j.spec.Namespace, Module: j.spec.Module, Digest: digest}
	marked := make(chan struct{})
	timer := time.AfterFunc(host.ColdAfter, func() {
		w.setCold(j, code, true)
		close(marked)
	})
	m, err := w.cfg.Modules.Fetch(ctx, digest)
	if !timer.Stop() {
		<-marked
	}
	w.mu.Lock()
	moved := j.dropped && j.phase == answering // a job that is still here must not wait for the compiler
	if !moved {
		j.cold = nil
	}
	w.mu.Unlock()
	switch {
	case err != nil:
		return m, passing("fetch module %s: %v", j.spec.Module, err)
	case moved: // the host will never see this job, but should be warm for the next one
		w.warmer.prepare(ctx, workerproto.ModuleInUse{Code: code, SDK: sdk})
		return m, &fault{back: true}
	}
	return m, nil
}
