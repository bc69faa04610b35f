package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// TestReplacedDisk_losesNoTask replaces the disk of one of three servers
// repeatedly, in different situations. Meanwhile, the others are killed and
// tasks are submitted. No acknowledged task may be missing on any server. The
// long form replaces 200 disks and takes about half an hour:
//
//	WINDROW_LONG=1 go test ./test/e2e -run TestReplacedDisk -v -timeout 2h
func TestReplacedDisk_losesNoTask(t *testing.T) {
	t.Parallel()
	c := testnode.NewCluster(t, 3, "--role", "server")
	testnode.Push(t, c.Client(), guests.Noop)
	d := disks{t: t, c: c, acked: map[string]bool{}}
	stories := []func(a, b, e *testnode.Node){d.behindAndEmpty, d.underLoad, d.leaderUnderLoad, d.twice}
	replaced := size(len(stories), 200)
	for round := range replaced {
		at := round / len(stories)
		stories[round%len(stories)](c.Nodes[at%3], c.Nodes[(at+1)%3], c.Nodes[(at+2)%3])
		lost := d.lost()
		if round%20 == 19 || round == replaced-1 || lost > 0 {
			t.Logf("%d disks replaced: %d tasks acknowledged, %d lost", round+1, len(d.acked), lost)
		}
		if lost > 0 {
			t.FailNow()
		}
	}
}

// disks contains the acknowledged tasks while disks are replaced.
type disks struct {
	t *testing.T
	c *testnode.Cluster

	mu    sync.Mutex
	acked map[string]bool
}

// submit submits tasks through some servers until the given number is
// acknowledged.
func (d *disks) submit(count int, by ...*testnode.Node) {
	d.t.Helper()
	var urls []string
	for _, n := range by {
		urls = append(urls, n.URL())
	}
	cl := testnode.Client(d.t, urls...)
	defer cl.Close()
	for range count {
		task, err := cl.Tasks.Submit(d.t.Context(), wire.Call{Task: guests.Noop + ".main"}, windrow.IdempotencyKey(windrow.NewIdempotencyKey()))
		if err != nil {
			d.t.Errorf("submit: %v", err)
			return
		}
		d.mu.Lock()
		d.acked[task.ID] = true
		d.mu.Unlock()
	}
}

// behindAndEmpty starts two servers while only the third one has the newest
// tasks. One of the two has no data.
func (d *disks) behindAndEmpty(full, behind, emptied *testnode.Node) {
	behind.Kill()
	d.submit(50, full, emptied)
	full.Kill()
	emptied.Kill()
	d.replace(emptied)
	behind.Launch()
	emptied.Launch()
	testnode.Poll(d.t, "the empty server to give its reason for waiting", func() error {
		if !strings.Contains(emptied.Log(), "msg=\"waiting to be admitted") {
			return errors.New(emptied.Log())
		}
		return nil
	})
	full.Launch()
	d.awaitCaughtUp()
}

// underLoad replaces the disk of a running server while tasks are submitted.
func (d *disks) underLoad(a, b, emptied *testnode.Node) {
	var work sync.WaitGroup
	work.Go(func() { d.submit(100, a, b) })
	emptied.Kill()
	d.replace(emptied)
	emptied.Launch()
	work.Wait()
	d.awaitCaughtUp()
}

func (d *disks) leaderUnderLoad(_, _, _ *testnode.Node) {
	leader := d.c.Leader()
	rest := d.c.Others(leader)
	d.underLoad(rest[0], rest[1], leader)
}

// twice replaces a disk again while the server is being admitted.
func (d *disks) twice(a, b, emptied *testnode.Node) {
	emptied.Kill()
	d.replace(emptied)
	emptied.Launch()
	testnode.Poll(d.t, "the empty server to be admitted", func() error {
		if !strings.Contains(emptied.Log(), "joined the cluster") {
			return errors.New(emptied.Log())
		}
		return nil
	})
	d.underLoad(a, b, emptied)
}

func (d *disks) replace(n *testnode.Node) {
	d.t.Helper()
	if err := os.RemoveAll(n.DataDir()); err != nil {
		d.t.Fatal(err)
	}
}

// awaitCaughtUp waits until all three servers run, vote and have caught up.
func (d *disks) awaitCaughtUp() {
	d.t.Helper()
	for _, n := range d.c.Nodes {
		n.WaitReady()
	}
	testnode.Poll(d.t, "three votes", func() error {
		status, err := d.c.Leader().Impatient().Cluster.Get(context.Background())
		if err != nil {
			return err
		}
		for _, n := range status.Nodes {
			if !n.Voter || n.State != "leader" && n.State != "follower" {
				return fmt.Errorf("%+v", status.Nodes)
			}
		}
		if len(status.Nodes) != 3 {
			return fmt.Errorf("%d servers", len(status.Nodes))
		}
		return nil
	})
	for _, n := range d.c.Nodes {
		d.c.WaitCaughtUp(n)
	}
}

// lost returns the number of acknowledged tasks that are missing on any server.
func (d *disks) lost() int {
	d.t.Helper()
	lost := map[string]bool{}
	for _, n := range d.c.Nodes {
		have := map[string]bool{}
		for task, err := range n.Client().Tasks.List(context.Background(), windrow.TaskFilter{PageSize: 1000}) {
			if err != nil {
				d.t.Fatal(err)
			}
			have[task.ID] = true
		}
		for id := range d.acked {
			if !have[id] {
				lost[id] = true
			}
		}
	}
	return len(lost)
}

// TestStop_endsWithoutDataDir removes the data folder, as if a volume was
// detached. SIGTERM must still stop the node.
func TestStop_endsWithoutDataDir(t *testing.T) {
	t.Parallel()
	n := testnode.Start(t)
	testnode.Push(t, n.Client(), guests.Noop)
	if err := os.RemoveAll(n.DataDir()); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	for range 200 { // the store cannot write these any more
		_, _ = n.Impatient().Tasks.Submit(ctx, wire.Call{Task: guests.Noop + ".main", Input: []byte(`"` + strings.Repeat("x", 60<<10) + `"`)})
	}
	n.Stop() // fails the test if the node does not stop
}
