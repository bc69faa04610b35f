package state

import (
	"github.com/windrow-dev/windrow/cluster/command"
)

// once executes a command that creates no tasks, unless its key is known. The
// key is only stored if the command succeeds.
func (m *Machine) once(c command.Command, namespace string, i *command.Idempotency, do func() command.Result) command.Result {
	r, done := m.idem.Check(namespace, i)
	if runsWithoutKey(c, &r) {
		return do()
	}
	if done {
		return r
	}
	if r = do(); r.Code == command.OK {
		m.idem.Remember(namespace, i, nil)
	}
	return r
}

// runsWithoutKey reports whether a command is executed although its key has no room. Otherwise
// users could not pause, revoke or purge the work that has used up their keys.
func runsWithoutKey(c command.Command, answer *command.Result) bool {
	return answer.Code == command.CodeIdempotencyFull && !command.IsNewWork(c)
}
