package lead

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// attach connects a worker to its session, and opens one if necessary. The new
// connection first sends what the worker lacks.
func (t *term) attach(ctx context.Context, h *workerproto.Hello) (*conn, error) {
	if !t.takeTurn(h.Worker) {
		return nil, workerproto.ErrBusy
	}
	defer t.giveTurn(h.Worker)
	v, open := t.openOf(h.Worker)
	if open && h.LockID != v.LockID {
		return nil, workerproto.ErrIDInUse
	}
	if open && h.Incarnation < v.Incarnation { // the network has delayed this hello, and the newer session may be running tasks
		return nil, workerproto.ErrBusy
	}
	set := func(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }
	if !open || v.Incarnation != h.Incarnation || !slices.Equal(set(v.Namespaces), set(h.Namespaces)) { // its certificate may allow fewer now
		timeout := int64(cmp.Or(t.cfg.WorkerTimeout, workerproto.DefaultTimeout))
		id, err := t.open(ctx, h, v.Session, timeout)
		if err != nil {
			return nil, fmt.Errorf("open a worker session: %w", err)
		}
		v = queue.WorkerView{Session: id, Worker: h.Worker, Timeout: timeout}
	}
	c := newConn(t, workerproto.HelloReply{Session: v.Session, Resumed: v.Session == h.Session, Timeout: time.Duration(v.Timeout)})
	if err := t.tie(c, v, h); err != nil {
		return nil, err
	}
	if err := t.confirm(ctx); err != nil {
		c.end(err)
		return nil, err
	}
	// From here on, the connection receives new assignments. The state machine lists the
	// earlier ones. Duplicates are sent once.
	now, ok := t.openOf(h.Worker)
	if !ok || now.Session != v.Session {
		c.end(workerproto.ErrEnded)
		return nil, workerproto.ErrEnded
	}
	c.attached.Concurrency = now.Limit
	out, kills := t.cfg.Machine.Outstanding(v.Session)
	c.fill(out, kills, h.Held)
	return c, nil
}

// confirm must precede each reply that renews a worker's lease. A deposed leader can take long to notice it, and the
// lease would then outlast the timeout that its successor has already started.
func (t *term) confirm(ctx context.Context) error {
	if t.cfg.Confirm == nil {
		return nil
	}
	if err := t.cfg.Confirm(ctx); err != nil {
		return fmt.Errorf("confirm the leadership: %w", err)
	}
	return nil
}

// takeTurn admits one attachment of a worker at a time, so that a reconnecting worker
// does not collide with its own earlier attempt.
func (t *term) takeTurn(worker string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.attaching[worker] {
		return false
	}
	t.attaching[worker] = true
	return true
}

func (t *term) giveTurn(worker string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.attaching, worker)
}

// openOf returns the worker's open session.
func (t *term) openOf(worker string) (queue.WorkerView, bool) {
	for _, v := range t.cfg.Machine.Workers() {
		if v.Worker == worker {
			return v, true
		}
	}
	return queue.WorkerView{}, false
}

// open opens a session. It ends the worker's older session, and reports which attempts
// had begun in it.
func (t *term) open(ctx context.Context, h *workerproto.Hello, older queue.Fence, timeout int64) (queue.Fence, error) {
	c := &command.OpenSession{
		Worker: h.Worker, Incarnation: h.Incarnation, LockID: h.LockID, Timeout: timeout,
		Queues: h.Queues, Labels: h.Labels, Namespaces: h.Namespaces,
	}
	var begun []workerproto.Begun
	t.mu.Lock()
	if s := t.sessions[older]; s != nil {
		begun = s.begun
		c.Begun = s.begunFences()
	}
	t.mu.Unlock()
	record := t.cfg.Traces.Lost(h.Worker, begun)
	r, err := t.propose(ctx, c)
	if err == nil {
		record()
		t.log.Info("opened a worker session", "worker", h.Worker, "session", r.Session.String(), "queues", h.Queues)
	}
	return r.Session, err
}

// tie makes c the connection of the session and replaces an older one.
func (t *term) tie(c *conn, v queue.WorkerView, h *workerproto.Hello) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed || t.ctx.Err() != nil {
		return workerproto.ErrNotLeader
	}
	s := t.sessions[v.Session]
	if s == nil {
		s = newSession(v, time.Now())
		t.sessions[v.Session] = s
	}
	if s.ending {
		return workerproto.ErrBusy
	}
	s.detach(workerproto.ErrReplaced)
	s.conn, c.session, s.heard = c, s, time.Now()
	if c.attached.Resumed && len(s.begun) == 0 {
		t.note(s, begunOf(h.Held))
	}
	t.wakeMonitor()
	return nil
}

// begunOf returns the attempts that have begun, as far as a new leader knows before the
// first heartbeat.
func begunOf(held []workerproto.HeldAssignment) []workerproto.Begun {
	var list []workerproto.Begun
	for _, x := range held {
		if x.Begun {
			list = append(list, workerproto.Begun{ID: x.ID, Fence: x.Fence})
		}
	}
	return list
}

// fill queues what the worker lacks, before the assignments that were made meanwhile.
func (c *conn) fill(out []state.Assigned, kills []state.Kill, held []workerproto.HeldAssignment) {
	has := make(map[queue.Fence]bool, len(held))
	for _, x := range held {
		has[x.Fence] = true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, a := range c.pending {
		has[a.Fence] = true
	}
	var lacks []state.Assigned
	for _, a := range out {
		c.upto = max(c.upto, a.Fence.Index)
		if !has[a.Fence] {
			lacks = append(lacks, a)
		}
	}
	c.pending = append(lacks, c.pending...)
	c.kills = append(kills, c.kills...)
	c.filled = true
	c.signal()
}

// Time limits of a session, beside its own timeout. A worker sends a heartbeat every 500 ms.
const (
	silentAfter    = time.Second     // of silence, or without an acknowledgement
	reconnectAfter = 5 * time.Second // without the acknowledgement of a push
	// retryAfter is the pause before the end of a session, or its mark as silent, is
	// proposed again.
	retryAfter = 100 * time.Millisecond
)

// session is the leader's state of an open worker session. The term's mutex protects it.
type session struct {
	id      queue.Fence
	worker  string
	timeout time.Duration // of silence, after which it ends
	conn    *conn         // nil while the worker is not connected
	dropped bool          // a connection has ended during this term
	heard   time.Time
	begun   []workerproto.Begun

	silent  bool // gets no new assignments, as far as known
	acting  bool // a change of the session is being proposed
	ending  bool // the change is its end: no worker can connect to it
	retryAt time.Time
}

func newSession(v queue.WorkerView, now time.Time) *session {
	return &session{id: v.Session, worker: v.Worker, timeout: time.Duration(v.Timeout), silent: v.Silent, heard: now}
}

// detach ends the session's connection.
func (s *session) detach(why error) {
	if s.conn != nil {
		s.conn.fail(why)
		s.conn = nil
	}
}

// silentSince returns since when a heartbeat or the acknowledgement of a push is
// overdue.
func (s *session) silentSince() time.Time {
	if s.conn != nil {
		if at, some := s.conn.unanswered(); some && at.Before(s.heard) {
			return at
		}
	}
	return s.heard
}

// begunFences returns the attempts that are known to have begun.
func (s *session) begunFences() []queue.Fence {
	var list []queue.Fence
	for _, b := range s.begun {
		list = append(list, b.Fence)
	}
	return list
}
