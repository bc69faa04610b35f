package tasklog

import (
	"testing"

	"github.com/windrow-dev/windrow/queue"
)

func TestLive_keepsProgressUntilTheOutcomeIsCommitted(t *testing.T) {
	l, id := NewLive(), queue.ID{1}
	l.Progress(id, 1, []byte("7"))
	l.Ended(id, 1)
	if own, next := l.LastProgress(id, 1), l.LastProgress(id, 2); string(own) != "7" || next != nil {
		t.Errorf("got %q, and %q for the next attempt", own, next)
	}
}
