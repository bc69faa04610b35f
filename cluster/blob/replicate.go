package blob

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

// Peers transfers blobs to and from other servers. All methods are safe for
// concurrent use.
type Peers interface {
	// Others returns the other servers that count for a majority.
	Others() []string
	// Voter reports whether this node counts for a majority, too.
	Voter() bool
	// Push sends a blob to a server and returns once it is synced there. If this node is no voter, the server passes
	// the blob on, and Push returns once a majority has it. It must not use the reader after it has returned.
	Push(ctx context.Context, peer, digest string, size int64, r io.Reader) error
	// Fetch reads a blob from a server. It returns ErrNotFound if the server
	// does not have it.
	Fetch(ctx context.Context, peer, digest string) (io.ReadCloser, error)
}

// Replicator stores blobs on a majority of servers and fetches those that are
// missing on this one.
type Replicator struct {
	Local *Store
	peers Peers
	log   *slog.Logger
	// limit is the largest size of a fetched blob in bytes.
	limit int64
	pause pauses

	ctx    context.Context // ended by Close
	cancel context.CancelFunc
	tasks  sync.WaitGroup

	// preferred selects the server with which uploads and fetches begin: the last one that has worked.
	preferred atomic.Uint32

	mu     sync.Mutex
	closed bool // no more tasks may start
	wanted map[string]struct{}
	// transfers holds the blobs that are being fetched.
	transfers map[string]*transfer
	wake      chan struct{}
}

// pauses configures retries. The pause between attempts grows from min to
// max. late is the time for which pushes continue after a majority has the
// blob, and for which failed ones are tried again.
type pauses struct{ min, max, late time.Duration }

// NewReplicator returns a Replicator that fetches missing blobs in the
// background until Close. limit is the largest size of a blob in bytes.
func NewReplicator(local *Store, peers Peers, limit int64, log *slog.Logger) *Replicator {
	return newReplicator(local, peers, limit, log, pauses{min: 50 * time.Millisecond, max: 5 * time.Second, late: 30 * time.Second})
}

func newReplicator(local *Store, peers Peers, limit int64, log *slog.Logger, p pauses) *Replicator {
	r := &Replicator{Local: local, peers: peers, log: log, limit: limit, pause: p,
		wanted: map[string]struct{}{}, transfers: map[string]*transfer{}, wake: make(chan struct{}, 1)}
	r.preferred.Store(rand.Uint32N(1 << 16)) // so that workers use different servers
	r.ctx, r.cancel = context.WithCancel(context.Background())
	local.onDamaged = func(digest string) { r.Want(digest) }
	r.start(r.fetcher)
	return r
}

// start runs a task that Close waits for. It returns false after Close.
func (r *Replicator) start(task func()) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return false
	}
	r.tasks.Go(task)
	return true
}

// Close stops all transfers and waits for them.
func (r *Replicator) Close() {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	r.cancel()
	r.tasks.Wait()
}

// Voter reports whether this node counts for a majority.
func (r *Replicator) Voter() bool { return r.peers.Voter() }

// Put stores a blob on this node and returns when a majority of servers has
// synced it. The other servers receive it in the background. After an error,
// some servers may have the blob. Nothing references it there, so it is swept.
func (r *Replicator) Put(ctx context.Context, rd io.Reader, want string, limit int64) (Info, error) {
	info, err := r.Local.Put(ctx, rd, want, limit)
	if err != nil {
		return Info{}, err
	}
	return info, r.Ensure(ctx, info.Digest)
}

// Ensure returns when a majority of servers has a blob that this node stores. It takes as long as the transfers
// make progress, and returns ErrNoQuorum if they keep failing.
func (r *Replicator) Ensure(ctx context.Context, digest string) error {
	info, err := r.Local.Stat(digest)
	if err != nil {
		return err
	}
	if r.peers.Voter() {
		return r.spread(ctx, info)
	}
	if err := r.retry(ctx, func() error { return r.upload(ctx, info) }); err != nil {
		return fmt.Errorf("%w: %w", ErrNoQuorum, err)
	}
	return nil
}

// upload sends a blob to one server, which passes it on. The link of a worker is often the slowest of a cluster.
func (r *Replicator) upload(ctx context.Context, info Info) error {
	faults := errors.New("no server has accepted the blob")
	for i, peer := range r.servers() {
		err := r.pushOnce(ctx, peer, info)
		if err == nil {
			r.preferred.Store(i)
			return nil
		}
		faults = errors.Join(faults, err)
	}
	return faults
}

// servers yields the other servers with their positions, beginning with the preferred one.
func (r *Replicator) servers() iter.Seq2[uint32, string] {
	others, first := r.peers.Others(), r.preferred.Load()
	return func(yield func(uint32, string) bool) {
		for k := range uint32(len(others)) {
			i := (first + k) % uint32(len(others))
			if !yield(i, others[i]) {
				return
			}
		}
	}
}

// spread sends a blob to all other servers at once, and waits for those that make a majority with this one.
func (r *Replicator) spread(ctx context.Context, info Info) error {
	others := r.peers.Others()
	need := (len(others) + 1) / 2
	if need == 0 {
		return nil
	}
	held := make(chan error, len(others))
	late, done := context.WithCancel(context.WithoutCancel(ctx)) // Peers can read its values
	started := r.start(func() {
		defer done()
		defer context.AfterFunc(r.ctx, done)()
		var pushes sync.WaitGroup
		for _, peer := range others {
			pushes.Go(func() { held <- r.retry(late, func() error { return r.pushOnce(late, peer, info) }) })
		}
		pushes.Wait()
	})
	if !started {
		done()
		return ErrClosed
	}
	defer time.AfterFunc(r.pause.late, done) // servers that were not reached by then fetch the blob themselves
	return await(ctx, r.ctx, held, len(others), need)
}

// await waits until the needed number of pushes has succeeded, or until this is
// no longer possible.
func await(ctx, closed context.Context, held <-chan error, asked, need int) error {
	var faults error
	for range asked {
		select {
		case err := <-held:
			if err == nil {
				need--
			}
			faults = errors.Join(faults, err)
		case <-ctx.Done():
			return fmt.Errorf("%w: %w: %w", ErrNoQuorum, ctx.Err(), faults)
		case <-closed.Done():
			return ErrClosed
		}
		if need == 0 {
			return nil
		}
	}
	return fmt.Errorf("%w: %w", ErrNoQuorum, faults)
}

// retry repeats a push until it succeeds, the context ends, or it has kept failing for the time late.
func (r *Replicator) retry(ctx context.Context, push func() error) error {
	var giveUp <-chan time.Time
	for pause := r.pause.min; ; pause = min(2*pause, r.pause.max) {
		err := push()
		if err == nil || errors.Is(err, ErrNotFound) || errors.Is(err, ErrTooLarge) || errors.Is(err, ErrMismatch) {
			return err
		}
		if giveUp == nil {
			giveUp = time.After(r.pause.late)
		}
		select {
		case <-time.After(pause):
		case <-giveUp:
			return err
		case <-ctx.Done():
			return err
		case <-r.ctx.Done():
			return ErrClosed
		}
	}
}

func (r *Replicator) pushOnce(ctx context.Context, peer string, info Info) error {
	f, err := r.Local.Open(info.Digest)
	if err != nil {
		return err
	}
	defer f.Close()
	return r.peers.Push(ctx, peer, info.Digest, info.Size, f)
}
