package testnode

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
)

// Load simulates many clients that submit numbered tasks. It records which ones
// were acknowledged. Each number has its own idempotency key, with which a
// request without a response is repeated.
type Load struct {
	Clients []*windrow.Client
	Total   int
	// Call returns the call for a number. The default is echo with {"n":
	// number}.
	Call func(n int) wire.Call
	// Repeat sends one in this number of acknowledged calls again, to verify
	// that the id stays the same. The default is 20.
	Repeat int
	// Others reports that earlier tasks with the same name exist.
	Others bool
	// Readers is the number of acknowledged tasks that are followed and read
	// while the load runs.
	Readers int

	t      testing.TB
	ctx    context.Context // ends with the test
	prefix string
	next   atomic.Int64
	acked  atomic.Int64
	// unknown counts requests with an unknown outcome.
	unknown atomic.Int64
	work    sync.WaitGroup
	readed  sync.WaitGroup
	fresh   chan string

	mu    sync.Mutex
	ids   map[int]string
	owner map[string]int
	ended map[string]string // the first response that showed the task as finished
}

// NewLoad returns a load of the given number of tasks and clients. The function
// client creates the clients.
func NewLoad(t testing.TB, clients, total int, client func(i int) *windrow.Client) *Load {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	l := &Load{t: t, ctx: ctx, Total: total, Repeat: 20, Readers: 4, prefix: windrow.NewIdempotencyKey(),
		Call:  func(n int) wire.Call { return wire.Call{Task: guests.Echo + ".main", Input: number(n)} },
		fresh: make(chan string, total), ids: map[int]string{}, owner: map[string]int{}, ended: map[string]string{}}
	for i := range clients {
		l.Clients = append(l.Clients, client(i))
	}
	t.Cleanup(func() {
		cancel()
		l.work.Wait()
		l.readed.Wait()
	})
	return l
}

// Odd makes every second client impatient, so that Load itself sees and repeats
// requests without a response.
func Odd(patient, impatient func(i int) *windrow.Client) func(i int) *windrow.Client {
	return func(i int) *windrow.Client {
		if i%2 == 1 {
			return impatient(i)
		}
		return patient(i)
	}
}

func number(n int) json.RawMessage { return fmt.Appendf(nil, `{"n":%d}`, n) }

// Start starts the clients.
func (l *Load) Start() {
	for _, c := range l.Clients {
		l.work.Go(func() {
			for n := int(l.next.Add(1)); n <= l.Total && !l.over(); n = int(l.next.Add(1)) {
				l.submit(c, n)
			}
		})
	}
	for i := range min(l.Readers, len(l.Clients)) {
		c := l.Clients[i]
		l.readed.Go(func() {
			for {
				select {
				case id, more := <-l.fresh:
					if !more || l.over() {
						return
					}
					l.read(c, id)
				case <-l.ctx.Done():
					return
				}
			}
		})
	}
}

// over reports whether the test has failed or ended.
func (l *Load) over() bool { return l.t.Failed() || l.ctx.Err() != nil }

// submit repeats a request until there is a response, as a careful program
// does.
func (l *Load) submit(c *windrow.Client, n int) {
	for {
		id, err := l.ask(c, n)
		if l.ctx.Err() != nil {
			return
		}
		if errors.Is(err, errNoAnswer) && !l.t.Failed() {
			<-time.After(time.Duration(rand.IntN(20)) * time.Millisecond) // a dead node refuses connections immediately
			continue
		}
		if err != nil {
			l.t.Errorf("submit %d: %v", n, err)
			return
		}
		if rand.IntN(l.Repeat) == 0 {
			again, err := l.ask(c, n)
			if l.ctx.Err() != nil {
				return
			}
			if err == nil && again != id || err != nil && !errors.Is(err, errNoAnswer) {
				l.t.Errorf("number %d was acknowledged as %s, and asked again as %s, %v", n, id, again, err)
			}
		}
		l.keep(n, id)
		return
	}
}

var errNoAnswer = errors.New("no answer")

func (l *Load) ask(c *windrow.Client, n int) (string, error) {
	s, err := c.Tasks.Submit(l.ctx, l.Call(n), windrow.IdempotencyKey(fmt.Sprintf("%s-%d", l.prefix, n)))
	switch {
	case err == nil:
		return s.ID, nil
	case windrow.IsUnreachable(err):
		if u, ok := errors.AsType[*windrow.UnreachableError](err); ok && u.Unknown {
			l.unknown.Add(1)
		}
		return "", errNoAnswer
	}
	return "", err
}

func (l *Load) keep(n int, id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if other, twice := l.owner[id]; twice {
		l.t.Errorf("numbers %d and %d have the same id %s", other, n, id)
	}
	l.ids[n], l.owner[id] = id, n
	l.acked.Add(1)
	l.fresh <- id
}

// read waits for the end of a task and stores the response, which must not
// change any more.
func (l *Load) read(c *windrow.Client, id string) {
	began := time.Now()
	for {
		task, err := l.await(c, id)
		if l.ctx.Err() != nil {
			return
		}
		if windrow.IsUnreachable(err) && !l.t.Failed() && time.Since(began) < endWithin {
			continue
		}
		if err != nil {
			l.t.Errorf("acknowledged task %s is lost, or does not end: %v%s", id, err, l.lastSeen(c, id))
			return
		}
		l.note(task)
		return
	}
}

// lastSeen describes the state of a task that does not end, and of its queue.
func (l *Load) lastSeen(c *windrow.Client, id string) string {
	ctx, cancel := context.WithTimeout(l.ctx, patience)
	defer cancel()
	task, err := c.Tasks.Get(ctx, id)
	if err != nil {
		return fmt.Sprintf("\nread it: %v", err)
	}
	queue, err := c.Queues.Get(ctx, task.Queue)
	text, _ := json.Marshal(map[string]any{"task": task, "queue": queue, "error": fmt.Sprint(err)})
	return "\n" + string(text)
}

// endWithin is the time limit for an acknowledged task to end, whatever happens
// to the nodes. Without it, a lost task would block the test forever.
const endWithin = 2 * patience

func (l *Load) await(c *windrow.Client, id string) (*wire.Task, error) {
	ctx, cancel := context.WithTimeout(l.ctx, endWithin)
	defer cancel()
	return c.Tasks.Wait(ctx, id)
}

func (l *Load) note(task *wire.Task) {
	text, err := json.Marshal(task)
	if err != nil {
		l.t.Errorf("task %s: %v", task.ID, err)
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if before, seen := l.ended[task.ID]; seen && before != string(text) {
		l.t.Errorf("a task that had ended changed from\n%s\nto\n%s", before, text)
	}
	l.ended[task.ID] = string(text)
}

// Acked returns the number of acknowledged tasks.
func (l *Load) Acked() int { return int(l.acked.Load()) }

// IDs returns the number of each acknowledged task by its id.
func (l *Load) IDs() map[string]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.owner)
}

// Unknown returns the number of requests with an unknown outcome, according to
// the client. Each was repeated until it was acknowledged.
func (l *Load) Unknown() int { return int(l.unknown.Load()) }

// WaitAcked waits until the given number of tasks, or all, are acknowledged. It
// stops if the test has failed, and fails the test if there is no progress.
func (l *Load) WaitAcked(n int) {
	l.t.Helper()
	for have := l.Acked(); have < min(n, l.Total) && !l.over(); have = l.Acked() {
		Poll(l.t, fmt.Sprintf("more than %d acknowledged tasks", have), func() error {
			if l.Acked() == have && !l.over() {
				return errors.New("none came")
			}
			return nil
		})
	}
}

// Wait waits until all tasks are acknowledged and the followed ones have ended.
func (l *Load) Wait() {
	l.t.Helper()
	l.WaitAcked(l.Total) // fails the test if there is no progress
	l.work.Wait()
	close(l.fresh)
	l.readed.Wait()
	if l.Acked() != l.Total {
		l.t.Fatalf("%d of %d are acknowledged", l.Acked(), l.Total)
	}
}

// Check verifies that every acknowledged task has succeeded, that every
// response showed the same task, and that there is no other task with its name.
// Each of the given clients reads all tasks once.
func (l *Load) Check(clients ...*windrow.Client) {
	l.t.Helper()
	for _, c := range clients {
		ids := make(chan string, len(l.owner))
		for id := range l.owner {
			ids <- id
		}
		close(ids)
		var readers sync.WaitGroup
		for range 8 {
			readers.Go(func() {
				for id := range ids {
					if l.t.Failed() {
						return
					}
					l.check(c, id)
				}
			})
		}
		readers.Wait()
		if l.t.Failed() {
			l.t.FailNow()
		}
	}
	l.checkList(clients[0])
}

func (l *Load) check(c *windrow.Client, id string) {
	task, err := l.await(c, id)
	if err != nil {
		l.t.Errorf("acknowledged task %s is lost, or does not end: %v", id, err)
		return
	}
	want := l.Call(l.owner[id])
	if task.State != "success" || want.Task == guests.Echo+".main" && string(task.Result) != string(want.Input) {
		l.t.Errorf("task %s of %s %s ended as %s %s %+v", id, want.Task, want.Input, task.State, task.Result, task.Error)
	}
	l.note(task)
}

// Each calls show for every finished task. Call it after Check.
func (l *Load) Each(show func(n int, task *wire.Task)) {
	l.t.Helper()
	for id, text := range l.ended {
		var task wire.Task
		if err := json.Unmarshal([]byte(text), &task); err != nil {
			l.t.Fatal(err)
		}
		show(l.owner[id], &task)
	}
}

func (l *Load) checkList(c *windrow.Client) {
	l.t.Helper()
	seen := 0
	for task, err := range c.Tasks.List(context.Background(), windrow.TaskFilter{Task: l.Call(1).Task, PageSize: 1000}) {
		if err != nil {
			l.t.Fatalf("list after %d: %v", seen, err)
		}
		if _, ours := l.owner[task.ID]; !ours {
			if !l.Others {
				l.t.Errorf("task %s was never acknowledged, though all %d numbers are", task.ID, l.Total)
			}
			continue
		}
		seen++
	}
	if seen != l.Total {
		l.t.Errorf("the list has %d tasks, acknowledged were %d", seen, l.Total)
	}
}

// FirstAck submits a task until a node acknowledges it, and returns the time
// since the given moment.
func (n *Node) FirstAck(since time.Time) time.Duration {
	n.t.Helper()
	key := windrow.NewIdempotencyKey()
	c := n.Impatient()
	Poll(n.t, "an acknowledgement", func() error {
		_, err := c.Tasks.Submit(context.Background(), wire.Call{Task: guests.Noop + ".main"}, windrow.IdempotencyKey(key))
		return err
	})
	return time.Since(since)
}
