package replica

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/queue"
)

// waiters holds the callers that wait for the end of tasks or runs.
type waiters struct {
	count  atomic.Int64
	mu     *sync.Mutex
	byTask map[queue.ID][]chan struct{}
}

func newWaiters() waiters {
	return waiters{mu: &sync.Mutex{}, byTask: map[queue.ID][]chan struct{}{}}
}

// ended wakes the callers that wait for tasks and runs that an entry has ended.
// It costs almost nothing if nobody waits. Open registers it as an observer of
// applied entries.
func (w *waiters) ended(moves []entry.Transition) {
	if w.count.Load() == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := range moves {
		if moves[i].To.Final() {
			w.wake(moves[i].ID)
		}
	}
}

func (w *waiters) wake(id queue.ID) {
	for _, c := range w.byTask[id] {
		close(c)
	}
	delete(w.byTask, id)
}

// all wakes all callers, so that they check again.
func (w *waiters) all() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id := range w.byTask {
		w.wake(id)
	}
}

func (w *waiters) add(id queue.ID) chan struct{} {
	c := make(chan struct{})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.count.Add(1)
	w.byTask[id] = append(w.byTask[id], c)
	return c
}

func (w *waiters) leave(id queue.ID, c chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.count.Add(-1)
	list := w.byTask[id]
	for i := range list {
		if list[i] == c {
			w.byTask[id] = append(list[:i:i], list[i+1:]...)
			break
		}
	}
	if len(w.byTask[id]) == 0 {
		delete(w.byTask, id)
	}
}

// WaitTask returns nil when the task has ended or does not exist in the applied
// state. Otherwise it returns ctx's error. Apply wakes it with the log entry that
// ends the task, on each server, so a client can wait on any of them.
func (r *Replica) WaitTask(ctx context.Context, id queue.ID) error {
	return r.wait(ctx, id, func(m *state.Machine) bool { return m.Alive(id) || m.IsUpcoming(id) })
}

func (r *Replica) wait(ctx context.Context, id queue.ID, isAlive func(*state.Machine) bool) error {
	for {
		c := r.waiters.add(id)
		var alive bool
		if err := r.read(func(r reader) error { alive = isAlive(r.machine); return nil }); !alive || err != nil {
			r.waiters.leave(id, c)
			return err
		}
		select {
		case <-c:
			r.waiters.leave(id, c)
		case <-ctx.Done():
			r.waiters.leave(id, c)
			return ctx.Err()
		}
	}
}

const (
	// If an entry assigns fewer tasks than this, users may be waiting for each of
	// them, for a while. Large work then yields to them.
	fewAssigned = 16
	awaitedFor  = time.Second
	// changesPerPart is the number of changed tasks and runs that a part of a
	// checkpoint writes while users may be waiting [512: 0.5 ms]. Without them, one
	// part writes everything, because tasks that change again between the parts are
	// written twice [batches of 10,000: 25 % slower].
	changesPerPart = 512
	allChanges     = 1 << 30
)

// singleTasks is the time of the last entry that assigned only a few tasks, in Unix
// nanoseconds. It is safe for concurrent use.
type singleTasks struct{ assigned atomic.Int64 }

func (s *singleTasks) applied(_ uint64, e *state.Effects) {
	if n := len(e.Assigned); n > 0 && n < fewAssigned {
		s.assigned.Store(time.Now().UnixNano())
	}
}

// Awaited reports whether users may be waiting for single tasks.
func (r *Replica) Awaited() bool {
	return time.Since(time.Unix(0, r.singles.assigned.Load())) <= awaitedFor
}

// changesPerWrite returns the number of changes that the next part of a checkpoint writes.
func changesPerWrite(awaited bool) int {
	if awaited {
		return changesPerPart
	}
	return allChanges
}
