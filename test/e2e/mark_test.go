package e2e

import (
	"fmt"
	"slices"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// repair is a workflow run that a test repairs by hand.
type repair struct {
	t   *testing.T
	c   *windrow.Client
	run string
}

// startRepair starts a node and a run of the last of these workflows. Their names are w0, w1 and so on.
func startRepair(t *testing.T, workflows ...string) *repair {
	t.Helper()
	r := &repair{t: t, c: inprocess.Start(t).Client()}
	testnode.Push(t, r.c, guests.Fail, guests.Echo)
	for i, text := range workflows {
		r.ok(r.c.Workflows.PutText(t.Context(), fmt.Sprint("w", i), []byte(text), false, false))
	}
	run, err := r.c.Workflows.Start(t.Context(), fmt.Sprint("w", len(workflows)-1), wire.WorkflowStart{})
	r.ok(run, err)
	r.run = run.ID
	return r
}

func (r *repair) ok(_ any, err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// wait returns the run after its end.
func (r *repair) wait() *wire.Run {
	r.t.Helper()
	v, err := r.c.Runs.Wait(r.t.Context(), r.run)
	r.ok(v, err)
	return v
}

// tasks returns all tasks with a name and a state.
func (r *repair) tasks(name, state string) []wire.Task {
	r.t.Helper()
	list, err := windrow.Collect(r.c.Tasks.List(r.t.Context(), windrow.TaskFilter{Task: name, States: []string{state}}), 0)
	r.ok(list, err)
	return list
}

func TestMark_runsCancelledNodesButNotRevokedOnes(t *testing.T) {
	t.Parallel()
	r := startRepair(t, `{"tasks": {"a": {"approve": {"subject": "?"}},
		"deploy": {"task": "echo.main", "after": ["a"]}, "report": {"task": "echo.main", "after": ["a"]}}}`)
	deploy, err := r.c.Steps.Get(t.Context(), r.run, "deploy")
	r.ok(deploy, err)
	r.ok(r.c.Tasks.Revoke(t.Context(), deploy.TaskID, false))
	r.ok(r.c.Runs.Cancel(t.Context(), r.run))
	r.wait()
	marked, err := r.c.Steps.Mark(t.Context(), r.run, "a", "success")
	if err != nil || !slices.Equal(marked.Nodes, []string{"a", "report"}) {
		t.Errorf("marked %+v, %v", marked, err)
	}
	if v := r.wait(); v.Tasks["deploy"].State != "revoked" || v.Tasks["report"].State != "success" {
		t.Errorf("deploy is %s, report is %s", v.Tasks["deploy"].State, v.Tasks["report"].State)
	}
}
