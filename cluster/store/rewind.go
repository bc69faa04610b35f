package store

import (
	"errors"
	"fmt"
	"runtime/debug"
)

// ErrWriteChanges reports a panic while the machine's records were written. The store
// writes no checkpoints until Rewind is called.
var ErrWriteChanges = errors.New("writing the state machine's records panicked")

// WriteChangesFailed returns nil, or an error that wraps ErrWriteChanges, with the panic and its
// stack. The applying goroutine checks it after Begin.
func (s *Store) WriteChangesFailed() error {
	if p := s.writeFault.Load(); p != nil {
		return *p
	}
	return nil
}

// callWriteChanges calls Options.WriteChanges and reports whether that wrote the last part.
// It returns false after a panic.
func (s *Store) callWriteChanges() (last bool) {
	defer func() {
		if fault := recover(); fault != nil {
			err := fmt.Errorf("%w: %v\n%s", ErrWriteChanges, fault, debug.Stack())
			s.writeFault.Store(&err)
		}
	}()
	return s.opt.WriteChanges == nil || s.opt.WriteChanges()
}

// Rewind returns to the newest checkpoint. Call it between Begin and Applied.
// It returns the checkpoint's index, and Load then reads this checkpoint.
// Readers see the old state until Applied. Then everything written since Rewind
// replaces everything written after the checkpoint.
func (s *Store) Rewind() (index uint64, err error) {
	for done := s.inFlight(); done != nil; done = s.inFlight() {
		select {
		case <-done:
		case <-s.stopped:
			return 0, s.gone()
		}
	}
	s.dropPending()
	s.rewound = true
	s.writeFault.Store(nil)
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.last.index, nil
}

// Abort ends an entry and discards its changes.
func (s *Store) Abort() {
	s.dropPending()
	s.endTurn()
}

func (s *Store) dropPending() {
	clear(s.pending)
	s.pending, s.expiring = s.pending[:0], s.expiring[:0]
}
