//go:build linux

package endtoend

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
)

// These measures use the application of make bench-celery, whose task fetch sends one HTTP request.

// fetch returns a call of that task.
func fetch(path string) string { return fmt.Sprintf(`{"task":"app.fetch","args":[0,%q]}`, path) }

// newPythonNode starts a new node with the default settings, and returns it with the time of the application's first push.
func (b *bench) newPythonNode(ctx context.Context) (*node, time.Duration, error) {
	archive, err := project.Build(ctx, "../celery", project.Options{Entry: "app:app"})
	if err != nil {
		return nil, 0, err
	}
	n := b.newNode()
	n.Env = []string{"WINDROW_PREPARE_LANGUAGES=true"} // the default, which tests turn off
	if err := n.start(ctx); err != nil {
		return nil, 0, err
	}
	begun := time.Now()
	err = n.send(http.MethodPut, "/v1/modules/app", "application/gzip", archive.Bytes)
	return n, time.Since(begun), err
}

// startPython starts a node that has the application but no sandbox, and whose connection api leads to a URL. All rounds
// share its data folder, because a first push takes long. The caller stops it: after a kill,
// the first tasks could be assigned to the old session, and Celery's tasks are not delivered twice.
func (b *bench) startPython(ctx context.Context, api string, flags ...string) (*node, error) {
	if b.python == nil {
		n, _, err := b.newPythonNode(ctx)
		if err != nil {
			return nil, err
		}
		n.Stop()
		n.Env = nil
		b.python, b.nodes = n, nil
	}
	n := b.python
	n.Flags = append([]string{"--log-level", "warn", "--egress-allow", "127.0.0.1"}, flags...)
	if err := n.start(ctx); err != nil {
		return nil, err
	}
	return n, n.send(http.MethodPut, "/v1/connections/api", "application/json", fmt.Appendf(nil, `{"type":"http","base_url":%q}`, api))
}

// firstPush measures the push of a project with Django and Celery to a node that has just started for the first time.
func firstPush(ctx context.Context, b *bench) error {
	_, took, err := b.newPythonNode(ctx)
	if err == nil {
		b.note("first push on a new node", took.Seconds(), "s")
	}
	return err
}

// sandboxes measures what an attempt costs that needs a sandbox of its own, because all others wait for a response.
func sandboxes(ctx context.Context, b *bench) error {
	const count = 40
	arrived, release := make(chan struct{}, count), make(chan struct{}, count)
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		arrived <- struct{}{}
		select {
		case <-release:
			fmt.Fprint(w, "true")
		case <-r.Context().Done():
		}
	}))
	defer api.Close()
	n, err := b.startPython(ctx, api.URL, "--concurrency", strconv.Itoa(2*count))
	if err != nil {
		return err
	}
	defer n.Stop()
	// Until the node knows how much memory this task uses, it reserves the limit for each attempt, and starts only a few.
	release <- struct{}{}
	if err := n.send(http.MethodPost, "/v1/tasks?wait=60s", "application/json", []byte(fetch("/"))); err != nil {
		return err
	}
	if len(arrived) == 0 {
		return errors.New("the first task has sent no request")
	}
	<-arrived
	var medians []time.Duration // with new sandboxes, then with the same ones
	var memory []int64
	for range 2 {
		var times []time.Duration
		for range count {
			begun := time.Now()
			if err := n.send(http.MethodPost, "/v1/tasks", "application/json", []byte(fetch("/"))); err != nil {
				return err
			}
			select {
			case <-arrived:
				times = append(times, time.Since(begun))
			case <-time.After(time.Minute):
				return errors.New("a task has sent no request")
			}
		}
		medians = append(medians, slices.Sorted(slices.Values(times))[count/2])
		memory = slices.Sorted(slices.Values(n.SandboxMemory()))
		for range count {
			release <- struct{}{}
		}
		if err := n.empty(); err != nil {
			return err
		}
	}
	b.noteTime("Python: submit → its request, idle sandbox", medians[1])
	b.noteTime("Python: start of a sandbox, in addition", medians[0]-medians[1])
	b.note("Python: private memory of a waiting attempt", float64(memory[len(memory)/2])/(1<<20), "MiB")
	return nil
}

// waiting measures the rate of tasks that wait half a second for a response, including the start of their sandboxes.
func waiting(ctx context.Context, b *bench) error {
	const count = 3000
	var answered atomic.Int64
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		<-time.After(500 * time.Millisecond)
		answered.Add(1)
		fmt.Fprint(w, "true")
	}))
	defer api.Close()
	n, err := b.startPython(ctx, api.URL)
	if err != nil {
		return err
	}
	defer n.Stop()
	begun := time.Now()
	if err := n.send(http.MethodPost, "/v1/tasks/batch", "application/x-ndjson", batchOf(fetch("/"), count)); err != nil {
		return err
	}
	if err := n.empty(); err != nil {
		return err
	}
	if answered.Load() != count {
		return fmt.Errorf("%d tasks have sent %d requests", count, answered.Load())
	}
	b.note("Python: 3,000 tasks that wait 0.5 s for HTTP", count/time.Since(begun).Seconds(), "/s")
	return nil
}
