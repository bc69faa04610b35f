package store

import (
	"bytes"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/state/keys"
)

// pieces returns the number of records for large values in Badger.
func pieces(s *Store) (n int) {
	it := s.iterate(s.version, bounds{prefix: ownKey(ownPiece)})
	defer it.Close()
	for ; it.Valid(); it.Next() {
		n++
	}
	return n
}

// TestLarge_valuesOfAnySize stores, reads, replaces, moves and deletes values
// that are too large for Badger's tables.
func TestLarge_valuesOfAnySize(t *testing.T) {
	oneGoroutine(t)
	dir := t.TempDir()
	s := mustOpen(t, small(dir))
	mib := strings.Repeat("1", 1<<20)
	huge := strings.Repeat("0123456789abcdef", 1<<20) // 16 MiB, more than a transaction can hold
	forged := string(largeMark) + "\x00\x00\x00\x00\x00\x00\x00\x01\x05"
	entry(s, 1, "a", mib, "b", huge, "c", forged, "d", "small")
	check := func(s *Store) {
		t.Helper()
		for key, want := range map[string]string{"a": mib, "b": huge, "c": forged, "d": "small"} {
			v, err := s.Get([]byte(key))
			if err != nil || string(v) != want {
				t.Fatalf("Get(%s): %d bytes, %v; want %d bytes", key, len(v), err, len(want))
			}
			if got := load(t, s, key)[key]; got != want {
				t.Fatalf("Load(%s): %d bytes, want %d", key, len(got), len(want))
			}
			if got := scan(t, s, key, "", true); len(got) != 1 || got[0] != key+"="+want {
				t.Fatalf("Scan(%s) gives %d values", key, len(got))
			}
		}
	}
	mustCheckpoint(t, s)
	check(s)
	var snapshot bytes.Buffer
	if _, _, err := s.WriteSnapshot(t.Context(), &snapshot); err != nil {
		t.Fatal(err)
	}
	mustClose(t, s)
	s = mustOpen(t, small(dir))
	check(s)

	other := t.TempDir()
	if err := Restore(other, &snapshot); err != nil {
		t.Fatal(err)
	}
	restored := mustOpen(t, small(other))
	check(restored)

	for _, s := range []*Store{s, restored} {
		entry(s, 2, "a", "now short", "b", "", "c", mib)
		mustCheckpoint(t, s)
		expect(t, s, "a", "now short")
		expect(t, s, "b", "")
		expect(t, s, "c", mib)
		if n := pieces(s); n != 3 {
			t.Fatalf("%d records of pieces, want the owner and two pieces of c", n)
		}
		entry(s, 3, "c", "")
		mustCheckpoint(t, s)
		if n := pieces(s); n != 0 {
			t.Fatalf("%d records of pieces are left", n)
		}
	}
}

// TestLarge_readersDuringReplacement reads a large value while checkpoints
// replace it.
func TestLarge_readersDuringReplacement(t *testing.T) {
	o := small(t.TempDir())
	o.plain, o.piece = 100, 10
	s := mustOpen(t, o)
	value := func(i int) string { return strings.Repeat(string(rune('a'+i%26)), 500) }
	entry(s, 1, "k", value(1))
	done := make(chan struct{})
	go func() {
		defer close(done)
		for i := 2; i < 150; i++ {
			entry(s, uint64(i), "k", value(i))
			if err := s.Checkpoint(t.Context()); err != nil {
				t.Error(err)
				return
			}
		}
	}()
	for {
		v, err := s.Get([]byte("k"))
		if err != nil || len(v) != 500 || strings.Trim(string(v), string(v[:1])) != "" {
			t.Fatalf("%q, %v", v, err)
		}
		select {
		case <-done:
			return
		default:
		}
	}
}

// TestLarge_expiresWithItsTask checks that the pieces of an expired task's
// values are deleted.
func TestLarge_expiresWithItsTask(t *testing.T) {
	s := mustOpen(t, small(t.TempDir()))
	id := taskID(1)
	s.Begin()
	s.Put(keys.Finished(id), make([]byte, 1<<20))
	s.Put(keys.Result(id), make([]byte, 2<<20))
	s.Expire(minute, id, 0)
	s.Applied(1, 1, 1)
	mustCheckpoint(t, s)
	if n := pieces(s); n != 3+5 {
		t.Fatalf("%d records of pieces", n)
	}
	s.Begin()
	s.Applied(2, 1, 3*minute)
	mustCheckpoint(t, s)
	if n := pieces(s); n != 0 {
		t.Fatalf("%d records of pieces are left", n)
	}
}
