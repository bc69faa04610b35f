package clock

import (
	"testing"
	"time"
)

const year = 365 * 24 * time.Hour

// TestDoubt_loneServerAndItsDate moves the wall clock of a single server, and
// checks T after a while.
func TestDoubt_loneServerAndItsDate(t *testing.T) {
	for name, c := range map[string]struct {
		jump         time.Duration // of the wall clock, while the server runs
		lasts        time.Duration // until the date is right again
		synchronized bool
		limit        time.Duration // how far T may be ahead at the end
		follows      bool          // T follows by the end of the jump
	}{
		"a wrong date for a moment":     {10 * year, time.Minute, false, 0, false},
		"a wrong day":                   {24 * time.Hour, 9 * time.Minute, false, 0, false},
		"a small step":                  {30 * time.Minute, time.Minute, false, 30 * time.Minute, true},
		"synchronized after a pause":    {3 * 24 * time.Hour, time.Hour, true, 3 * 24 * time.Hour, true},
		"set by hand, without a server": {3 * 24 * time.Hour, time.Hour, false, 3 * 24 * time.Hour, true},
	} {
		t.Run(name, func(t *testing.T) {
			r := Reading{Boot: 1e9, Wall: 1.8e18}
			clock := New(func() Reading { return r })
			clock.synchronized = func() bool { return c.synchronized }
			run := func(d time.Duration) {
				for ; d > 0; d -= time.Second {
					r.Boot += int64(time.Second)
					r.Wall += int64(time.Second)
					if clock.Trusts(JumpWhileUp) {
						clock.Agreed(r)
					}
					clock.Now()
				}
			}
			run(time.Minute)
			r.Wall += int64(c.jump)
			run(c.lasts)
			if ahead := r.Wall - clock.Now(); (ahead == 0) != c.follows {
				t.Errorf("T is %v behind the new date", time.Duration(ahead))
			}
			r.Wall -= int64(c.jump)
			run(time.Minute)
			if ahead := time.Duration(clock.Now() - r.Wall); ahead > c.limit {
				t.Errorf("T is %v ahead", ahead)
			}
		})
	}
}

// TestDoubt_atStart checks that a server follows the date immediately after a
// restart, unless it is far ahead.
func TestDoubt_atStart(t *testing.T) {
	now := int64(1.8e18)
	for name, c := range map[string]struct {
		last int64
		want bool
	}{
		"new cluster": {0, true}, "a weekend": {now - int64(60*time.Hour), true}, "ten years": {now - int64(10*year), false},
	} {
		var d unconfirmedDate
		if got := d.mayFollow(Reading{Boot: 1, Wall: now}, c.last, false, JumpAtStart); got != c.want {
			t.Errorf("%s: followed %v", name, got)
		}
	}
}
