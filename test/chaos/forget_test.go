package chaos

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// TestAlteredStore_serverRebuildsItself deletes waiting tasks from the disk of
// a server. Its state differs from that of the others as soon as these tasks
// run.
func TestAlteredStore_serverRebuildsItself(t *testing.T) {
	checkout.OnlyFull(t) // it starts a cluster
	c := testnode.NewCluster(t, 3, "--role", "server")
	testnode.Push(t, c.Client(), guests.Echo)
	waitVersion(t, c, state.Version)
	load := testnode.NewLoad(t, 2, 200, c.ClientFrom)
	load.Readers = 0 // no task ends yet
	load.Start()
	load.WaitAcked(load.Total)
	n := c.Follower()
	c.WaitCaughtUp(n)
	n.Stop()
	forgotten := map[string]bool{}
	for text, number := range load.IDs() {
		id, err := queue.ParseID(text)
		if err != nil {
			t.Fatal(err)
		}
		if number%2 == 0 {
			forgotten[string(keys.Live(id))] = true
		}
	}
	forget(t, n, forgotten)
	n.Start()
	c.AddWorker()
	load.Wait()
	testnode.Poll(t, "the server to rebuild itself", func() error {
		if !strings.Contains(n.Log(), "rebuilt the state") {
			return errors.New("it has not")
		}
		return nil
	})
	load.Check(n.Client())
	sameStores(t, c)
}

// waitVersion waits until the cluster runs a version of the state machine.
func waitVersion(t *testing.T, c *testnode.Cluster, version uint32) {
	t.Helper()
	testnode.Poll(t, "the state machine's version", func() error {
		s, err := c.Nodes[0].Impatient().Cluster.Get(context.Background())
		if err == nil && s.StateMachineVersion != version {
			err = fmt.Errorf("it is %d", s.StateMachineVersion)
		}
		return err
	})
}

// forget copies the store of a stopped server without some records.
func forget(t *testing.T, n *testnode.Node, keys map[string]bool) {
	t.Helper()
	dir := filepath.Join(n.DataDir(), "state")
	open := func(dir string) *store.Store {
		s, err := store.Open(store.Options{Dir: dir, Logger: slog.New(slog.DiscardHandler), Failed: func(err error) { t.Error(err) }})
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	from, to := open(dir), open(dir+"-copy")
	left := 0
	to.Begin()
	err := from.Load([][]byte{nil}, func(key, value []byte) error {
		if keys[string(key)] {
			left++
		} else if !store.IsOwn(key) {
			to.Put(key, value)
		}
		return nil
	})
	to.Applied(from.AppliedIndex(), from.AppliedTerm(), 1)
	if err := errors.Join(err, to.Close(), from.Close(), os.RemoveAll(dir), os.Rename(dir+"-copy", dir)); err != nil {
		t.Fatal(err)
	}
	if left != len(keys) {
		t.Fatalf("%d of %d records were there to be left out", left, len(keys))
	}
}
