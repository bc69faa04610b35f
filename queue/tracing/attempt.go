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

// Names of attributes. Where OpenTelemetry's semantic conventions have a name, it is used.
const (
	ErrorType      = "error.type"
	HTTPMethod     = "http.request.method"
	HTTPRoute      = "http.route"
	HTTPStatus     = "http.response.status_code"
	ServerAddress  = "server.address"
	DatabaseSystem = "db.system.name"

	MessagingSystem      = "messaging.system"
	MessagingOperation   = "messaging.operation.type"
	MessagingDestination = "messaging.destination.name" // the queue
	MessageID            = "messaging.message.id"       // the id of the task

	Namespace  = "windrow.namespace"
	Task       = "windrow.task" // MODULE.TASK
	Version    = "windrow.module.version"
	Attempt    = "windrow.attempt"
	Delivery   = "windrow.delivery"
	Worker     = "windrow.worker"
	Pool       = "windrow.pool"
	Connection = "windrow.connection"
	// ConnectionKept reports whether a task got a connection without a new login.
	ConnectionKept = "windrow.connection.kept"
	Command        = "windrow.command"
	LogIndex       = "windrow.log.index"
	Schedule       = "windrow.schedule"
	Workflow       = "windrow.workflow"
)

// System is the value of MessagingSystem.
const System = "windrow"
