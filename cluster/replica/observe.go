package replica

import (
	"runtime/debug"
	"sync/atomic"

	"github.com/windrow-dev/windrow/cluster/state"
)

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
