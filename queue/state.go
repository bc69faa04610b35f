package queue

// State is the state of a task. Only the state machine changes it.
type State uint8

// States of a task. A crash of a node changes none of them. Received and
// started tasks are assigned again once their worker's session has ended.
const (
	// Pending tasks wait for their start time, their turn, a limit or a slot.
	// An assignment makes them Received; revocation or expiry makes them
	// Revoked.
	Pending State = iota + 1
	// Received tasks are assigned to a worker's session. The worker's result
	// ends this state. If the worker returns the task or is lost, the task is
	// Pending again.
	Received
	// Started tasks run in a sandbox. Only the leader knows this state and may
	// forget it; the state machine stores these tasks as Received.
	Started
	// Retrying ("retry") tasks wait for the next attempt after a failed one.
	Retrying
	// Success, Failure and Revoked are final.
	Success
	Failure
	Revoked
	// Skipped, UpstreamFailed, Deferred and Removed occur in workflows.
	Skipped
	UpstreamFailed
	Deferred
	Removed
	// LateEvent is an event, not a state: a node has missed its deadline and
	// continues.
	LateEvent
	// ApprovalEvent is an event, too: a node has started to wait for a person.
	ApprovalEvent
)

var stateNames = [...]string{"", "pending", "received", "started", "retry", "success", "failure", "revoked",
	"skipped", "upstream_failed", "deferred", "removed", "late", "approval_requested"}

// String returns the name that users see.
func (s State) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return ""
}

// ParseState parses the result of String.
func ParseState(name string) (State, bool) {
	for i, n := range stateNames {
		if i > 0 && n == name && State(i) < LateEvent {
			return State(i), true
		}
	}
	return 0, false
}

// Final reports whether the task has ended. Its result never changes then.
func (s State) Final() bool {
	switch s {
	case Success, Failure, Revoked, Skipped, UpstreamFailed, Removed:
		return true
	default:
		return false
	}
}
