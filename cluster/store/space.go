package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// Space describes the disk space of the store's file system in bytes.
type Space struct {
	Free, Total int64
	// Limit is the free space below which the disk is low.
	Limit int64
	// Low reports that the node should accept no new work, because the existing
	// work needs the remaining space.
	Low bool
}

// FreeSpace returns the current disk space. It costs a system call.
func (s *Store) FreeSpace() (Space, error) { return s.opt.FreeSpace() }

// FreeSpace returns the current disk space of Dir, also without a store.
func (o *Options) FreeSpace() (Space, error) {
	free, total, err := diskSpace(o.Dir)
	if err != nil {
		return Space{}, fmt.Errorf("check the free space: %w", err)
	}
	limit := o.low(total)
	return Space{Free: free, Total: total, Limit: limit, Low: free < limit}, nil
}

// ReleaseReserve deletes the reserve file, so that other writers on the same
// disk can finish urgent writes. The file is created again once there is enough
// space.
func (s *Store) ReleaseReserve() { s.reserve.release() }

// reserve is a file that only reserves disk space.
type reserve struct {
	path string
	size int64

	mu   sync.Mutex
	held bool
}

// hold creates the file if it is configured and missing.
func (r *reserve) hold() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.held || r.size <= 0 {
		return nil
	}
	if err := allocate(r.path, os.O_RDWR|os.O_CREATE, r.size); err != nil {
		return errors.Join(err, os.Remove(r.path))
	}
	r.held = true
	return nil
}

// release deletes the file. It returns false if there was none.
func (r *reserve) release() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.held {
		return false
	}
	r.held = os.Remove(r.path) != nil
	return !r.held
}

// refill creates the reserve again when the disk is no longer low.
func (s *Store) refill() {
	s.reserve.mu.Lock()
	wanted := !s.reserve.held && s.reserve.size > 0
	s.reserve.mu.Unlock()
	if !wanted {
		return
	}
	if sp, err := s.FreeSpace(); err == nil && !sp.Low && sp.Free > s.opt.MinFree+2*s.reserve.size {
		if err := s.reserve.hold(); err != nil {
			s.log.Warn("failed to reserve disk space", "path", s.reserve.path, "error", err)
		}
	}
}

// Pauses between checks for free space.
const (
	minPause = 50 * time.Millisecond
	maxPause = 2 * time.Second
)

// awaitSpace waits until a commit of this number of bytes cannot run out of disk
// space. It returns false if the store closes. In the meantime readers use the
// overlay, and the applying goroutine continues until it is pressed.
func (s *Store) awaitSpace(bytes int64) bool {
	for pause := minPause; ; pause = min(2*pause, maxPause) {
		err := s.findSpace(bytes)
		if err != nil && s.reserve.release() {
			s.log.Warn("released the reserved disk space", "path", s.reserve.path)
			err = s.findSpace(bytes)
		}
		if err == nil {
			if s.short.Swap(nil) != nil {
				s.log.Info("writing checkpoints again", "dir", s.opt.Dir)
			}
			return true
		}
		if s.short.Swap(&err) == nil {
			s.log.Error("checkpoints wait for disk space", "dir", s.opt.Dir, "error", err)
		}
		select {
		case <-s.quit:
			return false
		case <-time.After(pause):
		}
	}
}

// findSpace allocates the disk space that a commit may need. If the commit may
// make Badger start a new memtable, the old one is written to a table, and
// compactions follow. These would also fail on a full disk, so MinFree must be
// available.
func (s *Store) findSpace(bytes int64) error {
	if err := s.wal.prepare(bytes); err != nil {
		return fmt.Errorf("%w: %w", ErrNoSpace, err)
	}
	if !s.wal.mayRotate() {
		return nil
	}
	free, _, err := diskSpace(s.opt.Dir)
	if err != nil {
		return err
	}
	if free < s.opt.MinFree {
		return fmt.Errorf("%w: %d MiB are free, but %d are needed", ErrNoSpace, free>>20, s.opt.MinFree>>20)
	}
	return nil
}

// spaceToOpen returns an error if there is not enough disk space to replay the
// database's logs, even after deleting the reserve.
func (s *Store) spaceToOpen(dir string) error {
	s.reserve = &reserve{path: filepath.Join(s.opt.Dir, reserveName), size: s.opt.Reserve}
	_, err := os.Stat(s.reserve.path)
	s.reserve.held = err == nil
	need, err := replayBytes(dir)
	if err != nil {
		return err
	}
	need += openCost
	free, _, err := diskSpace(s.opt.Dir)
	if err == nil && free < need && s.reserve.release() {
		free, _, err = diskSpace(s.opt.Dir)
	}
	if err != nil {
		return err
	}
	if free < need {
		return fmt.Errorf("%w: opening needs %d MiB, but %d are free", ErrNoSpace, need>>20, free>>20)
	}
	return nil
}

// openCost is the number of bytes that opening writes in addition to replayed
// logs.
const openCost = 4 << 20
