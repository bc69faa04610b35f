package runs

import (
	"context"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// noRuns is a node without runs.
type noRuns struct{ RunReader }

func (noRuns) Runs(context.Context, workflow.Filter) ([]workflow.View, queue.ID, error) {
	return nil, queue.ID{}, nil
}

// A run is deleted together with the runs that its tasks have started, or
// later.
func TestDeletePage_leavesWhatItCannotSearch(t *testing.T) {
	h := &Handlers{backend: Backend{RunReader: noRuns{}}}
	var items []workflow.View
	for n := range byte(3) {
		items = append(items, workflow.View{ID: queue.ID{n + 1}, Namespace: "default", Workflow: "w", State: workflow.Success})
	}
	over, later := time.Now().Add(-time.Second), time.Now().Add(time.Hour)
	for _, c := range []struct {
		first bool
		end   time.Time
		want  int
	}{{true, over, 1}, {false, over, 0}, {true, later, 3}, {false, later, 3}} {
		cmds, all, err := h.deletePage(t.Context(), items, true, c.first, c.end)
		if len(cmds) != c.want || all != (c.want == 3) || err != nil {
			t.Errorf("%+v: %d commands, all is %v, %v", c, len(cmds), all, err)
		}
	}
}
