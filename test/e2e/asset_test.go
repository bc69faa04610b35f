package e2e

import (
	"errors"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// TestAssetsBetweenWorkflows triggers a workflow with the assets of another one
// and with a manual event. The node is killed in between.
func TestAssetsBetweenWorkflows(t *testing.T) {
	t.Parallel()
	n := testnode.Start(t)
	c := n.Client()
	testnode.Push(t, c, guests.Noop)
	for name, text := range map[string]string{
		"load": `{"tasks": {"load": {"task": "noop.main", "outlets": ["sales"]}}}`,
		"report": `{"schedule": {"assets": {"all": ["sales", "prices"]}}, "tasks": {"report": {"task": "noop.main", "inlets": "sales", "when": ` +
			`"run.events.exists(e, e.asset == 'prices' && e.extra.rows == 3)"}}}`,
	} {
		if _, err := c.Workflows.PutText(t.Context(), name, []byte(text), false, false); err != nil {
			t.Fatal(err)
		}
	}
	load, err := c.Workflows.Start(t.Context(), "load", wire.WorkflowStart{})
	if err != nil {
		t.Fatal(err)
	}
	if r, err := c.Runs.Wait(t.Context(), load.ID); err != nil || r.State != wire.RunSuccess {
		t.Fatalf("%+v, %v", r, err)
	}
	n.Kill()
	n.Start()
	a, err := c.Assets.PostEvent(t.Context(), "prices", map[string]int{"rows": 3})
	if err != nil || !slices.Equal(a.Schedules, []string{"report"}) {
		t.Fatalf("%+v, %v", a, err)
	}
	var id string
	testnode.Poll(t, "the report to run", func() error {
		s, err := c.Schedules.Get(t.Context(), "report")
		id = s.LastRun
		if err == nil && id == "" {
			err = errors.New("it has not begun")
		}
		return err
	})
	r, err := c.Runs.Wait(t.Context(), id)
	if err != nil || r.State != wire.RunSuccess || r.Type != "asset" || r.Tasks["report"].State != wire.StateSuccess {
		t.Fatalf("%+v, %v", r, err)
	}
	if e := r.Events; len(e) != 2 || e[0].Asset != "sales" || e[0].RunID != load.ID || string(e[1].Extra) != `{"rows":3}` {
		t.Errorf("%+v", e)
	}
	s, err := c.Schedules.Get(t.Context(), "report")
	if err != nil || s.Fired != 1 {
		t.Errorf("%+v, %v", s, err)
	}
}
