//go:build linux

// Command neighbours measures on one real node how long urgent tasks wait while
// another queue has a lot of work. It measures them alone, during 4 maps with
// 100,000 items each, and while 400,000 tasks are purged.
//
//	go run ./bench/neighbours -bin bin/windrowd
package main

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/bench/onenode"
	windrow "github.com/windrow-dev/windrow/sdk"
)

// batch is the maximum number of calls in a request.
const batch = 10_000

// pause is the time between two urgent tasks.
const pause = 5 * time.Millisecond

// alone is the duration of the step without other work. It is about that of the
// other steps, because rare delays of the machine decide the highest value.
const alone = 25 * time.Second

func main() {
	bin := flag.String("bin", "bin/windrowd", "the node to measure")
	maps := flag.Int("maps", 4, "maps that run at the same time")
	items := flag.Int("items", 100_000, "items of each map")
	purged := flag.Int("purge", 400_000, "tasks to purge")
	flag.Parse()
	onenode.Main("neighbours", func(ctx context.Context) error { return measure(ctx, *bin, *maps, *items, *purged) })
}

func measure(ctx context.Context, bin string, maps, items, purged int) error {
	n, err := onenode.Start(ctx, bin)
	if err != nil {
		return err
	}
	defer n.Remove()
	fmt.Printf("%-34s %8s %8s %8s %8s %8s\n", "urgent task, ms from call to result", "tasks", "p50", "p99", "max", "took, s")
	steps := []struct {
		name string
		work func() error
	}{
		{"alone", func() error { return onenode.Rest(ctx, alone) }},
		{fmt.Sprintf("beside %d maps of %d", maps, items), func() error { return runMaps(ctx, n.Client, maps, items) }},
		{fmt.Sprintf("beside a purge of %d", purged), func() error { return purge(ctx, n.Client) }},
	}
	for i, s := range steps {
		if i == len(steps)-1 {
			if err := fill(ctx, n.Client, purged); err != nil {
				return err
			}
		}
		delays, took, err := beside(ctx, n.Client, s.work)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		slices.Sort(delays)
		at := func(permille int) float64 {
			return delays[min(len(delays)*permille/1000, len(delays)-1)].Seconds() * 1000
		}
		fmt.Printf("%-34s %8d %8.1f %8.1f %8.1f %8.1f\n", s.name, len(delays), at(500), at(990), at(1000), took.Seconds())
	}
	return nil
}

// beside runs urgent tasks in sequence until work has ended.
func beside(ctx context.Context, c *windrow.Client, work func() error) (delays []time.Duration, took time.Duration, err error) {
	begun := time.Now()
	var failed error
	var done sync.WaitGroup
	ended := make(chan struct{})
	done.Go(func() {
		defer close(ended)
		failed = work()
	})
	for running := true; running && err == nil; {
		start := time.Now()
		_, err = c.SubmitWait(ctx, windrow.Call{Task: "noop.main", Queue: "urgent", Priority: new(9)})
		delays = append(delays, time.Since(start))
		select {
		case <-ended:
			running = false
		case <-time.After(pause):
		}
	}
	done.Wait()
	if failed != nil {
		err = failed
	}
	return delays, time.Since(begun), err
}

// runMaps starts maps in a paused queue, so that the urgent tasks find free
// slots. It waits until all tasks of the maps exist.
func runMaps(ctx context.Context, c *windrow.Client, maps, items int) error {
	if _, err := c.PauseQueue(ctx, "bulk"); err != nil {
		return err
	}
	var runs []string
	for range maps {
		r, err := c.Canvas(ctx, windrow.Map(windrow.Sig(windrow.Call{Task: "noop.main", Queue: "bulk"}), make([]int, items)))
		if err != nil {
			return err
		}
		runs = append(runs, r.ID)
	}
	if err := waitFor(ctx, c, "bulk", func(q *windrow.Queue) bool { return q.Pending >= maps*items }); err != nil {
		return err
	}
	for _, id := range runs {
		if _, err := c.CancelRun(ctx, id); err != nil {
			return err
		}
	}
	return waitFor(ctx, c, "bulk", func(q *windrow.Queue) bool { return q.Pending == 0 })
}

// fill adds tasks to a paused queue.
func fill(ctx context.Context, c *windrow.Client, n int) error {
	if _, err := c.PauseQueue(ctx, "old"); err != nil {
		return err
	}
	calls := slices.Repeat([]windrow.Call{{Task: "noop.main", Queue: "old"}}, batch)
	for ; n > 0; n -= batch {
		if _, err := c.SubmitBatch(ctx, calls[:min(n, batch)]); err != nil {
			return err
		}
	}
	return onenode.Rest(ctx, time.Second) // time for the disk to finish pending writes
}

func purge(ctx context.Context, c *windrow.Client) error {
	if _, err := c.PurgeQueue(ctx, "old"); err != nil {
		return err
	}
	return waitFor(ctx, c, "old", func(q *windrow.Queue) bool { return q.Pending == 0 })
}

func waitFor(ctx context.Context, c *windrow.Client, queue string, done func(*windrow.Queue) bool) error {
	for {
		q, err := c.Queue(ctx, queue)
		if err != nil || done(q) {
			return err
		}
		if err := onenode.Rest(ctx, 20*time.Millisecond); err != nil {
			return err
		}
	}
}
