//go:build linux

package endtoend

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

const (
	tinyModule = "from windrow import task\n\n@task\ndef add(a, b):\n    return a + b\n"
	tinyCall   = `{"task":"tiny.add","args":[1,2]}`
	burstSize  = 20 // tasks, once a second
)

// join measures the slowest tiny task while a worker with an empty cache joins a warm node. The new one has more
// slots, so the cluster prefers it.
func join(ctx context.Context, b *bench) error {
	server, err := b.startTiny(ctx)
	if err != nil {
		return err
	}
	return b.slowestDuring("slowest tiny task while a worker joins", server, func() error {
		_, err := b.addWorker(ctx, server, "--concurrency", "256")
		return err
	})
}

// rollout measures the same while both workers of a cluster are replaced. As in a StatefulSet, each one stops before
// its successor starts, and the next one waits until that is ready.
func rollout(ctx context.Context, b *bench) error {
	server, err := b.startTiny(ctx, "--role", "server")
	if err != nil {
		return err
	}
	var workers []*node
	for _, own := range []string{"first", "second"} { // a task in a queue of its own makes each one warm
		w, err := b.addWorker(ctx, server, "--queues", "default,"+own)
		if err != nil {
			return err
		}
		if err := server.runTask(fmt.Sprintf(`{"task":"tiny.add","args":[1,2],"queue":%q}`, own)); err != nil {
			return err
		}
		workers = append(workers, w)
	}
	return b.slowestDuring("slowest tiny task while all workers are replaced", server, func() error {
		for _, old := range workers {
			old.Stop()
			if _, err := b.addWorker(ctx, server); err != nil {
				return err
			}
		}
		return nil
	})
}

// startTiny starts a node, and uploads tinyModule.
func (b *bench) startTiny(ctx context.Context, flags ...string) (*node, error) {
	n := b.newNode(flags...)
	if err := n.start(ctx); err != nil {
		return nil, err
	}
	return n, n.send(http.MethodPut, "/v1/modules/tiny", wire.TypePython, []byte(tinyModule))
}

// addWorker starts a worker node, and waits until it is ready. Unlike node.ready, it leaves the CPU to the compiler.
func (b *bench) addWorker(ctx context.Context, server *node, flags ...string) (*node, error) {
	w := b.newNode(append(flags, "--role", "worker", "--node-id", fmt.Sprintf("w%d", len(b.nodes)), "--join", server.RaftAddr)...)
	w.Env = []string{"WINDROW_PREPARE_LANGUAGES=true"} // the default, which tests turn off
	w.Launch()
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	for pace := time.Tick(100 * time.Millisecond); ; <-pace {
		if err := w.send(http.MethodGet, "/readyz", "", nil); err == nil || ctx.Err() != nil {
			return w, err
		}
	}
}

// slowestDuring sends bursts of tiny tasks during a change and for five more seconds, and notes the time of the slowest.
func (b *bench) slowestDuring(name string, server *node, change func() error) error {
	if err := server.runTask(tinyCall); err != nil {
		return err
	}
	var (
		work    sync.WaitGroup
		mu      sync.Mutex
		slowest time.Duration
		failed  error
	)
	runOne := func() {
		begun := time.Now()
		err := server.runTask(tinyCall)
		mu.Lock()
		defer mu.Unlock()
		slowest, failed = max(slowest, time.Since(begun)), errors.Join(failed, err)
	}
	stop := make(chan struct{})
	work.Go(func() {
		for pace := time.Tick(time.Second); ; {
			for range burstSize {
				work.Go(runOne)
			}
			select {
			case <-pace:
			case <-stop:
				return
			}
		}
	})
	err := change()
	time.AfterFunc(5*time.Second, func() { close(stop) })
	work.Wait()
	b.noteTime(name, slowest)
	return errors.Join(err, failed)
}

// runTask submits a call, and waits until it has succeeded at its first delivery.
func (n *node) runTask(call string) error {
	var task wire.Task
	text, err := n.ask(http.MethodPost, "/v1/tasks?wait=30s", "application/json", []byte(call))
	if err == nil {
		err = json.Unmarshal(text, &task)
	}
	for tries := 0; err == nil && task.FinishedAt.IsZero() && tries < 10; tries++ {
		err = n.getJSON("/v1/tasks/"+task.ID+"?wait=30s", &task)
	}
	if err == nil && (task.State != "success" || task.Delivery != 1) {
		err = fmt.Errorf("task %s has the state %s at delivery %d", task.ID, task.State, task.Delivery)
	}
	return err
}
