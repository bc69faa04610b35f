package tracing

import (
	"time"

	"github.com/windrow-dev/windrow/queue"
)

// Assignment describes a task that a worker has received.
type Assignment struct {
	ID                queue.ID
	Fence             queue.Fence
	Spec              *queue.Spec
	Attempt, Delivery uint32
	Worker            string
}

// RecordAttempt records an attempt that has ended. errorType is empty if it succeeded.
func (t *Tracer) RecordAttempt(parent Context, a *Assignment, start, end time.Time, errorType string) {
	t.Record(&Operation{
		Parent: parent, Place: parent.Attempt(a.ID, a.Fence), Kind: Consumer, Name: "run " + a.Spec.Name(),
		Start: start, End: end, Error: errorType,
		Attrs: append(a.attrs("process"), String(Worker, a.Worker)),
	})
}

// RecordWait records the time that a task has waited in its queue.
func (t *Tracer) RecordWait(parent Context, a *Assignment, start, end time.Time) {
	attrs := a.attrs("receive")
	if a.Spec.Pool != "" {
		attrs = append(attrs, String(Pool, a.Spec.Pool))
	}
	t.Record(&Operation{Parent: parent, Name: "wait in queue", Start: start, End: end, Attrs: attrs})
}

// attrs returns the attributes of all spans of a task.
func (a *Assignment) attrs(operation string) []Attr {
	s := a.Spec
	return []Attr{
		String(MessagingSystem, System), String(MessagingOperation, operation), String(MessagingDestination, s.Queue), String(MessageID, a.ID.String()),
		String(Namespace, s.Namespace), String(Task, s.Name()), Int(Version, s.Version), Int(Attempt, a.Attempt), Int(Delivery, a.Delivery),
	}
}
