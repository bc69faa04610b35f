package lead_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/lead"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/webhook"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/worker"
)

// records implements keys.Sink in memory, and returns the payloads that the
// leader reads.
type records struct {
	fault func(queue.ID) error // error for a payload; nil means no errors
	mu    sync.Mutex
	m     map[string][]byte
}

func (r *records) Put(k, v []byte) {
	if err := keys.CheckRecord(k, v); err != nil {
		panic(err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.m[string(k)] = append([]byte(nil), v...)
}

func (r *records) Delete(k []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.m, string(k))
}

func (r *records) Expire(int64, queue.ID, uint32) {}

func (r *records) ExpireRun(int64, queue.ID, uint32) {}

func (r *records) get(k []byte) ([]byte, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	v, ok := r.m[string(k)]
	return v, ok
}

func (r *records) Labels(queue.ID) ([]byte, error) { return nil, nil }

func (r *records) FailedAttempt(*queue.View, *queue.Error) (json.RawMessage, error) {
	return json.RawMessage("null"), nil
}

func (r *records) Payload(id queue.ID) ([]byte, bool, error) {
	if r.fault != nil {
		if err := r.fault(id); err != nil {
			return nil, false, err
		}
	}
	if v, ok := r.get(keys.Input(id)); ok {
		return v, false, nil
	}
	return (&queue.Payload{}).Append(nil), false, nil // the task of a run: the rig does not read its part of the graph
}

// cluster is a state machine with a log but without Raft. Each leader applies
// its commands itself, after the simulated time of a commit.
type cluster struct {
	behind atomic.Uint32 // see olderMachine
	t      testing.TB
	commit time.Duration

	workerTimeout time.Duration // of the next leader
	cutOff        atomic.Bool   // no majority confirms the leader

	mu      sync.Mutex // held while an entry is committed and applied
	machine *state.Machine
	records *records
	index   uint64
	entries []string // content of the log, one item per command
	after   func(state.Applied)
	runs    runs
	sender  webhook.Sender
	loses   func() bool // loses the result of a proposal, in half of the cases before it is applied
	panics  func(command.Command) bool
	sizes   func(digest string) (int64, error)
	leader  *lead.Leader
	stop    context.CancelFunc
	done    chan struct{}
}

func newCluster(t testing.TB) *cluster {
	c := &cluster{t: t, records: &records{m: map[string][]byte{}}, commit: 300 * time.Microsecond, workerTimeout: 5 * time.Second}
	c.runs.records = c.records
	c.machine = state.New(c.records)
	if _, err := c.Propose(context.Background(), &command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "mod",
		Digest: "sha256:00", Body: []byte("{}"), Attributes: command.Attributes{Tasks: []string{"main"}}}); err != nil {
		t.Fatal(err)
	}
	c.entries = nil
	return c
}

func now() int64 { return time.Now().UnixNano() }

// lead starts another leader.
func (c *cluster) lead() *lead.Leader {
	c.depose()
	l := lead.New(lead.Config{Machine: olderMachine{c.machine, &c.behind}, Proposer: c, Payloads: c.records, Submitter: newSubmitter(c.t, c.machine),
		Runs: &c.runs, Values: &c.runs, BlobSize: c.sizes, Now: now, Logger: logger(c.t), WorkerTimeout: c.workerTimeout, Confirm: c.confirm,
		CurrentModule: func(workerproto.Code) (string, bool) { return "", true },
		Services: func(log *slog.Logger) []lead.Service {
			return []lead.Service{webhook.NewDispatcher(&webhook.Config{Outboxes: c, Sender: c.sender, Proposer: c, Now: now}, log)}
		}})
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	c.mu.Lock()
	c.leader, c.stop, c.done = l, cancel, done
	c.mu.Unlock()
	go func() {
		defer close(done)
		_ = l.Run(ctx, 1)
	}()
	return l
}

func (c *cluster) confirm(context.Context) error {
	if c.cutOff.Load() {
		return errors.New("no majority")
	}
	return nil
}

func (c *cluster) depose() {
	c.mu.Lock()
	stop, done := c.stop, c.done
	c.leader, c.stop = nil, nil
	c.mu.Unlock()
	if stop != nil {
		stop()
		<-done
	}
}

// Propose implements submit.Proposer. Each call creates one entry.
func (c *cluster) Propose(ctx context.Context, cmds ...command.Command) ([]command.Result, error) {
	pass(c.commit)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	lost := c.loses != nil && c.loses()
	if lost && c.loses() {
		return nil, errors.New("never applied")
	}
	for _, x := range cmds {
		if c.panics != nil && c.panics(x) {
			return isolated(len(cmds)), nil
		}
	}
	var encoded [][]byte
	for _, x := range cmds {
		encoded = append(encoded, command.Encode(x))
		c.entries = append(c.entries, fmt.Sprintf("%T", x))
	}
	b := command.EncodeBatch(now(), encoded...)
	if len(b) > queue.MaxProposal {
		return nil, errors.New("too large for the log")
	}
	c.index++
	a := c.machine.Apply(c.index, b)
	if c.after != nil {
		c.after(a)
	}
	if c.leader != nil {
		c.leader.Applied(&a.Effects)
	}
	if lost {
		return nil, errors.New("applied, but nobody heard of it")
	}
	return a.Results, nil
}

// isolated returns the results of commands that make the state machine panic.
func isolated(n int) []command.Result {
	return slices.Repeat([]command.Result{{Code: command.CodeIsolated}}, n)
}

// Connect implements workerproto.Connector. It connects to the present leader.
func (c *cluster) Connect(ctx context.Context, h *workerproto.Hello) (workerproto.Conn, error) {
	c.mu.Lock()
	l := c.leader
	c.mu.Unlock()
	if l == nil {
		return nil, workerproto.ErrNotLeader
	}
	return l.Connect(ctx, h)
}

func (c *cluster) log() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]string(nil), c.entries...)
}

func (c *cluster) submit(n int, change func(*queue.Spec, *command.Call)) queue.ID {
	c.t.Helper()
	spec := queue.DefaultSpec("default", "mod", "main")
	call := command.Call{ID: taskID(n), Payload: (&queue.Payload{Input: fmt.Appendf(nil, "%d", n)}).Append(nil)}
	if change != nil {
		change(&spec, &call)
	}
	r, err := c.Propose(context.Background(), &command.Submit{Namespace: "default",
		Calls: command.Calls{Specs: []queue.Spec{spec}, List: []command.Call{call}}})
	if err != nil || r[0].Code != command.OK {
		c.t.Fatalf("submit: %+v %v", r, err)
	}
	return call.ID
}

func taskID(n int) queue.ID {
	return queue.ID{0, 0, 0, 0, 0, 1, 0x70, 0, 0x80, 14: byte(n >> 8), 15: byte(n)}
}

// ended returns the final state of a task, if it has ended.
func (c *cluster) ended(id queue.ID) (queue.View, string, bool) {
	b, ok := c.records.get(keys.Finished(id))
	if !ok {
		return queue.View{}, "", false
	}
	v, result, err := state.DecodeTask(b)
	if err != nil {
		c.t.Fatal(err)
	}
	return v, string(result), true
}

// await waits for the end of a task.
func (c *cluster) await(id queue.ID) (queue.View, string) {
	c.t.Helper()
	for deadline := time.Now().Add(10 * time.Minute); time.Now().Before(deadline); pass(time.Millisecond) {
		if v, r, ok := c.ended(id); ok {
			return v, r
		}
	}
	v, ok := c.machine.Task(id)
	c.t.Fatalf("task %s has not ended: %+v %v", id, v, ok)
	return queue.View{}, ""
}

// pass waits. In a synctest bubble this takes no real time.
func pass(d time.Duration) { <-time.After(d) }

func logger(testing.TB) *slog.Logger { return slog.New(slog.DiscardHandler) }

// sandboxes is a host with simulated attempts. The input is the duration of an
// attempt in microseconds, and also its result. The host follows the same rules
// as the real one.
type sandboxes struct {
	concurrency int
	handBack    time.Duration
	witness     *witness    // nil: no checks
	cold        atomic.Bool // attempts neither start nor count as slow

	mu      sync.Mutex
	waiting []*attempt
	running map[*attempt]bool
	checks  bool
	begun   map[queue.ID]int
	work    sync.WaitGroup
}

type attempt struct {
	a     *host.Attempt
	done  func(host.Result)
	since time.Time
	began time.Time
	kill  chan string
}

func newSandboxes(concurrency int) *sandboxes {
	return &sandboxes{concurrency: concurrency, handBack: 10 * time.Millisecond, running: map[*attempt]bool{}, begun: map[queue.ID]int{}}
}

func (s *sandboxes) Submit(a *host.Attempt, done func(host.Result)) {
	s.mu.Lock()
	s.waiting = append(s.waiting, &attempt{a: a, done: done, since: time.Now(), kill: make(chan string, 1)})
	s.feed()
	s.checkSoon()
	s.mu.Unlock()
}

// checkSoon checks the waiting attempts every few milliseconds, until none
// waits.
func (s *sandboxes) checkSoon() {
	if len(s.waiting) == 0 || s.checks {
		return
	}
	s.checks = true
	time.AfterFunc(5*time.Millisecond, func() {
		s.tooSlow()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.checks = false
		s.checkSoon()
	})
}

func (s *sandboxes) feed() {
	for len(s.waiting) > 0 && len(s.running) < s.concurrency && !s.cold.Load() {
		x := s.waiting[0]
		s.waiting = s.waiting[1:]
		s.running[x] = true
		s.begun[x.a.ID]++
		x.began = time.Now()
		if s.witness != nil {
			s.witness.began(x.a.ID)
		}
		s.work.Go(func() { s.run(x) })
	}
}

func (s *sandboxes) run(x *attempt) {
	var n int
	_, _ = fmt.Sscan(string(x.a.Input), &n)
	x.a.OnBegin(x.began)
	end := time.NewTimer(time.Duration(n) * time.Microsecond)
	defer end.Stop()
	r := host.Result{Began: true}
	for ended := false; !ended; {
		select {
		case <-end.C:
			r.Outcome = queue.Outcome{OK: true, Result: x.a.Input}
			ended = true
		case why := <-x.kill:
			r.Outcome = queue.Outcome{Error: &queue.Error{Type: why}}
			ended = true
		}
	}
	r.Outcome.Started, r.Outcome.Finished = x.began.UnixNano(), time.Now().UnixNano()
	r.Outcome.Usage.WallNanos = int64(time.Since(x.began))
	if s.witness != nil {
		s.witness.stopped(x.a.ID)
	}
	s.mu.Lock()
	delete(s.running, x)
	s.feed()
	s.mu.Unlock()
	x.done(r)
}

// tooSlow returns the waiting attempts if all running ones are slow.
func (s *sandboxes) tooSlow() {
	if s.cold.Load() {
		return
	}
	s.mu.Lock()
	for x := range s.running {
		if time.Since(x.began) < s.handBack {
			s.mu.Unlock()
			return
		}
	}
	s.mu.Unlock()
	s.TakeBack(s.handBack)
}

func (s *sandboxes) SetConcurrency(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.concurrency = n
	s.feed()
}

func (s *sandboxes) TakeBack(older time.Duration) {
	s.mu.Lock()
	var back, keep []*attempt
	for _, x := range s.waiting {
		if time.Since(x.since) >= older {
			back = append(back, x)
		} else {
			keep = append(keep, x)
		}
	}
	s.waiting = keep
	s.mu.Unlock()
	for _, x := range back {
		x.done(host.Result{})
	}
}

func (s *sandboxes) Drop(id queue.ID) {
	s.mu.Lock()
	i := slices.IndexFunc(s.waiting, func(x *attempt) bool { return x.a.ID == id })
	if i < 0 {
		s.mu.Unlock()
		return
	}
	x := s.waiting[i]
	s.waiting = slices.Delete(s.waiting, i, i+1)
	s.mu.Unlock()
	x.done(host.Result{})
}

func (s *sandboxes) Kill(id queue.ID, why string) {
	s.mu.Lock()
	var dropped, keep []*attempt
	for _, x := range s.waiting {
		if x.a.ID == id {
			dropped = append(dropped, x)
		} else {
			keep = append(keep, x)
		}
	}
	s.waiting = keep
	for x := range s.running {
		if x.a.ID == id {
			select {
			case x.kill <- why:
			default:
			}
		}
	}
	s.mu.Unlock()
	for _, x := range dropped {
		x.done(host.Result{Outcome: queue.Outcome{Error: &queue.Error{Type: why}}})
	}
}

func (s *sandboxes) alive() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.running)
}

// atHand has every module but no blobs.
type atHand struct{}

func (atHand) Local(digest string) (host.Module, bool) {
	return host.Module{Digest: digest, Kind: host.KindCommand}, true
}

func (atHand) Fetch(context.Context, string) (host.Module, error) {
	return host.Module{}, errors.New("not here")
}

func (atHand) Get(context.Context, string) ([]byte, error) { return nil, errors.New("not here") }

func (atHand) Put(context.Context, []byte) (string, error) { return "", errors.New("not here") }

// node is a worker with its sandboxes.
type node struct {
	*worker.Worker
	host *sandboxes
	kill context.CancelFunc
	done chan struct{}
}

func startWorker(t testing.TB, name string, incarnation uint64, a workerproto.Connector, h *sandboxes, options ...func(*worker.Config)) *node {
	n := &node{host: h, done: make(chan struct{})}
	cfg := worker.Config{Name: name, Incarnation: incarnation, Concurrency: h.concurrency, MaxConcurrency: 3 * h.concurrency, Cores: 2,
		Leader: a, Host: h, Modules: atHand{}, Blobs: atHand{}, Logger: logger(t)}
	for _, option := range options {
		option(&cfg)
	}
	n.Worker = worker.New(cfg)
	ctx, cancel := context.WithCancel(context.Background())
	n.kill = cancel
	go func() {
		defer close(n.done)
		_ = n.Run(ctx)
	}()
	return n
}

// crash ends the worker like a killed process.
func (n *node) crash() {
	n.kill()
	<-n.done
	n.host.work.Wait()
}

// olderMachine is the machine of a cluster that is some versions behind this program.
type olderMachine struct {
	*state.Machine
	behind *atomic.Uint32
}

func (m olderMachine) Version() uint32 { return m.Machine.Version() - m.behind.Load() }

// Interrupt has no grace period here.
func (s *sandboxes) Interrupt(id queue.ID) { s.Kill(id, queue.ErrRevoked) }
