package session

import (
	"slices"

	"github.com/windrow-dev/windrow/sdk/abi"
)

// Outage reports that an exactly_once database was lost or is unreachable. The guest must not learn of it: the attempt
// ends, and a later one continues from the last wait or commit.
type Outage string

func (o Outage) Error() string { return string(o) }

// Outage returns the outage that has ended the session, or "".
func (s *Session) Outage() Outage {
	if s.Postgres != nil {
		return s.Postgres.outage
	}
	return s.outage
}

// outageCodes lists the fatal errors of PostgreSQL that a task has not caused, and that can pass.
var outageCodes = []string{
	"08000", "08001", "08003", "08004", "08006", // connection exceptions, except protocol violations
	"53300",                   // too_many_connections
	"57P01", "57P02", "57P03", // admin_shutdown, crash_shutdown, cannot_connect_now
}

// receivedError follows an error of the server, or of the host's login.
func (pg *postgres) receivedError(e serverError) {
	if e.field(fieldRoutine) == abi.ExactlyOnceParameter {
		pg.ExactlyOnce = true
	}
	switch severity := e.field(fieldSeverity); {
	case severity == "PANIC", severity == "FATAL" && slices.Contains(outageCodes, e.field(fieldCode)):
		pg.disconnected(e)
	case severity == "FATAL": // such as a wrong password or an idle transaction, which would happen again
		pg.ended = true
	}
}

// disconnected notes the end of the stream. It is an outage unless one side has ended the session on purpose.
func (pg *postgres) disconnected(cause error) {
	if pg.ExactlyOnce && !pg.ended {
		pg.outage = Outage("the session has ended: " + cause.Error())
	}
	pg.ended = true
}
