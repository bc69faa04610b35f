package server

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// TestLeaderError_tellsWhatHappened loses the leader during a call. No such error is internal.
func TestLeaderError_tellsWhatHappened(t *testing.T) {
	for want, err := range map[string]error{
		wire.CodeNoLeader:       fmt.Errorf("n1: %w", peer.ErrUnreachable),
		wire.CodeUnknownOutcome: fmt.Errorf("%w: EOF", peer.ErrLost),
		wire.CodeConflict:       &peer.Error{Code: wire.CodeConflict, Message: "no"},
	} {
		if got := api.Problem(leaderError(err)).Code; got != want {
			t.Errorf("%v: %s instead of %s", err, got, want)
		}
	}
	if got := api.Problem(leaderError(context.DeadlineExceeded)).Code; got != wire.CodeUnknownOutcome {
		t.Errorf("after the time limit: %s", got)
	}
	if got := api.Problem(leaderError(&peer.Error{Code: peer.CodeUnknownMethod})).Code; got != wire.CodeNoLeader {
		t.Errorf("a leader that is starting: %s", got)
	}
	if err := leaderError(nil); err != nil || errors.Is(err, peer.ErrLost) {
		t.Error(err)
	}
}
