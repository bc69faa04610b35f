// Package resources watches a node's disk, processors and memory.
package resources

import (
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// MinFree is the disk space that the database needs to write its files, in bytes.
const MinFree = 320 << 20

// Disk caches the free disk space of the data directory, so that commands need no
// system call. It logs when the space becomes low.
type Disk struct {
	log  *slog.Logger
	node string
	read func() (store.Space, error)

	mu   sync.Mutex
	at   time.Time // of the last check
	last store.Space
}

// NewDisk returns the disk of the node with an id. read reads its free space.
func NewDisk(node string, read func() (store.Space, error), log *slog.Logger) *Disk {
	return &Disk{log: log, node: node, read: read}
}

// cacheAge is the longest age of the cached value.
const cacheAge = 100 * time.Millisecond

// Space returns the free disk space. If it cannot be read, the disk does not count as
// low: later writes report the problem.
func (w *Disk) Space() store.Space {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if now.Sub(w.at) < cacheAge {
		return w.last
	}
	was := w.last.Low
	w.at = now
	var err error
	if w.last, err = w.read(); err != nil {
		w.last = store.Space{}
	}
	switch {
	case w.last.Low && !was:
		w.log.Warn("low disk space: rejecting new work", "free", MiB(w.last.Free), "needed", MiB(w.last.Limit))
	case was && !w.last.Low:
		w.log.Info("enough disk space again: accepting new work", "free", MiB(w.last.Free))
	}
	return w.last
}

// LowDisk returns the reason why the node refuses new work, or an empty text.
func (w *Disk) LowDisk() string {
	s := w.Space()
	if !s.Low {
		return ""
	}
	return fmt.Sprintf("node %s has %s of free disk space, but new work needs %s: free some space, or lower --min-free-disk", w.node, MiB(s.Free), MiB(s.Limit))
}

// MiB formats a size in whole MiB.
func MiB(bytes int64) string { return fmt.Sprintf("%d MiB", bytes>>20) }

// CheckSpace refuses data outside of the log while the disk is low.
func (w *Disk) CheckSpace() error { return RefuseData(w.LowDisk()) }

// RefuseData returns the error for the answer of LowDisk, nil if that is empty.
func RefuseData(why string) error {
	if why == "" {
		return nil
	}
	return &refusal.Error{Code: wire.CodeDiskFull, Detail: "nothing was stored: " + why}
}
