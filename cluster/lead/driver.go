package lead

import (
	"context"
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
)

// driver proposes a Continue command when the state machine needs a log entry: for
// remaining work, or a timer that is due. Otherwise it sleeps. It has at most one
// proposal in flight.
type driver struct {
	machine  Machine
	proposer submit.Proposer
	now      func() int64
	log      *slog.Logger
	wake     chan struct{}
	// alarm is the cluster time until which the driver sleeps.
	alarm    atomic.Int64
	waitIdle func(ctx context.Context) // may be nil
	awaited  func() bool
	// The fields below belong to run's goroutine.
	pause time.Duration
	rest  time.Time // end of the pause after the last Continue; zero if it left no work
}

const (
	// longestSleep limits each sleep: the cluster's time continues while the computer is
	// suspended, but Go's timers do not.
	longestSleep = time.Second
	// shortestSleep limits the number of sleeps while the cluster's time is slower than
	// the timer. Ahead of the wall clock it runs at half speed.
	shortestSleep = time.Millisecond
	// firstPause is the pause after a Continue that failed or had no effect. It doubles
	// up to longPause.
	firstPause = 10 * time.Millisecond
	longPause  = time.Second
	// After an entry for the backlog that leaves more work, the driver pauses for
	// yieldFactor times its duration, but at most for longestYield.
	yieldFactor  = 3
	longestYield = 20 * time.Millisecond
	// maxIdleWait limits how long the disk can delay an entry for the backlog.
	maxIdleWait = 200 * time.Millisecond
	// shortBudget and fullBudget limit the transitions of an entry for the backlog:
	// shortBudget while users may be waiting for single tasks. Each entry waits for the
	// disk, and other entries wait behind it. So a few entries of 200 [0.6 ms] delay
	// others less than many shorter ones.
	shortBudget = 200
	fullBudget  = math.MaxUint32
)

func newDriver(cfg *Config) *driver {
	d := &driver{machine: cfg.Machine, proposer: cfg.Proposer, now: cfg.Now, log: cfg.Logger, wake: make(chan struct{}, 1), waitIdle: cfg.WaitIdle,
		awaited: cfg.Awaited}
	if d.awaited == nil {
		d.awaited = func() bool { return false }
	}
	return d
}

// applied is called after each entry. It only wakes the driver if something is due
// earlier than its alarm.
func (d *driver) applied() {
	if due, ok := d.machine.Due(); ok && due < d.alarm.Load() {
		d.wakeUp()
	}
}

func (d *driver) wakeUp() {
	poke(d.wake)
}

func (d *driver) run(ctx context.Context) {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for ctx.Err() == nil {
		// Reset the alarm before reading Due. Otherwise the driver could miss an entry
		// that is applied in between.
		d.alarm.Store(math.MaxInt64)
		var expired <-chan time.Time
		if due, ok := d.machine.Due(); ok {
			left := due - d.now()
			if left <= 0 {
				d.advance(ctx, due)
				continue
			}
			d.alarm.Store(due)
			timer.Reset(min(max(time.Duration(left), shortestSleep), longestSleep))
			expired = timer.C
		}
		select {
		case <-d.wake:
		case <-expired:
		case <-ctx.Done():
		}
	}
}

// yield pauses before the next entry for the backlog: three quarters of the time, and
// until the store is idle. Work that fits one entry does not pause, because users may be
// waiting for it, too.
func (d *driver) yield(ctx context.Context) {
	if !d.awaited() {
		return
	}
	if d.waitIdle != nil {
		limited, cancel := context.WithTimeout(ctx, maxIdleWait)
		d.waitIdle(limited)
		cancel()
	}
	if rest := time.Until(d.rest); rest > 0 {
		sleep(ctx, rest)
	}
}

// next returns the next command for the backlog.
func (d *driver) next() *command.Continue {
	if d.awaited() {
		return &command.Continue{Budget: shortBudget}
	}
	return &command.Continue{Budget: fullBudget}
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// advance proposes one Continue. It pauses if that did not help.
func (d *driver) advance(ctx context.Context, due int64) {
	if due == 0 {
		d.yield(ctx)
	}
	begun := time.Now()
	_, err := d.proposer.Propose(ctx, d.next())
	d.rest = time.Time{}
	if err == nil {
		again, ok := d.machine.Due()
		if ok && again == 0 {
			d.rest = time.Now().Add(min(yieldFactor*time.Since(begun), longestYield))
		}
		if !ok || due == 0 || again != due {
			d.pause = 0
			return
		}
	}
	d.pause = min(max(2*d.pause, firstPause), longPause)
	if d.pause == longPause {
		d.log.Warn("failed to process a due timer", "due", due, "error", err)
	}
	sleep(ctx, d.pause)
}

// poke wakes the goroutine that reads c, without waiting for it.
func poke(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
