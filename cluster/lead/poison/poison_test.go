package poison

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func open(t *testing.T, dir string) *Detector {
	t.Helper()
	d, err := Open(dir, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// die starts slow work, and returns the detector of a server that was killed meanwhile.
func die(t *testing.T, d *Detector, inherited bool, keys ...string) *Detector {
	t.Helper()
	var work sync.WaitGroup
	defer work.Wait()
	for _, key := range keys {
		work.Go(func() { _ = d.Run(key, inherited, func() error { <-time.After(time.Minute); return nil }) })
	}
	<-time.After(time.Second)
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(d.dir)); err != nil {
		t.Fatal(err)
	}
	return open(t, dir)
}

func refused(d *Detector, keys ...string) (n int) {
	for _, key := range keys {
		if errors.Is(d.Run(key, true, func() error { return nil }), ErrPoison) {
			n++
		}
	}
	return n
}

func TestDetector_refusesWorkAfterTwoDeaths(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first := open(t, t.TempDir())
		d := die(t, first, false, "a")
		if refused(d, "a") != 0 {
			t.Error("refused after one death")
		}
		d = die(t, d, true, "a")
		if refused(d, "a") != 1 || refused(d, "b") != 0 {
			t.Errorf("after two deaths: %v", d.deaths)
		}
		d = die(t, first, true, "a")
		if refused(d, "a") != 1 {
			t.Error("the death of the previous leader does not count")
		}
		d = open(t, first.dir)
		if len(d.deaths) > 0 {
			t.Errorf("work that has ended is a suspect: %v", d.deaths)
		}
	})
}

func TestDetector_triesSeveralSuspectsOneAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := die(t, open(t, t.TempDir()), true, "a", "b", "c")
		if n := refused(d, "a", "b", "c"); n != 0 {
			t.Errorf("%d are refused, although the cause is unknown", n)
		}
		if n := refused(die(t, d, true, "a", "b", "c"), "a", "b", "c"); n != 1 {
			t.Errorf("%d are refused, want the one that ran", n)
		}
	})
}

func TestDetector_turnsAPanicIntoAnError(t *testing.T) {
	if err := open(t, t.TempDir()).Run("a", false, func() error { panic("bug") }); !errors.Is(err, ErrPoison) {
		t.Error(err)
	}
}

// The servers share nothing, so the number of deaths depends on who leads. This tries all orders.
func TestDetector_limitsTheDeathsOfThreeServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// worst returns the most deaths until the work is given up. deaths has those that each server knows.
		var worst func(deaths [3]int, isDecision bool) int
		known := map[string]int{}
		worst = func(deaths [3]int, isDecision bool) (most int) {
			key := fmt.Sprint(slices.Sorted(slices.Values(deaths[:])), isDecision)
			if n, ok := known[key]; ok {
				return n
			}
			for leader, n := range deaths {
				d := open(t, t.TempDir())
				d.deaths["work"] = n
				if errors.Is(d.Run("work", false, func() error { return nil }), ErrPoison) {
					continue
				}
				next := deaths
				next[leader] = die(t, d, isDecision && deaths != [3]int{}, "work").deaths["work"]
				most = max(most, 1+worst(next, isDecision))
			}
			known[key] = most
			return most
		}
		if decision, other := worst([3]int{}, true), worst([3]int{}, false); decision != 4 || other != 6 {
			t.Errorf("a decision ends %d leaders, and other work %d; docs/guides/namespaces.md says 4 and 6", decision, other)
		}
	})
}
