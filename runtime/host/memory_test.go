package host

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// holder is an attempt that uses some MiB and then waits.
type holder struct {
	*Attempt
	result <-chan Result
}

// hold submits a holder in a namespace of its own, whose task has needed little so far.
func hold(t *testing.T, h *Host, mib string, atMostOnce bool) *holder {
	m := guest(t, "acts", KindCommand)
	m.Namespace = mib
	run(t, h, attempt(m, "count"))
	a := &holder{Attempt: within(time.Hour, attempt(m, "hold "+mib))}
	a.MemoryLimit, a.AtMostOnce, a.FailsIfLost = MaxMemoryLimit, atMostOnce, atMostOnce
	a.result = submit(h, a.Attempt)
	return a
}

// await waits until the attempt uses a number of MiB.
func (a *holder) await(t *testing.T, h *Host, mib int64) {
	t.Helper()
	eventually(t, "the use of memory", func() (uses bool) {
		look(h, func(l *loop) {
			for _, c := range l.children {
				uses = uses || c.m.Namespace == a.Module.Namespace && c.dying == "" && c.resident >= mib<<20
			}
		})
		return uses
	})
}

// awaitEviction returns the outcome of an attempt that must be evicted.
func (a *holder) awaitEviction(t *testing.T) queue.Outcome {
	t.Helper()
	o := await(t, a.result).Outcome
	if o.Error == nil || o.Error.Loss != queue.LossMemory {
		t.Fatalf("%s ended with %+v", a.Input, o.Error)
	}
	return o
}

// revoke ends the attempt, and verifies that nothing else has ended it.
func (a *holder) revoke(t *testing.T, h *Host) {
	t.Helper()
	h.Kill(a.ID, queue.ErrRevoked)
	if e := await(t, a.result).Outcome.Error; e == nil || e.Type != queue.ErrRevoked {
		t.Errorf("%s ended with %+v", a.Input, e)
	}
}

func newHostWith200MiB(t *testing.T) *Host {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux reports the memory of a sandbox")
	}
	return newHost(t, func(c *Config) { c.Memory = 200 << 20 })
}

func TestMemory_countsUseNotLimits(t *testing.T) {
	h := newHostWith200MiB(t)
	all := []*holder{hold(t, h, "4", false), hold(t, h, "5", false), hold(t, h, "6", true)}
	for _, a := range all {
		a.await(t, h, 4)
	}
	for _, a := range all {
		a.revoke(t, h)
	}
}

func TestMemory_evictsTheLargestAttempt(t *testing.T) {
	h := newHostWith200MiB(t)
	small := hold(t, h, "60", false)
	small.await(t, h, 60)
	if o := hold(t, h, "150", false).awaitEviction(t); !o.Error.NoSideEffects || o.Usage.MemoryBytes < 60<<20 {
		t.Errorf("%+v with %+v", o.Error, o.Usage)
	}
	small.revoke(t, h)
}

func TestMemory_sparesAttemptsWithSideEffects(t *testing.T) {
	h := newHostWith200MiB(t)
	large := hold(t, h, "120", false)
	large.await(t, h, 120)
	look(h, func(l *loop) {
		for _, c := range l.children {
			for _, j := range c.sent {
				j.sideEffects = true
			}
		}
	})
	hold(t, h, "90", false).awaitEviction(t)
	large.revoke(t, h)
}

func TestEvictionCost_followsHostCalls(t *testing.T) {
	for _, c := range []struct {
		op      int32
		attempt Attempt
		evicted bool // before the call arrives
		want    evictionCost
	}{
		{abi.OpSecret, Attempt{FailsIfLost: true}, false, losesWork},
		{abi.OpHTTP, Attempt{}, false, repeatsSideEffects},
		{abi.OpHTTP, Attempt{}, true, losesWork},
		{abi.OpGet, Attempt{Evictions: queue.Evictions{Count: queue.MaxEvictions - 1}}, false, starvesTask},
		{abi.OpStart, Attempt{FailsIfLost: true}, false, failsTask},
	} {
		performed := false
		c.attempt.OnHostCall = func(int32, []byte, func(int64, []byte)) { performed = true }
		sandbox := &child{first: 1, sent: []*job{{a: &c.attempt}}, evicted: c.evicted}
		new(loop).handleHostCall(sandbox, &frame.HostCall{Seq: 1, Op: c.op})
		if got := sandbox.evictionCost(); got != c.want || performed == c.evicted {
			t.Errorf("operation %d: cost %d, want %d; performed: %t", c.op, got, c.want, performed)
		}
	}
}

func TestMemory_attemptLargerThanNodeFails(t *testing.T) {
	h := newHostWith200MiB(t)
	if e := await(t, hold(t, h, "300", false).result).Outcome.Error; e == nil || !strings.Contains(e.Message, "--memory") {
		t.Errorf("got %+v", e)
	}
}

func TestMemory_unknownAtMostOnceCountsWithItsLimit(t *testing.T) {
	h := newHostWith200MiB(t)
	var results []<-chan Result
	for range 3 {
		a := attempt(guest(t, "acts", KindCommand), "dirty 120")
		a.MemoryLimit, a.AtMostOnce = 150<<20, true
		results = append(results, submit(h, a))
	}
	for _, r := range results {
		if o := await(t, r).Outcome; !o.OK {
			t.Errorf("%+v", o.Error)
		}
	}
}

func TestMemory_childrenOfLongAttemptsStayBetweenWaves(t *testing.T) {
	const children = maxIdle + 10
	for _, c := range []struct {
		name        string
		mean, idle  time.Duration
		memory      int64
		wantEvicted int
	}{
		{"long attempts", time.Second, time.Second, 100 << 30, 0},
		{"short attempts", time.Millisecond, time.Second, 100 << 30, 10},
		{"no further wave", time.Second, linger, 100 << 30, 10},
		{"too little memory", time.Second, time.Second, (children - 3) * childOverhead / 2, 3},
	} {
		l := &loop{concurrency: maxIdle, memory: c.memory, now: int64(c.idle)}
		m := &module{mean: int64(c.mean)}
		for range children {
			l.children = append(l.children, &child{m: m, ready: true})
		}
		if evicted, ok := l.evictable(0, nil); !ok || len(evicted) != c.wantEvicted {
			t.Errorf("%s: %d children end (%t), want %d", c.name, len(evicted), ok, c.wantEvicted)
		}
	}
}
