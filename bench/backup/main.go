//go:build linux

// Command backup measures a backup of a node with many tasks while it accepts more, and
// its restore into a new node. Then it checks that every task acknowledged before the
// backup exists.
//
//	go run ./bench/backup -bin bin/windrowd
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/bench/onenode"
	windrow "github.com/windrow-dev/windrow/sdk"
)

func main() {
	bin := flag.String("bin", "bin/windrowd", "the node to measure")
	tasks := flag.Int("tasks", 1_000_000, "waiting tasks in the backup")
	rate := flag.Int("rate", 1000, "tasks that run each second during the backup")
	flag.Parse()
	onenode.Main("backup", func(ctx context.Context) error { return measure(ctx, *bin, *tasks, *rate) })
}

func measure(ctx context.Context, bin string, tasks, rate int) error {
	dir, err := os.MkdirTemp("", "windrow-bench-backup-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	old, err := onenode.Start(ctx, bin)
	if err != nil {
		return err
	}
	defer old.Remove()
	if err := fill(ctx, old.Client, tasks); err != nil {
		return err
	}
	l := startLoad(ctx, old.Client, rate)
	if err := onenode.Rest(ctx, 3*time.Second); err != nil {
		return err
	}
	before := l.accepted()
	file := filepath.Join(dir, "windrow.backup")
	begun := time.Now()
	if err := commandLine(ctx, bin, old, "backup", file); err != nil {
		return err
	}
	took := time.Since(begun)
	during, delays := len(l.accepted())-len(before), l.delaysSince(begun)
	if err := l.stop(); err != nil {
		return fmt.Errorf("a task during the backup: %w", err)
	}
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	fmt.Printf("backup of %d tasks: %.1f s, %.0f MB\n", tasks, took.Seconds(), float64(info.Size())/1e6)
	fmt.Printf("meanwhile: %.0f tasks a second, from call to result p50 %.1f ms, p99 %.1f ms\n", float64(during)/took.Seconds(), at(delays, 50), at(delays, 99))
	old.Remove()
	return restore(ctx, bin, file, tasks, before)
}

// restore restores a backup into a new node. It returns an error if a task is missing.
func restore(ctx context.Context, bin, file string, waiting int, ended []string) error {
	fresh, err := onenode.Start(ctx, bin)
	if err != nil {
		return err
	}
	defer fresh.Remove()
	begun := time.Now()
	if err := commandLine(ctx, bin, fresh, "restore", "--replace", file); err != nil {
		return err
	}
	fmt.Printf("restore: %.1f s\n", time.Since(begun).Seconds())
	q, err := fresh.Client.Queue(ctx, "later")
	if err != nil {
		return err
	}
	if q.Pending != waiting {
		return fmt.Errorf("%d tasks wait instead of %d", q.Pending, waiting)
	}
	for _, id := range ended {
		if _, err := fresh.Client.Task(ctx, id); err != nil {
			return fmt.Errorf("task %s: %w", id, err)
		}
	}
	fmt.Printf("nothing is missing: %d waiting and %d ended tasks\n", waiting, len(ended))
	return nil
}

// commandLine runs windrow, which is in the same folder as the node's program.
func commandLine(ctx context.Context, bin string, n *onenode.Node, args ...string) error {
	cmd := exec.CommandContext(ctx, filepath.Join(filepath.Dir(bin), "windrow"), append([]string{"--server", n.URL}, args...)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("windrow %s: %w\n%s", args[0], err, out)
	}
	return nil
}

// fill adds tasks to a paused queue.
func fill(ctx context.Context, c *windrow.Client, n int) error {
	if _, err := c.PauseQueue(ctx, "later"); err != nil {
		return err
	}
	_, err := c.SubmitBatch(ctx, slices.Repeat([]windrow.Call{{Task: "noop.main", Queue: "later"}}, n))
	return err
}

func at(delays []time.Duration, percent int) float64 {
	if len(delays) == 0 {
		return 0
	}
	slices.Sort(delays)
	return delays[(len(delays)-1)*percent/100].Seconds() * 1000
}
