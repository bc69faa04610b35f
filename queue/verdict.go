package queue

// AttemptEnd holds all facts that decide what happens to a task after an attempt.
type AttemptEnd struct {
	// Error is the error of the attempt, or nil if it succeeded.
	Error *Error
	// StartsChildren and Defers report what a successful attempt has requested. Waits is set
	// together with Defers if a durable function has reached a wait.
	StartsChildren, Defers, Waits bool
	// Rejection is the reason why the cluster could not grant these requests, such as a quota.
	Rejection *Error

	Retry   Retry
	Retries uint32 // before this attempt
	// Durable reports that the call has waited or made an exactly_once commit.
	Durable bool
	// Outages counts the attempts since the last wait or commit that have ended with ErrOutage.
	Outages uint32
	// AckEarly reports that the task may run at most once.
	AckEarly bool
	// NeedsDecision reports that the leader must evaluate a result before the task can end.
	NeedsDecision bool

	// Revoked reports that the task was revoked during the attempt.
	Revoked bool
	// Terminated reports that the worker was told to kill the attempt. Without Revoked, the
	// reason was that an operator stopped the task's namespace or module.
	Terminated bool
	// Stopped reports that the namespace or module is stopped now.
	Stopped bool

	// Resumed reports that the attempt continued a durable function after a wait.
	Resumed bool
	// CleaningUp reports that the function was revoked, and runs only to clean up.
	CleaningUp bool
	// SawCancellation reports that one of the function's waits has raised the cancellation.
	SawCancellation bool
}

// Action is the next step of a task after an attempt.
type Action string

// The actions after an attempt.
const (
	ActionSucceed Action = "succeed"
	ActionFail    Action = "fail"
	ActionSkip    Action = "skip"
	ActionRevoke  Action = "revoke"
	ActionRetry   Action = "retry" // a new call starts at the first line
	ActionDefer   Action = "defer"
	ActionDecide  Action = "decide"  // the leader evaluates the result
	ActionRequeue Action = "requeue" // the attempt does not count

	// These discard the attempt. A durable function continues from its last wait or commit.

	ActionRedeliver Action = "redeliver" // at once, at the cost of a delivery
	ActionPostpone  Action = "postpone"  // after a delay, at no cost
	ActionRollBack  Action = "roll_back" // after a conflict in the key-value state, at the cost of a retry
)

// Revocation says how a revoke affects an attempt that has ended.
type Revocation string

// The effects of a revoke.
const (
	// RevokeNoEffect means that there was no revoke, or that the function is still cleaning up.
	RevokeNoEffect Revocation = ""
	// RevokeForbidsMore lets a finished result stand, but allows no child, deferral or retry.
	RevokeForbidsMore Revocation = "forbids_more"
	// RevokeStartsCleanup raises the cancellation at the wait that the function has just reached.
	RevokeStartsCleanup Revocation = "starts_cleanup"
	// RevokeCaught means that the function caught the cancellation and returned. Its result is
	// discarded. Its requests take effect, unless a second revoke has terminated it.
	RevokeCaught Revocation = "caught"
	// RevokePropagated means that the cancellation left the function, which is not a failure.
	RevokePropagated Revocation = "propagated"
)

// Verdict is the decision about a task after an attempt.
type Verdict struct {
	Action     Action
	Revocation Revocation
	// DropRequests reports that a revoke keeps the requests of a successful attempt from taking effect.
	DropRequests bool
}

// Verdict decides what happens to the task. The order of the cases is their precedence.
func (e *AttemptEnd) Verdict() Verdict {
	if e.interrupted() {
		return Verdict{Action: ActionRequeue}
	}
	if e.lost() {
		return Verdict{Action: ActionRedeliver}
	}
	v := Verdict{Revocation: e.revocation()}
	unfinished := e.StartsChildren || e.Defers || e.NeedsDecision
	forbidsMore := v.Revocation == RevokeForbidsMore || v.Revocation == RevokeCaught && e.Revoked
	switch {
	case e.Error != nil:
		v.Action = e.afterFailure(e.Error, v.Revocation)
	case forbidsMore && (unfinished || e.Rejection != nil):
		v.Action = ActionRevoke
		v.DropRequests = true
	case e.Rejection != nil:
		v.Action = e.afterFailure(e.Rejection, v.Revocation)
	case v.Revocation == RevokeCaught:
		v.Action = ActionRevoke
	case e.Defers:
		v.Action = ActionDefer
	case e.NeedsDecision:
		v.Action = ActionDecide
	default:
		v.Action = ActionSucceed
	}
	return v
}

// interrupted reports whether a stop of the namespace or module killed the attempt, or forbids
// the work that it has requested. An attempt that finished its task before the kill still counts.
func (e *AttemptEnd) interrupted() bool {
	if e.Revoked {
		return false
	}
	if e.Error != nil {
		return e.Terminated && e.Error.Type == ErrRevoked
	}
	return (e.Terminated || e.Stopped) && (e.StartsChildren || e.Defers)
}

// lost reports whether the attempt counts as if its worker had been lost.
func (e *AttemptEnd) lost() bool {
	return e.Error != nil && (e.Error.IsLoss() || e.Error.Type == ErrOutage && e.AckEarly)
}

func (e *AttemptEnd) revocation() Revocation {
	if e.Waits && e.Revoked && !e.Terminated {
		return RevokeStartsCleanup
	}
	if e.CleaningUp && e.Resumed && !e.Waits {
		switch {
		case e.Error == nil && e.SawCancellation && !e.Defers:
			return RevokeCaught
		case e.Error == nil: // no wait is left at which the cancellation could be raised
			return RevokeForbidsMore
		case e.Error.Type == ErrCancelled:
			return RevokePropagated
		}
	}
	if e.Revoked {
		return RevokeForbidsMore
	}
	return RevokeNoEffect
}

func (e *AttemptEnd) afterFailure(err *Error, r Revocation) Action {
	cleaningUp := e.CleaningUp || r == RevokeStartsCleanup
	conflicts := err == e.Rejection && err.Type == ErrStateConflict // no exception has left the function
	switch {
	case r == RevokeForbidsMore, r == RevokePropagated, err.Type == ErrRevoked:
		return ActionRevoke
	case err.Postpones(), err.Type == ErrOutage && e.Outages < OutageBackoff().Max:
		return ActionPostpone
	case conflicts && e.Retry.Allows(err, e.Retries):
		return ActionRollBack
	case cleaningUp: // a retry would repeat the work that was revoked
		return ActionRevoke
	case err.Type == ErrSkipped:
		return ActionSkip
	case e.Retry.Repeats(err, e.Retries, e.Durable):
		return ActionRetry
	}
	return ActionFail
}
