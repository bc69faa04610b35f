package endpoint

import (
	"context"
	"errors"
	"io"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestUploadSlots_oneTenantLeavesOneForOthers(t *testing.T) {
	p := NewUploadSlots(4)
	now, cancel := context.WithCancel(t.Context())
	cancel()
	var free []func()
	for i := range 3 {
		release, ok := p.take(t.Context(), "slow")
		if !ok {
			t.Fatalf("no place %d", i)
		}
		free = append(free, release.ended)
	}
	if _, ok := p.take(now, "slow"); ok {
		t.Error("one client has all places")
	}
	release, ok := p.take(t.Context(), "other")
	if !ok {
		t.Fatal("no place for another client")
	}
	release.stored()
	third, ok := p.take(t.Context(), "third")
	if !ok {
		t.Fatal("no place after a body was stored")
	}
	for _, f := range append(free, release.ended, third.ended) {
		f()
	}
	if len(p.tenants)+len(p.all) > 0 {
		t.Errorf("left behind: %v, %d places", p.tenants, len(p.all))
	}
}

// trickle is a client that sends one byte per second.
type trickle struct{}

func (*trickle) Read(b []byte) (int, error) { <-time.After(time.Second); b[0] = 'x'; return 1, nil }

func TestMinRateReader_endsSlowBodies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := &trickle{}
		r := &minRateReader{in: in, end: time.Now().Add(time.Hour), deadline: func(at time.Time) error {
			if !at.After(time.Now()) {
				return os.ErrDeadlineExceeded
			}
			return nil
		}}
		begun := time.Now()
		if _, err := io.Copy(io.Discard, r); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Error(err)
		}
		if took := time.Since(begun); took != leastTime {
			t.Errorf("a byte a second was accepted for %v", took)
		}
	})
}
