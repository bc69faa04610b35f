package conformance

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// modules lists the guests that the canvases call.
var modules = []string{"echo", "noop", "trap", "fail", "flaky"}

// sandboxed is a node that runs the real guests.
var sandboxed = inprocess.Shared{New: func(t testing.TB) *inprocess.Node { return inprocess.New(t) }}

func TestMain(m *testing.M) { inprocess.Main(m, &sandboxed) }

// newClient returns a client for a new namespace of the sandboxed node.
func newClient(t *testing.T) *windrow.Client {
	t.Helper()
	n, namespace := sandboxed.Get(t)
	c := n.Client().WithNamespace(namespace)
	testnode.Push(t, c, modules...)
	return c
}

// gated is a node whose attempts wait until the test lets them end. So the test chooses their order.
type gated struct {
	*inprocess.Node
	client  *windrow.Client
	arrived chan struct{}

	mu      sync.Mutex
	waiting []chan struct{}
}

func startGated(t *testing.T) *gated {
	t.Helper()
	g := &gated{arrived: make(chan struct{}, 1)}
	g.Node = inprocess.New(t, "--concurrency", "500").UseScript(g.attempt)
	g.Start()
	g.client = g.Client()
	testnode.Push(t, g.client, modules...)
	return g
}

// attempt waits for its turn, and then behaves as the guest of its module.
func (g *gated) attempt(ctx context.Context, a *host.Attempt) queue.Outcome {
	turn := make(chan struct{})
	g.mu.Lock()
	g.waiting = append(g.waiting, turn)
	g.mu.Unlock()
	select {
	case g.arrived <- struct{}{}:
	default:
	}
	select {
	case <-turn:
	case <-ctx.Done():
	}
	switch a.Module.Name {
	case "trap":
		return queue.Outcome{Error: &queue.Error{Type: queue.ErrTrap, Message: "unreachable"}}
	case "fail":
		return queue.Outcome{Error: &queue.Error{Type: queue.ErrExitCode, Message: "as asked", ExitCode: 1}}
	case "noop":
		return queue.Outcome{OK: true}
	case "flaky":
		var of struct{ Args [1]int }
		if json.Unmarshal(a.Input, &of) != nil || a.Number <= of.Args[0] {
			return queue.Outcome{Error: &queue.Error{Type: queue.ErrExitCode, Message: "not yet", ExitCode: 75}}
		}
		return queue.Outcome{OK: true, Result: fmt.Append(nil, a.Number)}
	}
	return queue.Outcome{OK: true, Result: a.Input}
}

// release lets attempts end in a random order, until it has done so n times or done has returned.
func (g *gated) release(order *rand.Rand, n int, done func(ctx context.Context)) {
	ctx, stop := context.WithCancel(context.Background())
	var waiter sync.WaitGroup
	defer waiter.Wait()
	defer stop()
	waiter.Go(func() {
		done(ctx)
		stop()
	})
	for n > 0 && ctx.Err() == nil {
		if g.releaseOne(order) {
			n--
			continue
		}
		select {
		case <-g.arrived:
		case <-ctx.Done():
		}
	}
}

func (g *gated) releaseOne(order *rand.Rand) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.waiting) == 0 {
		return false
	}
	i := order.IntN(len(g.waiting))
	close(g.waiting[i])
	g.waiting = slices.Delete(g.waiting, i, i+1)
	return true
}

// advance lets up to n attempts end. It returns early if the runs have ended, or limit has.
func (g *gated) advance(limit context.Context, order *rand.Rand, n int, runs ...string) {
	g.release(order, n, func(ctx context.Context) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(limit, cancel)()
		for _, id := range runs {
			_, _ = g.client.Runs.Wait(ctx, id) // the caller checks the runs
		}
	})
}

// restart stops the node, which lets its running attempts end, and starts it from its data.
func (g *gated) restart(order *rand.Rand) {
	g.release(order, math.MaxInt, func(context.Context) { g.Stop() })
	g.Start()
}
