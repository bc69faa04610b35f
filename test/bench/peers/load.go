package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

// The workloads. Each task or step does next to nothing, so the figures show the cost of the system.
const (
	enqueue  = "Enqueue a task"
	runTask  = "Run a task"
	runBatch = "Run tasks in batches of 1,000"
	function = "Durable function with 5 steps"
	workflow = "Workflow with 5 tasks"
)

const (
	steps       = 5 // each adds 1 to the result of the one before, so this is also the result of all
	manyClients = 64
	batchSize   = 1000
	batches     = 20
)

// entry is one way to do a workload. Its request returns when the work is done, and checks the result.
type entry struct {
	workload string
	name     string
	request  func(context.Context) error
}

// measure records the rates of entries with one client and with many, each after a warm-up.
func (t *trial) measure(ctx context.Context, entries ...entry) error {
	for _, e := range entries {
		for _, clients := range []int{1, manyClients} {
			if _, err := e.rate(ctx, clients, *timeFlag/2); err != nil {
				return err
			}
			if err := t.measureWith(ctx, e, clients); err != nil {
				return err
			}
		}
	}
	return nil
}

func (t *trial) measureWith(ctx context.Context, e entry, clients int) error {
	rate, err := e.rate(ctx, clients, *timeFlag)
	if err != nil {
		return err
	}
	title := fmt.Sprintf("%s, %d clients", e.workload, clients)
	if clients == 1 {
		title = e.workload + ", 1 client"
	}
	t.figures.add(title, e.name, rate)
	return nil
}

// rate returns the requests per second. Each client sends its next request when the last one has returned, until
// the time is over. The measurement lasts until the last answer.
func (e entry) rate(ctx context.Context, clients int, duration time.Duration) (float64, error) {
	group, ctx := errgroup.WithContext(ctx)
	var done atomic.Int64
	began := time.Now()
	for range clients {
		group.Go(func() error {
			for time.Since(began) < duration {
				if err := e.request(ctx); err != nil {
					return fmt.Errorf("%s: %w", e.workload, err)
				}
				done.Add(1)
			}
			return nil
		})
	}
	err := group.Wait()
	return float64(done.Load()) / time.Since(began).Seconds(), err
}

// measureBatches records the tasks per second from the first batch until finish has returned. The same work comes first as a warm-up.
func (t *trial) measureBatches(name string, submit, finish func() error) error {
	var began time.Time
	for range 2 {
		began = time.Now()
		for range batches {
			if err := submit(); err != nil {
				return err
			}
		}
		if err := finish(); err != nil {
			return err
		}
	}
	t.figures.add(runBatch, name, batches*batchSize/time.Since(began).Seconds())
	return nil
}

func expect[T comparable](got, want T) error {
	if got != want {
		return fmt.Errorf("the result is %v instead of %v", got, want)
	}
	return nil
}

var httpClient = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: manyClients}}

// send sends an HTTP request, and decodes the response into answer, unless that is nil.
func send(ctx context.Context, method, url, contentType, body string, answer any) error {
	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", contentType)
	resp, err := httpClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if resp.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("%s: %s: %s", url, resp.Status, text)
	}
	if err != nil || answer == nil {
		return err
	}
	return json.Unmarshal(text, answer)
}

func get(ctx context.Context, url string, answer any) error {
	return send(ctx, http.MethodGet, url, "", "", answer)
}

func post(ctx context.Context, url, body string, answer any) error {
	return send(ctx, http.MethodPost, url, "application/json", body, answer)
}
