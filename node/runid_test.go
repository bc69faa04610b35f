package node_test

import (
	"bytes"
	"context"
	"encoding/json"
	"testing"

	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// chooseRunID is a sandbox that starts a run under the id in its input, instead of drawing a new one.
func chooseRunID(_ context.Context, a *host.Attempt) queue.Outcome {
	const canvas = `{"task":".child"}`
	var in struct{ Input queue.ID }
	_ = json.Unmarshal(a.Input, &in) // a child has no input
	switch a.Task {
	case "spawn":
		return queue.Outcome{OK: true, Children: []queue.ChildRun{{ID: in.Input, Canvas: []byte(canvas)}}}
	case "start":
		answered := make(chan struct{})
		a.OnHostCall(abi.OpStart, []byte(in.Input.String()+"\n"+canvas), func(int64, []byte) { close(answered) })
		<-answered
	}
	return queue.Outcome{OK: true}
}

func TestRunID_fromASandboxReplacesNothing(t *testing.T) {
	t.Parallel()
	n, ctx := inprocess.New(t).UseScript(chooseRunID), t.Context()
	n.Start()
	victim, attacker := n.Client(), n.Client().WithNamespace("other")
	for _, c := range []*windrow.Client{victim, attacker} {
		if _, _, err := c.Modules.Push(ctx, "m", bytes.NewReader(inprocess.Module(`"tasks":[{"name":"spawn"},{"name":"start"},{"name":"child"}]`))); err != nil {
			t.Fatal(err)
		}
	}
	for _, task := range []string{"m.spawn", "m.start"} {
		startRun := func(c *windrow.Client, id queue.ID) *wire.Task {
			return got(c.Tasks.SubmitWait(ctx, wire.Call{Task: task, Input: got(json.Marshal(id))}))
		}
		ended := submit.NewRunID()
		starter := got(queue.ParseID(startRun(victim, ended).ID))
		got(victim.Runs.Wait(ctx, ended.String()))
		otherVersion := submit.NewRunID()
		otherVersion[6] = 0x80

		for name, id := range map[string]queue.ID{"an ended run": ended, "a task outside any run": starter.Run(), "another UUID version": otherVersion} {
			startRun(attacker, id)
			if _, exists, err := n.Instance().Server().Run("other", id); exists || err != nil {
				t.Errorf("%s has started a run with the id of %s (%v)", task, name, err)
			}
		}
		if _, err := victim.Runs.Get(ctx, ended.String()); err != nil {
			t.Errorf("%s has replaced the run of another namespace: %v", task, err)
		}
	}
}
