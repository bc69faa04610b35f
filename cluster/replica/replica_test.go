package replica

import (
	"bytes"
	"log/slog"
	"slices"
	"sync"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/queue"
)

// rig is a replica to which a test passes the entries.
type rig struct {
	*Replica
	t      *testing.T
	index  uint64
	loaded []uint64
	failed []error
	// applied is called after each entry. It may be nil.
	applied func()
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t}
	var err error
	r.Replica, err = Open(Options{
		Logger: slog.New(slog.DiscardHandler),
		Store:  store.Options{Dir: t.TempDir(), MemTable: 8 << 20, Failed: func(err error) { r.failed = append(r.failed, err) }},
		Loaded: func(index uint64, _ *state.Machine) { r.loaded = append(r.loaded, index) },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	return r
}

func (r *rig) do(c command.Command) {
	r.t.Helper()
	r.index++
	entry := command.EncodeBatch(1e18, command.Encode(c))
	if res := r.Apply(r.index, 1, entry); res[0].Code != command.OK {
		r.t.Fatalf("%T: %+v", c, res[0])
	}
	if r.applied != nil {
		r.applied()
	}
}

// ended submits a task and finishes it, so that it is only on disk.
func (r *rig) ended(id queue.ID) {
	r.do(&command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "mod", Digest: "sha256:00",
		Attributes: command.Attributes{Tasks: []string{"main"}}})
	call := command.Call{ID: id, Payload: (&queue.Payload{}).Append(nil)}
	r.do(&command.Submit{Namespace: "default", Calls: command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}, List: []command.Call{call}}})
	r.do(&command.Revoke{Namespace: "default", ID: id})
}

func (r *rig) snapshot() *bytes.Reader {
	r.t.Helper()
	var b bytes.Buffer
	if _, _, err := r.WriteSnapshot(r.t.Context(), &b); err != nil {
		r.t.Fatal(err)
	}
	return bytes.NewReader(b.Bytes())
}

// TestRestore_tellsItsOwnIndex checks that Loaded receives the index of the
// loaded machine, not of the replaced one.
func TestRestore_tellsItsOwnIndex(t *testing.T) {
	from, to := newRig(t), newRig(t)
	from.ended(queue.ID{1})
	if err := to.Restore(from.snapshot()); err != nil {
		t.Fatal(err)
	}
	if len(to.loaded) != 2 || to.loaded[1] != from.index {
		t.Errorf("loaded at %v, want the last at %d", to.loaded, from.index)
	}
}

// TestRestore_readersWait checks that readers never see the closed store.
func TestRestore_readersWait(t *testing.T) {
	r := newRig(t)
	id := queue.ID{1}
	r.ended(id)
	stop := make(chan struct{})
	var readers sync.WaitGroup
	reads := []func() error{
		func() error { _, _, err := r.TaskState("default", id); return err },
		func() error { _, _, err := r.Task("default", id); return err },
		func() error { _, _, err := r.Payload(id); return err },
		func() error {
			_, _, err := r.Tasks(t.Context(), queue.Filter{Namespace: "default", Limit: 10})
			return err
		},
	}
	for _, read := range reads {
		readers.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				if err := read(); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	for range 3 {
		if err := r.Restore(r.snapshot()); err != nil {
			t.Fatal(err)
		}
	}
	close(stop)
	readers.Wait()
}

// TestRestore_failedStopsTheNode checks this because Raft only logs a failed
// restore.
func TestRestore_failedStopsTheNode(t *testing.T) {
	r := newRig(t)
	r.ended(queue.ID{1})
	s := r.snapshot()
	r.opt.Store.MinIndex = 1 << 40 // makes the new store fail to open
	if err := r.Restore(s); err == nil || len(r.failed) == 0 {
		t.Errorf("restore gave %v and told %v", err, r.failed)
	}
}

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
