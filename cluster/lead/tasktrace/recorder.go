// Package tasktrace finds the places of tasks in traces for the leader. It records how long they have
// waited, and the attempts of workers that were lost.
package tasktrace

import (
	"time"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/workflow"
)

// Recorder records the spans of the leader. A nil Recorder records none.
type Recorder struct {
	Tracer *tracing.Tracer
	Tasks  Tasks
	Calls  Calls
	Now    func() int64 // the cluster's time, in Unix nanoseconds
}

// Tasks reads unfinished tasks.
type Tasks interface {
	Task(id queue.ID) (queue.View, bool)
}

// Calls reads the data that the state machine does not look into.
type Calls interface {
	// Headers returns the headers of a task as a JSON object, or nil.
	Headers(task queue.ID) ([]byte, error)
	Run(namespace string, id queue.ID) (workflow.View, bool, error)
}

// Of returns the place of a task in a trace.
func (r *Recorder) Of(v *queue.View) tracing.Context {
	if r == nil {
		return tracing.Context{}
	}
	headers, err := r.Calls.Headers(v.ID)
	if err != nil {
		return tracing.Context{}
	}
	if at := tracing.FromHeaders(headers); !at.IsZero() {
		return at
	}
	return r.ofRun(v)
}

// ofRun returns the place of a task's run in a trace.
func (r *Recorder) ofRun(v *queue.View) tracing.Context {
	if v.Run.IsZero() {
		return tracing.Context{}
	}
	run, ok, err := r.Calls.Run(v.Spec.Namespace, v.Run)
	if err != nil || !ok {
		return tracing.Context{}
	}
	return submit.TraceOfRun(run.Meta)
}

// Assign records how long a task has waited for its worker. If the task's run carries the trace,
// Assign adds it to the headers in the payload, and returns the new payload.
func (r *Recorder) Assign(a *state.Assigned, payload []byte) []byte {
	if r == nil {
		return payload
	}
	v, ok := r.Tasks.Task(a.ID)
	if !ok || v.Run.IsZero() && !tracing.Mentioned(payload) {
		return payload
	}
	p, err := queue.DecodePayload(payload)
	if err != nil {
		return payload // the worker reports it
	}
	at := tracing.FromHeaders(p.Headers)
	if at.IsZero() {
		at = r.ofRun(&v)
		if at.IsZero() {
			return payload
		}
		p.Headers = at.AddTo(p.Headers)
		payload = p.Append(nil)
	}
	start, end := time.Unix(0, max(v.CreatedAt, v.ReadyAt)), time.Unix(0, r.Now())
	if end.Before(start) {
		end = start
	}
	r.Tracer.RecordWait(at, &tracing.Assignment{ID: a.ID, Fence: a.Fence, Spec: a.Spec, Attempt: a.Attempt, Delivery: a.Delivery}, start, end)
	return payload
}

// Lost returns a function that records the attempts of a lost worker, which cannot do so itself.
// Call Lost before the end of the worker's session, which can end the tasks, and record after it.
func (r *Recorder) Lost(worker string, begun []workerproto.Begun) (record func()) {
	if r == nil {
		return func() {}
	}
	var lost []func(end time.Time)
	for _, b := range begun {
		v, ok := r.Tasks.Task(b.ID)
		if !ok || v.Fence != b.Fence || b.At == 0 {
			continue
		}
		if at := r.Of(&v); at.Sampled() {
			a := &tracing.Assignment{ID: v.ID, Fence: b.Fence, Spec: &v.Spec, Attempt: v.Attempt, Delivery: v.Delivery + 1, Worker: worker}
			lost = append(lost, func(end time.Time) { r.Tracer.RecordAttempt(at, a, time.Unix(0, b.At), end, queue.ErrWorkerLost) })
		}
	}
	return func() {
		for _, record := range lost {
			record(time.Now())
		}
	}
}
