package queue

import "cmp"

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
	// AtMostOnce is the result of Spec.AtMostOnce.
	AtMostOnce bool
	// NeedsDecision reports that the leader must evaluate a result before the task can end.
	NeedsDecision bool

	// Cancelled reports that the task was cancelled before or during the attempt, for whatever reason.
	Cancelled bool
	// SawCancellation reports that the cancellation was raised in the function, which has been cleaning up since.
	SawCancellation bool
	// Revoked reports that a user has revoked the task with terminate, which allows no clean-up.
	Revoked bool
	// Terminated reports that the worker was told to kill the attempt. Without Revoked, the
	// reason was that an operator stopped the task's namespace or module.
	Terminated bool
	// Stopped reports that the namespace or module is stopped now.
	Stopped bool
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

	ActionRedeliver Action = "redeliver" // at once; see Repeat.CostsDelivery
	ActionPostpone  Action = "postpone"  // after a delay, at no cost
	ActionRollBack  Action = "roll_back" // after a conflict in the key-value state, at the cost of a retry
)

// Verdict decides what happens to the task. The order of the cases is their precedence.
func (e *AttemptEnd) Verdict() Action {
	err := cmp.Or(e.Error, e.Rejection)
	switch {
	case e.interrupted():
		return ActionRequeue
	case e.lost():
		return ActionRedeliver
	case e.Cancelled, e.SawCancellation, e.Revoked:
		return e.afterCancellation(err)
	case err != nil:
		return e.afterFailure(err)
	case e.Defers:
		return ActionDefer
	case e.NeedsDecision:
		return ActionDecide
	}
	return ActionSucceed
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
	return e.Error != nil && (e.Error.IsLoss() || e.Error.Type == ErrOutage && e.AtMostOnce)
}

// afterCancellation lets the current call of a cancelled task run to its end, but allows no new call.
// If the function ends before the cancellation reaches it, its result or error stands.
func (e *AttemptEnd) afterCancellation(err *Error) Action {
	if err == nil {
		switch {
		case e.Waits && !e.Revoked:
			return ActionDefer
		case e.SawCancellation, e.Defers, e.NeedsDecision:
			return ActionRevoke
		}
		return ActionSucceed
	}
	usual := e.afterFailure(err)
	switch {
	case e.Revoked, err.Type == ErrCancelled:
		return ActionRevoke
	case usual != ActionRetry:
		return usual
	case e.SawCancellation: // the clean-up has failed
		return ActionFail
	}
	return ActionRevoke
}

func (e *AttemptEnd) afterFailure(err *Error) Action {
	conflicts := err == e.Rejection && err.Type == ErrStateConflict // no exception has left the function
	switch {
	case err.Type == ErrRevoked:
		return ActionRevoke
	case err.Postpones(), err.Type == ErrOutage && e.Outages < OutageBackoff().Max:
		return ActionPostpone
	case conflicts && e.Retry.Allows(err, e.Retries):
		return ActionRollBack
	case err.Type == ErrSkipped:
		return ActionSkip
	case e.Retry.Repeats(err, e.Retries, e.Durable):
		return ActionRetry
	}
	return ActionFail
}
