package sandbox

import (
	"runtime"
	"testing"
	"time"
)

// TestGarbage_isCollectedWhileNoGuestRuns verifies that an idle process frees its
// memory, and that it does not collect garbage beside a guest.
func TestGarbage_isCollectedWhileNoGuestRuns(t *testing.T) {
	var g garbage
	defer func() { g.timer.Stop() }()
	now := time.Now()
	g.begin()
	g.end(now)
	g.begin()
	g.idle()
	if g.live != 0 {
		t.Error("it was collected while a guest ran")
	}
	g.end(now)
	g.idle()
	if g.live != 0 {
		t.Error("it was collected too early")
	}
	g.rests = now.Add(-idleAfter)
	g.idle()
	if g.live == 0 || g.armed {
		t.Error("it was not collected")
	}
}

func TestGarbage_looksSeldom(t *testing.T) {
	kept := make([]byte, 2*smallHeap)
	var g garbage
	now := time.Now()
	if !g.look(now) || g.look(now.Add(lookAtHeap/2)) || g.look(now.Add(lookAtHeap)) {
		t.Error("a heap above the limit must be collected once")
	}
	if g.limit() < 2*uint64(len(kept)) {
		t.Errorf("the limit is %d", g.limit())
	}
	runtime.KeepAlive(kept)
}

func TestGarbage_ofWaitingAttemptsIsCollectedEarly(t *testing.T) {
	g := garbage{live: 2 << 20}
	if g.limit() != smallHeap {
		t.Errorf("the limit is %d", g.limit())
	}
	g.waits = true
	if g.limit() != g.live+waitingGarbage {
		t.Errorf("the limit after a wait is %d", g.limit())
	}
}
