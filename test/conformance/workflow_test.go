package conformance

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// flow is a workflow with the expected state of each node. Other tests compare
// the trigger rules with Airflow's. This one runs whole workflows while nodes
// are killed, and compares them with a simple sequential evaluation.
type flow struct {
	name   string
	text   []byte
	states map[string]string
}

// randomFlow returns the same workflow for the same seed. Some have a thousand
// nodes.
func randomFlow(seed uint64) flow {
	r := rand.New(rand.NewPCG(seed, 7))
	size := 3 + r.IntN(25)
	if seed%40 == 39 {
		size = 1000
	}
	tasks, f := map[string]any{}, flow{name: fmt.Sprint("flow-", seed), states: map[string]string{}}
	for i := range size {
		node, state := randomNode(r, i)
		name, bad := fmt.Sprint("n", i), false
		var ups []string
		for range min(r.IntN(4), i) {
			if up := fmt.Sprint("n", r.IntN(i)); !slices.Contains(ups, up) {
				bad = bad || f.states[up] != "success"
				ups = append(ups, up)
			}
		}
		switch r.IntN(4) {
		case 0:
			node["trigger_rule"] = "all_done"
		default:
			if bad {
				state = "upstream_failed"
			}
		}
		node["after"] = ups
		tasks[name], f.states[name] = node, state
	}
	f.text, _ = json.Marshal(map[string]any{"tasks": tasks})
	return f
}

// randomNode returns a node of a random kind, and its final state if it runs.
func randomNode(r *rand.Rand, i int) (node map[string]any, state string) {
	switch r.IntN(9) {
	case 0:
		return map[string]any{"task": "fail.main"}, "failure"
	case 1:
		return map[string]any{"task": "echo.main", "input": map[string]any{"run": "${run.id}", "n": i}}, "success"
	case 2:
		return map[string]any{"map": map[string]any{"over": []int{1, 2, 3}, "do": map[string]any{"task": "echo.main", "input": "${item + 1}"}}}, "success"
	case 3:
		return map[string]any{"map": map[string]any{"over": []int{1, 2}, "do": map[string]any{"task": "fail.main"}}}, "failure"
	case 4:
		return map[string]any{"wait": map[string]any{"for": "20ms"}}, "success"
	}
	return map[string]any{"task": "echo.main", "input": i}, "success"
}

// play runs the workflow once and checks every node.
func (f *flow) play(ctx context.Context, c *windrow.Client) error {
	if _, err := c.Workflows.PutText(ctx, f.name, f.text, false, false); err != nil {
		return fmt.Errorf("put it: %w", err)
	}
	started, err := c.Workflows.Start(ctx, f.name, wire.WorkflowStart{})
	if err != nil {
		return fmt.Errorf("start it: %w", err)
	}
	if _, err := c.Runs.Wait(ctx, started.ID); err != nil {
		return fmt.Errorf("wait for run %s: %w", started.ID, err)
	}
	seen := 0
	for t, err := range c.Runs.Tasks(ctx, started.ID) {
		if err != nil {
			return err
		}
		if want := f.states[t.Node]; t.State != want {
			return fmt.Errorf("run %s: node %s ended as %s, want %s (%+v)", started.ID, t.Node, t.State, want, t.Error)
		}
		seen++
	}
	if seen != len(f.states) {
		return fmt.Errorf("run %s: %d nodes of %d", started.ID, seen, len(f.states))
	}
	if w, err := c.Runs.Workflow(ctx, started.ID); err != nil || w.Name != f.name {
		return fmt.Errorf("run %s uses workflow %+v: %w", started.ID, w, err)
	}
	all, err := c.Runs.States(ctx, started.ID)
	if err != nil {
		return err
	}
	for state, nodes := range all.Nodes {
		for _, node := range nodes {
			if want := f.states[node]; state != want {
				return fmt.Errorf("run %s: node %s is told to be %s, want %s", started.ID, node, state, want)
			}
		}
	}
	return nil
}

// TestRandomWorkflowsThroughKills runs random workflows on three nodes.
// Meanwhile, the leader or all nodes are killed.
func TestRandomWorkflowsThroughKills(t *testing.T) {
	checkout.OnlyFull(t) // it starts three nodes
	cluster := testnode.NewCluster(t, 3)
	testnode.Push(t, cluster.Client(), modules...)
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	var seed, played atomic.Int64
	var over atomic.Bool
	var players sync.WaitGroup
	for i := range 8 {
		c := cluster.ClientFrom(i)
		players.Go(func() {
			for !over.Load() {
				f := randomFlow(uint64(seed.Add(1)))
				if err := f.play(ctx, c); err != nil {
					t.Errorf("%s: %v", f.name, err)
				}
				played.Add(1)
			}
		})
	}
	more := func(n int64) {
		want := played.Load() + n
		testnode.Poll(t, "workflows to be played", func() error {
			if have := played.Load(); have < want {
				return fmt.Errorf("%d of %d", have, want)
			}
			return nil
		})
	}
	for range times(1) {
		more(30)
		killed := cluster.Leader()
		killed.Kill()
		more(30)
		killed.Start()
		more(10)
		cluster.Kill()
		cluster.Start()
		more(30)
	}
	over.Store(true)
	players.Wait()
	t.Logf("%d workflows", played.Load())
}
