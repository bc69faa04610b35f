package worker

import (
	"context"
	"errors"
	"log/slog"
	"runtime"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/internal/turns"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/host"
)

const beatEvery = 500 * time.Millisecond

// Config describes a worker. Queues, Labels, MaxConcurrency and Cores are optional.
type Config struct {
	Name string
	// Incarnation must be higher than that of any earlier process of this worker.
	Incarnation    uint64
	LockID         string // see workerproto.Hello
	Queues, Labels []string
	Namespaces     []string // empty: all
	Concurrency    int      // number of concurrent attempts
	MaxConcurrency int      // limit for a higher concurrency; default: Concurrency
	// Waiting returns the number of attempts that wait, which then do not count towards Concurrency. If it is nil, all count.
	Waiting   func() int
	Cores     int // CPU cores for the attempts; default: all
	Leader    workerproto.Connector
	Host      Host
	Cache     CodeCache     // of Host; with nil, the worker never counts as warm
	WarmUp    time.Duration // time limit for preparing the modules in use after the start; 0 prepares none
	Modules   Modules
	Blobs     Blobs
	Files     Files
	HostCalls HostCallHandler // nil refuses all host calls
	Streams   StreamOpener    // nil refuses all streams
	Logs      Logs            // may be nil
	MaxLog    int64           // limit for the log of an attempt in bytes; 0 for the default of the host
	MaxFiles  int64           // limit for the outputs of an attempt together, in bytes
	MaxResult int64           // limit for a result as JSON in bytes; 0 for the default of the host
	Logger    *slog.Logger
	Tracer    *tracing.Tracer // nil without traces
}

// Worker runs the tasks that the leader assigns to it.
type Worker struct {
	cfg Config
	log *slog.Logger

	work       chan struct{}   // there are results to report
	fresh      chan struct{}   // an attempt may have begun, or is cold: check whether a heartbeat is due
	checkLease chan struct{}   // wakes watchLease
	quiet      chan struct{}   // an attempt of the stopping worker has ended, or its report was committed
	drained    chan struct{}   // the stopping worker has nothing left to wait for
	leave      chan struct{}   // closed to end the session
	stopped    chan struct{}   // closed when Run has returned
	slow       sync.WaitGroup  // jobs that load or store values
	ctx        context.Context // of Run
	gaps       gaps
	records    recordStore
	warmer     *warmer
	turns      *turns.Table // see account.Compute
	// largeTurns are for large results. Those of other namespaces wait for their memory, so they must not wait behind other work.
	largeTurns *turns.Table

	mu        sync.Mutex
	session   *session
	limitSeq  uint64
	credit    credit
	wanted    int // the concurrency that an operator has set, or 0
	peak      int // the most attempts that have waited lately
	peakAt    time.Time
	pools     pools
	trials    startFailures
	leaseEnds time.Time
	drowsy    bool // the next heartbeat is far away
	draining  bool
	cancel    context.CancelFunc
}

// New returns a worker. Run starts it.
func New(cfg Config) *Worker {
	if cfg.Cores <= 0 {
		cfg.Cores = runtime.NumCPU()
	}
	w := &Worker{
		cfg: cfg, log: cfg.Logger, credit: newCredit(cfg.Concurrency, cfg.Cores), pools: pools{},
		trials: startFailures{of: map[queue.ID]*startFailure{}},
		work:   make(chan struct{}, 1), fresh: make(chan struct{}, 1), checkLease: make(chan struct{}, 1),
		quiet: make(chan struct{}, 1), drained: make(chan struct{}, 1), leave: make(chan struct{}), stopped: make(chan struct{}),
	}
	w.session, w.records = newSession(queue.Fence{}), recordStore{cfg: &w.cfg, slow: &w.slow, gaps: &w.gaps, accountOf: w.accountOf}
	w.turns, w.largeTurns = turns.New(max(1, cfg.Cores/2)), turns.New(1)
	w.warmer = newWarmer(&w.cfg)
	return w
}

// WarmingUp reports whether the worker has yet to prepare the modules in use. It already accepts tasks meanwhile.
func (w *Worker) WarmingUp() bool { return w.warmer.warmingUp.Load() }

// errLeft reports that the session was ended by the worker.
var errLeft = errors.New("the worker has left the cluster")

// Run works until ctx ends or Drain has finished. If ctx ends, the remaining attempts
// are killed, and the leader notices that on its own.
func (w *Worker) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer close(w.stopped)
	defer cancel()
	w.mu.Lock()
	w.ctx, w.cancel = ctx, cancel
	left := w.draining
	w.mu.Unlock()
	if left {
		return nil
	}
	var guard sync.WaitGroup
	guard.Go(func() { w.watchLease(ctx) })
	guard.Go(func() { w.warmer.warmUp(ctx) })
	err := w.run(ctx)
	cancel()
	guard.Wait()
	w.replaceSession(newSession(queue.Fence{}))
	w.slow.Wait()
	if errors.Is(err, errLeft) {
		return nil
	}
	return err
}

// run connects to the leader again and again.
func (w *Worker) run(ctx context.Context) error {
	var pause backoff
	wasInUse := false
	for {
		link, err := w.attach(ctx)
		if err == nil {
			since := time.Now()
			err = w.serve(ctx, link)
			pause.lasted(time.Since(since))
		}
		if errors.Is(err, errLeft) {
			return err
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		inUse := errors.Is(err, workerproto.ErrIDInUse)
		switch troubled := pause.troubled(time.Now()); {
		case inUse && (troubled || !wasInUse):
			w.log.Warn("waiting for the session of another process with this node id to end, because it may still be running tasks", "node", w.cfg.Name,
				"fix", "if that process has ended, this one joins within --worker-timeout; otherwise give each node its own --node-id and --data-dir")
		case troubled:
			w.log.Warn("connection to the leader failed, retrying", "error", err)
		default:
			w.log.Debug("connection to the leader failed, retrying", "error", err)
		}
		wasInUse = inUse
		if err := pause.wait(ctx); err != nil {
			return err
		}
	}
}

// backoff sets the pauses between attempts to reach the leader.
type backoff struct {
	next time.Duration
	warn time.Time // time of the next warning, zero after a success
}

const (
	firstTry = 10 * time.Millisecond
	lastTry  = 250 * time.Millisecond
	// Failures are logged as warnings after firstWarning, and then at regular intervals.
	firstWarning = 5 * time.Second
	nextWarning  = time.Minute
)

// troubled reports whether to log a warning.
func (b *backoff) troubled(now time.Time) bool {
	switch {
	case b.warn.IsZero():
		b.warn = now.Add(firstWarning)
	case !now.Before(b.warn):
		b.warn = now.Add(nextWarning)
		return true
	}
	return false
}

// lasted resets the pauses after a connection that lasted for a while.
func (b *backoff) lasted(d time.Duration) {
	if d >= time.Second {
		*b = backoff{}
	}
}

func (b *backoff) wait(ctx context.Context) error {
	b.next = min(max(2*b.next, firstTry), lastTry)
	select {
	case <-time.After(b.next):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// signal adds a token to a channel with a capacity of one, if it is empty.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Host runs attempts. It decides how many run concurrently, and hands back what cannot
// begin soon. The result of such an attempt has neither begun nor an error.
type Host interface {
	// Submit returns immediately. It calls done once, which does not block.
	Submit(a *host.Attempt, done func(host.Result))
	// Kill ends the attempts with this id. They fail with errType.
	Kill(id queue.ID, errType string)
	// Drop hands back the attempts with this id that have not begun.
	Drop(id queue.ID)
	Interrupt(id queue.ID)
	// TakeBack hands back all attempts that were submitted longer ago and have not
	// begun.
	TakeBack(olderThan time.Duration)
	// SetConcurrency changes the number of concurrent attempts.
	SetConcurrency(n int)
}

var _ Host = (*host.Host)(nil)

// Modules finds modules by their digest.
type Modules interface {
	// Local returns a module that is available here. It does not block.
	Local(digest string) (host.Module, bool)
	// Fetch loads a module from another server if necessary.
	Fetch(ctx context.Context, digest string) (host.Module, error)
}

// Blobs stores values that are too large for commands.
type Blobs interface {
	Get(ctx context.Context, digest string) ([]byte, error)
	// Put returns when a majority of servers has the value.
	Put(ctx context.Context, value []byte) (digest string, err error)
}
