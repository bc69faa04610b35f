package lead_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/worker"
)

var rigCode = host.CodeName{Namespace: "default", Module: "mod", Digest: "sha256:00"}

// coldHost starts no attempt until the test calls compiled.
type coldHost struct {
	*sandboxes
	node  *node
	needs host.CodeName
	slots int
	ready chan struct{}

	warmMu sync.Mutex
	warm   []host.CodeName
}

func (h *coldHost) Submit(a *host.Attempt, done func(host.Result)) {
	h.sandboxes.Submit(a, done)
	select {
	case <-h.ready:
	default:
		a.OnCold(h.needs, true)
	}
}

func (h *coldHost) Warm() ([]host.CodeName, uint64) {
	h.warmMu.Lock()
	defer h.warmMu.Unlock()
	return h.warm, uint64(len(h.warm))
}

func (h *coldHost) Prepare(ctx context.Context, _ host.Module) error {
	select {
	case <-h.ready:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (h *coldHost) announce(code host.CodeName) {
	h.warmMu.Lock()
	defer h.warmMu.Unlock()
	h.warm = append(h.warm, code)
}

func (h *coldHost) compiled() *coldHost {
	h.announce(rigCode)
	close(h.ready)
	h.SetConcurrency(h.slots)
	pass(time.Second)
	return h
}

func (c *cluster) startCold(name string, slots int, options ...func(*worker.Config)) *coldHost {
	return c.startColdFor(rigCode, name, slots, options...)
}

func (c *cluster) startColdFor(code host.CodeName, name string, slots int, options ...func(*worker.Config)) *coldHost {
	h := &coldHost{sandboxes: newSandboxes(0), needs: code, slots: slots, ready: make(chan struct{})}
	h.handBack = time.Hour
	h.node = startWorker(c.t, name, 1, c, h.sandboxes, append(options, func(cfg *worker.Config) {
		cfg.Host, cfg.Cache, cfg.Concurrency = h, h, slots
	})...)
	c.t.Cleanup(h.node.crash)
	pass(time.Second)
	return h
}

// endsSoonOn checks that tasks succeed on a worker within a second, at their first delivery.
func (c *cluster) endsSoonOn(name string, ids ...queue.ID) {
	c.t.Helper()
	pass(time.Second)
	for _, id := range ids {
		if v, _, _ := c.ended(id); v.State != queue.Success || v.Worker != name || v.Delivery != 1 {
			c.t.Fatalf("task %s: %+v", id, v)
		}
	}
}

// waitsInPlace checks that a task waits for a cold start, and that nothing is written meanwhile.
func (c *cluster) waitsInPlace(id queue.ID) {
	c.t.Helper()
	before := len(c.log())
	pass(2 * time.Second)
	if v, _ := c.machine.Task(id); !c.leader.IsCold(id, v.Fence) || len(c.log()) != before {
		c.t.Fatalf("%+v after the commands %v", v, c.log()[before:])
	}
}

func TestColdWorkers_passTasksToAWarmOne(t *testing.T) {
	rigged(t, func(t *testing.T, c *cluster) {
		c.startCold("cold1", 32)
		c.startCold("cold2", 32)
		warm := c.startCold("warm", 4).compiled()
		var ids []queue.ID
		for n := range 40 {
			ids = append(ids, c.submit(n, func(s *queue.Spec, _ *command.Call) { s.AckEarly = true }))
		}
		c.endsSoonOn("warm", ids...)
		warm.mu.Lock()
		defer warm.mu.Unlock()
		for id, n := range warm.begun {
			if n != 1 {
				t.Errorf("task %s started %d times", id, n)
			}
		}
	})
}

func TestColdWorker_keepsATaskUntilAnotherIsWarm(t *testing.T) {
	rigged(t, func(_ *testing.T, c *cluster) {
		c.startCold("cold", 8)
		other := c.startCold("other", 4)
		id := c.submit(1, nil)
		c.waitsInPlace(id)
		other.compiled()
		c.endsSoonOn("other", id)
	})
}

func TestColdWorker_keepsATaskThatNoWarmOneCanTake(t *testing.T) {
	rigged(t, func(t *testing.T, c *cluster) {
		c.startCold("draining", 2).compiled()
		drain := &command.PutDocument{Kind: command.KindWorker, Name: "draining", Attributes: command.Attributes{Paused: true}}
		if _, err := c.Propose(t.Context(), drain); err != nil {
			t.Fatal(err)
		}
		c.startCold("queue", 2, func(cfg *worker.Config) { cfg.Queues = []string{"other"} }).compiled()
		c.startCold("namespace", 2, func(cfg *worker.Config) { cfg.Namespaces = []string{"other"} }).compiled()
		c.startCold("full", 1).compiled()
		long := c.submit(1, lasts(10*time.Second))
		c.startCold("dead", 2).compiled().node.crash()
		c.startCold("cold", 8)
		id := c.submit(2, nil)
		c.waitsInPlace(id)
		c.lead() // the next leader learns everything from the workers
		c.await(long)
		c.endsSoonOn("full", id)
	})
}

func TestColdWorker_passesOnADurableFunctionOnlyToAWarmerOne(t *testing.T) {
	rigged(t, func(t *testing.T, c *cluster) {
		saved := rigCode
		saved.Saved = "images"
		c.startColdFor(saved, "nothing", 8)
		c.startColdFor(saved, "module1", 4).announce(rigCode)
		c.startColdFor(saved, "module2", 2).announce(rigCode)
		id := c.submit(1, nil)
		pass(time.Second)
		c.waitsInPlace(id)
		if v, _ := c.machine.Task(id); v.Worker != "module1" {
			t.Errorf("it waits on %s", v.Worker)
		}
		c.startCold("images", 1).compiled().announce(saved)
		c.endsSoonOn("images", id)
	})
}

// farModules never finishes a fetch.
type farModules struct{}

func (farModules) Local(string) (host.Module, bool) { return host.Module{}, false }

func (farModules) Fetch(ctx context.Context, _ string) (host.Module, error) {
	<-ctx.Done()
	return host.Module{}, ctx.Err()
}

func TestColdWorker_passesOnATaskWhileItFetchesTheModule(t *testing.T) {
	rigged(t, func(_ *testing.T, c *cluster) {
		c.startCold("cold", 8, func(cfg *worker.Config) { cfg.Modules = farModules{} })
		c.startCold("warm", 1).compiled()
		c.endsSoonOn("warm", c.submit(1, nil))
	})
}

// slowModules needs a second for each fetch.
type slowModules struct{ farModules }

func (slowModules) Fetch(_ context.Context, digest string) (host.Module, error) {
	pass(time.Second)
	return host.Module{Digest: digest, Kind: host.KindCommand}, nil
}

func TestColdWorker_endsARevokedTaskWithoutCompiling(t *testing.T) {
	rigged(t, func(t *testing.T, c *cluster) {
		c.startCold("cold", 8, func(cfg *worker.Config) { cfg.Modules = slowModules{} })
		id := c.submit(1, nil)
		if _, err := c.Propose(t.Context(), &command.Revoke{Namespace: "default", ID: id}); err != nil {
			t.Fatal(err)
		}
		pass(2 * time.Second)
		if _, _, ended := c.ended(id); !ended {
			t.Error("the task waits for the compiler")
		}
	})
}

// claimCold sends a heartbeat with one cold assignment.
func (h *hand) claimCold(id queue.ID, fence queue.Fence) {
	h.t.Helper()
	cold := workerproto.ColdAssignment{Assignment: queue.AssignmentRef{ID: id, Fence: fence}, Code: workerproto.Code(rigCode)}
	if err := h.Heartbeat(h.t.Context(), workerproto.Heartbeat{Seq: h.seq, Cold: []workerproto.ColdAssignment{cold}}); err != nil {
		h.t.Fatal(err)
	}
}

func TestHostileWorker_cannotPileUpRecalls(t *testing.T) {
	rigged(t, func(t *testing.T, c *cluster) {
		c.startCold("warm", 1).compiled()
		hostile := attachHand(t, c, "hostile", 1000)
		c.submit(1, nil)
		a := hostile.take().Assignments[0]
		for range 100 {
			hostile.claimCold(a.ID, a.Fence)
		}
		if n := len(hostile.take().Kills); n != 1 {
			t.Errorf("the leader has kept %d kills", n)
		}
	})
}

func TestHostileWorker_cannotMarkTasksAsColdByGuessingFences(t *testing.T) {
	rigged(t, func(t *testing.T, c *cluster) {
		honest := attachHand(t, c, "honest", 1)
		c.submit(1, nil)
		a := honest.take().Assignments[0]
		attachHand(t, c, "hostile", 1).claimCold(taskID(2), a.Fence)
		if c.leader.IsCold(a.ID, a.Fence) {
			t.Error("the task counts as cold")
		}
	})
}

func TestNewWorker_warmsUpForALimitedTime(t *testing.T) {
	rigged(t, func(t *testing.T, c *cluster) {
		start := func(name, queueName, namespace string) *coldHost {
			return c.startCold(name, 1, func(cfg *worker.Config) {
				cfg.WarmUp, cfg.Queues, cfg.Namespaces = time.Minute, []string{queueName}, []string{namespace}
			})
		}
		expect := func(what string, h *coldHost, warmingUp bool) {
			t.Helper()
			if h.node.WarmingUp() != warmingUp {
				t.Errorf("%s: warming up is %t", what, !warmingUp)
			}
		}
		first := start("first", "default", "default")
		expect("nothing is in use", first, false)
		first.compiled()
		expect("another queue", start("queue", "other", "default"), false)
		expect("another namespace", start("namespace", "default", "other"), false)
		c.lead()
		quick, stuck := start("quick", "default", "default"), start("stuck", "default", "default")
		expect("compiling", quick, true)
		expect("compiled", quick.compiled(), false)
		expect("before the limit", stuck, true)
		pass(time.Minute)
		expect("after the limit", stuck, false)
	})
}
