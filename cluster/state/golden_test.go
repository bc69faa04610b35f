package state

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/codec"
)

var golden = flag.Bool("golden", false, "write the golden log of a version that is not released")

// released is the newest machine version that users may run. Its golden log and
// all older ones must never change. docs/design/recipes.md explains when to write the
// log of a newer version again with make golden.
const released = 3

func goldenName(version int) string { return fmt.Sprintf("testdata/golden-%d", version) }

// TestGoldenLog replays the log of each version and compares the final state.
// If a change of Apply makes the log of a released version fail, the change
// must depend on the machine version.
func TestGoldenLog(t *testing.T) {
	if *golden {
		writeGolden(t)
	}
	for version := OldestVersion; version <= Version; version++ {
		t.Run(fmt.Sprint(version), func(t *testing.T) {
			want, err := os.ReadFile(goldenName(version) + ".sum")
			if err != nil {
				t.Fatal(err)
			}
			got, _ := replayGolden(readGolden(t, version))
			if got == strings.TrimSpace(string(want)) {
				return
			}
			if version <= released {
				t.Fatalf("the log replays to %s, it was %s: servers of a cluster would differ during an upgrade. Let the change depend on the machine's version", got, want)
			}
			t.Errorf("the log replays to %s, it was %s: if version %d is to change, run make golden", got, want, version)
		})
	}
}

// replayGolden returns the checksum of the state after a log, and the coverage
// of its commands.
func replayGolden(entries [][]byte) (string, coverage) {
	sink := memory{}
	m := New(sink)
	seen := coverage{}
	for i, entry := range entries {
		seen.addEntry(entry, m.Apply(uint64(i+1), bytes.Clone(entry)).Results)
	}
	m.WriteChanges()
	return sum(sink), seen
}

// readGolden returns the entries of a version's log.
func readGolden(t *testing.T, version int) (entries [][]byte) {
	t.Helper()
	raw, err := os.ReadFile(goldenName(version) + ".log.gz")
	if err == nil {
		raw, err = unzipped(raw)
	}
	if err != nil {
		t.Fatal(err)
	}
	entries, err = codec.Decode[[][]byte](raw)
	if err != nil {
		t.Fatal(err)
	}
	return entries
}

func unzipped(b []byte) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(b))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// TestGoldenLog_coversEveryCommand checks that the newest log uses every verb
// and every field, because nothing else protects them.
func TestGoldenLog_coversEveryCommand(t *testing.T) {
	_, seen := replayGolden(readGolden(t, Version))
	if l := missing(t, seen); len(l) > 0 {
		t.Errorf("the golden log lacks %q: run make golden. If it does not help, add them to tellStory in goldenstory_test.go, or to uncovered if "+
			"they are impossible", l)
	}
}

// sum returns a hash of everything that is stored.
func sum(s memory) string {
	keys := slices.Sorted(maps.Keys(s))
	h := sha256.New()
	for _, k := range keys {
		h.Write(codec.Encode(&[][]byte{[]byte(k), s[k]}))
	}
	return hex.EncodeToString(h.Sum(nil))
}
