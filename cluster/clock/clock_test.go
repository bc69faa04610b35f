package clock

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// TestTimeline runs scenarios with two clocks in seconds. "+n" lets both run,
// "wall+n" and "wall-n" set the wall clock, "agree" is the agreement of a
// Majority, and "seen n" is a T from the log. "= n" is the expected T since the
// start, which is at 1000.
func TestTimeline(t *testing.T) {
	for name, story := range map[string]string{
		"runs with the clocks":                  "agree = 0 +5 = 5 +1 = 6",
		"a jump needs a majority":               "agree +1 = 1 wall+100 +1 = 2 +1 = 3 agree = 103 +1 = 104",
		"a jump stays refused":                  "agree +1 = 1 wall+100 +10 = 11 wall-100 +1 = 12",
		"never back, half speed":                "agree +10 = 10 wall-4 = 10 +2 = 11 +2 = 12 +2 = 13 +2 = 14 +2 = 16",
		"half speed until the wall clock is it": "agree +10 = 10 wall-1 = 10 +1 = 10.5 +3 = 13",
		"far back and forth again":              "agree +10 = 10 wall-100 +10 = 15 wall+100 +1 = 21",
		"a new leader starts at the last T":     "seen 50 = 50 +2 = 51",
		"a new leader follows a checked clock":  "seen -50 = -50 +1 = -49 agree = 1",
		"a new leader without a check goes on":  "seen -50 = -50 +10 = -40 +10 = -30",
		"slewing is followed":                   "agree wall+0.04 = 0.04 +1 = 1.04",
		"suspension lets both clocks go on":     "agree +3600 = 3600",
	} {
		t.Run(name, func(t *testing.T) { tell(t, story) })
	}
}

func tell(t *testing.T, story string) {
	const start = int64(1000e9)
	r := Reading{Boot: 5e9, Wall: start}
	line := timeline{t: start}
	if !strings.HasPrefix(story, "agree") { // on a new leader, T comes from the log alone
		line.t = start - int64(1000e9)
	}
	line.now(Reading{Boot: r.Boot, Wall: 0})
	words := strings.Fields(story)
	for i := 0; i < len(words); i++ {
		var n float64
		switch w := words[i]; {
		case w == "agree":
			line.agreed(r)
		case w == "seen", w == "=":
			i++
			if _, err := fmt.Sscan(words[i], &n); err != nil {
				t.Fatal(err)
			}
			if w == "seen" {
				line.seen(start + int64(n*1e9))
			} else if got := line.now(r) - start; got != int64(n*1e9) {
				t.Fatalf("word %d: T is %v, want %v", i, time.Duration(got), n)
			}
		case strings.HasPrefix(w, "wall"):
			if _, err := fmt.Sscan(w[4:], &n); err != nil {
				t.Fatal(err)
			}
			r.Wall += int64(n * 1e9)
		default:
			if _, err := fmt.Sscan(w, &n); err != nil {
				t.Fatal(err)
			}
			r.Boot += int64(n * 1e9)
			r.Wall += int64(n * 1e9)
		}
	}
}

// TestTimelineHolds checks that T never goes back, whatever the clocks do. T
// may run faster than the boot clock only after an agreement.
func TestTimelineHolds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := Reading{Boot: 1e9, Wall: 1000e9}
		var line timeline
		line.seen(rapid.Int64Range(0, 2000e9).Draw(t, "last"))
		last := line.now(r)
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			passed := rapid.Int64Range(0, 5e9).Draw(t, "passed")
			jump := rapid.SampledFrom([]int64{0, 0, 0, 1e6, -1e6, 3e9, -3e9, 500e9, -500e9}).Draw(t, "jump")
			agree := rapid.Bool().Draw(t, "agree")
			r.Boot += passed
			r.Wall += passed + jump
			if agree {
				line.agreed(r)
			}
			now := line.now(r)
			if now < last {
				t.Fatalf("T went back by %v", time.Duration(last-now))
			}
			if now-last > passed && now > r.Wall {
				t.Fatalf("T ran ahead of the wall clock by itself")
			}
			if now-last > passed && now > r.Boot+line.agree+slack {
				t.Fatalf("T jumped further than was agreed")
			}
			if last > r.Wall && now-last > passed/2 && now > r.Wall {
				t.Fatalf("T ran at more than half speed while ahead")
			}
			last = now
		}
	})
}

func TestMajority(t *testing.T) {
	const s = int64(time.Second)
	for _, c := range []struct {
		differ  []int64
		servers int
		want    bool
	}{
		{nil, 1, true},
		{nil, 2, false},
		{[]int64{s / 2}, 2, true},
		{[]int64{s}, 3, true},
		{[]int64{-s}, 3, true},
		{[]int64{s + 1}, 3, false},
		{[]int64{s + 1, 5}, 3, true},
		{[]int64{NoAnswer, NoAnswer}, 3, false},
		{[]int64{0}, 5, false},
		{[]int64{0, 0}, 5, true},
		{[]int64{0, 2 * s, 2 * s, 2 * s}, 5, false},
	} {
		if got := Majority(c.differ, c.servers); got != c.want {
			t.Errorf("%v of %d: %v", c.differ, c.servers, got)
		}
	}
}

func TestReadClocks(t *testing.T) {
	a := System()
	b := System()
	if a.Boot <= 0 || b.Boot < a.Boot || b.Wall == 0 {
		t.Fatalf("%+v then %+v", a, b)
	}
}

// TestReadingsApart interrupts the process between the readings of the two
// clocks. T must not be ahead of the real time afterwards, because tasks would
// start too early.
func TestReadingsApart(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		now := int64(1000e9)
		pass := func() { now += rapid.Int64Range(1, 40e6).Draw(t, "passes") }
		line := timeline{}
		line.agreed(Reading{Boot: now - 900e9, Wall: now})
		for range rapid.IntRange(2, 20).Draw(t, "readings") {
			r := readBoth(func() int64 { w := now; pass(); return w }, func() int64 { b := now - 900e9; pass(); return b })
			if at := line.now(r); at > now {
				t.Fatalf("T is %v ahead of the time", time.Duration(at-now))
			}
		}
	})
}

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
