package replica

import (
	"log/slog"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/store"
)

// TestObserver_panicKeepsTheReplica uses an observer whose functions always
// panic. It must neither stop the replica nor keep entries from the next
// observers.
func TestObserver_panicKeepsTheReplica(t *testing.T) {
	var heard []uint64
	var missed, checkpoints int
	var panicked []string
	o := &Observer{
		Name:             "broken",
		Applied:          func(uint64, *state.Effects) { panic("applied") },
		Missed:           func(uint64) { missed++; panic("missed") },
		BeforeCheckpoint: func() { checkpoints++; panic("cut") },
	}
	last := &Observer{Name: "last", Applied: func(index uint64, _ *state.Effects) { heard = append(heard, index) }}
	r := &rig{t: t}
	var err error
	r.Replica, err = Open(Options{
		Logger: slog.New(slog.DiscardHandler), Store: store.Options{Dir: t.TempDir(), MemTable: 8 << 20},
		Observers: []*Observer{o, last}, Panicked: func(name string) { panicked = append(panicked, name) },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	for range 3 {
		r.do(&command.Continue{})
	}
	if err := r.Checkpoint(t.Context()); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(heard, []uint64{1, 2, 3}) || missed != 3 || checkpoints == 0 {
		t.Errorf("the next observer heard %v; %d missed, %d checkpoints", heard, missed, checkpoints)
	}
	if len(panicked) != 6+checkpoints || panicked[0] != "broken" {
		t.Errorf("counted panics of %v", panicked)
	}
}
