package store

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// TestPages_dropped removes pages from memory repeatedly while tables are
// written, merged and deleted. No data may be lost, and the tables must not be
// resident afterwards.
func TestPages_dropped(t *testing.T) {
	oneGoroutine(t)
	s := mustOpen(t, small(t.TempDir()))
	value := strings.Repeat("0123456789abcdef", 256)
	const keys, rounds = 500, 30
	for round := range rounds {
		for k := range keys {
			entry(s, uint64(round*keys+k+1), fmt.Sprintf("key-%03d", k), fmt.Sprint(round, value))
		}
		mustCheckpoint(t, s)
		s.Trim()
		if err := s.dropPages(); err != nil { // no writes are running
			t.Fatal(err)
		}
	}
	// Flushes and compactions would read pages again.
	s.WaitIdle(t.Context())
	if err := s.db.Flatten(1); err != nil {
		t.Fatal(err)
	}
	for k := range keys {
		expect(t, s, fmt.Sprintf("key-%03d", k), fmt.Sprint(rounds-1, value))
	}
	was := residentTables(t, s.opt.Dir)
	if err := s.dropPages(); err != nil {
		t.Fatal(err)
	}
	if is := residentTables(t, s.opt.Dir); was == 0 || is > was/4 {
		t.Errorf("%d KiB of tables are in memory, before it were %d", is, was)
	}
}

// residentTables returns the size in KiB of the resident pages of a folder's
// tables.
func residentTables(t *testing.T, dir string) (sum int) {
	t.Helper()
	text, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Skipf("this system does not show the memory of a process: %v", err)
	}
	ours := false
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if !strings.HasSuffix(fields[0], ":") {
			path := fields[len(fields)-1]
			ours = strings.HasPrefix(path, dir+string(filepath.Separator)) && strings.HasSuffix(path, ".sst")
		} else if ours && fields[0] == "Rss:" {
			n, err := strconv.Atoi(fields[1])
			if err != nil {
				t.Fatal(err)
			}
			sum += n
		}
	}
	return sum
}
