package store

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

func taskID(n int) queue.ID {
	var id queue.ID
	binary.BigEndian.PutUint64(id[:], uint64(n)+1)
	return id
}

// finish applies an entry at the time now. It ends n tasks, starting with
// number from, with one attempt each. They expire at the time at.
func finish(s *Store, now, at int64, from, n int) {
	s.Begin()
	for i := from; i < from+n; i++ {
		for _, k := range keys.OfTask(taskID(i), 1) {
			s.Put(k, fmt.Append(nil, i))
		}
		s.Expire(at, taskID(i), 1)
	}
	s.Applied(s.AppliedIndex()+1, 1, now)
}

// tick applies an entry that only advances the time.
func tick(t *testing.T, s *Store, now int64) {
	t.Helper()
	s.Begin()
	s.Applied(s.AppliedIndex()+1, 1, now)
	mustCheckpoint(t, s)
}

// kept returns the number of keys in Badger without the store's own ones.
func kept(t *testing.T, s *Store) (n int) {
	t.Helper()
	err := s.Scan(nil, nil, false, func(k, _ []byte) bool {
		if !IsOwn(k) {
			n++
		}
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// lists returns the number of expiry lists on disk.
func lists(t *testing.T, s *Store) int {
	t.Helper()
	return len(load(t, s, string(ownKey(ownExpiry))))
}

const sec = int64(1e9)

// TestExpiry_aliasOfANewerTaskStays lets two tasks with the same client's id end one after the
// other.
func TestExpiry_aliasOfANewerTaskStays(t *testing.T) {
	s := mustOpen(t, small(t.TempDir()))
	key := state.AliasKey("default", "mine")
	alias := queue.ID(key[1:])
	end := func(now, removed int64) {
		record := struct {
			Task      queue.ID
			RemovedAt int64
		}{taskID(0), removed}
		s.Begin()
		s.Put(key, codec.Encode(&record))
		s.Expire(removed, alias, 0)
		s.Applied(s.AppliedIndex()+1, 1, now)
	}
	end(0, minute)
	end(minute, 3*minute)
	for now, want := range []int{1, 1, 0} {
		tick(t, s, int64(now+1)*minute)
		if n := kept(t, s); n != want {
			t.Errorf("%d aliases after %d minutes, want %d", n, now+1, want)
		}
	}
	mustClose(t, s)
}

func TestExpiry_deletesOnceItsMinuteHasPassed(t *testing.T) {
	s := mustOpen(t, small(t.TempDir()))
	finish(s, 10*sec, 100*sec, 0, 3)
	mustCheckpoint(t, s)
	if got := s.NextExpiry(); got != 120*sec {
		t.Fatalf("next expiry at %d s, want 120", got/sec)
	}
	tick(t, s, 119*sec)
	if n := kept(t, s); n != 15 {
		t.Fatalf("%d keys before the time, want 15", n)
	}
	tick(t, s, 120*sec)
	if n := kept(t, s); n != 0 {
		t.Fatalf("%d keys after the time", n)
	}
	if n := lists(t, s); n != 0 || s.NextExpiry() != 0 {
		t.Fatalf("%d lists left, next expiry %d", n, s.NextExpiry())
	}
}

// A leader backs off from a timer that stays due, and that delays all other timers.
func TestNextExpiry_doesNotWaitForACheckpoint(t *testing.T) {
	s := mustOpen(t, small(t.TempDir()))
	finish(s, 0, minute, 0, 1)
	mustCheckpoint(t, s)
	s.Begin()
	s.Applied(s.AppliedIndex()+1, 1, s.NextExpiry())
	if got := s.NextExpiry(); got != 0 {
		t.Errorf("the store still asks for an entry at %d s", got/sec)
	}
}

func TestExpiry_earlierListsMayComeLater(t *testing.T) {
	s := mustOpen(t, small(t.TempDir()))
	finish(s, 0, 1000*minute, 0, 1)
	mustCheckpoint(t, s)
	finish(s, 1*minute, 5*minute, 1, 1)
	mustCheckpoint(t, s)
	tick(t, s, 5*minute) // sweeps the second list and finds the first one
	finish(s, 6*minute, 7*minute, 2, 1)
	finish(s, 6*minute, 1*minute, 3, 1) // overdue
	mustCheckpoint(t, s)
	if got := s.NextExpiry(); got != 0 {
		t.Fatalf("next expiry %d although something is overdue", got)
	}
	tick(t, s, 6*minute+1)
	if got := s.NextExpiry(); got != 7*minute {
		t.Fatalf("next expiry %d min, want 7", got/minute)
	}
	tick(t, s, 8*minute)
	if n := kept(t, s); n != 5 {
		t.Fatalf("%d keys left, want those of the first task", n)
	}
	tick(t, s, 1000*minute)
	if n := kept(t, s); n != 0 {
		t.Fatalf("%d keys left", n)
	}
}

func TestExpiry_isBoundedAndGoesOn(t *testing.T) {
	const tasks = 2*sweepTasks + 500
	dir := t.TempDir()
	s := mustOpen(t, small(dir))
	finish(s, 0, minute, 0, tasks)
	mustCheckpoint(t, s)
	tick(t, s, 2*minute)
	if n := kept(t, s); n != 5*(tasks-sweepTasks) {
		t.Fatalf("%d keys after one sweep of %d tasks", n, tasks)
	}
	// An unfinished sweep continues after a restart and in a restored store.
	other := t.TempDir()
	mustRestore(t, other, snapshotOf(t, s))
	mustClose(t, s)
	for _, d := range []string{dir, other} {
		s = mustOpen(t, small(d))
		tick(t, s, 2*minute)
		if n := kept(t, s); n != 5*500 {
			t.Fatalf("%d keys after the second sweep", n)
		}
		tick(t, s, 2*minute)
		if n, l := kept(t, s), lists(t, s); n != 0 || l != 0 {
			t.Fatalf("%d keys and %d lists left", n, l)
		}
		mustClose(t, s)
	}
}

// TestExpiry_largeRunGoesOn checks that a sweep of a run continues after the
// last deleted key, also after a restart.
func TestExpiry_largeRunGoesOn(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, small(dir))
	run := taskID(0).Run()
	const tasks = 2*sweepKeys + 500
	s.Begin()
	s.Put(keys.EndedRun(run), []byte("run"))
	for i := range uint32(tasks) {
		s.Put(keys.Finished(run.Plus(i+1)), []byte("task"))
	}
	s.ExpireRun(minute, run, 1)
	s.Applied(s.AppliedIndex()+1, 1, 0)
	mustCheckpoint(t, s)
	tick(t, s, 2*minute)
	if n := kept(t, s); n != tasks+1-sweepKeys {
		t.Fatalf("%d keys after one sweep", n)
	}
	s.Begin()
	s.Put(keys.Finished(run.Plus(1)), []byte("a mark")) // a sweep that started again at the run's first key would find it
	s.Applied(s.AppliedIndex()+1, 1, 2*minute)
	mustClose(t, s)
	s = mustOpen(t, small(dir))
	for range 3 {
		tick(t, s, 2*minute)
	}
	if n := kept(t, s); n != 1 {
		t.Errorf("%d keys left, want the mark", n)
	}
	if h := s.sweep.head; h.last != nil || h.gone != 0 {
		t.Errorf("the head is %+v", h)
	}
	mustClose(t, s)
}

func TestExpiry_needsNoEntriesToGoOn(t *testing.T) {
	o := small(t.TempDir())
	o.Window = 1e6
	s := mustOpen(t, o)
	finish(s, 0, minute, 0, 3*sweepTasks)
	s.Begin()
	s.Applied(s.AppliedIndex()+1, 1, minute)
	waitFor(t, func() bool { return s.DurableIndex() == 2 && s.sweep.next.Load() == never })
	if n := kept(t, s); n != 0 {
		t.Fatalf("%d keys left", n)
	}
	if s.DurableIndex() != s.AppliedIndex() {
		t.Fatalf("durable %d of %d", s.DurableIndex(), s.AppliedIndex())
	}
}

func TestExpiry_ofATaskWithManyAttempts(t *testing.T) {
	s := mustOpen(t, small(t.TempDir()))
	const attempts = sweepKeys + 2000
	s.Begin()
	for n := uint32(1); n <= attempts; n++ {
		s.Put(keys.Attempt(taskID(1), n), []byte("x"))
	}
	s.Put(keys.Finished(taskID(1)), []byte("x"))
	s.Expire(minute, taskID(1), 4_000_000_000)
	s.Applied(1, 1, 0)
	mustCheckpoint(t, s)
	tick(t, s, minute)
	tick(t, s, minute)
	if n := kept(t, s); n != 0 {
		t.Fatalf("%d keys left", n)
	}
}

func TestExpiry_headsPassNoTombstones(t *testing.T) {
	s := mustOpen(t, small(t.TempDir()))
	for i := range 300 {
		finish(s, int64(i)*minute, int64(i+1)*minute, i, 1)
		mustCheckpoint(t, s)
	}
	it := s.iterate(s.version, bounds{prefix: ownKey(ownExpiry), from: s.sweep.head.at.key()})
	defer it.Close()
	if !it.Valid() {
		t.Fatal("no list left")
	}
	first, err := parseListKey(it.Item().Key())
	if err != nil || first.minute != 299 && first.minute != 300 {
		t.Fatalf("the first list is of minute %d, %v", first.minute, err)
	}
	if h := s.sweep.head.at; h.minute < 298 {
		t.Fatalf("the head stands at minute %d: a seek would pass all that was deleted", h.minute)
	}
}

func FuzzDecodeList(f *testing.F) {
	f.Add([]byte{0})
	f.Add(encodeList([]expiry{{attempts: 200, id: taskID(1)}, {id: taskID(2)}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		list, err := decodeList(b)
		if err != nil {
			return
		}
		again, err := decodeList(encodeList(list))
		if err != nil || !slices.Equal(list, again) {
			t.Fatalf("%v became %v, %v", list, again, err)
		}
	})
}

func FuzzDecodeOwnRecords(f *testing.F) {
	f.Add(sweepHead{at: listAt{1, 2, 3}, gone: 4}.encode())
	f.Add(meta{index: 1 << 40, term: 3, time: -5}.encode())
	f.Add(listAt{1, 2, 3}.key())
	f.Add([]byte{redoFormat, 1, 'k', 2, 'v', 1, 'd', 0})
	f.Fuzz(func(t *testing.T, b []byte) {
		if h, err := decodeHead(b); err == nil {
			if h2, err := decodeHead(h.encode()); err != nil || !reflect.DeepEqual(h2, h) {
				t.Fatalf("head %v became %v, %v", h, h2, err)
			}
		}
		if m, err := decodeMeta(b); err == nil {
			if m2, err := decodeMeta(m.encode()); err != nil || m2 != m {
				t.Fatalf("meta %v became %v, %v", m, m2, err)
			}
		}
		if at, err := parseListKey(b); err == nil && !bytes.Equal(at.key(), b) {
			t.Fatalf("%x became %x", b, at.key())
		}
		if ops, err := decodeOps(b, nil); err == nil && len(ops) > 0 {
			body, rest := encodeOps(ops)
			again, err := decodeOps(body, nil)
			if err != nil || len(again)+len(rest) != len(ops) {
				t.Fatalf("%d changes became %d and %d, %v", len(ops), len(again), len(rest), err)
			}
		}
		if _, err := parsePlace(string(b)); err == nil {
			t.Log("a place")
		}
	})
}
