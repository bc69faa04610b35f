package store

import "time"

// This file moves generations through their life: the holder of the turn fills
// and closes them, the flusher writes them, and then they are retired.

// publish moves the changes of the turn's holder to the open generation and
// calls change with it. It returns true if the generation now has its first
// entry.
func (s *Store) publish(change func(*generation)) (first bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	was := s.open.opened.IsZero() || s.rewound
	if s.rewound { // the window continues, so that frequent rebuilds cannot prevent checkpoints
		opened := s.open.opened
		s.open, s.rewound = newGeneration(len(s.pending)), false
		s.open.opened = opened
	}
	g := s.open
	for _, r := range s.pending {
		g.add(r)
	}
	g.expiries = append(g.expiries, s.expiring...)
	g.bytes += len(s.expiring) * recordCost
	if change != nil {
		change(g)
	}
	s.dropPending()
	return was && !g.opened.IsZero()
}

// due reports whether a checkpoint should start. The caller holds the turn.
func (s *Store) due() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.flight != nil || s.open.opened.IsZero() || s.WriteChangesFailed() != nil {
		return false
	}
	return s.large() || s.opt.now().Sub(s.open.opened) >= s.opt.Window
}

// large reports whether the open generation should be written before the end of
// its window. The caller holds s.mu.
func (s *Store) large() bool { return s.open.bytes+int(s.dirty.Load()) >= s.opt.MaxBytes }

// pressed reports whether the applying goroutine must wait for the disk. This
// is the case if too much data is waiting or the next checkpoint would not fit
// into one transaction.
func (s *Store) pressed() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.flight == nil {
		return false
	}
	next := s.open.bytes + int(s.dirty.Load())
	return s.flight.bytes+next > 2*s.opt.MaxBytes || int64(next) > s.db.MaxBatchSize()*3/4
}

// rotate takes one step towards the next checkpoint, unless there is nothing to
// write or another checkpoint is being written. The caller holds the turn. Each
// step writes a part of the machine's changes. After the last part the open
// generation has the state as of the last entry, and rotate passes it to the
// flusher. The caller repeats the other steps after other entries had the turn.
func (s *Store) rotate() {
	s.mu.RLock()
	idle := s.flight == nil && !s.open.opened.IsZero()
	s.mu.RUnlock()
	if !idle {
		return
	}
	if !s.callWriteChanges() {
		if s.WriteChangesFailed() == nil {
			s.publish(nil)
			s.askDirty()
		}
		return
	}
	s.dirty.Store(0)
	next := newGeneration(len(s.open.records) + len(s.pending)) // only the turn's holder changes s.open
	s.publish(func(g *generation) { s.flight, s.open = g, next })
	s.slot <- s.flight // does not block: the channel is empty while no generation is being written
}

// inFlight returns a channel that is closed at the end of the current
// checkpoint, or nil if there is none.
func (s *Store) inFlight() <-chan struct{} {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.flight == nil {
		return nil
	}
	return s.flight.done
}

// flusher writes the generations one at a time. If the window of the open
// generation ends while no entries arrive, it also closes this generation. It
// needs the turn for that. While it waits for the turn, it continues its other
// work, because the turn's holder may wait for a checkpoint.
func (s *Store) flusher() {
	defer close(s.stopped)
	timer := time.NewTimer(s.opt.Window)
	defer timer.Stop()
	var turn chan<- struct{}
	for {
		if turn == nil {
			if d, ok := s.nextWork(); ok {
				timer.Reset(d)
			} else {
				timer.Stop()
			}
		}
		select {
		case g := <-s.slot:
			if !s.flush(g) {
				return
			}
		case <-s.wake:
		case <-s.trim:
			s.trimOrWarn()
		case <-timer.C:
			turn = s.turn
		case turn <- struct{}{}:
			turn = nil
			if s.due() {
				s.rotate()
			}
			s.endTurn()
			if s.tidyDue() && !s.tidy() {
				return
			}
		case <-s.quit:
			return
		}
	}
}

// nextWork returns the time until the flusher must act on its own. It returns
// false if the store is idle.
func (s *Store) nextWork() (time.Duration, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.flight != nil || s.WriteChangesFailed() != nil {
		return 0, false
	}
	if s.open.opened.IsZero() {
		return s.opt.Window, s.sweep.due(s.last.time)
	}
	if s.large() {
		return 0, true
	}
	return max(s.open.opened.Add(s.opt.Window).Sub(s.opt.now()), 0), true
}

// tidyDue reports whether expired records must be deleted although no
// generation has to be written.
func (s *Store) tidyDue() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.flight == nil && s.open.opened.IsZero() && s.sweep.due(s.last.time)
}

// retire completes a checkpoint that is on disk.
func (s *Store) retire(g *generation, version uint64) {
	s.mu.Lock()
	s.flight, s.version = nil, version
	s.mu.Unlock()
	s.durable.Store(g.index)
	close(g.done)
	signal(s.retired)
	s.db.SetDiscardTs(s.readers.oldest(version))
}
