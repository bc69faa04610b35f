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
		e.Cancelled, e.SawCancellation = true, true
		return e
	}
	for _, c := range []struct {
		name string
		end  AttemptEnd
		want Action
	}{
		{"success", AttemptEnd{}, ActionSucceed},
		{"success with children", AttemptEnd{StartsChildren: true}, ActionSucceed},
		{"result of a branch", AttemptEnd{NeedsDecision: true}, ActionDecide},
		{"deferral of a branch", AttemptEnd{Defers: true, NeedsDecision: true}, ActionDefer},
		{"failure", AttemptEnd{Error: failed}, ActionFail},
		{"failure with a retry left", AttemptEnd{Error: failed, Retry: once}, ActionRetry},
		{"failure of the last retry", AttemptEnd{Error: failed, Retry: once, Retries: 1}, ActionFail},
		{"skip despite a policy", AttemptEnd{Error: &Error{Type: ErrSkipped}, Retry: once}, ActionSkip},
		{"postponed without a policy", AttemptEnd{Error: postponed}, ActionPostpone},
		{"rejected children", AttemptEnd{StartsChildren: true, Rejection: failed}, ActionFail},
		{"rejected deferral with a retry left", AttemptEnd{Defers: true, Rejection: failed, Retry: once}, ActionRetry},

		{"failure after a wait", AttemptEnd{Error: failed, Retry: once, Durable: true}, ActionFail},
		{"retryable class after a wait", AttemptEnd{Error: &Error{Retry: new(true)}, Retry: once, Durable: true}, ActionFail},
		{"explicit retry after a wait", AttemptEnd{Error: &Error{Retry: new(true), Restart: true}, Durable: true}, ActionRetry},
		{"conflict after a wait", AttemptEnd{Rejection: &Error{Type: ErrStateConflict}, Retry: once, Durable: true}, ActionRollBack},
		{"raised conflict after a wait", AttemptEnd{Error: &Error{Type: ErrStateConflict}, Retry: once, Durable: true}, ActionFail},
		{"lost sandbox", AttemptEnd{Error: &Error{Type: ErrCrashed}, Retry: once}, ActionRedeliver},
		{"lost worker", AttemptEnd{Error: &Error{Type: ErrWorkerLost}}, ActionRedeliver},
		{"lost database", AttemptEnd{Error: &Error{Type: ErrOutage}}, ActionPostpone},
		{"lost database with early ack", AttemptEnd{Error: &Error{Type: ErrOutage}, AtMostOnce: true}, ActionRedeliver},
		{"database lost for too long", AttemptEnd{Error: &Error{Type: ErrOutage}, Outages: OutageBackoff().Max}, ActionFail},

		{"killed by a stop", AttemptEnd{Error: killed, Terminated: true}, ActionRequeue},
		{"succeeded before the kill", AttemptEnd{Terminated: true, Stopped: true}, ActionSucceed},
		{"failed before the kill", AttemptEnd{Error: failed, Terminated: true}, ActionFail},
		{"children in a stopped namespace", AttemptEnd{StartsChildren: true, Stopped: true}, ActionRequeue},

		{"cancelled too late", AttemptEnd{Cancelled: true, StartsChildren: true}, ActionSucceed},
		{"cancelled, and fails for its own reason", AttemptEnd{Cancelled: true, Error: failed}, ActionFail},
		{"cancelled with a retry left", AttemptEnd{Cancelled: true, Error: failed, Retry: once}, ActionRevoke},
		{"cancelled before a wait", AttemptEnd{Cancelled: true, Defers: true, Waits: true}, ActionDefer},
		{"cancelled before a new call", AttemptEnd{Cancelled: true, Defers: true}, ActionRevoke},
		{"killed after the grace period", AttemptEnd{Cancelled: true, Error: killed}, ActionRevoke},
		{"terminated", AttemptEnd{Revoked: true, Terminated: true, Error: killed}, ActionRevoke},
		{"terminated at a wait", AttemptEnd{Revoked: true, Terminated: true, Defers: true, Waits: true}, ActionRevoke},

		{"cleanup waits", cleanup(AttemptEnd{Defers: true, Waits: true}), ActionDefer},
		{"cleanup defers", cleanup(AttemptEnd{Defers: true}), ActionRevoke},
		{"cleanup returns", cleanup(AttemptEnd{StartsChildren: true}), ActionRevoke},
		{"cleanup raises the cancellation", cleanup(AttemptEnd{Error: cancelled, Retry: once}), ActionRevoke},
		{"cleanup fails", cleanup(AttemptEnd{Error: failed}), ActionFail},
		{"cleanup fails with a retry left", cleanup(AttemptEnd{Error: failed, Retry: once}), ActionFail},
		{"cleanup cannot start its child", cleanup(AttemptEnd{Rejection: failed}), ActionFail},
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
