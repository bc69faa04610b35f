package chaos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/test/testnode"
)

// faults causes faults in one process after the other. At most one server is
// down at a time. A disk is replaced only while both other servers have all
// data.
type faults struct {
	t       testing.TB
	cluster *testnode.Cluster
	rand    *rand.Rand
	counts  map[string]int
	panics  int
	before  func() // each fault of run
}

func (f *faults) all() []*testnode.Node {
	return slices.Concat(f.cluster.Nodes, f.cluster.Workers)
}

// fault is a kind of fault. Its frequency is proportional to its weight.
type fault struct {
	name   string
	weight int
	do     func()
}

func (f *faults) run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	work.Go(func() { f.wakeWorkers(ctx) })
	kinds := []fault{
		{"server killed", 4, f.killServer}, {"server restarted", 2, f.restartServer}, {"server paused", 4, f.pauseServer},
		{"all servers killed", 1, f.killServers}, {"disk replaced", 2, f.replaceDisk}, {"leadership moved", 3, f.moveLeadership},
		{"worker killed", 2, f.killWorker}, {"worker restarted", 2, f.restartWorker}, {"worker paused", 2, f.pauseWorker},
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Duration(f.rand.IntN(1000)) * time.Millisecond): // random time between two faults
		}
		if f.t.Failed() {
			return
		}
		kind := f.draw(kinds)
		f.before()
		kind.do()
		f.counts[kind.name]++
		f.look()
	}
}

func (f *faults) draw(kinds []fault) fault {
	var all []fault
	for _, k := range kinds {
		all = append(all, slices.Repeat([]fault{k}, k.weight)...)
	}
	return all[f.rand.IntN(len(all))]
}

func (f *faults) server() *testnode.Node { return f.cluster.Nodes[f.rand.IntN(len(f.cluster.Nodes))] }

func (f *faults) worker() *testnode.Node {
	return f.cluster.Workers[f.rand.IntN(len(f.cluster.Workers))]
}

func (f *faults) killServer() { f.kill(f.server()) }
func (f *faults) killWorker() { f.kill(f.worker()) }

func (f *faults) kill(n *testnode.Node) {
	checkMemory(f.t, n)
	n.Kill()
	f.checkLog(n)
	n.Start()
}

// killServers simulates a power failure: only the data on disk remain.
func (f *faults) killServers() {
	checkMemory(f.t, f.cluster.Nodes...)
	f.cluster.Kill()
	for _, n := range f.cluster.Nodes {
		f.checkLog(n)
	}
	f.cluster.Start()
}

func (f *faults) restartServer() { f.restart(f.server()) }
func (f *faults) restartWorker() { f.restart(f.worker()) }

func (f *faults) restart(n *testnode.Node) {
	checkMemory(f.t, n)
	n.Stop()
	f.checkLog(n)
	n.Start()
}

func (f *faults) pauseServer() { f.pause(f.server(), 2*time.Second) }

// pauseWorker can last longer than the worker's session.
func (f *faults) pauseWorker() { f.pause(f.worker(), 7*time.Second) }

// pause stops a process for a while. Other nodes lose the connection to it, but
// the process itself does not notice.
func (f *faults) pause(n *testnode.Node, limit time.Duration) {
	n.Pause()
	<-time.After(200*time.Millisecond + time.Duration(f.rand.Int64N(int64(limit)))) // the duration of the fault
	n.Resume()
}

func (f *faults) moveLeadership() {
	body := fmt.Sprintf(`{"to":"n%d"}`, 1+f.rand.IntN(len(f.cluster.Nodes)))
	_, _ = f.server().Try("POST", "/v1/cluster/transfer", strings.NewReader(body), "Content-Type: application/json")
}

// replaceDisk starts a server with an empty data folder and its old id, and
// waits until it votes again.
func (f *faults) replaceDisk() {
	n := f.server()
	for _, other := range f.cluster.Others(n) {
		f.cluster.WaitCaughtUp(other)
	}
	checkMemory(f.t, n)
	n.Kill()
	f.checkLog(n)
	if err := os.RemoveAll(n.DataDir()); err != nil {
		f.t.Error(err)
		return
	}
	n.Start()
	f.awaitVote(f.cluster.ID(n))
}

// awaitVote waits longer than testnode.Poll. The new server receives all data
// while the others process random requests, possibly on a slow machine.
func (f *faults) awaitVote(id string) {
	f.t.Helper()
	err := errors.New("not asked")
	for end := time.Now().Add(5 * time.Minute); time.Now().Before(end) && err != nil; {
		if err = f.votes(id); err != nil {
			<-time.After(200 * time.Millisecond)
		}
	}
	if err != nil {
		f.t.Errorf("a server with a new disk does not vote: %v", err)
	}
}

func (f *faults) votes(id string) error {
	status, err := f.cluster.Leader().Try("GET", "/v1/cluster", nil)
	if err != nil {
		return err
	}
	var c struct {
		Nodes []struct {
			ID, State string
			Voter     bool
		}
	}
	if err := json.Unmarshal(status.Body, &c); err != nil {
		return err
	}
	for _, n := range c.Nodes {
		if n.ID == id && n.Voter {
			return nil
		}
	}
	return errors.New(string(status.Body))
}

// wakeWorkers undoes the effect of random requests on workers: drains and low
// concurrency limits.
func (f *faults) wakeWorkers(ctx context.Context) {
	pace := time.NewTicker(3 * time.Second)
	defer pace.Stop()
	for i := 0; ; i++ {
		select {
		case <-ctx.Done():
			return
		case <-pace.C:
		}
		_ = resumeWorkers(f.cluster.Nodes[i%len(f.cluster.Nodes)]) // tries again soon
	}
}

func resumeWorkers(n *testnode.Node) error {
	for _, id := range []string{"w1", "w2"} {
		for path, body := range map[string]string{"/resume": "{}", "/concurrency": `{"limit":0}`} {
			a, err := n.Try("POST", "/v1/workers/"+id+path, strings.NewReader(body), "Content-Type: application/json")
			if err != nil {
				return err
			}
			if a.Status >= 300 {
				return fmt.Errorf("%d %s", a.Status, a.Body)
			}
		}
	}
	return nil
}

// look fails the test if a process has ended unexpectedly.
func (f *faults) look() {
	for _, n := range f.all() {
		if !n.Running() {
			f.t.Errorf("%s ended by itself with code %d, -1 is a signal:\n%s", n.HTTPAddr, n.Wait(), tail(n.Log(), 6000))
		}
	}
}

// checkLog fails the test if a process has logged a fault that no request may
// cause.
func (f *faults) checkLog(n *testnode.Node) {
	log := n.Log()
	for _, bad := range []string{"panic:", "fatal error:", "DATA RACE", "isolated", "state differs"} {
		if at := strings.Index(log, bad); at >= 0 {
			f.panics++
			f.t.Errorf("%s logged %q:\n%s", n.HTTPAddr, bad, tail(log[:min(at+4000, len(log))], 6000))
		}
	}
}

func tail(s string, limit int) string { return s[max(len(s)-limit, 0):] }
