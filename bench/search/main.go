//go:build linux

// Command search measures how long a search in the arguments of many tasks takes, and how much
// throughput a node loses while somebody searches. A search has no index, so it costs nothing at other times.
//
//	make programs && go run ./bench/search
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/windrow-dev/windrow/bench/onenode"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func main() {
	bin := flag.String("bin", "bin/windrowd", "the node to measure")
	tasks := flag.Int("tasks", 1_000_000, "number of tasks to search")
	pause := flag.Duration("pause", 10*time.Second, "time between the searches that run beside the work")
	work := flag.Duration("work", 20*time.Second, "duration of each measurement of the throughput")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := measure(ctx, *bin, *tasks, *pause, *work)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "search:", err)
		os.Exit(1)
	}
}

func measure(ctx context.Context, bin string, tasks int, pause, work time.Duration) error {
	n, err := onenode.Start(ctx, bin)
	if err != nil {
		return err
	}
	defer n.Remove()
	b := &bench{client: n.Client}
	for b.done < tasks {
		if err := b.runBatch(ctx); err != nil {
			return err
		}
	}
	for _, text := range []string{"700004711", "customer_id=700004711", "user4711@example.com", "nobody"} {
		var times []time.Duration
		found := 0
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
	for _, every := range []time.Duration{0, pause, pause, 0} {
		rate, err := b.throughput(ctx, work, every)
		if err != nil {
			return err
		}
		if every == 0 {
			fmt.Printf("%.0f tasks/s without a search\n", rate)
		} else {
			fmt.Printf("%.0f tasks/s with a search every %v\n", rate, every)
		}
	}
	return nil
}

type bench struct {
	client *windrow.Client
	done   int // number of tasks so far
}

// runBatch runs a batch of tasks, each for another customer.
func (b *bench) runBatch(ctx context.Context) error {
	calls := make([]windrow.Call, wire.MaxBatch)
	for i := range calls {
		n := b.done + i
		calls[i] = windrow.Call{Task: "noop.main", Kwargs: fmt.Appendf(nil, `{"customer_id":%d,"email":"user%d@example.com"}`, 700_000_000+n, n)}
	}
	ids, err := b.client.SubmitBatch(ctx, calls)
	if err == nil {
		_, err = b.client.Wait(ctx, ids[len(ids)-1])
	}
	b.done += len(calls)
	return err
}

// search reads all pages, and returns the number of tasks.
func (b *bench) search(ctx context.Context, text string) (int, error) {
	found, err := windrow.Collect(b.client.Tasks(ctx, windrow.TaskFilter{Search: text}), 0)
	return len(found), err
}

// throughput returns the tasks per second. Unless every is 0, a search of all tasks starts at this interval.
func (b *bench) throughput(ctx context.Context, work, every time.Duration) (float64, error) {
	var searching sync.WaitGroup
	defer searching.Wait()
	searches, stop := context.WithCancel(ctx)
	defer stop()
	if every > 0 {
		searching.Go(func() {
			for next := time.Tick(every); searches.Err() == nil; {
				_, _ = b.search(searches, "nobody") // it has worked before, and the last one is cancelled
				select {
				case <-next:
				case <-searches.Done():
				}
			}
		})
	}
	start, before := time.Now(), b.done
	for time.Since(start) < work {
		if err := b.runBatch(ctx); err != nil {
			return 0, err
		}
	}
	return float64(b.done-before) / time.Since(start).Seconds(), nil
}
