package blob

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"
)

// Want requests blobs that are referenced. The fetcher ignores those that the
// store already has. Want is cheap, does not access the disk, and may be called
// repeatedly for the same blob.
func (r *Replicator) Want(digests ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, d := range digests {
		r.wanted[d] = struct{}{}
	}
	if len(r.wanted) > 0 {
		select {
		case r.wake <- struct{}{}:
		default:
		}
	}
}

// Forget undoes a Want, because nothing references the blob any more.
func (r *Replicator) Forget(digest string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.wanted, digest)
}

// Wanted returns the referenced blobs that are not known to be in the store,
// sorted.
func (r *Replicator) Wanted() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(maps.Keys(r.wanted))
}

// Open returns a blob that is verified during reading. It fetches the blob
// first if the store does not have it.
func (r *Replicator) Open(ctx context.Context, digest string) (io.ReadCloser, int64, error) {
	rd, size, err := r.Local.Verified(digest)
	if !errors.Is(err, ErrNotFound) {
		return rd, size, err
	}
	if err := r.Fetch(ctx, digest); err != nil {
		return nil, 0, err
	}
	return r.Local.Verified(digest)
}

// Fetch fetches a blob from any server that has it. Concurrent calls for the
// same blob share a transfer, which continues even if they are cancelled.
func (r *Replicator) Fetch(ctx context.Context, digest string) error {
	if r.Local.Has(digest) {
		r.Forget(digest)
		return nil
	}
	t := r.join(digest)
	if t == nil {
		return ErrClosed
	}
	select {
	case <-t.done:
		return t.err
	case <-ctx.Done():
		return fmt.Errorf("fetch %s: %w", digest, ctx.Err())
	}
}

// transfer is a blob that is being fetched. err is set before done is closed.
type transfer struct {
	done chan struct{}
	err  error
}

// join returns the current transfer of a blob or starts one. It returns nil
// after Close.
func (r *Replicator) join(digest string) *transfer {
	r.mu.Lock()
	defer r.mu.Unlock()
	if t := r.transfers[digest]; t != nil || r.closed {
		return t
	}
	t := &transfer{done: make(chan struct{})}
	r.transfers[digest] = t
	r.tasks.Go(func() {
		t.err = r.fetch(r.ctx, digest)
		r.mu.Lock()
		delete(r.transfers, digest)
		r.mu.Unlock()
		close(t.done)
	})
	return t
}

func (r *Replicator) fetch(ctx context.Context, digest string) error {
	faults := fmt.Errorf("%w: %s", ErrNotFound, digest)
	for i, peer := range r.servers() {
		err := r.fetchFrom(ctx, peer, digest)
		if err == nil {
			r.preferred.Store(i)
			r.Forget(digest)
			return nil
		}
		if !errors.Is(err, ErrNotFound) {
			faults = errors.Join(faults, fmt.Errorf("fetch from %s: %w", peer, err))
		}
	}
	return faults
}

func (r *Replicator) fetchFrom(ctx context.Context, peer, digest string) error {
	rd, err := r.peers.Fetch(ctx, peer, digest)
	if err != nil {
		return err
	}
	defer rd.Close()
	_, err = r.Local.Put(ctx, rd, digest, r.limit)
	return err
}

// fetcher fetches wanted blobs one after the other until Close.
func (r *Replicator) fetcher() {
	pause := r.pause.min
	for {
		list := r.Wanted()
		var again <-chan time.Time
		if len(list) > 0 {
			if r.fetchAll(list) {
				pause = r.pause.min
			} else {
				pause = min(2*pause, r.pause.max)
			}
			if len(r.Wanted()) > 0 {
				again = time.After(pause)
			}
		}
		select {
		case <-r.ctx.Done():
			return
		case <-again:
		case <-r.wake:
		}
	}
}

// fetchAll tries to fetch each blob once and reports whether any succeeded. It
// first removes those that the store already has, because a missing one may
// take long.
func (r *Replicator) fetchAll(list []string) (came bool) {
	list = slices.DeleteFunc(list, func(d string) bool {
		here := r.Local.Has(d)
		if here {
			r.Forget(d)
		}
		return here
	})
	for _, d := range list {
		if r.ctx.Err() != nil {
			return came
		}
		if err := r.Fetch(r.ctx, d); err != nil {
			r.log.Debug("a blob is not available yet, retrying", "digest", d, "error", err)
			continue
		}
		came = true
	}
	return came
}
