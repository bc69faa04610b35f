package lead

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// term is the work of one term of leadership. Its state is lost at the end: the next
// leader reads the state machine and hears from the workers.
type term struct {
	paused bool // the cluster is paused, so the term starts no work; resuming restarts it

	cfg      *Config
	log      *slog.Logger
	ctx      context.Context // ends with the term
	stop     func()          // ends the term
	driver   *driver
	decide   *decider
	services []Service
	sizes    *sizer
	warmth   *warmth
	work     sync.WaitGroup
	wake     chan struct{} // wakes watch

	mu        sync.Mutex
	sessions  map[queue.Fence]*session
	attaching map[string]bool // workers that are connecting
	begun     map[queue.ID]workerproto.Begun
	unknown   bool // a session was opened that sessions does not contain
	closed    bool
}

func newTerm(ctx context.Context, cfg *Config, number uint64) *term {
	log := cfg.Logger.With("term", number)
	t := &term{
		cfg: cfg, ctx: ctx, log: log, warmth: newWarmth(),
		driver: newDriver(cfg), decide: newDecider(cfg, log), sizes: newSizer(cfg, log), wake: make(chan struct{}, 1),
		sessions: map[queue.Fence]*session{}, attaching: map[string]bool{},
		begun: map[queue.ID]workerproto.Begun{}, unknown: true,
	}
	t.paused = cfg.Machine.Paused()
	if cfg.Services != nil && !t.paused {
		t.services = cfg.Services(log)
	}
	return t
}

// run works until the context ends.
func (t *term) run() {
	t.work.Go(func() { t.driver.run(t.ctx) })
	t.work.Go(func() { t.decide.run(t.ctx) })
	t.work.Go(func() { t.decide.assetNotifier.run(t.ctx) })
	t.work.Go(func() { t.decide.notifier.run(t.ctx) })
	t.work.Go(func() { t.sizes.run(t.ctx) })
	for _, s := range t.services {
		t.work.Go(func() { s.Run(t.ctx) })
	}
	t.watch()
	t.work.Wait()
}

// close disconnects all workers.
func (t *term) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = true
	for _, s := range t.sessions {
		s.detach(workerproto.ErrNotLeader)
	}
	clear(t.sessions)
	clear(t.begun)
}

// applied passes new assignments to the connected workers. The others receive them when
// they connect.
func (t *term) applied(e *state.Effects) {
	if len(e.Assigned)+len(e.Kills)+len(e.WorkerLimits)+len(e.Opened)+len(e.Closed) > 0 {
		t.sort(e)
	}
	if e.Decide {
		t.decide.wakeUp()
	}
	t.driver.applied()
	t.decide.assetNotifier.applied(e.Assets)
	t.decide.notifier.applied(e.Transitions)
	if e.Unsized {
		t.sizes.wakeUp()
	}
	for _, s := range t.services {
		s.Applied(e)
	}
}

func (t *term) sort(e *state.Effects) {
	t.mu.Lock()
	defer t.mu.Unlock()
	var s *session
	for i := range e.Assigned {
		a := &e.Assigned[i]
		if s == nil || s.id != a.Session {
			s = t.sessions[a.Session]
		}
		if s != nil && s.conn != nil {
			s.conn.assign(a)
		}
	}
	for _, k := range e.Kills {
		if s := t.sessions[k.Session]; s != nil && s.conn != nil {
			s.conn.kill(k)
		}
	}
	for _, b := range e.WorkerLimits {
		if s := t.sessions[b.Session]; s != nil && s.conn != nil {
			s.conn.bound(b.Concurrency)
		}
	}
	for _, id := range e.Opened {
		if t.sessions[id] == nil {
			t.unknown = true
			t.wakeMonitor()
		}
	}
	for _, id := range e.Closed {
		t.forget(id)
	}
}

// forget removes a session that has ended.
func (t *term) forget(id queue.Fence) {
	s := t.sessions[id]
	if s == nil {
		return
	}
	delete(t.sessions, id)
	t.note(s, nil)
	t.warmth.forget(id)
	s.detach(workerproto.ErrEnded)
}

// note stores which attempts of a worker have begun, and the newest progress of each.
func (t *term) note(s *session, begun []workerproto.Begun) {
	for i := range begun {
		b := &begun[i]
		if before := t.begun[b.ID]; b.Progress == nil && before.Fence == b.Fence {
			b.Progress = before.Progress
		}
	}
	for _, b := range s.begun {
		if t.begun[b.ID].Fence == b.Fence {
			delete(t.begun, b.ID)
		}
	}
	s.begun = begun
	for _, b := range begun {
		t.begun[b.ID] = b
	}
}

// wakeMonitor wakes the monitor of the sessions.
func (t *term) wakeMonitor() {
	poke(t.wake)
}

// learn adds the sessions that were opened in earlier terms, or by a proposal with an
// unknown outcome. Their time limits start now.
func (t *term) learn(now time.Time) {
	views := t.cfg.Machine.Workers()
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, v := range views {
		if t.sessions[v.Session] == nil {
			t.sessions[v.Session] = newSession(v, now)
		}
	}
}

// propose proposes one command, and returns an error if it is refused.
func (t *term) propose(ctx context.Context, c command.Command) (command.Result, error) {
	results, err := t.cfg.Proposer.Propose(ctx, c)
	switch {
	case err != nil:
		return command.Result{}, err
	case len(results) != 1:
		return command.Result{}, fmt.Errorf("%d results for one command", len(results))
	case results[0].Code == command.CodeSession:
		return results[0], workerproto.ErrEnded
	case results[0].Code != command.OK:
		return results[0], fmt.Errorf("rejected: %s: %s", results[0].Code, results[0].Detail)
	}
	return results[0], nil
}
