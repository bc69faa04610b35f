//go:build linux

// Package search measures how long a search in the arguments of many tasks takes, and how much
// throughput a node loses while somebody searches. A search has no index, so it costs nothing at other times.
//
//	make bench-search
package search

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
)

var (
	binFlag    = flag.String("bin", "", "absolute path of the windrowd to measure; without it, nothing is measured")
	tasksFlag  = flag.Int("tasks", 1_000_000, "number of tasks to search")
	roundsFlag = flag.Int("rounds", 3, "number of rounds, each with four measurements of the throughput")
	workFlag   = flag.Duration("work", 10*time.Second, "duration of each measurement of the throughput")
)

func TestSearch(t *testing.T) {
	if *binFlag == "" {
		t.Skip("run make bench-search")
	}
	n := testnode.StartMeasured(t, *binFlag)
	if err := measure(t.Context(), n, *tasksFlag, *roundsFlag, *workFlag); err != nil {
		t.Fatal(err)
	}
}

func measure(ctx context.Context, n *testnode.Node, tasks, rounds int, work time.Duration) error {
	b := &bench{client: n.Client(), url: n.URL()}
	for b.done < tasks {
		if err := b.runBatch(ctx); err != nil {
			return err
		}
	}
	for _, text := range []string{"700004711", "customer_id=700004711", "user47@example.com", "nobody"} {
		var times []time.Duration
		var found int
		var err error
		for range 5 {
			start := time.Now()
			if found, err = b.search(ctx, text); err != nil {
				return err
			}
			times = append(times, time.Since(start))
		}
		slices.Sort(times)
		fmt.Printf("%-24s %d of %d tasks in %v (median of 5)\n", text, found, b.done, times[2].Round(time.Millisecond))
	}
	newest, err := b.page(ctx, url.Values{"limit": {"1"}})
	if err != nil {
		return err
	}
	b.cursor = newest.NextCursor
	sums := map[bool]float64{}
	for _, searching := range slices.Repeat([]bool{false, true, true, false}, rounds) {
		rate, err := b.throughput(ctx, work, searching)
		if err != nil {
			return err
		}
		sums[searching] += rate
		fmt.Printf("%.0f tasks/s, with a search: %v\n", rate, searching)
	}
	fmt.Printf("a search of %d tasks every %v costs %.1f %% of the throughput\n", tasks, work, 100*(1-sums[true]/sums[false]))
	return nil
}

type bench struct {
	client *windrow.Client
	url    string
	cursor string // where searches start, so that later tasks do not make them longer
	done   int    // number of tasks so far
}

// runBatch runs a batch of tasks, each for another customer.
func (b *bench) runBatch(ctx context.Context) error {
	calls := make([]wire.Call, wire.MaxBatch)
	for i := range calls {
		n := b.done + i
		calls[i] = wire.Call{Task: "noop.main", Kwargs: fmt.Appendf(nil, `{"customer_id":%d,"email":"user%d@example.com"}`, 700_000_000+n, n)}
	}
	ids, err := b.client.Tasks.SubmitBatch(ctx, calls)
	if err == nil {
		_, err = b.client.Tasks.Wait(ctx, ids[len(ids)-1])
	}
	b.done += len(calls)
	return err
}

func (b *bench) page(ctx context.Context, query url.Values) (page wire.List[wire.Task], err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, b.url+"/v1/tasks?"+query.Encode(), http.NoBody)
	if err != nil {
		return page, err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return page, err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return page, fmt.Errorf("list tasks: %s", res.Status)
	}
	err = json.NewDecoder(res.Body).Decode(&page)
	return page, err
}

// search reads all pages, and returns the number of tasks.
func (b *bench) search(ctx context.Context, text string) (found int, err error) {
	for cursor := b.cursor; ; {
		page, err := b.page(ctx, url.Values{"q": {text}, "cursor": {cursor}})
		found, cursor = found+len(page.Items), page.NextCursor
		if err != nil || cursor == "" {
			return found, err
		}
	}
}

// throughput returns the tasks per second. If searching is set, the time includes one whole search.
func (b *bench) throughput(ctx context.Context, work time.Duration, searching bool) (float64, error) {
	searched := make(chan error, 1)
	go func() {
		var err error
		if searching {
			_, err = b.search(ctx, "nobody")
		}
		searched <- err
	}()
	start, before := time.Now(), b.done
	for time.Since(start) < work || len(searched) == 0 {
		if err := b.runBatch(ctx); err != nil {
			return 0, errors.Join(err, <-searched)
		}
	}
	return float64(b.done-before) / time.Since(start).Seconds(), <-searched
}
