package e2e

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"
)

// The tests of this package have a short form, which every change must pass,
// and a long form, which runs with WINDROW_LONG=1. WINDROW_SCALE divides the
// counts of the long form, for a first try.

func long() bool { return os.Getenv("WINDROW_LONG") != "" }

// size returns the count for the current form.
func size(short, full int) int {
	if !long() {
		return short
	}
	if scale, err := strconv.Atoi(os.Getenv("WINDROW_SCALE")); err == nil && scale > 1 {
		return max(full/scale, 1)
	}
	return full
}

// onlyLong skips a test in the short form, and names the target of make that runs it.
func onlyLong(t *testing.T, target string) {
	t.Helper()
	if !long() {
		t.Skip("run make " + target)
	}
}

// promised logs a duration together with the documented limit. The long form, which needs its own
// machine, fails at three times the limit. The short form also runs on busy machines, and fails at ten times.
func promised(t *testing.T, what string, took, bound time.Duration) {
	t.Helper()
	t.Logf("%s: %v (promised %v)", what, took.Round(time.Millisecond), bound)
	if took > 10*bound || long() && took > 3*bound {
		t.Errorf("%s took %v, promised are %v", what, took, bound)
	}
}

// moments returns count random numbers below n in ascending order.
func moments(n, count int) []int {
	list := make([]int, count)
	for i := range list {
		from := n * i / count
		list[i] = from + rand.IntN(max(n/count, 1))
	}
	return list
}
