package lead_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/lead"
	"github.com/windrow-dev/windrow/cluster/replica"
	"github.com/windrow-dev/windrow/cluster/scheduler"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/worker"
	"github.com/windrow-dev/windrow/workflow"
)

// flows is a node without Raft and HTTP that runs workflows. It has a replica
// with its store, a leader, and a worker whose tasks are functions of their
// input.
type flows struct {
	t       testing.TB
	replica *replica.Replica
	values  *memoryBlobs
	lead    *lead.Leader
	stop    func()
	commit  time.Duration

	mu      sync.Mutex
	index   uint64
	entries int
	runs    uint32
}

func newFlows(t testing.TB) *flows {
	f := &flows{t: t, values: &memoryBlobs{m: map[string][]byte{}}}
	var err error
	f.replica, err = replica.Open(replica.Options{Logger: logger(t), Store: store.Options{Dir: t.TempDir(), MemTable: 8 << 20}, Values: f.values,
		Observers: []*replica.Observer{{Name: "leader", Applied: func(_ uint64, e *state.Effects) {
			if f.lead != nil {
				f.lead.Applied(e)
			}
		}}}})
	if err != nil {
		t.Fatal(err)
	}
	f.do(&command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "mod", Digest: "sha256:00", Body: []byte("{}"),
		Attributes: command.Attributes{Tasks: []string{"main"}}})
	f.begin()
	w := worker.New(worker.Config{Name: "w", Incarnation: 1, Concurrency: 64, Cores: 2, Leader: f, Host: functions{}, Modules: atHand{}, Blobs: f.values,
		Logger: logger(t)})
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); _ = w.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		<-done
		f.stop()
		_ = f.replica.Close()
	})
	return f
}

// begin starts a new leader.
func (f *flows) begin() {
	l := lead.New(lead.Config{Machine: f.replica.Machine(), Proposer: f, Payloads: f.replica, Submitter: newSubmitter(f.t, f.replica.Machine()),
		Runs: f.replica, Nodes: f.replica,
		Values: f.values, Now: now, Logger: logger(f.t), Services: func(log *slog.Logger) []lead.Service {
			cfg := &scheduler.Config{Machine: f.replica.Machine(), Runs: f.replica, Proposer: f, Now: now}
			return []lead.Service{scheduler.New(cfg, log), scheduler.NewBackfiller(cfg, log)}
		}})
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	f.mu.Lock()
	f.lead = l
	f.mu.Unlock()
	go func() { defer close(done); _ = l.Run(ctx, 1) }()
	f.stop = func() { cancel(); <-done }
}

func (f *flows) Connect(ctx context.Context, h *workerproto.Hello) (workerproto.Conn, error) {
	f.mu.Lock()
	l := f.lead
	f.mu.Unlock()
	return l.Connect(ctx, h)
}

// Propose implements submit.Proposer.
func (f *flows) Propose(ctx context.Context, cmds ...command.Command) ([]command.Result, error) {
	if f.commit > 0 {
		pass(f.commit)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	var encoded [][]byte
	for _, c := range cmds {
		encoded = append(encoded, command.Encode(c))
	}
	b := command.EncodeBatch(now(), encoded...)
	if len(b) > queue.MaxProposal {
		return nil, errors.New("too large for the log")
	}
	f.index++
	f.entries++
	return f.replica.Apply(f.index, 1, b), nil
}

func (f *flows) do(c command.Command) command.Result {
	f.t.Helper()
	r, err := f.Propose(context.Background(), c)
	if err != nil || r[0].Code != command.OK {
		f.t.Fatalf("%T: %+v %v", c, r, err)
	}
	return r[0]
}

// step describes a node in tests.
type step struct {
	name  string
	after string // names of upstream nodes
	rules string // rules of the leader's decisions; without a call the node is a built-in task
	input string
	rule  workflow.Rule
	ask   workflow.DecisionPoint
	own   bool // it runs a task although it has rules
}

// put creates a workflow.
func (f *flows) put(name string, steps ...step) {
	f.t.Helper()
	p := &command.GraphPart{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main"), queue.DefaultSpec("default", queue.Builtin, "node"),
		queue.DefaultSpec("default", queue.Builtin, "map")}}
	at := map[string]uint32{}
	for i, s := range steps {
		n := command.GraphNode{Node: workflow.Node{Name: s.name, From: workflow.NoNode, Rule: s.rule}, Logic: []byte(s.rules), Decide: s.ask}
		if n.Rule >= workflow.RunSucceeded {
			n.Callback = true
		}
		for up := range strings.FieldsSeq(s.after) {
			n.Ups = append(n.Ups, at[up])
		}
		payload := queue.Payload{Input: []byte(s.input)}
		if s.input == "" {
			payload.Input = nil
		}
		n.Call.Payload = payload.Append(nil)
		if s.rules != "" && !s.own {
			n.Call.Spec = 1
		}
		if strings.HasPrefix(s.rules, `{"map":`) {
			n.Call.Spec = 2
		}
		if s.rules != "" && n.Decide == 0 {
			n.Decide = workflow.DecideBeforeTask
		}
		at[s.name] = uint32(i)
		p.Nodes = append(p.Nodes, n)
	}
	f.do(&command.PutDocument{Kind: command.KindWorkflow, Namespace: "default", Name: name, Digest: fmt.Sprint(sha256.Sum256(codec.Encode(p))),
		Body: []byte("{}"), Graph: p,
		Workflow: &command.WorkflowOptions{Plan: f.runID(), TTL: 3600e9, Leaves: true}})
}

func (f *flows) runID() queue.ID {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.runs++
	return queue.ID{0, 0, 0, 0, 0, 3, 0x70, 0, 0x80, 9: byte(f.runs >> 16), 10: byte(f.runs >> 8), 11: byte(f.runs)}
}

func (f *flows) start(name, meta string) queue.ID {
	f.t.Helper()
	id := f.runID()
	f.do(&command.StartRun{Namespace: "default", Workflow: name, ID: id, Meta: []byte(meta), LogicalDate: 1})
	return id
}

// await waits for the end of a run and returns the states of its nodes.
func (f *flows) await(id queue.ID) (state workflow.RunState, nodes string) {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.t.Context(), time.Minute)
	defer cancel()
	if err := f.replica.WaitRun(ctx, id); err != nil {
		f.t.Fatalf("run %s has not ended: %s", id, f.nodes(id))
	}
	v, ok, err := f.replica.Run("default", id)
	if err != nil || !ok {
		f.t.Fatalf("run %s: %v, %v", id, ok, err)
	}
	return v.State, f.nodes(id)
}

func (f *flows) nodes(id queue.ID) string {
	nodes, _, err := f.replica.RunTasks("default", id, 0, 1000)
	if err != nil {
		f.t.Fatal(err)
	}
	var b strings.Builder
	for i, n := range nodes {
		if i > 0 {
			b.WriteString("; ")
		}
		fmt.Fprintf(&b, "%s %s", n.Name, n.Task.State)
		switch {
		case n.Result != nil:
			fmt.Fprintf(&b, " %s", n.Result)
		case n.Task.Error != nil:
			fmt.Fprintf(&b, " %s", n.Task.Error.Type)
		}
	}
	return b.String()
}

// functions is a host whose tasks return their input, with these exceptions:
// {"fail": TYPE} fails. {"large": 9} returns a string of that length. {"rows":
// 9} returns an object with that number of rows of 50 kB. {"add": [1, 2]}
// returns the sum. {"fail": "mendable"} fails until mended is set.
type functions struct{}

var mended atomic.Bool

func (functions) Submit(a *host.Attempt, done func(host.Result)) {
	r := host.Result{Began: true, Outcome: queue.Outcome{OK: true, Result: a.Input, Started: 1, Finished: 2}}
	var does struct {
		Fail    string
		Add     []int
		Large   int
		Rows    int
		Digest  bool            // return the digest of the module
		Replace json.RawMessage // with this canvas
	}
	if json.Unmarshal(a.Input, &does) == nil {
		sum := 0
		for _, n := range does.Add {
			sum += n
		}
		if does.Large > 0 {
			r.Outcome.Result = []byte(`"` + strings.Repeat("x", does.Large) + `"`)
		}
		if does.Rows > 0 {
			row := `"` + strings.Repeat("x", 50_000) + `"`
			r.Outcome.Result = []byte(`{"of":{"rows":[` + strings.Repeat(row+",", does.Rows-1) + row + "]}}")
		}
		if does.Digest {
			r.Outcome.Result = []byte(`"` + a.Module.Digest + `"`)
		}
		if does.Replace != nil {
			id := submit.NewRunID()
			r.Outcome.Result, r.Outcome.Children = nil, []queue.ChildRun{{ID: id, Canvas: does.Replace}}
			r.Outcome.Defer = &queue.Deferral{Wait: []queue.ID{id}, Replace: true}
		}
		if does.Add != nil {
			r.Outcome.Result = fmt.Append(nil, sum)
		}
		if does.Fail != "" && (does.Fail != "mendable" || !mended.Load()) {
			r.Outcome = queue.Outcome{Error: &queue.Error{Type: does.Fail}, Started: 1}
		}
	}
	go done(r)
}

func (functions) TakeBack(time.Duration)  {}
func (f functions) Interrupt(id queue.ID) { f.Kill(id, queue.ErrRevoked) }
func (functions) Drop(queue.ID)           {}
func (functions) Kill(queue.ID, string)   {}
func (functions) SetConcurrency(int)      {}

// memoryBlobs stores large values in memory.
type memoryBlobs struct {
	mu     sync.Mutex
	m      map[string][]byte
	broken bool
}

func (s *memoryBlobs) setBroken(broken bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.broken = broken
}

func (s *memoryBlobs) KeepAll(_ context.Context, b []byte) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.broken {
		return "", errors.New("no majority")
	}
	digest := fmt.Sprintf("sha256:%x", sha256.Sum256(b))
	s.m[digest] = bytes.Clone(b)
	return digest, nil
}

func (s *memoryBlobs) KeepValue(ctx context.Context, r io.Reader) (string, error) {
	b, err := io.ReadAll(r)
	if err != nil {
		return "", err
	}
	return s.KeepAll(ctx, b)
}

func (s *memoryBlobs) Get(_ context.Context, digest string) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if b, ok := s.m[digest]; ok {
		return b, nil
	}
	return nil, errors.New("not here")
}

func (s *memoryBlobs) Put(ctx context.Context, b []byte) (string, error) { return s.KeepAll(ctx, b) }

func (s *memoryBlobs) OpenValue(ctx context.Context, digest string) (io.ReadCloser, int64, error) {
	b, err := s.Get(ctx, digest)
	return io.NopCloser(bytes.NewReader(b)), int64(len(b)), err
}

func (s *memoryBlobs) HasValue(digest string) bool {
	_, err := s.Get(context.Background(), digest)
	return err == nil
}

func (s *memoryBlobs) Ensure(ctx context.Context, digest string) error {
	_, err := s.Get(ctx, digest)
	return err
}
