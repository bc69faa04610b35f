package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/windrow-dev/windrow/cluster/command"
)

// requestsInFlight is the limit of concurrent forwarded requests. It is high
// enough for the leader's log entries to overlap.
const requestsInFlight = 4

// forwarder combines the commands of this node's callers into requests to one
// leader. A single command is sent immediately.
type forwarder struct {
	node *Node
	addr string
	// connect ends when the forwarder is retired. Callers then stop waiting for
	// a connection to the old leader.
	connect context.Context
	giveUp  context.CancelFunc
	// requests counts those that await a response. A retired forwarder adds none.
	requests sync.WaitGroup

	mu       sync.Mutex
	queue    callQueue
	inflight int
	retired  bool // another node leads now
}

// forward sends a call to the leader if another node leads.
func (n *Node) forward(ctx context.Context, c *call) error {
	f := n.forwarding()
	if f == nil {
		return ErrNotLeader
	}
	f.mu.Lock()
	if f.retired {
		f.mu.Unlock()
		return ErrNotLeader
	}
	c.state = callQueued
	f.queue.push(c)
	f.flush()
	f.mu.Unlock()
	return c.await(ctx, &f.mu, &f.queue)
}

// forwarding returns the forwarder to the current leader, or nil.
func (n *Node) forwarding() *forwarder {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.forwarder
}

// redirect replaces the forwarder after a change of leadership. Calls that wait
// for the old leader return and can be sent to the new one. The caller holds
// n.mu.
func (n *Node) redirect(l Leadership) {
	old := n.forwarder
	switch {
	case l.Self || l.Addr == "":
		n.forwarder = nil
	case old == nil || old.addr != l.Addr:
		n.forwarder = &forwarder{node: n, addr: l.Addr}
		n.forwarder.connect, n.forwarder.giveUp = context.WithCancel(n.ctx)
	}
	if old != nil && old != n.forwarder {
		old.retire()
		n.retired = old
	}
}

func (f *forwarder) retire() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.retired = true
	f.giveUp()
	for c := f.queue.pop(); c != nil; c = f.queue.pop() {
		c.end(nil, 0, 0, ErrNotLeader)
	}
}

// flush sends requests while calls are waiting and the limit allows it. The
// caller holds f.mu.
func (f *forwarder) flush() {
	for f.inflight < requestsInFlight && !f.retired {
		calls, count, size := f.queue.take(entryCommands, entryBytes)
		if count == 0 {
			return
		}
		f.inflight++
		f.requests.Add(1)
		f.node.work.Go(func() { f.send(calls, count, size) })
	}
}

func (f *forwarder) send(calls []*call, count, size int) {
	defer f.requests.Done()
	cmds := make([][]byte, 0, count)
	for _, c := range calls {
		cmds = append(cmds, c.cmds...)
	}
	index, results, err := f.ask(cmds, size)
	f.mu.Lock()
	f.inflight--
	f.flush()
	f.mu.Unlock()
	for _, c := range calls {
		if err != nil {
			c.end(nil, 0, 0, err)
			continue
		}
		n := len(c.cmds)
		c.end(results[:n:n], index, 0, nil)
		results = results[n:]
	}
}

// ask sends a request. It does not use a caller's context, because the request
// contains the commands of several callers. It ends at the latest when the
// connection breaks.
func (f *forwarder) ask(cmds [][]byte, size int) (uint64, []command.Result, error) {
	if err := f.node.cfg.Net.Reach(f.connect, f.addr); err != nil {
		return 0, nil, fromPeer(err)
	}
	b, err := f.node.cfg.Net.Call(f.node.ctx, f.addr, callPropose, appendList(make([]byte, 0, size+8), cmds))
	if err != nil {
		return 0, nil, fromPeer(err)
	}
	index, results, err := readOutcome(b)
	if err == nil && len(results) != len(cmds) {
		err = fmt.Errorf("%w: %d results for %d commands", errWire, len(results), len(cmds))
	}
	if err != nil {
		return 0, nil, fmt.Errorf("%w: %w", command.ErrUnknownOutcome, err)
	}
	return index, results, nil
}

// drainForwarders waits until the other servers have stopped forwarding to this former
// leader, and have received its responses. They learn of a transfer later than it does. If
// it closed its connections at once, their last commands would have an unknown outcome.
func (n *Node) drainForwarders() {
	ctx, cancel := context.WithTimeout(n.ctx, closeLimit)
	defer cancel()
	var calls sync.WaitGroup
	for _, s := range n.servers() {
		if s.ID == n.id {
			continue
		}
		calls.Go(func() {
			if _, err := ask[struct{}](ctx, n, string(s.Address), callDrain, n.ID()); err != nil {
				n.log.Debug("failed to wait for forwarded commands", "server", nodeOf(s.ID), "error", err)
			}
		})
	}
	calls.Wait()
}

// serveDrain returns once this node has no more requests to the former leader with an id.
func (n *Node) serveDrain(ctx context.Context, id string) (struct{}, error) {
	for l, changed := n.Leadership(); l.ID == id; l, changed = n.Leadership() {
		if err := n.waitLeader(ctx, changed); err != nil {
			return struct{}{}, err
		}
	}
	n.mu.Lock()
	retired := n.retired
	n.mu.Unlock()
	if retired != nil {
		retired.requests.Wait() // at most until the connection breaks
	}
	return struct{}{}, nil
}

// servePropose proposes the commands of another node. It never forwards them;
// the other node must find the next leader itself.
func (n *Node) servePropose(ctx context.Context, b []byte) ([]byte, error) {
	cmds, err := readList(b)
	if err != nil {
		return nil, err
	}
	if len(cmds) == 0 {
		return nil, errors.New("no commands")
	}
	results := make([]command.Result, len(cmds))
	let := make([][]byte, 0, len(cmds))
	for i, cmd := range cmds {
		results[i] = n.cfg.Check(cmd)
		if results[i].Code == command.OK {
			let = append(let, cmd)
		}
	}
	c, err := newCall(let)
	if err != nil {
		return nil, err
	}
	c.index = n.AppliedIndex()
	if len(let) > 0 {
		if err := n.proposer.propose(ctx, c); err != nil {
			return nil, err
		}
	}
	next := c.results
	for i := range results {
		if results[i].Code == command.OK {
			results[i], next = next[0], next[1:]
		}
	}
	return appendOutcome(nil, c.index, results), nil
}
