package lead_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/worker"
)

// chance is a random source for several goroutines.
type chance struct {
	mu sync.Mutex
	r  *rand.Rand
}

func (c *chance) below(n int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.r.IntN(n)
}

// faultyNetwork simulates a network that delays, loses and repeats messages and
// breaks connections.
type faultyNetwork struct {
	*chance
	mu    sync.Mutex
	until time.Time // no message passes before this time
	calm  bool
}

var errInjected = errors.New("injected fault")

// pass delays a message or loses it.
func (w *faultyNetwork) pass(ctx context.Context) error {
	w.mu.Lock()
	calm, until := w.calm, w.until
	w.mu.Unlock()
	if calm {
		return nil
	}
	delay := time.Duration(w.below(3000)) * time.Microsecond
	if w.below(50) == 0 {
		delay = time.Duration(w.below(1500)) * time.Millisecond
	}
	delay = max(delay, time.Until(until))
	select {
	case <-time.After(delay):
	case <-ctx.Done():
		return ctx.Err()
	}
	if w.below(100) == 0 {
		return errInjected
	}
	return nil
}

func (w *faultyNetwork) disconnect(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.until = time.Now().Add(d)
}

func (w *faultyNetwork) clear() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.calm, w.until = true, time.Time{}
}

// faultyAttacher puts the simulated network between a worker and its leader.
type faultyAttacher struct {
	workerproto.Connector
	w *faultyNetwork
}

func (s faultyAttacher) Connect(ctx context.Context, h *workerproto.Hello) (workerproto.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	if err := s.w.pass(ctx); err != nil {
		return nil, err
	}
	c, err := s.Connector.Connect(ctx, h)
	if err != nil {
		return nil, err
	}
	if err := s.w.pass(ctx); err != nil {
		if s.w.below(2) == 0 {
			c.Close() // otherwise the leader would keep a connection without a worker
		}
		return nil, err
	}
	return &faultyConn{Conn: c, w: s.w}, nil
}

// faultyConn can fail before or after an operation, and can skip or repeat
// pushes.
type faultyConn struct {
	workerproto.Conn
	w     *faultyNetwork
	again *workerproto.Push
}

func (c *faultyConn) Recv(ctx context.Context) (workerproto.Push, error) {
	if c.again != nil {
		p := *c.again
		c.again = nil
		return p, nil
	}
	for {
		p, err := c.Conn.Recv(ctx)
		if err != nil {
			return p, err
		}
		switch err := c.w.pass(ctx); {
		case errors.Is(err, errInjected):
			continue // the next push reveals the gap
		case err != nil:
			return p, err
		}
		if c.w.below(200) == 0 {
			c.again = &p
		}
		return p, nil
	}
}

func (c *faultyConn) Heartbeat(ctx context.Context, b workerproto.Heartbeat) error {
	return c.through(ctx, func() error { return c.Conn.Heartbeat(ctx, b) })
}

func (c *faultyConn) Report(ctx context.Context, r *workerproto.Report) (a workerproto.ReportReply, err error) {
	err = c.through(ctx, func() error { a, err = c.Conn.Report(ctx, r); return err })
	return a, err
}

func (c *faultyConn) End(ctx context.Context, begun []queue.Fence) error {
	return c.through(ctx, func() error { return c.Conn.End(ctx, begun) })
}

func (c *faultyConn) through(ctx context.Context, do func() error) error {
	if err := c.w.pass(ctx); err != nil {
		return err
	}
	if err := do(); err != nil {
		return err
	}
	return c.w.pass(ctx)
}

// forgetfulHost loses its code again and again, and then starts nothing for up to two seconds. It never reports the end
// of a cold start, so that recalls also reach attempts that are about to begin.
type forgetfulHost struct {
	*sandboxes
	dice    *chance
	version atomic.Uint64
}

func (h *forgetfulHost) Submit(a *host.Attempt, done func(host.Result)) {
	if h.dice.below(10) == 0 && h.cold.CompareAndSwap(false, true) {
		h.version.Add(1)
		time.AfterFunc(time.Duration(h.dice.below(2000))*time.Millisecond, h.compiled)
	}
	if h.cold.Load() {
		a.OnCold(rigCode, true)
	}
	h.sandboxes.Submit(a, done)
}

func (h *forgetfulHost) compiled() {
	h.cold.Store(false)
	h.version.Add(1)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.feed()
}

func (h *forgetfulHost) Warm() (names []host.CodeName, version uint64) {
	version = h.version.Load() + 1
	if h.cold.Load() {
		return nil, version
	}
	return []host.CodeName{rigCode}, version
}

func (*forgetfulHost) Prepare(context.Context, host.Module) error { return nil }

// witness observes all entries and all starts of attempts.
type witness struct {
	mu      sync.Mutex
	machine *state.Machine
	ends    map[queue.ID]int
	running map[queue.ID]int
	early   map[queue.ID]bool
	begun   map[queue.ID]int
	faults  []string
}

func (w *witness) entry(a state.Applied) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, m := range a.Effects.Transitions {
		if m.To.Final() {
			w.ends[m.ID]++
			if w.ends[m.ID] > 1 {
				w.faults = append(w.faults, fmt.Sprintf("task %s ended twice", m.ID))
			}
		}
	}
	if len(a.Effects.Assigned) == 0 {
		return
	}
	given := map[queue.Fence]bool{}
	for _, x := range a.Effects.Assigned {
		given[x.Session] = true
	}
	for _, v := range w.machine.Workers() {
		if given[v.Session] && (v.Outstanding > v.Running+v.Prefetch || v.Silent) {
			w.faults = append(w.faults, fmt.Sprintf("beyond its credit: %+v", v))
		}
	}
}

func (w *witness) began(id queue.ID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.begun[id]++
	w.running[id]++
	if w.running[id] > 1 {
		w.faults = append(w.faults, fmt.Sprintf("task %s runs in two sandboxes", id))
	}
	if w.early[id] && w.begun[id] > 1 {
		w.faults = append(w.faults, fmt.Sprintf("task %s may run once and began anew", id))
	}
}

func (w *witness) stopped(id queue.ID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.running[id]--
}

// TestLeader_survivesRandomFaults causes all kinds of failures of three workers, of their connections
// and of the leader. With odd seeds, the workers also turn cold. It checks that all guarantees hold.
func TestLeader_survivesRandomFaults(t *testing.T) {
	seeds := 40
	if testing.Short() {
		seeds = 8
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { runWithFaults(t, uint64(seed), false) })
		})
		t.Run(fmt.Sprintf("%d/stream", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { runWithFaults(t, uint64(seed), true) })
		})
	}
}

func runWithFaults(t *testing.T, seed uint64, streams bool) {
	dice := &chance{r: rand.New(rand.NewPCG(seed, 1))}
	c := newCluster(t)
	see := &witness{machine: c.machine, ends: map[queue.ID]int{}, running: map[queue.ID]int{}, early: map[queue.ID]bool{}, begun: map[queue.ID]int{}}
	c.after = see.entry
	c.lead()
	defer c.depose()
	var served sync.WaitGroup
	defer served.Wait()
	var workers []*node
	var networks []*faultyNetwork
	start := func(i int, incarnation uint64) *node {
		h := newSandboxes(1 + dice.below(4))
		h.witness = see
		var a workerproto.Connector = faultyAttacher{c, networks[i]}
		if streams {
			a = far{c, networks[i], &served}
		}
		return startWorker(t, fmt.Sprintf("w%d", i), incarnation<<32, a, h, func(cfg *worker.Config) {
			if seed%2 == 1 {
				forgetful := &forgetfulHost{sandboxes: h, dice: dice}
				cfg.Host, cfg.Cache = forgetful, forgetful
			}
		})
	}
	for i := range 3 {
		networks = append(networks, &faultyNetwork{chance: dice})
		workers = append(workers, start(i, 1))
	}
	const tasks = 300
	for n := range tasks {
		pass(time.Duration(dice.below(200)) * time.Millisecond)
		micros := dice.below(2000)
		switch dice.below(20) {
		case 0, 4:
			micros = dice.below(8e6) // longer than a silent session lives
		case 1, 2, 3:
			micros = dice.below(100e3)
		}
		early := dice.below(10) == 0
		see.mu.Lock()
		see.early[taskID(n)] = early
		see.mu.Unlock()
		c.submit(n, func(s *queue.Spec, call *command.Call) {
			s.AckEarly, s.MaxDeliveries = early, 1000
			call.Payload = (&queue.Payload{Input: fmt.Appendf(nil, "%d", micros)}).Append(nil)
		})
		i := dice.below(len(workers))
		switch dice.below(200) {
		case 0, 1, 2, 3, 4, 5, 6, 7:
			networks[i].disconnect(time.Duration(dice.below(12000)) * time.Millisecond)
		case 8, 9:
			workers[i].crash()
			workers[i] = start(i, uint64(n+2))
		case 10:
			c.depose()
			pass(time.Duration(dice.below(2000)) * time.Millisecond)
			c.lead()
		case 11, 12, 13, 14:
			_, _ = c.Propose(context.Background(), &command.Revoke{Namespace: "default", ID: taskID(dice.below(n + 1)), Terminate: dice.below(2) == 0})
		}
	}
	for _, s := range networks {
		s.clear()
	}
	for n := range tasks {
		v, _ := c.await(taskID(n))
		see.mu.Lock()
		starts := see.begun[v.ID]
		see.mu.Unlock()
		if starts > 1 && (v.Repeats == nil || starts > 1+int(v.Repeats.Count)) {
			t.Errorf("task %d has started %d times, with the repeats %+v", n, starts, v.Repeats)
		}
		if v.State == queue.Failure && (!see.early[v.ID] || v.Error.Type != queue.ErrWorkerLost) {
			t.Errorf("task %d failed: %+v", n, v.Error)
		}
	}
	for _, w := range workers {
		w.crash()
	}
	for _, f := range see.faults {
		t.Error(f)
	}
}
