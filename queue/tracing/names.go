package tracing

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
