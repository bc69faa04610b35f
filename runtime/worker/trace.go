package worker

import (
	"context"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// trace describes an attempt that belongs to a recorded trace.
type trace struct {
	tracer     *tracing.Tracer
	task       tracing.Context // what has caused the attempt
	attempt    tracing.Context // the attempt itself
	assignment tracing.Assignment
	received   time.Time
	submitted  time.Time // to the host; zero before
}

// traceOf returns the trace of an assignment, or nil. The guest gets the place of its attempt in its
// headers, so that its own spans belong to the attempt.
func (w *Worker) traceOf(a *workerproto.Assignment) *trace {
	if !tracing.Mentioned(a.Payload) {
		return nil
	}
	p, err := queue.DecodePayload(a.Payload)
	if err != nil {
		return nil // prepare reports it
	}
	task := tracing.FromHeaders(p.Headers)
	if !task.Sampled() {
		return nil
	}
	t := &trace{tracer: w.cfg.Tracer, task: task, attempt: task.Attempt(a.ID, a.Fence), received: time.Now(),
		assignment: tracing.Assignment{ID: a.ID, Fence: a.Fence, Spec: a.Spec, Attempt: a.Attempt, Delivery: a.Delivery, Worker: w.cfg.Name}}
	p.Headers = t.attempt.AddTo(p.Headers)
	a.Payload = p.Append(nil)
	return t
}

// in returns a context whose spans belong to the attempt.
func (t *trace) in(ctx context.Context) context.Context {
	if t == nil {
		return ctx
	}
	return t.tracer.In(ctx, t.attempt)
}

// longLoad is the time from which it is shown how long a worker has loaded the module and the input.
// Usually it has both.
const longLoad = time.Millisecond

// end records the attempt. It began when the worker received the task, so that the time until the
// guest runs is a part of it.
func (t *trace) end(o *queue.Outcome) {
	if t == nil {
		return
	}
	end, failed := time.Unix(0, o.Finished), ""
	if o.Finished == 0 {
		end = time.Now()
	}
	if o.Error != nil {
		failed = o.Error.Type
	}
	t.tracer.RecordAttempt(t.task, &t.assignment, t.received, end, failed)
	if t.submitted.IsZero() || o.Started == 0 {
		return
	}
	if t.submitted.Sub(t.received) > longLoad {
		t.tracer.Record(&tracing.Operation{Parent: t.attempt, Name: "load module and input", Start: t.received, End: t.submitted})
	}
	t.tracer.Record(&tracing.Operation{Parent: t.attempt, Name: "start sandbox", Start: t.submitted, End: time.Unix(0, o.Started)})
}
