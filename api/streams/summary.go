package streams

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Limits of ?summary=.
const (
	shortestSummary = 100 * time.Millisecond
	longestSummary  = time.Minute
	// maxSummaryRuns limits the ids of runs in a summary.
	maxSummaryRuns = 100
)

// summaryOf reads ?summary=. It returns 0 if the client wants every event.
func summaryOf(req *endpoint.Request) (time.Duration, error) {
	text := req.Query("summary")
	if text == "" {
		return 0, nil
	}
	d, err := wire.ParseDuration(text)
	if err != nil || d.Std() < shortestSummary || d.Std() > longestSummary {
		return 0, refusal.New(wire.CodeBadRequest, "invalid summary %q: use a duration from 100ms to 1m", endpoint.Clip(text))
	}
	return d.Std(), nil
}

// summary counts the events since it was last sent.
type summary struct {
	backend   Backend
	namespace string
	every     time.Duration

	mu   sync.Mutex
	id   string // of the last event
	next wire.EventSummary
}

func (s *summary) add(e *Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.id == "" {
		s.next = wire.EventSummary{Queues: map[string]wire.QueueSummary{}, Tasks: map[string]int{}, Runs: []string{}}
	}
	s.id = e.ID
	s.addRun(e)
	if e.Run || e.Schedule != "" {
		return
	}
	q := s.next.Queues[e.Queue]
	if e.To == queue.Pending && e.Attempt == 0 {
		q.Submitted++
	}
	if e.To.Final() {
		q.Ended++
		s.next.Tasks[e.To.String()]++
	}
	s.next.Queues[e.Queue] = q
}

func (s *summary) addRun(e *Event) {
	runs := s.next.Runs
	if e.RunID.IsZero() || len(runs) == maxSummaryRuns {
		return
	}
	id := e.RunID.String()
	for i := len(runs) - 1; i >= 0; i-- { // events of the same run are usually neighbours
		if runs[i] == id {
			return
		}
	}
	s.next.Runs = append(runs, id)
}

// take returns the summary, and false if nothing has happened.
func (s *summary) take() (id string, data []byte, ok bool) {
	s.mu.Lock()
	next := s.next
	id, s.id = s.id, ""
	s.mu.Unlock()
	if id == "" {
		return "", nil, false
	}
	for name, q := range next.Queues {
		v, _ := s.backend.Queue(s.namespace, name)
		q.Pending, q.Running = v.Pending, v.Running
		next.Queues[name] = q
	}
	index, _, _ := strings.Cut(id, "-")
	next.Index, _ = strconv.ParseUint(index, 10, 64)
	data, err := json.Marshal(&next)
	return id, data, err == nil
}

// run sends a summary in each interval with changes, until ctx is done or the client is gone.
func (s *summary) run(ctx context.Context, stop context.CancelFunc, out *eventStream) {
	tick := time.NewTicker(s.every)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		id, data, ok := s.take()
		if !ok {
			continue
		}
		err := out.write(id, wire.EventSummaryType, data)
		if err == nil {
			err = out.push()
		}
		if err != nil {
			stop()
			return
		}
	}
}

// streamSummaries works like streamEvents, but sends one event for each interval.
func (h *Handlers) streamSummaries(ctx context.Context, after string, out *eventStream) error {
	ctx, stop := context.WithCancel(ctx)
	var sending sync.WaitGroup
	defer sending.Wait()
	defer stop()
	sending.Go(func() { out.summary.run(ctx, stop, out) })
	return h.streamEvents(ctx, after, out)
}
