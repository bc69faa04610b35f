package chaos

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/test/testnode"
)

// records maps each key of a server's state to a digest of its value. It
// excludes internal data of the store, such as expiry lists, which differ
// between servers.
type records map[string][sha256.Size]byte

func openStore(t testing.TB, dataDir string) *store.Store {
	t.Helper()
	s, err := store.Open(store.Options{Dir: filepath.Join(dataDir, "state"), Logger: slog.New(slog.DiscardHandler), Failed: func(err error) { t.Error(err) }})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// deleteExpired lets a store delete its expired records. Servers do that at their own pace, without log entries.
func deleteExpired(t testing.TB, dataDir string) {
	t.Helper()
	s := openStore(t, dataDir)
	defer func() { _ = s.Close() }()
	testnode.Poll(t, "the deletion of expired records", func() error {
		if s.HasExpired() {
			return errors.New("some are left")
		}
		return nil
	})
}

func TestReadStore_omitsOnlyExpiredRecords(t *testing.T) {
	const expired = 10_000 // more than one checkpoint deletes
	dir := t.TempDir()
	s := openStore(t, dir)
	s.Begin()
	for i := range uint32(expired + 1) {
		id := queue.ID{1}.Plus(i)
		s.Put(keys.Input(id), []byte("x"))
		if i < expired {
			s.Expire(0, id, 0)
		}
	}
	s.Applied(1, 1, 1)
	if err := errors.Join(s.Checkpoint(t.Context()), s.Close()); err != nil {
		t.Fatal(err)
	}
	if index, all := readStore(t, dir); index != 1 || len(all) != 1 {
		t.Errorf("%d records at entry %d", len(all), index)
	}
}

// readStore reads the store of a stopped server. It also returns the index of
// the last applied log entry.
func readStore(t testing.TB, dataDir string) (uint64, records) {
	t.Helper()
	deleteExpired(t, dataDir)
	s := openStore(t, dataDir)
	defer func() { _ = s.Close() }()
	all := records{}
	if err := s.Load([][]byte{nil}, func(key, value []byte) error {
		if !store.IsOwn(key) {
			all[string(key)] = sha256.Sum256(value)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return s.AppliedIndex(), all
}

// sameStores kills all servers at once and compares their data. While tasks are
// ending, the servers may stop at different entries; sameStores then tries
// again.
func sameStores(t testing.TB, c *testnode.Cluster) {
	t.Helper()
	for range 20 {
		for _, n := range c.Nodes {
			c.WaitCaughtUp(n)
		}
		testnode.Poll(t, "the same checkpoint on all servers", func() error { return sameCheckpoint(c) })
		c.Kill()
		index, first := readStore(t, c.Nodes[0].DataDir())
		same := true
		for _, n := range c.Nodes[1:] {
			at, other := readStore(t, n.DataDir())
			if at != index {
				same = false
				break
			}
			if d := difference(first, other); d != "" {
				t.Errorf("%s and %s differ at log entry %d: %s", c.Nodes[0].HTTPAddr, n.HTTPAddr, index, d)
			}
		}
		c.Start()
		if same {
			t.Logf("%d records are the same on all servers at log entry %d", len(first), index)
			return
		}
	}
	t.Error("the servers never stopped at the same log entry")
}

var durableIndex = regexp.MustCompile(`(?m)^windrow_durable_index \S+$`)

// sameCheckpoint returns an error unless all stores end at the same log entry. Each server
// writes its checkpoints at other moments.
func sameCheckpoint(c *testnode.Cluster) error {
	var found []string
	for _, n := range c.Nodes {
		a, err := n.Try("GET", "/metrics", nil)
		if err != nil {
			return err
		}
		found = append(found, string(durableIndex.Find(a.Body)))
	}
	if found[0] == "" || len(slices.Compact(slices.Clone(found))) > 1 {
		return fmt.Errorf("they have %q", found)
	}
	return nil
}

func difference(a, b records) string {
	count, example := 0, ""
	note := func(key, what string) {
		count++
		if example == "" || key < example {
			example = fmt.Sprintf("%q %s", key, what)
		}
	}
	for key, sum := range a {
		if other, ok := b[key]; !ok {
			note(key, "is missing on the second")
		} else if other != sum {
			note(key, "has another value")
		}
	}
	for key := range b {
		if _, ok := a[key]; !ok {
			note(key, "is missing on the first")
		}
	}
	if count == 0 {
		return ""
	}
	return fmt.Sprintf("%d records, first %s", count, example)
}
