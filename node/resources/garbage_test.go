package resources

import "testing"

func TestGarbagePercent(t *testing.T) {
	for live, want := range map[uint64]uint64{0: 100, 100 << 20: 100, 256 << 20: 100, 512 << 20: 50, 1 << 30: 25, 100 << 30: 25} {
		if got := garbagePercent(live); got != want {
			t.Errorf("%d MiB in use: %d %%, want %d", live>>20, got, want)
		}
	}
}

// The node collects the garbage of a large heap when Go still has as much room again, so
// that nobody has to wait for the end of the collection.
func TestGarbage_dueBeforeGoCollects(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct {
		live, garbage uint64
		want          bool
	}{{10 * mib, 100 * mib, false}, {100 * mib, 80 * mib, false}, {100 * mib, 90 * mib, true}, {1024 * mib, 200 * mib, false}, {1024 * mib, 230 * mib, true}} {
		var g garbage
		g.update(c.live, 7, 5000*mib)
		g.update(c.live, 7, 5000*mib+c.garbage)
		if got := g.due(); got != c.want {
			t.Errorf("%d MiB of garbage beside %d MiB in use: due %t, want %t", c.garbage/mib, c.live/mib, got, c.want)
		}
		if goes := c.live / 100 * uint64(g.limitOfGo()); c.want && goes < c.garbage*19/10 {
			t.Errorf("Go collects %d MiB in use at %d MiB of garbage itself", c.live/mib, goes/mib)
		}
	}
}
