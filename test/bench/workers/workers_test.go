//go:build linux

// Package workers measures what a leader needs for each worker node. It adds workers to three servers in steps, and measures
// the leader while they are idle, and while all their slots run tasks that sleep.
//
//	make bench-workers
package workers

import (
	"flag"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

var (
	binFlag   = flag.String("bin", "", "absolute path of the windrowd to measure; without it, nothing is measured")
	countFlag = flag.Int("workers", 100, "number of workers in the last step")
)

const (
	slots    = 4 // of each worker
	taskTime = 2 * time.Second
	window   = 20 * time.Second // of each measurement
)

func TestWorkers(t *testing.T) {
	if *binFlag == "" {
		t.Skip("run make bench-workers")
	}
	newNode := func(flags ...string) *testnode.Node {
		n := testnode.New(t, append(flags, "--prepare-languages=false")...)
		n.Program = *binFlag
		return n
	}
	c := testnode.Of(t, newNode(), newNode(), newNode())
	c.Found("--role", "server")
	testnode.Push(t, c.Client(), guests.Sleep)

	fmt.Println("| Workers | Idle: CPU | Memory | Open files | Busy: tasks per second | CPU | Memory |")
	for _, count := range []int{1, *countFlag / 4, *countFlag / 2, *countFlag} {
		for len(c.Workers) < count {
			worker := newNode("--concurrency", strconv.Itoa(slots))
			worker.Wrap = []string{"nice", "-n", "9"} // real workers do not take the processors of the servers
			c.Join(worker)
		}
		runTasks(t, c, 2*slots*count) // starts the sandboxes
		leader := c.Leader()
		idleCPU, _ := measure(leader, func() { <-time.After(window) })
		fmt.Printf("| %d | %.1f %% | %d MiB | %d ", count, idleCPU, leader.Memory("RssAnon")>>20, leader.OpenFiles())

		tasks := count * slots * int(window/taskTime)
		busyCPU, took := measure(leader, func() { runTasks(t, c, tasks) })
		fmt.Printf("| %.0f | %.1f %% | %d MiB |\n", float64(tasks)/took.Seconds(), busyCPU, leader.Memory("RssAnon")>>20)
		if c.Leader() != leader {
			t.Error("the leader has changed, so these figures are wrong")
		}
	}
}

// measure returns the percentage of one core that a node uses during some work, and the duration of that work.
func measure(n *testnode.Node, work func()) (percent float64, took time.Duration) {
	before, start := testnode.UsageOf(n.Pid()).CPU, time.Now()
	work()
	took = time.Since(start)
	return 100 * (testnode.UsageOf(n.Pid()).CPU - before).Seconds() / took.Seconds(), took
}

// runTasks runs tasks that sleep. It talks to a follower, so that the leader only does what no other server can.
func runTasks(t *testing.T, c *testnode.Cluster, count int) {
	client := c.Follower().Client()
	call := wire.Call{Task: "sleep.main", Input: strconv.AppendInt(nil, taskTime.Milliseconds(), 10)}
	ids, err := client.Tasks.SubmitBatch(t.Context(), slices.Repeat([]wire.Call{call}, count))
	if err != nil {
		t.Fatal(err)
	}
	for task, err := range client.Tasks.Results(t.Context(), ids) {
		if err != nil || task.State != "success" {
			t.Fatalf("%+v, %v", task, err)
		}
	}
}
