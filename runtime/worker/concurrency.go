package worker

// setConcurrency applies the concurrency that an operator has set, up to MaxConcurrency. It is
// never below the initial one: the leader itself assigns fewer tasks then. 0 restores
// the initial value.
func (w *Worker) setConcurrency(wanted uint32) {
	n := max(w.cfg.Concurrency, min(int(wanted), w.cfg.MaxConcurrency))
	w.mu.Lock()
	changed := w.credit.resize(uint32(n))
	w.mu.Unlock()
	if !changed {
		return
	}
	w.log.Info("changed the concurrency", "concurrency", n, "wanted", wanted)
	w.cfg.Host.SetConcurrency(n)
	signal(w.work)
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
