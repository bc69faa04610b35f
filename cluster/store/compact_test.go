package store

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/state/keys"
)

// TestCompact_givesSpaceBack lets many tasks expire in an idle store. Most of
// the tables must disappear.
func TestCompact_givesSpaceBack(t *testing.T) {
	defer func(was int64) { compactAfter = was }(compactAfter)
	compactAfter = 1000
	s := mustOpen(t, small(t.TempDir()))
	const tasks, value = 12_000, 4096
	for from := 0; from < tasks; from += 500 {
		s.Begin()
		for i := from; i < from+500; i++ {
			s.Put(keys.Finished(taskID(i)), make([]byte, value))
			s.Expire(60*sec, taskID(i), 1)
		}
		s.Applied(s.AppliedIndex()+1, 1, sec)
		mustCheckpoint(t, s)
	}
	s.Compact() // nothing was deleted yet
	if s.compacting.Load() {
		t.Error("it compacts for nothing")
	}
	for range 1 + tasks/sweepTasks {
		tick(t, s, 120*sec)
	}
	if n := kept(t, s); n != 0 {
		t.Fatalf("%d keys are left", n)
	}
	s.Compact()
	waitFor(t, func() bool { return !s.compacting.Load() })
	var after int64
	for _, table := range s.db.Tables() {
		after += int64(table.OnDiskSize)
	}
	t.Logf("%d KiB of tables are left of %d KiB", after>>10, tasks*value>>10)
	if after > tasks*value/2 {
		t.Errorf("%d KiB of tables are left of %d KiB that have expired", after>>10, tasks*value>>10)
	}
}
