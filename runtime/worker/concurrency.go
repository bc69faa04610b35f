package worker

import (
	"time"

	"github.com/windrow-dev/windrow/runtime/connect"
)

// setConcurrency applies the concurrency that an operator has set, up to MaxConcurrency. It is
// never below the initial one: the leader itself assigns fewer tasks then. 0 restores
// the initial value.
func (w *Worker) setConcurrency(wanted uint32) {
	n := max(w.cfg.Concurrency, min(int(wanted), w.cfg.MaxConcurrency))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.wanted = int(wanted)
	if w.resize(n) {
		w.log.Info("changed the concurrency", "concurrency", n, "wanted", wanted)
	}
}

// peakLasts is the time for which a number of waiting attempts counts. They often end in waves.
const peakLasts = 2 * time.Second

// followWaiting adds a slot for each attempt that waits, and half as many for those that start or end, unless the concurrency is
// fixed. Each change is a command, so it only adds slots if most are in use, and removes them in large steps. The caller holds the lock.
func (w *Worker) followWaiting(now time.Time, handed int) {
	if w.cfg.Waiting == nil || w.wanted > 0 {
		return
	}
	if waiting := max(0, w.cfg.Waiting()-w.pools.queued()); waiting >= w.peak || now.Sub(w.peakAt) >= peakLasts {
		w.peak, w.peakAt = waiting, now
	}
	slots, n := int(w.credit.concurrency), min(w.cfg.Concurrency+w.peak+w.peak/2, w.cfg.MaxConcurrency)
	if n > slots && handed >= slots-slots/4 || n <= slots-slots/4 || n == w.cfg.Concurrency {
		w.resize(n)
	}
}

// resize changes the concurrency, and reports whether it was another one. The caller holds the lock.
func (w *Worker) resize(n int) bool {
	if !w.credit.resize(uint32(n)) {
		return false
	}
	w.cfg.Host.SetConcurrency(n)
	signal(w.work)
	return true
}

// pools counts the open streams of a worker for each pool of connections.
type pools map[namedPool]int

type namedPool struct {
	namespace string
	connect.Pool
}

// queued returns the least number of streams that wait for their pool. More attempts would only wait with them, and use up
// their time limits.
func (p pools) queued() (n int) {
	for pool, open := range p { // order: a sum
		n += max(0, open-pool.Size)
	}
	return n
}

// countStream adds 1 or -1 to the streams of a pool.
func (w *Worker) countStream(pool namedPool, change int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.pools[pool] += change
	if w.pools[pool] == 0 {
		delete(w.pools, pool)
	}
}

// resize adapts the credit to the host's new concurrency, and reports whether it has
// changed.
func (c *credit) resize(n uint32) bool {
	if n == c.concurrency {
		return false
	}
	if c.hostLimit == c.concurrency || c.hostLimit > n {
		c.hostLimit = n
	}
	c.concurrency = n
	return true
}
