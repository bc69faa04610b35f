package conformance

import (
	"context"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// long reports whether to run the long form of the tests.
func long() bool { return os.Getenv("WINDROW_LONG") != "" }

// times returns the number of repetitions, which is higher in the long form.
func times(n int) int {
	if long() {
		return n * 20
	}
	return n
}

var drawn = rapid.Custom(func(t *rapid.T) wire.Canvas { return drawCanvas(t, 40) })

// randomScene returns the same canvas for the same seed.
func randomScene(seed int) scene {
	return scene{name: fmt.Sprintf("random canvas %d", seed), canvas: drawn.Example(seed)}
}

// TestRandomCanvasesOnANode runs random canvases with real modules.
func TestRandomCanvasesOnANode(t *testing.T) {
	t.Parallel()
	c := newClient(t)
	cases := make([]scene, times(200))
	for i := range cases {
		cases[i] = randomScene(i)
	}
	playOn(t, c, cases)
}

// TestRandomCanvasesThroughLeaderChanges runs random canvases on three nodes.
// Meanwhile, the leadership is transferred and leaders are killed.
func TestRandomCanvasesThroughLeaderChanges(t *testing.T) {
	checkout.OnlyFull(t) // it starts three nodes
	cluster := testnode.NewCluster(t, 3)
	testnode.Push(t, cluster.Client(), modules...)
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	var seed, played, changes atomic.Int64
	var over atomic.Bool
	var players sync.WaitGroup
	for i := range 8 {
		c := cluster.ClientFrom(i)
		players.Go(func() {
			for !over.Load() {
				s := randomScene(int(seed.Add(1)))
				if err := s.playOn(ctx, c); err != nil {
					t.Errorf("%s, after %d changes: %v", s.name, changes.Load(), err)
				}
				played.Add(1)
			}
		})
	}
	more := func(n int64) {
		want := played.Load() + n
		testnode.Poll(t, "canvases to be played", func() error {
			if have := played.Load(); have < want {
				return fmt.Errorf("%d of %d", have, want)
			}
			return nil
		})
	}
	for range times(2) {
		more(20)
		_ = cluster.Leader().Impatient().Cluster.TransferLeader(ctx, "") // a refused transfer does not matter
		changes.Add(1)
		more(20)
		killed := cluster.Leader()
		killed.Kill()
		changes.Add(1)
		more(20)
		killed.Start()
		more(20)
	}
	over.Store(true)
	players.Wait()
	t.Logf("%d canvases through %d changes", played.Load(), changes.Load())
}
