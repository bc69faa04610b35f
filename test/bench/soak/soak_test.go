//go:build linux

// Package soak runs mixed work on three servers and two workers for a long time. It checks every result, and that memory,
// open files and disk use level off.
//
//	make soak
package soak

import (
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/test/testnode"
)

var (
	binFlag   = flag.String("bin", "", "absolute path of the windrowd to test; without it, nothing runs")
	timeFlag  = flag.Duration("time", 90*time.Minute, "duration of the work; unused blobs pile up for the first 70 minutes")
	chartFlag = flag.String("chart", "soak.svg", "file for the curves")
)

const (
	samples = 240 // of each curve
	mib     = 1 << 20
)

// gauge is a resource of a node.
type gauge struct {
	title string
	read  func(*testnode.Node) float64
	noise float64 // growth up to this value, or up to a tenth, counts as level

	curves [][]float64 // for each node
}

func newGauges() []*gauge {
	disk := func(folder string) func(*testnode.Node) float64 {
		return func(n *testnode.Node) float64 { return float64(n.DiskUse(folder)) / mib }
	}
	return []*gauge{
		{title: "Memory of the node, MiB", noise: 10, read: func(n *testnode.Node) float64 { return float64(n.Memory("RssAnon")) / mib }},
		{title: "Memory of its sandboxes, MiB", noise: 30, read: func(n *testnode.Node) float64 {
			_, sandboxes := n.Footprint()
			return float64(sandboxes) / mib
		}},
		{title: "Open files", noise: 20, read: func(n *testnode.Node) float64 { return float64(n.OpenFiles()) }},
		{title: "Disk: Raft log, MiB", noise: 2, read: disk("raft")},
		{title: "Disk: state, MiB", noise: 2, read: disk("state")},
		{title: "Disk: events, MiB", noise: 2, read: disk("events")},
		{title: "Disk: blobs, MiB", noise: 2, read: disk("blobs")},
		{title: "Disk: compiled code and images, MiB", noise: 2, read: disk("compiled")},
	}
}

func TestSoak(t *testing.T) {
	if *binFlag == "" {
		t.Skip("run make soak")
	}
	c := startCluster(t)
	nodes := slices.Concat(c.Nodes, c.Workers)
	streams := newWorkload(t, c).streams()

	ctx, cancel := context.WithTimeout(t.Context(), *timeFlag)
	defer cancel()
	var work sync.WaitGroup
	for _, s := range streams {
		work.Go(func() { s.run(ctx, t) })
	}
	gauges := newGauges()
	sample(ctx, t, gauges, nodes)
	cancel()
	work.Wait()

	if err := os.WriteFile(*chartFlag, chart(gauges, len(c.Nodes), *timeFlag), 0o600); err != nil {
		t.Error(err)
	}
	if t.Failed() {
		return
	}
	for _, g := range gauges {
		g.checkLevel(t)
	}
}

func startCluster(t *testing.T) *testnode.Cluster {
	newNode := func() *testnode.Node {
		n := testnode.New(t, "--egress-allow", "127.0.0.0/8")
		n.Program = *binFlag
		return n
	}
	c := testnode.Of(t, newNode(), newNode(), newNode())
	c.Found("--role", "server", "--secrets-key-file", testnode.SecretsKey(t))
	c.Join(newNode())
	c.Join(newNode())
	return c
}

// sample reads the gauges at regular intervals, until ctx ends or the test fails.
func sample(ctx context.Context, t *testing.T, gauges []*gauge, nodes []*testnode.Node) {
	for _, g := range gauges {
		g.curves = make([][]float64, len(nodes))
	}
	tick := time.NewTicker(*timeFlag / samples)
	defer tick.Stop()
	for ; ctx.Err() == nil && !t.Failed(); <-tick.C {
		for _, g := range gauges {
			for i, n := range nodes {
				g.curves[i] = append(g.curves[i], g.read(n))
			}
		}
	}
}

// checkLevel compares the peak in the last quarter of the time with the peak before. Steady growth from zero would add a third.
func (g *gauge) checkLevel(t *testing.T) {
	for node, curve := range g.curves {
		split := len(curve) * 3 / 4
		before, after := slices.Max(curve[:split]), slices.Max(curve[split:])
		line := fmt.Sprintf("%s, node %d: the peak was %.0f, and is %.0f in the last quarter", g.title, node+1, before, after)
		if after-before > max(g.noise, before/10) {
			t.Error("KEEPS GROWING:", line)
		} else {
			t.Log(line)
		}
	}
}
