package queue

import (
	"testing"
	"time"
)

func TestVerdict_followsFromTheFacts(t *testing.T) {
	var (
		failed    = &Error{Type: "ValueError"}
		killed    = &Error{Type: ErrRevoked}
		cancelled = &Error{Type: ErrCancelled}
		postponed = &Error{Type: ErrUnavailable, After: 1}
		once      = Retry{Given: true, Max: 1}
	)
	// cleanup describes a durable function that was revoked while it waited.
	cleanup := func(e AttemptEnd) AttemptEnd {
		e.Resumed, e.CleaningUp, e.SawCancellation = true, true, true
		return e
	}
	for _, c := range []struct {
		name string
		end  AttemptEnd
		want Verdict
	}{
		{"success", AttemptEnd{}, Verdict{Action: ActionSucceed}},
		{"success with children", AttemptEnd{StartsChildren: true}, Verdict{Action: ActionSucceed}},
		{"result of a branch", AttemptEnd{NeedsDecision: true}, Verdict{Action: ActionDecide}},
		{"deferral of a branch", AttemptEnd{Defers: true, NeedsDecision: true}, Verdict{Action: ActionDefer}},
		{"failure", AttemptEnd{Error: failed}, Verdict{Action: ActionFail}},
		{"failure with a retry left", AttemptEnd{Error: failed, Retry: once}, Verdict{Action: ActionRetry}},
		{"failure of the last retry", AttemptEnd{Error: failed, Retry: once, Retries: 1}, Verdict{Action: ActionFail}},
		{"skip despite a policy", AttemptEnd{Error: &Error{Type: ErrSkipped}, Retry: once}, Verdict{Action: ActionSkip}},
		{"postponed without a policy", AttemptEnd{Error: postponed}, Verdict{Action: ActionPostpone}},
		{"rejected children", AttemptEnd{StartsChildren: true, Rejection: failed}, Verdict{Action: ActionFail}},
		{"rejected deferral with a retry left", AttemptEnd{Defers: true, Rejection: failed, Retry: once}, Verdict{Action: ActionRetry}},

		{"failure after a wait", AttemptEnd{Error: failed, Retry: once, Durable: true}, Verdict{Action: ActionFail}},
		{"retryable class after a wait", AttemptEnd{Error: &Error{Retry: new(true)}, Retry: once, Durable: true}, Verdict{Action: ActionFail}},
		{"explicit retry after a wait", AttemptEnd{Error: &Error{Retry: new(true), Restart: true}, Durable: true}, Verdict{Action: ActionRetry}},
		{"conflict after a wait", AttemptEnd{Rejection: &Error{Type: ErrStateConflict}, Retry: once, Durable: true}, Verdict{Action: ActionRollBack}},
		{"raised conflict after a wait", AttemptEnd{Error: &Error{Type: ErrStateConflict}, Retry: once, Durable: true}, Verdict{Action: ActionFail}},
		{"lost sandbox", AttemptEnd{Error: &Error{Type: ErrCrashed}, Retry: once}, Verdict{Action: ActionRedeliver}},
		{"lost relay", AttemptEnd{Error: &Error{Type: ErrWorkerLost}}, Verdict{Action: ActionRedeliver}},
		{"lost database", AttemptEnd{Error: &Error{Type: ErrOutage}}, Verdict{Action: ActionPostpone}},
		{"lost database with early ack", AttemptEnd{Error: &Error{Type: ErrOutage}, AckEarly: true}, Verdict{Action: ActionRedeliver}},
		{"database lost for too long", AttemptEnd{Error: &Error{Type: ErrOutage}, Outages: OutageBackoff().Max}, Verdict{Action: ActionFail}},

		{"killed by a stop", AttemptEnd{Error: killed, Terminated: true}, Verdict{Action: ActionRequeue}},
		{"succeeded before the kill", AttemptEnd{Terminated: true, Stopped: true}, Verdict{Action: ActionSucceed}},
		{"failed before the kill", AttemptEnd{Error: failed, Terminated: true}, Verdict{Action: ActionFail}},
		{"children in a stopped namespace", AttemptEnd{StartsChildren: true, Stopped: true}, Verdict{Action: ActionRequeue}},

		{"revoked too late", AttemptEnd{Revoked: true}, Verdict{ActionSucceed, RevokeForbidsMore, false}},
		{"revoked with children", AttemptEnd{Revoked: true, StartsChildren: true}, Verdict{ActionRevoke, RevokeForbidsMore, true}},
		{"revoked with a retry left", AttemptEnd{Revoked: true, Error: failed, Retry: once}, Verdict{ActionRevoke, RevokeForbidsMore, false}},
		{"revoked and postponed", AttemptEnd{Revoked: true, Error: postponed}, Verdict{ActionRevoke, RevokeForbidsMore, false}},
		{"terminated", AttemptEnd{Revoked: true, Terminated: true, Error: killed}, Verdict{ActionRevoke, RevokeForbidsMore, false}},

		{"revoked before the first wait", AttemptEnd{Revoked: true, Defers: true, Waits: true}, Verdict{ActionDefer, RevokeStartsCleanup, false}},
		{"terminated at a wait", AttemptEnd{Revoked: true, Terminated: true, Defers: true, Waits: true}, Verdict{ActionRevoke, RevokeForbidsMore, true}},
		{"revoked after the last wait", AttemptEnd{Resumed: true, CleaningUp: true}, Verdict{ActionSucceed, RevokeForbidsMore, false}},
		{"cleanup waits", cleanup(AttemptEnd{Defers: true, Waits: true}), Verdict{Action: ActionDefer}},
		{"cleanup defers", cleanup(AttemptEnd{Defers: true}), Verdict{ActionRevoke, RevokeForbidsMore, true}},
		{"cleanup returns", cleanup(AttemptEnd{StartsChildren: true}), Verdict{ActionRevoke, RevokeCaught, false}},
		{"cleanup is terminated", cleanup(AttemptEnd{StartsChildren: true, Revoked: true, Terminated: true}), Verdict{ActionRevoke, RevokeCaught, true}},
		{"cleanup raises the cancellation", cleanup(AttemptEnd{Error: cancelled, Retry: once}), Verdict{ActionRevoke, RevokePropagated, false}},
		{"cleanup fails", cleanup(AttemptEnd{Error: failed}), Verdict{Action: ActionRevoke}},
		{"cleanup fails with a retry left", cleanup(AttemptEnd{Error: failed, Retry: once}), Verdict{Action: ActionRevoke}},
		{"cleanup asks for a restart", cleanup(AttemptEnd{Error: &Error{Type: "Retry", Restart: true}, Retry: once}), Verdict{Action: ActionRevoke}},
	} {
		if got := c.end.Verdict(); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}

func TestOutageBackoff_lastsAtLeastAnHour(t *testing.T) {
	var total time.Duration
	for n := range OutageBackoff().Max {
		total += time.Duration(OutageBackoff().Delay(n+1, 0))
	}
	if total < time.Hour {
		t.Errorf("the shortest delays add up to %v", total)
	}
}
