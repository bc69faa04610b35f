//go:build linux

package soak

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/docs"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

const (
	retention    = time.Minute
	keptVersions = 5   // of the Python module
	batchSize    = 100 // Wasm tasks
)

// stream repeats one kind of work at a fixed rate, however long it takes.
type stream struct {
	name  string
	every time.Duration
	do    func(ctx context.Context, n int) error // n counts from 1
}

func (s stream) run(ctx context.Context, t *testing.T) {
	var work sync.WaitGroup
	defer work.Wait()
	tick := time.NewTicker(s.every)
	defer tick.Stop()
	for n := 1; ; n++ {
		select {
		case <-tick.C:
		case <-ctx.Done():
			t.Logf("%s: %d", s.name, n-1)
			return
		}
		work.Go(func() {
			limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Minute)
			defer cancel()
			begun := time.Now()
			if err := s.do(limited, n); err != nil {
				t.Errorf("%s, number %d, after %s: %v", s.name, n, time.Since(begun).Round(time.Second), err)
			}
		})
	}
}

// workload submits the work, and checks its results.
type workload struct {
	t *testing.T
	c *windrow.Client
}

func newWorkload(t *testing.T, cluster *testnode.Cluster) workload {
	w := workload{t, cluster.Client()}
	api := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(out, r.URL.Path[1:]) }))
	t.Cleanup(api.Close)
	testnode.Push(t, w.c, guests.Echo)
	_, errConnection := w.c.Connections.Put(t.Context(), "api", wire.ConnectionSettings{BaseURL: api.URL})
	_, errQueue := w.c.Queues.Update(t.Context(), "default", wire.QueueSettings{ResultTTL: new(wire.Duration(retention))})
	if err := errors.Join(errConnection, errQueue, w.push(t.Context(), 0)); err != nil {
		t.Fatal(err)
	}
	return w
}

func (w workload) streams() []stream {
	multiplies := func(task string, factor int) func(context.Context, int) error {
		return func(ctx context.Context, n int) error { return w.call(ctx, task, strconv.Itoa(factor*n), n) }
	}
	return []stream{
		{"batches of Wasm programs", 500 * time.Millisecond, w.batch},
		{"Python tasks", 100 * time.Millisecond, multiplies("mixed.double", 2)},
		{"requests through a connection", 500 * time.Millisecond, multiplies("mixed.fetch", 1)},
		{"durable functions", time.Second, multiplies("mixed.durable", 4)},
		{"large inputs", 10 * time.Second, w.largeInput},
		{"pushes", time.Minute, w.push},
		{"checks of the scheduled runs", time.Minute, w.checkScheduled},
	}
}

func (w workload) call(ctx context.Context, task, want string, args ...any) error {
	done, err := w.c.Tasks.SubmitWait(ctx, wire.Call{Task: task, Args: windrow.JSON(append([]any{}, args...))})
	if err != nil {
		return err
	}
	return checkResult(done, want)
}

func checkResult(task *wire.Task, want string) error {
	if task.State != "success" || string(task.Result) != want {
		return fmt.Errorf("task %s is %s with %s and %+v, want %s", task.ID, task.State, task.Result, task.Error, want)
	}
	return nil
}

func (w workload) batch(ctx context.Context, n int) error {
	// Each event has the display name. With a short one, the events would need hours to reach their limit of 256 MiB.
	name := strings.Repeat("echo ", 50)
	calls := make([]wire.Call, batchSize)
	for i := range calls {
		calls[i] = wire.Call{Task: "echo.main", Shadow: name, Input: windrow.JSON([]int{n, i})}
	}
	ids, err := w.c.Tasks.SubmitBatch(ctx, calls)
	if err != nil {
		return err
	}
	want := map[string]string{}
	for i, id := range ids {
		want[id] = string(calls[i].Input)
	}
	for task, err := range w.c.Tasks.Results(ctx, ids) {
		if err != nil {
			return err
		}
		if err := checkResult(&task, want[task.ID]); err != nil {
			return err
		}
		delete(want, task.ID)
	}
	if len(want) > 0 {
		return fmt.Errorf("%d results are missing", len(want))
	}
	return nil
}

// largeInput runs a task whose input is a blob.
func (w workload) largeInput(ctx context.Context, n int) error {
	text := strings.Repeat(fmt.Sprintf("%9d ", n), 10_000)
	return w.call(ctx, "mixed.digest", fmt.Sprintf(`"%x"`, sha256.Sum256([]byte(text))), text)
}

// push uploads new code, and deletes an old version. A cluster keeps every version until somebody does that.
func (w workload) push(ctx context.Context, n int) error {
	code := docs.Read(w.t, "testdata/mixed.py") + fmt.Sprintf("VERSION = %d\n", n)
	m, err := source.Push(w.t, w.c, "mixed", "mixed.py", map[string]string{"mixed.py": code})
	if err == nil && m.Version > keptVersions {
		err = w.c.Modules.Delete(ctx, "mixed", m.Version-keptVersions)
	}
	return errors.Join(err, w.call(ctx, "mixed.version", strconv.Itoa(n)))
}

// checkScheduled checks the runs of the last minute and a half. The cluster keeps them for two.
func (w workload) checkScheduled(ctx context.Context, _ int) error {
	const leastRuns = 10
	count := 0
	for listed, err := range w.c.Runs.List(ctx, windrow.RunFilter{Workflow: "report", Since: time.Now().Add(-90 * time.Second)}) {
		if err != nil {
			return err
		}
		run, err := w.c.Runs.Wait(ctx, listed.ID)
		if err != nil {
			return err
		}
		if string(run.Result) != "12" {
			return fmt.Errorf("wrong result: %+v", run)
		}
		count++
	}
	if count < leastRuns {
		return fmt.Errorf("the schedule has started only %d runs", count)
	}
	return nil
}
