package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/clock"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// Limits of a log entry.
const (
	entryBytes    = queue.EntrySize
	entryCommands = 1024
	// entriesInFlight allows one entry to be filled while another one is being
	// written. A second entry is sent only if at least this much is waiting.
	// Otherwise its extra write would also delay the callers of the first entry
	// [few callers: a third more commands a second without].
	entriesInFlight = 2
	secondCommands  = 16
	secondBytes     = 16 << 10
)

// inlineBytes is the limit of queued bytes up to which the applying goroutine
// builds the next entry itself. Waking another goroutine would take longer.
const inlineBytes = 16 << 10

// unreaped is the limit of entries whose future has not been read yet.
const unreaped = 16

// call holds one or more commands of a caller, which share an entry.
type call struct {
	cmds [][]byte
	size int

	// The following fields are set before done is signalled.
	results     []command.Result
	index, term uint64
	err         error
	done        chan struct{} // has a buffer of one

	state callState // protected by the queue's mutex
}

type callState uint8

const (
	callQueued    callState = iota
	callSent                // in an entry or a request; its outcome cannot be changed any more
	callAbandoned           // the caller gave up before it was sent
)

func newCall(cmds [][]byte) (*call, error) {
	c := &call{cmds: cmds, done: make(chan struct{}, 1)}
	for _, cmd := range cmds {
		c.size += len(cmd) + 4
	}
	if c.size > queue.MaxProposal || len(cmds) > 4*entryCommands {
		return nil, fmt.Errorf("%w: %d commands of %d bytes", ErrTooLarge, len(cmds), c.size)
	}
	return c, nil
}

func (c *call) end(results []command.Result, index, term uint64, err error) {
	c.results = results
	c.index = index
	c.term = term
	c.err = err
	c.done <- struct{}{}
}

// await waits for the result of a call. If ctx ends before the call is sent,
// await removes it from the queue. mu protects the queue.
func (c *call) await(ctx context.Context, mu *sync.Mutex, queue *callQueue) error {
	select {
	case <-c.done:
		return c.err
	case <-ctx.Done():
	}
	mu.Lock()
	defer mu.Unlock()
	select {
	case <-c.done:
		return c.err
	default:
	}
	if c.state == callSent {
		return fmt.Errorf("%w: %w", command.ErrUnknownOutcome, context.Cause(ctx))
	}
	c.state = callAbandoned
	queue.abandon(c)
	return fmt.Errorf("%w: %w", ErrNotLeader, context.Cause(ctx))
}

// entry is a log entry that is being committed.
type entry struct {
	data   []byte
	count  int
	calls  []*call
	future raft.ApplyFuture
}

// proposer combines the commands of concurrent callers into log entries. A
// single command is sent immediately on its caller's goroutine. The applying
// goroutine wakes the caller directly with the result.
type proposer struct {
	apply func(data []byte) raft.ApplyFuture
	clock *clock.Clock

	wake chan struct{}
	reap chan *entry

	mu       sync.Mutex
	term     uint64 // 0 if this node does not lead or has not caught up yet
	queue    callQueue
	inflight []*entry
	unreaped int
}

func newProposer(apply func([]byte) raft.ApplyFuture, c *clock.Clock) *proposer {
	return &proposer{apply: apply, clock: c, wake: make(chan struct{}, 1), reap: make(chan *entry, unreaped)}
}

// open accepts commands, because this node leads in a term and has applied all
// earlier entries.
func (p *proposer) open(term uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.term = term
}

// close refuses all commands that are not in an entry yet.
func (p *proposer) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.term = 0
	for c := p.queue.pop(); c != nil; c = p.queue.pop() {
		c.end(nil, 0, 0, ErrNotLeader)
	}
}

// propose sends a call and waits for its result.
func (p *proposer) propose(ctx context.Context, c *call) error {
	p.mu.Lock()
	if p.term == 0 {
		p.mu.Unlock()
		return ErrNotLeader
	}
	c.state = callQueued
	p.queue.push(c)
	p.flush()
	p.mu.Unlock()
	return c.await(ctx, &p.mu, &p.queue)
}

// flush sends entries while calls are waiting and the limits allow it. The
// caller holds p.mu, so the times T have the same order as the entries.
func (p *proposer) flush() {
	for p.term != 0 && p.maySend() && p.unreaped < unreaped {
		calls, count, _ := p.queue.take(entryCommands, entryBytes)
		if count == 0 {
			return
		}
		commands := make([][]byte, 0, count)
		for _, c := range calls {
			commands = append(commands, c.cmds...)
		}
		e := &entry{calls: calls, count: count, data: command.EncodeBatch(p.clock.Now(), commands...)}
		p.inflight = append(p.inflight, e)
		p.unreaped++
		e.future = p.apply(e.data)
		p.reap <- e
	}
}

// maySend reports whether another entry may be sent now.
func (p *proposer) maySend() bool {
	if len(p.inflight) == 0 {
		return true
	}
	return len(p.inflight) < entriesInFlight &&
		(p.queue.count >= secondCommands || p.queue.bytes >= secondBytes)
}

// applied passes the results of an entry to its callers if this node proposed
// it. It returns true if so and no other entry is being committed.
func (p *proposer) applied(l *raft.Log, results []command.Result) bool {
	p.mu.Lock()
	var mine *entry
	for _, e := range p.inflight {
		if len(l.Data) == len(e.data) && &l.Data[0] == &e.data[0] {
			mine = e
		}
	}
	p.mu.Unlock()
	if mine == nil {
		return false
	}
	if len(results) != mine.count {
		return p.finish(mine, nil, 0, 0, fmt.Errorf("log entry %d with %d commands returned %d results", l.Index, mine.count, len(results)))
	}
	return p.finish(mine, results, l.Index, l.Term, nil)
}

// finish ends an entry. Further calls for the same entry have no effect. It
// reports whether no other entry is being committed.
func (p *proposer) finish(e *entry, results []command.Result, index, term uint64, err error) bool {
	p.mu.Lock()
	if !p.release(e) {
		p.mu.Unlock()
		return false
	}
	if p.queue.bytes <= inlineBytes {
		p.flush()
	} else {
		p.poke()
	}
	last := len(p.inflight) == 0
	p.mu.Unlock()
	for _, c := range e.calls {
		if err != nil {
			c.end(nil, 0, 0, err)
			continue
		}
		n := len(c.cmds)
		c.end(results[:n:n], index, term, nil)
		results = results[n:]
	}
	return last
}

func (p *proposer) release(e *entry) bool {
	for i, other := range p.inflight {
		if other == e {
			p.inflight = append(p.inflight[:i], p.inflight[i+1:]...)
			return true
		}
	}
	return false
}

func (p *proposer) poke() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// run builds large entries and handles failed ones until ctx ends.
func (p *proposer) run(ctx context.Context, work *sync.WaitGroup) {
	work.Go(func() {
		for {
			select {
			case <-p.wake:
				p.mu.Lock()
				p.flush()
				p.mu.Unlock()
			case <-ctx.Done():
				return
			}
		}
	})
	work.Go(func() {
		for {
			select {
			case e := <-p.reap:
				p.reapOne(e)
			case <-ctx.Done():
				return
			}
		}
	})
}

func (p *proposer) reapOne(e *entry) {
	err := e.future.Error()
	p.mu.Lock()
	p.unreaped--
	waits := p.queue.count > 0
	p.mu.Unlock()
	if err != nil {
		p.finish(e, nil, 0, 0, proposalError(err))
	} else if waits {
		p.poke()
	}
}

// idle reports whether no entry is being committed.
func (p *proposer) idle() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.inflight) == 0 && p.unreaped == 0
}

// Propose appends an encoded command to the log, through the leader on
// whichever node it is. It returns the command's result and the index of its
// entry. It waits for a leader until ctx ends.
//
// ErrNotLeader and ErrNoLeader mean that the command did not enter the log.
// ErrUnknownOutcome means that it may have. The caller must not change cmd
// until Propose has returned a result or an error of the first kind.
func (n *Node) Propose(ctx context.Context, cmd []byte) (command.Result, uint64, error) {
	c, err := newCall([][]byte{cmd})
	if err != nil {
		return command.Result{}, 0, err
	}
	for {
		_, changed := n.Leadership()
		err := n.proposer.propose(ctx, c)
		if errors.Is(err, ErrNotLeader) && ctx.Err() == nil {
			err = n.forward(ctx, c)
		}
		switch {
		case err == nil:
			return c.results[0], c.index, nil
		case !errors.Is(err, ErrNotLeader):
			return command.Result{}, 0, err
		case ctx.Err() != nil:
			return command.Result{}, 0, fmt.Errorf("%w: %w", command.ErrNoLeader, err)
		}
		if err := n.waitLeader(ctx, changed); err != nil {
			return command.Result{}, 0, err
		}
	}
}

// ProposeAsLeader appends decisions of a leader to the log. They share an entry in the given
// order, and must fit into one. They are only valid in the current term, so it
// returns ErrNoLeader instead of passing them to the next leader. That one may have decided
// otherwise, for example that a worker's session continues. ctx must end with the term of the decision.
func (n *Node) ProposeAsLeader(ctx context.Context, cmds [][]byte) ([]command.Result, error) {
	c, err := newCall(cmds)
	if err != nil || len(cmds) == 0 {
		return nil, err
	}
	l, changed := n.Leadership()
	for term := l.Term; l.Self && l.Term == term && ctx.Err() == nil; l, changed = n.Leadership() {
		switch err := n.proposer.propose(ctx, c); {
		case err == nil:
			return c.results, nil
		case !errors.Is(err, ErrNotLeader):
			return nil, err
		}
		if err := n.waitLeader(ctx, changed); err != nil { // a transfer of the leadership can still fail
			return nil, err
		}
	}
	return nil, fmt.Errorf("%w: %w", command.ErrNoLeader, ErrNotLeader)
}

// callQueue holds calls in the order of arrival. The owner's mutex protects it.
type callQueue struct {
	list  []*call
	head  int
	count int // commands of all calls that were not abandoned
	bytes int
}

func (q *callQueue) push(c *call) {
	q.list = append(q.list, c)
	q.count += len(c.cmds)
	q.bytes += c.size
}

// abandon uncounts a call whose caller has given up. pop skips it later.
func (q *callQueue) abandon(c *call) {
	q.count -= len(c.cmds)
	q.bytes -= c.size
}

// pop removes and returns the oldest call, or nil.
func (q *callQueue) pop() *call {
	for q.head < len(q.list) {
		c := q.list[q.head]
		q.list[q.head] = nil
		q.head++
		if q.head == len(q.list) {
			q.list, q.head = q.list[:0], 0
		}
		if c.state == callAbandoned {
			continue
		}
		q.count -= len(c.cmds)
		q.bytes -= c.size
		c.state = callSent
		return c
	}
	return nil
}

// peek returns the oldest call without removing it, or nil.
func (q *callQueue) peek() *call {
	for q.head < len(q.list) && q.list[q.head].state == callAbandoned {
		q.list[q.head] = nil
		q.head++
	}
	if q.head == len(q.list) {
		q.list, q.head = q.list[:0], 0
		return nil
	}
	return q.list[q.head]
}

// take removes the oldest calls that fit into the limits together. It takes at
// least one.
func (q *callQueue) take(maxCount, maxBytes int) (calls []*call, count, size int) {
	for c := q.peek(); c != nil; c = q.peek() {
		if count > 0 && (count+len(c.cmds) > maxCount || size+c.size > maxBytes) {
			break
		}
		count += len(c.cmds)
		size += c.size
		calls = append(calls, q.pop())
	}
	q.compact()
	return calls, count, size
}

// compact moves the remaining calls to the front if most of the list is unused.
// Otherwise a queue that is never empty would grow forever.
func (q *callQueue) compact() {
	if q.head > 1024 && q.head > len(q.list)/2 {
		n := copy(q.list, q.list[q.head:])
		clear(q.list[n:])
		q.list, q.head = q.list[:n], 0
	}
}
