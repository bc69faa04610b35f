package state

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/audit"
)

func (g *generator) auditCommand() command.Command {
	c := &command.AppendAudit{}
	for range rapid.IntRange(1, 3).Draw(g.t, "entries") {
		c.Entries = append(c.Entries, []byte(rapid.SampledFrom([]string{"a", "b"}).Draw(g.t, "entry")))
	}
	return c
}

const aDay = 24 * 3600e9

func TestAudit_keepsRecentEntriesAboveItsLimit(t *testing.T) {
	store := memory{}
	m := New(store)
	m.audit.Limit = 1
	for i, date := range []int64{0, 0, 1, 90, 91} {
		m.Apply(uint64(2+i), entryOf(date*aDay, &command.AppendAudit{Entries: [][]byte{[]byte("a")}}))
		if _, kept := store[string(audit.Key(0))]; kept != (date <= 90) {
			t.Errorf("on day %d, the first entry exists: %v", date, kept)
		}
	}
	if _, kept := store[string(audit.Key(2))]; !kept {
		t.Error("the entry of the second day is gone")
	}
}

// TestAudit_isAChainOfLimitedLength also checks the hashes as a client does.
func TestAudit_isAChainOfLimitedLength(t *testing.T) {
	store := memory{}
	m := New(store)
	m.audit.Limit = 5
	for i := range 4 {
		m.Apply(uint64(2+i), entryOf(int64(i)*100*aDay, &command.AppendAudit{Entries: [][]byte{fmt.Append(nil, 2*i), fmt.Append(nil, 2*i+1)}}))
	}
	var before []byte
	seen := 0
	for n := range uint64(10) {
		key := audit.Key(n)
		value, ok := store[string(key)]
		if ok != (n >= 3 && n < 8) {
			t.Fatalf("entry %d exists: %v", n, ok)
		}
		if !ok {
			continue
		}
		number, hash, text, err := audit.Decode(key, value)
		if err != nil || number != n || string(text) != fmt.Sprint(n) {
			t.Errorf("entry %d is %d %q, %v", n, number, text, err)
		}
		if sum := sha256.Sum256(append(bytes.Clone(before), text...)); before != nil && !bytes.Equal(sum[:], hash) {
			t.Errorf("the hash of entry %d is wrong", n)
		}
		before = bytes.Clone(hash)
		seen++
	}
	if seen != 5 {
		t.Error(seen)
	}
}
