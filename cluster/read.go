package cluster

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/command"
)

// WaitIndex waits until this node has applied an entry.
func (n *Node) WaitIndex(ctx context.Context, index uint64) error {
	return n.applied.wait(ctx, index)
}

// ReadIndex waits until this node shows everything that any node had
// acknowledged before the call. Subsequent reads are linearizable. It returns
// an index up to which entries are visible. If there is no leader, it waits
// until ctx ends and returns ErrNoLeader.
func (n *Node) ReadIndex(ctx context.Context) (uint64, error) {
	if n.alone() {
		// No other node can have acknowledged anything, and this node applies
		// entries before it acknowledges them.
		return n.state.AppliedIndex(), nil
	}
	index, err := n.reads.join(ctx)
	if err != nil {
		return 0, err
	}
	return index, n.applied.wait(ctx, index)
}

// ConfirmLeader returns nil if no other node had become the leader before the call. Concurrent calls share one
// round trip to a majority.
func (n *Node) ConfirmLeader(ctx context.Context) error {
	if n.alone() {
		return nil
	}
	_, err := n.confirms.once(ctx)
	return err
}

// alone reports whether this node leads and is the only voter. No other node
// can take over without its vote, which would end its leadership first.
func (n *Node) alone() bool {
	l, _ := n.Leadership()
	if !l.Self || n.raft.State() != raft.Leader {
		return false
	}
	voters := 0
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter {
			if s.ID != n.id {
				return false
			}
			voters++
		}
	}
	return voters == 1
}

// confirmed returns the leader's read index. This node led in its term after
// the call began, and all entries committed before the call are at or below the
// index.
func (n *Node) confirmed() (uint64, error) {
	l, _ := n.Leadership()
	if !l.Self { // Self implies that an entry of its own term is committed
		return 0, ErrNotLeader
	}
	commit := n.raft.CommitIndex()
	if err := n.confirmTerm(l.Term); err != nil {
		return 0, err
	}
	return n.logs.LastCommand(commit, n.state.AppliedIndex())
}

// readIndex requests the read index from the current leader.
func (n *Node) readIndex() (uint64, error) {
	l, _ := n.Leadership()
	switch {
	case l.Self:
		return n.confirms.once(n.ctx)
	case l.Addr == "":
		return 0, ErrNotLeader
	}
	ctx, cancel := context.WithTimeout(n.ctx, n.cfg.scaled(readLimit))
	defer cancel()
	b, err := n.cfg.Net.Call(ctx, l.Addr, callRead, nil)
	if err != nil { // a failed read has no effect, so it is safe to retry
		return 0, fmt.Errorf("%w: %w", ErrNotLeader, err)
	}
	index, size := binary.Uvarint(b)
	if size <= 0 {
		return 0, errWire
	}
	return index, nil
}

// readLimit is the time for a leader to answer before the read is retried.
const readLimit = time.Second

func (n *Node) serveRead(ctx context.Context, _ []byte) ([]byte, error) {
	index, err := n.confirms.once(ctx)
	if err != nil {
		return nil, err
	}
	return binary.AppendUvarint(nil, index), nil
}

// readRounds combines concurrent reads. All callers that arrive during a round
// share the next one, so their round starts after their call.
type readRounds struct {
	node *Node
	ask  func() (uint64, error)

	mu      sync.Mutex
	running bool
	next    *readRound
	closed  bool
}

type readRound struct {
	done  chan struct{}
	index uint64
	err   error
}

func newReadRounds(n *Node, ask func() (uint64, error)) *readRounds {
	return &readRounds{node: n, ask: ask}
}

// once takes part in the next round.
func (r *readRounds) once(ctx context.Context) (uint64, error) {
	round, err := r.enter()
	if err != nil {
		return 0, err
	}
	select {
	case <-round.done:
		return round.index, round.err
	case <-ctx.Done():
		return 0, fmt.Errorf("%w: %w", command.ErrNoLeader, context.Cause(ctx))
	}
}

// join repeats rounds until one has found a leader.
func (r *readRounds) join(ctx context.Context) (uint64, error) {
	for {
		_, changed := r.node.Leadership()
		index, err := r.once(ctx)
		if !errors.Is(err, ErrNotLeader) {
			return index, err
		}
		if err := r.node.waitLeader(ctx, changed); err != nil {
			return 0, err
		}
	}
}

func (r *readRounds) enter() (*readRound, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil, ErrClosed
	}
	if r.next == nil {
		r.next = &readRound{done: make(chan struct{})}
		if !r.running {
			r.running = true
			r.node.work.Go(r.run)
		}
	}
	return r.next, nil
}

func (r *readRounds) run() {
	for {
		r.mu.Lock()
		round := r.next
		r.next = nil
		if round == nil {
			r.running = false
			r.mu.Unlock()
			return
		}
		r.mu.Unlock()
		round.index, round.err = r.ask()
		close(round.done)
	}
}

func (r *readRounds) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
}

func (r *readRounds) idle() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.running
}

// retryPause is the pause before a retry if the known leader did not act as one
// and no change of leadership was seen.
const retryPause = 20 * time.Millisecond

// waitLeader waits for a change of leadership, but at most retryPause.
func (n *Node) waitLeader(ctx context.Context, changed <-chan struct{}) error {
	select {
	case <-changed:
		return nil
	case <-time.After(retryPause):
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", command.ErrNoLeader, context.Cause(ctx))
	case <-n.ctx.Done():
		return ErrClosed
	}
}

// watermark lets goroutines wait until an entry is applied.
type watermark struct {
	current func() uint64 // returns the applied index
	waiting atomic.Int64  // lets advance return quickly if nobody waits

	mu      sync.Mutex
	waiters []*waiter // ordered by index
}

type waiter struct {
	index uint64
	done  chan struct{}
}

// advance wakes the waiters whose entry is applied.
func (w *watermark) advance() {
	if w.waiting.Load() == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	now, reached := w.current(), 0
	for reached < len(w.waiters) && w.waiters[reached].index <= now {
		close(w.waiters[reached].done)
		reached++
	}
	w.waiters = slices.Delete(w.waiters, 0, reached)
	w.waiting.Add(-int64(reached))
}

func (w *watermark) wait(ctx context.Context, index uint64) error {
	if w.current() >= index {
		return nil
	}
	me := &waiter{index: index, done: make(chan struct{})}
	w.enter(me)
	w.advance()
	select {
	case <-me.done:
		return nil
	case <-ctx.Done():
		w.leave(me)
		return context.Cause(ctx)
	}
}

// enter adds a waiter. wait then calls advance to check the index again, so no
// wake-up can be missed.
func (w *watermark) enter(me *waiter) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.waiting.Add(1)
	at, _ := slices.BinarySearchFunc(w.waiters, me.index+1, func(o *waiter, index uint64) int {
		return cmp.Compare(o.index, index)
	})
	w.waiters = slices.Insert(w.waiters, at, me)
}

func (w *watermark) leave(me *waiter) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if i := slices.Index(w.waiters, me); i >= 0 {
		w.waiters = slices.Delete(w.waiters, i, i+1)
		w.waiting.Add(-1)
	}
}
