// Package peakmem lets tests check how much memory a function needs at once. Fuzz tests use it for
// everything that a node computes from a tenant's bytes.
package peakmem

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"testing"
	"time"
)

// Check fails the test if work needs more than budget bytes at once. It can call work again. It
// measures the whole process, so the test must not run in parallel with others.
func Check(t testing.TB, budget int64, work func()) {
	t.Helper()
	before := read(allocated)
	work()
	if read(allocated)-before <= budget {
		return // it would fit even if nothing were collected
	}
	peak := measure(work)
	for tries := 1; peak > budget && tries < 3; tries++ { // a slow collection also counts the garbage that arises meanwhile
		peak = measure(work)
	}
	if peak > budget {
		t.Errorf("it needs %d KiB of memory; the budget is %d KiB", peak>>10, budget>>10)
	}
}

// Metrics of the runtime, in bytes.
const (
	allocated = "/gc/heap/allocs:bytes" // since the start of the process
	live      = "/gc/heap/live:bytes"   // at the last collection
)

func read(metric string) int64 {
	sample := []metrics.Sample{{Name: metric}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

// measure returns the most memory that a collection has found in use while work ran. One starts
// whenever the heap has grown by a quarter.
func measure(work func()) int64 {
	defer debug.SetGCPercent(debug.SetGCPercent(25))
	runtime.GC()
	base := read(live)
	peak, done := base, make(chan struct{})
	var watch sync.WaitGroup
	watch.Go(func() {
		tick := time.NewTicker(time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				peak = max(peak, read(live))
			case <-done:
				return
			}
		}
	})
	work()
	close(done)
	watch.Wait()
	return max(peak, read(live)) - base
}

// CheckWithin is Check with a limit on the processor time of the whole process, which a busy machine does not increase.
func CheckWithin(t testing.TB, budget int64, limit time.Duration, work func()) {
	t.Helper()
	Check(t, budget, func() {
		before := processorTime()
		work()
		if used := processorTime() - before; used > limit {
			t.Errorf("it needs %s of processor time; the limit is %s", used, limit)
		}
	})
}
