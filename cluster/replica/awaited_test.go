package replica

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/state"
)

// A checkpoint is written in short parts only while users may be waiting for single tasks.
func TestChangesPerWrite_shortForSingleTasks(t *testing.T) {
	r := &Replica{}
	for _, c := range []struct{ assigned, want int }{{0, allChanges}, {fewAssigned, allChanges}, {1, changesPerPart}} {
		r.singles.applied(1, &state.Effects{Assigned: make([]state.Assigned, c.assigned)})
		if got := changesPerWrite(r.Awaited()); got != c.want {
			t.Errorf("after an entry that assigns %d tasks: parts of %d changes, want %d", c.assigned, got, c.want)
		}
	}
}
