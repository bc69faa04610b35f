package blobs

import (
	"context"
	"time"
)

// Blobs without references are kept for an hour, because the command that refers to them
// may still be running.
const (
	sweepEvery = 10 * time.Minute
	KeepUnused = time.Hour
)

// Sweep regularly deletes the blobs that are not needed, until ctx ends.
func (b *Store) Sweep(ctx context.Context, needed func(digest string) bool) {
	tick := time.NewTicker(sweepEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		b.forget(needed)
		if time.Since(time.Unix(0, b.restoredAt.Load())) < KeepUnused || !b.inUse.TryLock() {
			continue
		}
		removed, bytes, err := b.Local.Sweep(needed, KeepUnused)
		b.inUse.Unlock()
		if err != nil {
			b.log.Warn("failed to delete unreferenced blobs", "err", err)
		}
		if removed > 0 {
			b.log.Info("deleted unreferenced blobs", "blobs", removed, "bytes", bytes)
		}
	}
}

// forget no longer fetches missing blobs that are not needed any more. A new server replays
// old entries of the log, whose blobs can be deleted everywhere.
func (b *Store) forget(needed func(digest string) bool) {
	for _, digest := range b.Wanted() {
		if needed(digest) {
			continue
		}
		b.Forget(digest)
		if needed(digest) { // an entry has referred to it in the meantime
			b.Want(digest)
		}
	}
}

// Missing returns the needed blobs that this node must still fetch.
func (b *Store) Missing(needed func(digest string) bool) []string {
	b.forget(needed)
	return b.Wanted()
}

// KeepForBackup prevents the deletion of blobs until the caller calls done.
func (b *Store) KeepForBackup() (done func()) {
	b.inUse.RLock()
	return b.inUse.RUnlock
}

// KeepForRestore prevents the deletion of blobs for the time KeepUnused.
func (b *Store) KeepForRestore() { b.restoredAt.Store(time.Now().UnixNano()) }
