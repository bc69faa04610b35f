package chaos

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// startCounter runs tasks during the faults, and counts their starts at the receiver of their requests.
type startCounter struct {
	t        testing.TB
	client   *windrow.Client
	url      string
	accepted []string

	mu     sync.Mutex
	starts map[string]map[string]uint32 // by task and number of the attempt
}

func newStartCounter(t testing.TB, c *windrow.Client) *startCounter {
	t.Helper()
	s := &startCounter{t: t, client: c, starts: map[string]map[string]uint32{}}
	receiver := httptest.NewServer(s)
	t.Cleanup(receiver.Close)
	s.url = receiver.URL
	if _, err := c.Connections.Put(t.Context(), "receiver", wire.ConnectionSettings{Type: "http", BaseURL: s.url}); err != nil {
		t.Fatal(err)
	}
	pushFile(t, c, "starts")
	// The workers must have loaded Python before the faults, or a short run would interrupt no attempt.
	ids, err := c.Tasks.SubmitBatch(t.Context(), slices.Repeat([]wire.Call{s.call(0)}, 4))
	if err != nil {
		t.Fatal(err)
	}
	for _, id := range ids {
		awaitEnd(t, c, id)
	}
	return s
}

func (s *startCounter) call(seconds int) wire.Call {
	return wire.Call{Task: "starts.report", Args: windrow.JSON([]any{s.url, seconds})}
}

func (s *startCounter) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	task, attempt, _ := strings.Cut(r.URL.Path[1:], "/")
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.starts[task] == nil {
		s.starts[task] = map[string]uint32{}
	}
	s.starts[task][attempt]++
}

// run submits a task each second until ctx ends.
func (s *startCounter) run(ctx context.Context) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for n := 0; ctx.Err() == nil; n++ {
		if task, err := s.client.Tasks.Submit(ctx, s.call(n%8)); err == nil {
			s.accepted = append(s.accepted, task.ID)
		}
		<-tick.C
	}
}

// repeatsOf returns how often attempts of a task have started again, and whether any has started at all.
func (s *startCounter) repeatsOf(task string) (repeats uint32, started bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, starts := range s.starts[task] {
		repeats += starts - 1
	}
	return repeats, len(s.starts[task]) > 0
}

// check verifies that each repeated start has a recorded cause.
func (s *startCounter) check() {
	if len(s.accepted) == 0 {
		s.t.Error("no task that reports its starts was accepted")
	}
	var total uint32
	for _, id := range s.accepted {
		task := awaitEnd(s.t, s.client, id)
		repeats, started := s.repeatsOf(id)
		if task.State != wire.StateSuccess || !started || repeats > task.RepeatCount {
			s.t.Errorf("the receiver has counted %d repeats (started: %t) of %s", repeats, started, windrow.JSON(task))
		}
		total += repeats
	}
	s.t.Logf("checked %d repeated starts of %d tasks", total, len(s.accepted))
}
