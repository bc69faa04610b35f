package lead

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/lead/poison"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// Limits of one push. The replies to heartbeats wait behind it, and a new connection sends it again from its start.
const (
	pushItems = 256
	pushBytes = 128 << 10
)

// conn is a worker's connection. The goroutine that applies log entries only appends to
// a list, and Recv reads from it. The session's credit limits the length of the list.
type conn struct {
	t        *term
	session  *session
	attached workerproto.HelloReply
	wake     chan struct{}
	done     chan struct{}

	seq uint64 // of the last push; used by Recv only

	mu          sync.Mutex // lock the term's mutex first
	filled      bool       // pending includes the session's earlier assignments
	upto        uint64     // index of the newest entry that they include
	pending     []state.Assigned
	wait        []delayedAssignment // payload not readable yet
	kills       []state.Kill
	concurrency *uint32             // new concurrency limit, nil if it has not changed
	warmUp      *workerproto.WarmUp // nil unless it is still to be sent
	marks       []unansweredPush
	err         error // reason of its end
}

// unansweredPush is a push that the worker has not acknowledged.
type unansweredPush struct {
	seq uint64
	at  time.Time
}

var _ workerproto.Conn = (*conn)(nil)

func newConn(t *term, a workerproto.HelloReply) *conn {
	return &conn{t: t, attached: a, wake: make(chan struct{}, 1), done: make(chan struct{})}
}

// HelloReply implements workerproto.Conn.
func (c *conn) HelloReply() workerproto.HelloReply { return c.attached }

// Done returns a channel that is closed when the connection has ended.
func (c *conn) Done() <-chan struct{} { return c.done }

func (c *conn) assign(a *state.Assigned) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if a.Fence.Index <= c.upto {
		return // fill has already added it
	}
	c.pending = append(c.pending, *a)
	c.signal()
}

func (c *conn) kill(k state.Kill) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.kills = append(c.kills, k)
	c.signal()
}

func (c *conn) hasKills() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.kills) > 0
}

// bound passes on the worker's new concurrency limit.
func (c *conn) bound(n uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.concurrency = &n
	c.signal()
}

func (c *conn) signal() {
	poke(c.wake)
}

// fail ends the connection. Only the first reason counts.
func (c *conn) fail(why error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err == nil {
		c.err = why
		close(c.done)
	}
}

// end removes the connection from its session.
func (c *conn) end(why error) {
	c.t.mu.Lock()
	defer c.t.mu.Unlock()
	if c.session.conn == c {
		c.session.conn, c.session.dropped = nil, true
		c.t.wakeMonitor()
	}
	c.fail(why)
}

// Close implements workerproto.Conn.
func (c *conn) Close() { c.end(workerproto.ErrClosed) }

func (c *conn) failure() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// unanswered returns when the oldest push without an acknowledgement was sent.
func (c *conn) unanswered() (at time.Time, some bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.marks) == 0 {
		return time.Time{}, false
	}
	return c.marks[0].at, true
}

// Recv implements workerproto.Conn.
func (c *conn) Recv(ctx context.Context) (workerproto.Push, error) {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		p, some, err := c.next()
		if some || err != nil {
			return p, err
		}
		timer.Reset(c.rest(time.Now()))
		select {
		case <-timer.C:
		case <-c.wake:
		case <-c.done:
			return workerproto.Push{}, c.failure()
		case <-ctx.Done():
			return workerproto.Push{}, ctx.Err()
		}
	}
}

// next returns a push with what is pending, if anything is.
func (c *conn) next() (workerproto.Push, bool, error) {
	assigned, err := c.takeAssigned()
	if err != nil {
		return workerproto.Push{}, false, err
	}
	p := workerproto.Push{Assignments: c.giveUp()}
	if len(assigned) > 0 {
		p.Assignments = slices.Grow(p.Assignments, len(assigned))
		size := 0
		for i := range assigned {
			if i > 0 && size >= pushBytes {
				c.putBack(assigned[i:])
				break
			}
			a, ok := c.assignment(&assigned[i])
			if !ok {
				continue
			}
			size += len(a.Payload)
			p.Assignments = append(p.Assignments, a)
		}
	}
	p.Kills, p.Concurrency, p.WarmUp = c.takeKills(), c.takeBound(), c.takeWarmUp()
	if len(p.Assignments)+len(p.Kills) == 0 && p.Concurrency == nil && p.WarmUp == nil {
		return p, false, nil
	}
	c.seq++
	p.Seq = c.seq
	c.sent(p.Seq)
	return p, true, nil
}

func (c *conn) takeAssigned() ([]state.Assigned, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil || !c.filled {
		return nil, c.err
	}
	c.again(time.Now())
	n := min(len(c.pending), pushItems)
	taken := c.pending[:n:n]
	c.pending = c.pending[n:]
	if len(c.pending) == 0 {
		c.pending = nil
	}
	return taken, nil
}

func (c *conn) putBack(rest []state.Assigned) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pending = append(rest, c.pending...)
}

func (c *conn) takeBound() *uint32 {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := c.concurrency
	c.concurrency = nil
	return n
}

func (c *conn) takeWarmUp() *workerproto.WarmUp {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.warmUp
	c.warmUp = nil
	return w
}

// takeKills returns the pending kills as soon as all assignments that they can refer to
// were sent.
func (c *conn) takeKills() []workerproto.Kill {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.pending) > 0 {
		c.signal()
		return nil
	}
	if !c.filled || len(c.kills) == 0 {
		return nil
	}
	var out []workerproto.Kill
	var keep []state.Kill
	for _, k := range c.kills {
		if slices.ContainsFunc(c.wait, func(w delayedAssignment) bool { return w.Fence == k.Fence }) {
			keep = append(keep, k) // until the worker has the assignment
			c.signal()
			continue
		}
		out = append(out, workerproto.Kill{ID: k.ID, Fence: k.Fence, Terminate: k.Terminate, Interrupt: k.Interrupt})
	}
	c.kills = keep
	return out
}

// assignment adds the payload, which is not in the state machine. If it cannot be read
// now, the assignment waits here.
func (c *conn) assignment(a *state.Assigned) (out workerproto.Assignment, ok bool) {
	out = assignmentOf(a)
	var lasting *queue.PermanentError
	payload, err := c.t.payload(a)
	switch {
	case err == nil:
		out.Payload = c.t.cfg.Traces.Assign(a, queue.WithSharedFiles(payload, a.Files))
		c.given(a.Fence)
	case errors.As(err, &lasting):
		out.Fault, out.FaultType = lasting.Err.Message, lasting.Err.Type
		c.given(a.Fence)
	default:
		c.holdBack(a, err)
		return out, false
	}
	return out, true
}

func assignmentOf(a *state.Assigned) workerproto.Assignment {
	return workerproto.Assignment{Fence: a.Fence, ID: a.ID, Spec: a.Spec, Digest: a.Digest, SDK: a.SDK, Attempt: a.Attempt, Delivery: a.Delivery,
		Repeated: a.Repeated, Evictions: a.Evictions,
		Origin: workerproto.Origin{ClientID: a.Client, Root: nameOf(&a.Root), Parent: nameOf(&a.Parent), Retries: a.Retries}}
}

// nameOf returns the id by which the client knows a task, or nothing if there is none.
func nameOf(a *state.Ancestor) string {
	if a.Client != "" || a.ID.IsZero() {
		return a.Client
	}
	return a.ID.String()
}

// markEvery limits the number of recorded pushes: pushes within this time share a
// record.
const markEvery = 50 * time.Millisecond

func (c *conn) sent(seq uint64) {
	now := time.Now()
	c.mu.Lock()
	if n := len(c.marks); n > 1 && now.Sub(c.marks[n-1].at) < markEvery {
		c.marks[n-1].seq = seq
		c.mu.Unlock()
		return
	}
	c.marks = append(c.marks, unansweredPush{seq: seq, at: now})
	first := len(c.marks) == 1
	c.mu.Unlock()
	if first {
		c.t.wakeMonitor()
	}
}

// Heartbeat implements workerproto.Conn.
func (c *conn) Heartbeat(ctx context.Context, b workerproto.Heartbeat) error {
	if err := c.recordHeartbeat(b); err != nil {
		return err
	}
	c.recall(b.Cold)
	if b.WantsWarmUp {
		c.sendWarmUp()
	}
	return c.t.confirm(ctx)
}

// recall asks the worker to hand back those cold assignments for which a warmer worker has room.
// It adds nothing to kills that are still unsent, because they would pile up for a worker that reads no pushes.
func (c *conn) recall(cold []workerproto.ColdAssignment) {
	if c.hasKills() {
		return
	}
	id := c.session.id
	for _, m := range c.t.warmth.moves(id, cold) {
		for _, a := range c.t.cfg.Machine.Movable(id, m.assignments, m.to) {
			c.kill(state.Kill{Session: id, ID: a.ID, Fence: a.Fence})
		}
	}
}

// sendWarmUp sends the worker the modules in use, if they are known by now.
func (c *conn) sendWarmUp() {
	candidates, ok := c.t.warmth.modulesOfPeers(c.session.id, c.t.cfg.Machine.Workers())
	if !ok {
		return
	}
	var inUse []workerproto.ModuleInUse
	for _, code := range candidates {
		if sdk, current := c.t.cfg.CurrentModule(code); current {
			inUse = append(inUse, workerproto.ModuleInUse{Code: code, SDK: sdk})
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.warmUp = &workerproto.WarmUp{Modules: bounded(inUse)}
	c.signal()
}

func (c *conn) recordHeartbeat(b workerproto.Heartbeat) error {
	t := c.t
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := c.failure(); err != nil {
		return err
	}
	s := c.session
	if s.ending {
		return workerproto.ErrEnded
	}
	c.heard(b.Seq)
	s.heard = time.Now()
	t.note(s, b.Begun)
	t.warmth.record(s.id, &b)
	if s.silent {
		t.wakeMonitor()
	}
	return nil
}

// excuse restarts the time limit for acknowledgements.
func (c *conn) excuse(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.marks {
		c.marks[i].at = now
	}
}

func (c *conn) heard(seq uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := 0
	for n < len(c.marks) && c.marks[n].seq <= seq {
		n++
	}
	c.marks = c.marks[n:]
}

// End implements workerproto.Conn.
func (c *conn) End(ctx context.Context, begun []queue.Fence) error {
	_, err := c.t.propose(ctx, &command.EndSession{Session: c.session.id, Begun: begun, Reason: command.ReasonLeft})
	if errors.Is(err, workerproto.ErrEnded) {
		return nil
	}
	return err
}

// payload reads the payload for an assignment. Arguments that contain results of other tasks
// are checked here, because nobody could check them at submission. Large ones are left to the
// task: the leader has other workers to serve.
func (t *term) payload(a *state.Assigned) ([]byte, error) {
	raw, computed, err := t.cfg.Payloads.Payload(a.PayloadOf)
	if err != nil || !computed {
		return raw, err
	}
	p, err := queue.DecodePayload(raw)
	if err != nil || p.Blob != "" {
		return raw, err
	}
	err = t.cfg.Poison.Run("arguments-"+a.ID.String(), false, func() error { return t.cfg.Submitter.CheckArguments(t.ctx, a.Spec, &p) })
	if errors.Is(err, poison.ErrPoison) {
		err = &queue.PermanentError{Err: poisonError()}
	}
	return raw, err
}
