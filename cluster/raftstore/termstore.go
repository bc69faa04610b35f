package raftstore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
)

// Terms stores Raft's term and vote. Raft panics if it cannot save a new
// term, which would end the server on a full disk, and again after each restart.
// So Terms waits for space instead. Until then the server neither votes nor
// leads, because Raft waits, too.
//
// This is rare: the file with the term reuses its own blocks. But file systems
// that never overwrite a block, such as btrfs and ZFS, need free space for that.
type Terms struct {
	raft.StableStore
	Log   *slog.Logger
	Ctx   context.Context
	Full  func()      // called if the disk is full
	Fail  func(error) // called if the disk is broken
	Leave func()      // ends all messages to other servers

	err atomic.Pointer[error] // why the term cannot be saved now
}

// keyTerm is the key of Raft's term.
const keyTerm = "CurrentTerm"

// Pauses between two attempts to save a term.
const (
	minTermPause = 10 * time.Millisecond
	maxTermPause = time.Second
)

// SetUint64 implements raft.StableStore. It returns an error for other values
// than the term, because Raft can handle that: it does not vote.
func (s *Terms) SetUint64(key []byte, value uint64) error {
	if old, err := s.GetUint64(key); err == nil && old == value { // Raft saves the term again at each start
		return nil
	}
	err := s.StableStore.SetUint64(key, value)
	if err == nil || string(key) != keyTerm {
		return err
	}
	return s.awaitSpace(err, func() error { return s.StableStore.SetUint64(key, value) })
}

// Err returns why the term cannot be saved now, or nil.
func (s *Terms) Err() error {
	if err := s.err.Load(); err != nil {
		return *err
	}
	return nil
}

// awaitSpace repeats save until it succeeds. If the node stops first, it returns
// nil for a term that was not saved. Then no other server may hear of the term.
func (s *Terms) awaitSpace(err error, save func() error) error {
	for pause := minTermPause; ; pause = min(2*pause, maxTermPause) {
		why := fmt.Errorf("save Raft's term: %w", err) // of its own, because Health reads it later
		first := s.err.Swap(&why) == nil
		if isFull(err) {
			s.Full()
			if first {
				s.Log.Error("disk is full: this server neither votes nor leads until there is space", "error", why)
			}
		} else {
			s.Fail(why)
		}
		select {
		case <-s.Ctx.Done():
			s.Leave()
			return nil
		case <-time.After(pause):
		}
		if err = save(); err == nil {
			s.err.Store(nil)
			s.Log.Info("disk has space again: this server takes part again")
			return nil
		}
	}
}

func isFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }
