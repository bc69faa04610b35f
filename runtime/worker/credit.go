package worker

import "time"

// Parameters of the credit.
const (
	// horizon is the work to prefetch for each core. It covers the time of a commit, which
	// syncs the log twice, but is little enough to hand back.
	horizon = 16 * time.Millisecond
	// maxPrefetch limits the prefetched tasks if attempts are very short.
	maxPrefetch = 1024
	// firstPause is the time for which a worker asks for no more than its host could
	// begin, after the host has handed work back. It doubles while asking for more has
	// no success.
	firstPause = time.Second
	longPause  = 16 * time.Second
	// sameLot is the time within which hand-backs count as one.
	sameLot = 10 * time.Millisecond
	// firstRest is the time for which a worker asks for nothing after it could not begin
	// its work. Then it asks for one task, and doubles the time if that fails, too.
	firstRest = 250 * time.Millisecond
	longRest  = 10 * time.Second
)

// credit computes how many assignments the worker asks for. It only changes if the
// difference matters, so a steady worker sends nothing.
type credit struct {
	concurrency uint32
	cores       int64

	mean      int64  // mean duration of recent attempts in nanoseconds, 0 if unknown
	hostLimit uint32 // attempts that the host can begin, as far as known
	pause     time.Duration
	raised    time.Time // when hostLimit was last raised
	bounce    time.Time // when the host last handed work back

	rest   time.Duration // duration of the last rest, 0 if a task has begun since
	rested time.Time     // end of the rest, zero for none
	fault  int64         // when the last fault happened, in Unix nanoseconds
	trial  uint32        // running tasks to ask for after a rest, until one begins

	running, prefetch uint32 // as last sent
	asked             bool
	none              bool // ask for nothing, because the worker is stopping
}

func newCredit(concurrency, cores int) credit {
	return credit{concurrency: uint32(concurrency), cores: int64(cores), hostLimit: uint32(concurrency), pause: firstPause}
}

// learn updates the mean duration of attempts.
func (c *credit) learn(wall int64) {
	if c.mean == 0 {
		c.mean = max(wall, 1)
		return
	}
	c.mean = max(c.mean+(wall-c.mean)/8, 1)
}

// bounced is called when the host hands work back. keeps is the number of jobs that it
// still has.
func (c *credit) bounced(now time.Time, keeps int) {
	c.mean = max(c.mean, int64(horizon)*c.cores+1) // the current attempts are long, whatever the earlier ones were
	switch {
	case now.Sub(c.bounce) <= sameLot:
	case now.Sub(c.raised) < firstPause:
		c.pause = min(2*c.pause, longPause)
	default:
		c.pause = firstPause
	}
	c.bounce = now
	c.hostLimit = min(c.hostLimit, max(uint32(keeps), 1))
}

// unable is called when a task could not begin here. Tasks that arrive during a rest
// were assigned before it.
func (c *credit) unable(now time.Time) {
	if !c.rested.IsZero() {
		return
	}
	c.rest = min(max(2*c.rest, firstRest), longRest)
	c.fault, c.rested, c.trial = now.UnixNano(), now.Add(c.rest), 0
}

// able is called when a task has begun. If that was after the last fault, the worker
// works again, although the task at fault may return immediately.
func (c *credit) able(at int64) {
	if at <= c.fault {
		return
	}
	c.rest, c.trial = 0, 0
	if short := time.Unix(0, c.fault).Add(firstRest); c.rested.After(short) {
		c.rested = short
	}
}

// relax asks for more again after a pause. handed is the number of jobs of the host.
func (c *credit) relax(now time.Time, handed int) {
	if !c.rested.IsZero() && !now.Before(c.rested) {
		c.rested = time.Time{}
		if c.rest > 0 {
			c.trial = uint32(handed) + 1
		}
	}
	if c.hostLimit < c.concurrency && now.Sub(c.bounce) >= c.pause && now.Sub(c.raised) >= c.pause {
		c.hostLimit = min(2*c.hostLimit, c.concurrency)
		c.raised = now
	}
}

// want returns the credit to ask for, and whether it differs enough from the last one.
func (c *credit) want() (running, prefetch uint32, changed bool) {
	if c.none {
		return 0, 0, !c.asked || c.running+c.prefetch > 0
	}
	if c.trial > 0 || !c.rested.IsZero() {
		running = min(c.trial, c.concurrency)
		return running, 0, !c.asked || running != c.running || c.prefetch > 0
	}
	running = min(c.hostLimit, c.concurrency)
	prefetch = c.prefetch
	switch n := c.ahead(); {
	case n == 0, n >= 2*max(prefetch, 1), 2*n < prefetch:
		prefetch = n
	}
	return running, prefetch, !c.asked || running != c.running || prefetch != c.prefetch
}

// ahead returns the number of attempts within the horizon.
func (c *credit) ahead() uint32 {
	if c.mean == 0 {
		return 0
	}
	return uint32(min(int64(horizon)*c.cores/c.mean, maxPrefetch))
}

// ask records the credit that was sent.
func (c *credit) ask(running, prefetch uint32) {
	c.running, c.prefetch, c.asked = running, prefetch, true
}
