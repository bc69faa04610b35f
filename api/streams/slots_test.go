package streams

import "testing"

func TestSlots_greedyTenantsLeaveSome(t *testing.T) {
	s := &slots{limit: 1000, open: map[string]int{}}
	var releases []func()
	for i, want := range []int{750, 188, 47, 12, 3, 0} {
		got := 0
		for release, ok := s.take(string(rune('a' + i))); ok; release, ok = s.take(string(rune('a' + i))) {
			releases, got = append(releases, release), got+1
		}
		if got != want {
			t.Errorf("tenant %d has %d streams, want %d", i, got, want)
		}
	}
	for _, release := range releases {
		release()
	}
	if s.total+len(s.open) > 0 {
		t.Errorf("left behind: %d, %v", s.total, s.open)
	}
}
