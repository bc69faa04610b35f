package store

import (
	"sync/atomic"
	"testing"
	"time"
)

func TestRewind_doesNotPostponeTheCheckpoint(t *testing.T) {
	var now atomic.Int64
	o := small(t.TempDir())
	o.now = func() time.Time { return time.Unix(1e9+now.Load(), 0) }
	s := mustOpen(t, o)
	entry(s, 1, "a", "1")
	now.Add(int64(o.Window.Seconds()))
	s.Begin()
	if _, err := s.Rewind(); err != nil {
		t.Fatal(err)
	}
	s.Put([]byte("a"), []byte("2"))
	s.Applied(2, 1, 0)
	s.mu.RLock()
	defer s.mu.RUnlock()
	if !s.open.opened.IsZero() {
		t.Error("the window has ended, but no checkpoint has begun")
	}
}
