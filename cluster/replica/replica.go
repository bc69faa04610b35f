// Package replica combines the state machine and the store on one
// node. The log feeds it, and all readers use it. It finds a task whether it is
// unfinished and in memory, or finished and on disk. It also wakes callers that
// wait for the end of a task. read.go explains why a read sees one log index.
//
// It makes no decisions and proposes nothing.
package replica

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/queue"
)

// Options configures a replica. The replica sets Store.WriteChanges and
// Store.Dirty itself.
type Options struct {
	Store store.Options
	// Observers receive the effects of applied entries, in this order.
	Observers []*Observer
	// Panicked, if set, is called with an observer's name after each of its
	// panics.
	Panicked func(observer string)
	// Loaded, if set, is called with a loaded machine and its index before
	// anybody reads it. This happens at start and after the state of another
	// node was installed.
	Loaded func(index uint64, m *state.Machine)
	// Restored is called when a snapshot has replaced the state. It must not block, and may be nil.
	Restored func()
	// Values stores values that are too large to be inline.
	Values Values
	// ItemTasks returns the tasks of a map's items from its decision state, whose format belongs to the leader.
	ItemTasks func(state []byte, runs []queue.ID) []queue.ID
	// MaxValue is the limit in bytes for an assembled value. 0 means 64 MiB.
	MaxValue int64
	Logger   *slog.Logger
	// Isolated is the folder for log entries that make the state machine panic.
	// If it is empty, they are only in memory.
	Isolated string
	// Program is the version of this program for bug reports.
	Program string
}

// Replica implements cluster.StateMachine.
type Replica struct {
	opt  Options
	gate gate
	// swap is held while Restore replaces the store. Restore waits for readers
	// of the store, so these must not wait for swap.
	swap sync.RWMutex
	// swaps counts the calls of Restore that have started to close a store.
	swaps   atomic.Uint64
	now     atomic.Pointer[generation]
	waiters waiters
	singles singleTasks
	// observers holds the replica's own observers, followed by those of the
	// options.
	observers []*Observer
	caches

	log      ReadLog
	isolated *isolatedEntries
	panics   atomic.Uint64

	checksums checksums
}

// generation is a machine with its store. Restoring a snapshot creates a new
// one.
type generation struct {
	machine *state.Machine
	store   *store.Store
}

// Open loads a replica from its store, or creates an empty one.
func Open(opt Options) (*Replica, error) {
	opt.Logger = cmp.Or(opt.Logger, slog.New(slog.DiscardHandler))
	r := &Replica{opt: opt, waiters: newWaiters()}
	var err error
	if r.isolated, err = openIsolated(opt.Isolated); err != nil {
		return nil, err
	}
	waiting := &Observer{Name: "waiters", Applied: func(_ uint64, e *state.Effects) { r.waiters.ended(e.Transitions) }, Missed: func(uint64) { r.waiters.all() }}
	singles := &Observer{Name: "single tasks", Applied: r.singles.applied}
	r.observers = append([]*Observer{waiting, singles}, opt.Observers...)
	g, err := r.open()
	if err != nil {
		return nil, err
	}
	r.now.Store(g)
	return r, nil
}

func (r *Replica) open() (*generation, error) {
	g := &generation{}
	opt := r.opt.Store
	opt.WriteChanges = func() bool {
		if !g.machine.WriteSomeChanges(changesPerWrite(r.Awaited())) {
			return false
		}
		r.beforeCheckpoint(g.store.AppliedIndex())
		return true
	}
	opt.Dirty = func() int { return g.machine.DirtyBytes() }
	s, err := store.Open(opt)
	if err != nil {
		return nil, err
	}
	g.store = s
	g.machine = state.New(s)
	scan := func(prefix []byte, fn func(key, value []byte) error) error { return s.Load([][]byte{prefix}, fn) }
	if err := g.machine.Load(scan); err != nil {
		return nil, fmt.Errorf("load the state machine: %w", closing(s, err))
	}
	r.checksums.restart(s.AppliedIndex(), g.machine.Checksum())
	if r.opt.Loaded != nil {
		r.opt.Loaded(s.AppliedIndex(), g.machine)
	}
	return g, nil
}

func closing(c io.Closer, err error) error {
	if e := c.Close(); e != nil {
		return fmt.Errorf("%w (and closing failed: %w)", err, e)
	}
	return err
}

// Machine returns the current state machine for one of its views. Do not keep it,
// because a restored snapshot replaces it. Two views can be of different indexes.
func (r *Replica) Machine() *state.Machine { return r.now.Load().machine }

// Store returns the current store.
func (r *Replica) Store() *store.Store { return r.now.Load().store }

// Apply implements cluster.StateMachine.
func (r *Replica) Apply(index, term uint64, entry []byte) []command.Result {
	g := r.now.Load()
	if index <= g.store.AppliedIndex() {
		return nil
	}
	out, rewritten := r.applyEntry(g, index, term, entry)
	if rewritten {
		r.restartObservers(index)
	}
	r.notify(index, &out.Effects)
	g.store.Wait() // waits for the disk without blocking readers at the gate
	return out.Results
}

// AppliedIndex implements cluster.StateMachine.
func (r *Replica) AppliedIndex() uint64 { return r.Store().AppliedIndex() }

// DurableIndex implements cluster.StateMachine.
func (r *Replica) DurableIndex() uint64 { return r.Store().DurableIndex() }

// Checkpoint implements cluster.StateMachine.
func (r *Replica) Checkpoint(ctx context.Context) error { return r.Store().Checkpoint(ctx) }

// WriteSnapshot implements cluster.StateMachine.
func (r *Replica) WriteSnapshot(ctx context.Context, w io.Writer) (index, term uint64, err error) {
	return r.Store().WriteSnapshot(ctx, w)
}

// Restore implements cluster.StateMachine. Readers that use the store during its
// replacement wait for the new one. If the new store cannot be opened, the node
// must stop.
func (r *Replica) Restore(snapshot io.Reader) error {
	if err := store.Restore(r.opt.Store.Dir, snapshot); err != nil {
		return err
	}
	r.swap.Lock()
	defer r.swap.Unlock()
	r.swaps.Add(1)
	if err := r.Store().Close(); err != nil {
		r.opt.Logger.Warn("failed to close the replaced store cleanly", "err", err)
	}
	g, err := r.open()
	if err != nil {
		err = fmt.Errorf("open the restored state: %w", err)
		if r.opt.Store.Failed != nil {
			r.opt.Store.Failed(err)
		}
		return err
	}
	r.now.Store(g)
	if r.opt.Restored != nil {
		r.opt.Restored()
	}
	r.waiters.all()
	return nil
}

// Close stores all applied entries and closes the store.
func (r *Replica) Close() error {
	r.waiters.all()
	return r.Store().Close()
}

// Time implements cluster.StateMachine.
func (r *Replica) Time() int64 { return r.Machine().Now() }

// Observer receives the effects of applied entries, in log order. The state
// machine does not depend on it. If an observer panics, the replica logs and
// counts the panic and continues.
type Observer struct {
	// Name identifies the observer in logs and metrics.
	Name string
	// Applied receives the effects of each entry, on the applying goroutine. It
	// must not block.
	Applied func(index uint64, e *state.Effects)
	// Missed, if set, is called when Applied has panicked at an entry, so that the
	// observer can start again from the state machine.
	Missed func(index uint64)
	// BeforeCheckpoint, if set, is called before the store writes a checkpoint.
	BeforeCheckpoint func()

	panics atomic.Uint64
}

// notify passes the effects of an applied entry to the observers.
func (r *Replica) notify(index uint64, e *state.Effects) {
	for _, o := range r.observers {
		if r.guard(o, index, func() { o.Applied(index, e) }) || o.Missed == nil {
			continue
		}
		r.guard(o, index, func() { o.Missed(index) })
	}
}

// restartObservers lets all observers start again from the state machine,
// because an entry that they have seen was undone.
func (r *Replica) restartObservers(index uint64) {
	for _, o := range r.observers {
		if o.Missed != nil {
			r.guard(o, index, func() { o.Missed(index) })
		}
	}
}

// beforeCheckpoint informs the observers that a checkpoint follows.
func (r *Replica) beforeCheckpoint(index uint64) {
	for _, o := range r.observers {
		if o.BeforeCheckpoint != nil {
			r.guard(o, index, o.BeforeCheckpoint)
		}
	}
}

// guard calls an observer's function and reports whether it returned without a
// panic. It logs the 1st, 2nd, 4th, 8th … panic of each observer.
func (r *Replica) guard(o *Observer, index uint64, call func()) (ok bool) {
	defer func() {
		fault := recover()
		if fault == nil {
			return
		}
		n := o.panics.Add(1)
		if r.opt.Panicked != nil {
			r.opt.Panicked(o.Name)
		}
		if n&(n-1) == 0 {
			r.opt.Logger.Error("an observer of the log panicked. The state is not affected, but please report this bug",
				"observer", o.Name, "index", index, "panics", n, "panic", fault, "stack", string(debug.Stack()))
		}
	}()
	call()
	return true
}
