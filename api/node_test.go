package api_test

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/runs"
	"github.com/windrow-dev/windrow/api/streams"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

var (
	// shared is the node of most tests.
	shared = inprocess.Shared{New: newNode}
	// crowded is for tests with very many tasks, which would slow down the lists of all others.
	crowded = inprocess.Shared{New: newNode}
	// busy is for tests whose commands use up the budget of a log entry. The effects of other
	// commands in that entry come later.
	busy = inprocess.Shared{New: newNode}
)

func TestMain(m *testing.M) { inprocess.Main(m, &shared, &crowded, &busy) }

// newNode returns a node whose worker serves only the queue live. Tasks in other queues wait until
// a test finishes them.
func newNode(t testing.TB) *inprocess.Node {
	return inprocess.New(t, "--queues", "live", "--concurrency", "16", "--egress-allow", "127.0.0.1").UseScript(runLive)
}

// liveLogs has a channel of texts for the task in the queue live of each namespace.
var liveLogs sync.Map

// runLive logs what the test sends, until it closes the channel. "progress JSON" reports progress.
func runLive(ctx context.Context, a *host.Attempt) queue.Outcome {
	found, _ := liveLogs.Load(a.Module.Namespace)
	for {
		select {
		case <-ctx.Done():
			return queue.Outcome{}
		case text, ok := <-found.(chan string):
			if !ok {
				return queue.Outcome{OK: true}
			}
			if progress, ok := strings.CutPrefix(text, "progress "); ok {
				a.OnProgress([]byte(progress))
			} else {
				a.OnLog([]byte(text))
			}
		}
	}
}

// live starts a task that logs what the test sends. end lets it succeed.
func (b *bench) live() (id queue.ID, log chan<- string, end func()) {
	texts := make(chan string)
	liveLogs.Store(b.ns, texts)
	end = sync.OnceFunc(func() { close(texts) })
	b.t.Cleanup(end)
	return b.submit(`{"task":"etl.load","queue":"live"}`), texts, end
}

// spy records what the API asks of the node.
type spy struct {
	endpoint.Backend
	waiting   atomic.Int32 // requests that have begun to wait for a task or a run
	following atomic.Int32 // logs that are followed now

	mu       sync.Mutex
	commands []command.Command
	levels   []endpoint.Consistency
}

func spyOn(b *api.Backends) *spy {
	s := &spy{Backend: b.State}
	b.State, b.Tasks, b.Runs.RunReader, b.Streams = s, spiedTasks{b.Tasks, s}, spiedRuns{b.Runs.RunReader, s}, spiedStreams{b.Streams, s}
	return s
}

func (s *spy) Propose(ctx context.Context, c command.Command) (command.Result, uint64, error) {
	s.mu.Lock()
	s.commands = append(s.commands, c)
	s.mu.Unlock()
	return s.Backend.Propose(ctx, c)
}

func (s *spy) Sync(ctx context.Context, minIndex uint64, level endpoint.Consistency) (uint64, error) {
	if level != endpoint.Stale || minIndex > 0 {
		s.mu.Lock()
		s.levels = append(s.levels, level)
		s.mu.Unlock()
	}
	return s.Backend.Sync(ctx, minIndex, level)
}

// proposed returns the commands since the last call.
func (s *spy) proposed() (list []command.Command) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list, s.commands = s.commands, nil
	return list
}

// synced returns the levels of the waits for a newer state since the last call.
func (s *spy) synced() (list []endpoint.Consistency) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list, s.levels = s.levels, nil
	return list
}

type spiedTasks struct {
	tasks.Backend
	spy *spy
}

func (s spiedTasks) WaitTask(ctx context.Context, id queue.ID) error {
	s.spy.waiting.Add(1)
	return s.Backend.WaitTask(ctx, id)
}

type spiedRuns struct {
	runs.RunReader
	spy *spy
}

func (s spiedRuns) WaitRun(ctx context.Context, id queue.ID) error {
	s.spy.waiting.Add(1)
	return s.RunReader.WaitRun(ctx, id)
}

type spiedStreams struct {
	streams.Backend
	spy *spy
}

func (s spiedStreams) TaskLog(ctx context.Context, namespace string, id queue.ID, q queue.LogQuery, to queue.LogSink) error {
	if q.Follow {
		s.spy.following.Add(1)
		defer s.spy.following.Add(-1)
	}
	return s.Backend.TaskLog(ctx, namespace, id, q, to)
}

// proposer answers proposals in place of the log.
type proposer struct {
	endpoint.Backend
	propose func(command.Command) error
}

func (p proposer) Propose(_ context.Context, c command.Command) (command.Result, uint64, error) {
	return command.Result{}, p.Index(), p.propose(c)
}

// proposeTo passes all commands to a function, so that they have no effect.
func proposeTo(propose func(command.Command) error) func(*api.Config) {
	return func(c *api.Config) { c.Backends.State = proposer{c.Backends.State, propose} }
}

// wasm returns a command module. Each text gives another one.
func wasm(text string) string {
	return string(inprocess.WithSection(guests.Wasm(guests.Noop), "text", text))
}

// offer uploads a module with the tasks of its manifest.
func (b *bench) offer(name, tasks string) {
	b.t.Helper()
	if _, _, err := b.node.Client().WithNamespace(b.ns).Modules.Push(b.t.Context(), name, bytes.NewReader(inprocess.Module(`"tasks":`+tasks))); err != nil {
		b.t.Fatal(err)
	}
}

// apply applies a command that no request can cause.
func (b *bench) apply(c command.Command) {
	b.t.Helper()
	if r, _, err := b.node.Server().Propose(b.t.Context(), c); err != nil || r.Code != command.OK {
		b.t.Fatalf("%T: %+v, %v", c, r, err)
	}
}

// keepBlob stores a blob, and returns its digest.
func (b *bench) keepBlob(content string) string {
	b.t.Helper()
	digest, _, err := b.node.Server().Put(b.t.Context(), strings.NewReader(content), "")
	if err != nil {
		b.t.Fatal(err)
	}
	return digest
}

// succeed runs an attempt of a task that returns a result.
func (b *bench) succeed(id queue.ID, result string) {
	b.t.Helper()
	b.node.Assign(b.t, id).Complete(queue.Outcome{OK: true, Result: []byte(result)})
}

// fail runs an attempt of a task that fails.
func (b *bench) fail(id queue.ID, errType, message string) {
	b.t.Helper()
	b.node.Assign(b.t, id).Complete(queue.Outcome{Error: &queue.Error{Type: errType, Message: message}})
}

// stored returns a task as the node has it.
func (b *bench) stored(id queue.ID) queue.Detail {
	b.t.Helper()
	d, ok, err := b.node.Instance().Backends().Tasks.Task(b.ns, id)
	if err != nil || !ok {
		b.t.Fatalf("task %s: %v, %v", id, ok, err)
	}
	return d
}

// tasks returns the tasks of the namespace, newest first.
func (b *bench) tasks() (list []queue.View) {
	b.t.Helper()
	for f := (queue.Filter{Namespace: b.ns, Limit: wire.MaxBatch}); ; {
		page, err := b.node.Instance().Backends().Tasks.Tasks(b.t.Context(), f)
		if err != nil {
			b.t.Fatal(err)
		}
		list, f.Before = append(list, page.Items...), page.Next
		if page.Next.IsZero() {
			return list
		}
	}
}

// queued counts the pending tasks. Those of a large batch join their queues in several steps.
func (b *bench) queued() (n int) {
	for _, q := range b.node.Server().Queues(b.ns) {
		n += q.Pending
	}
	return n
}

// find waits for a task that matches.
func (b *bench) find(fits func(*queue.View) bool) (id queue.ID) {
	b.t.Helper()
	b.until(func() bool {
		return slices.ContainsFunc(b.tasks(), func(v queue.View) bool { id = v.ID; return fits(&v) })
	})
	return id
}
