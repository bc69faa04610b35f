package state

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// quotaWaitRig has a run whose map node asks for four tasks, with a quota that has room for
// two.
func quotaWaitRig(t *testing.T) (r *flowRig, ask func(*command.Suspend) Applied) {
	node := step("map")
	node.Decide = workflow.DecideBeforeTask
	r = newFlowRig(t, command.WorkflowOptions{}, node)
	r.limits("default", map[command.Quota]int64{command.QuotaTasks: 5})
	later := func(_ *queue.Spec, c *command.Call) { c.Countdown = 1e12 }
	r.submit(1, later)
	r.submit(2, later)
	r.start(1)
	return r, func(h *command.Suspend) Applied {
		t.Helper()
		views := r.m.Deciding()
		if len(views) != 1 {
			t.Fatalf("%d nodes wait for a decision", len(views))
		}
		return r.do(&command.Decide{ID: views[0].ID, Resumes: views[0].Decisions, Suspend: h})
	}
}

// A map and a child workflow of an accepted run wait while the quota for tasks is full. New
// work cannot take the room that they wait for, and they start once there is enough.
func TestQuotaWait_nodesWaitForTheQuota(t *testing.T) {
	for name, h := range map[string]func() *command.Suspend{
		"map":       func() *command.Suspend { return &command.Suspend{Runs: []command.NewRun{mapRun(1, 4)}} },
		"large map": func() *command.Suspend { return &command.Suspend{Tasks: 4} },
		"workflow": func() *command.Suspend {
			h := &command.Suspend{}
			for n := range byte(4) {
				h.Starts = append(h.Starts, command.StartRun{Namespace: "default", Workflow: "etl", ID: runNo(10 + n), Meta: []byte("{}")})
			}
			return h
		},
	} {
		t.Run(name, func(t *testing.T) {
			r, ask := quotaWaitRig(t)
			ask(h())
			node := runNo(1).Plus(1)
			if v, ok := r.m.Task(node); !ok || v.WaitsFor != "quota tasks" || len(r.m.Deciding()) > 0 {
				t.Fatalf("the node is %s and waits for %q", v.State, v.WaitsFor)
			}
			r.reload()
			r.do(&command.Revoke{Namespace: "default", ID: id(1)})
			refuses(t, r.submit(3, nil), command.CodeQuota, command.QuotaTasks)
			if !r.m.LacksQuota(node, 4, 1) || len(r.m.Deciding()) > 0 {
				t.Error("the node goes on without room")
			}
			r.do(&command.Revoke{Namespace: "default", ID: id(2)})
			r.reload()
			refuses(t, r.submit(3, nil), command.CodeQuota, command.QuotaTasks)
			if r.m.LacksQuota(node, 4, 1) {
				t.Error("the node has no room though it was given some")
			}
			if name == "large map" {
				r.do(&command.Stage{Namespace: "default", Stage: id(99), Runs: []command.NewRun{mapRun(1, 4)}})
				ask(&command.Suspend{Stage: id(99), Parts: 1})
			} else {
				ask(h())
			}
			if used := r.m.Namespace("default").Used[command.QuotaTasks]; used != 5 || r.m.admission.reserved("default") != (quotaShare{}) {
				t.Errorf("%d tasks are used and %+v", used, r.m.quotas.Of("default"))
			}
		})
	}
}

// A map waits in the same way while the quota for bytes is full.
func TestQuotaWait_nodesWaitForBytes(t *testing.T) {
	large := mapRun(1, 4)
	large.Part.Nodes[0].Call.Payload = make([]byte, 3000)
	for name, h := range map[string]*command.Suspend{
		"map": {Runs: []command.NewRun{large}}, "large map": {Tasks: 4, Bytes: 3200},
	} {
		t.Run(name, func(t *testing.T) {
			r, ask := quotaWaitRig(t)
			r.limits("default", map[command.Quota]int64{command.QuotaBytes: 4000})
			fill := func(n byte) Applied {
				return r.submit(n, func(_ *queue.Spec, c *command.Call) { c.Payload, c.Countdown = make([]byte, 1000), 1e12 })
			}
			fill(3)
			ask(h)
			node := runNo(1).Plus(1)
			if v, ok := r.m.Task(node); !ok || v.WaitsFor != "quota bytes" || len(r.m.Deciding()) > 0 {
				t.Fatalf("the node is %s and waits for %q", v.State, v.WaitsFor)
			}
			r.reload()
			refuses(t, fill(4), command.CodeQuota, command.QuotaBytes)
			r.do(&command.Revoke{Namespace: "default", ID: id(3)})
			r.delete(r.deletionOf(3))
			r.reload()
			refuses(t, fill(4), command.CodeQuota, command.QuotaBytes)
			if name == "large map" {
				r.do(&command.Stage{Namespace: "default", Stage: id(99), Runs: []command.NewRun{large}})
				h = &command.Suspend{Stage: id(99), Parts: 1}
			}
			ask(h)
			if v, ok := r.m.Task(node); !ok || v.WaitsFor != "runs" || r.m.admission.reserved("default") != (quotaShare{}) {
				t.Errorf("the node is %s and waits for %q: %+v", v.State, v.WaitsFor, r.m.quotas.Of("default"))
			}
		})
	}
}

// Results with blobs use up the quota for bytes until they expire. A node waits for that, even
// if no task can end before.
func TestQuotaWait_nodesWaitForResultsToExpire(t *testing.T) {
	r, ask := quotaWaitRig(t)
	r.do(&command.Revoke{Namespace: "default", ID: id(1)})
	r.do(&command.Revoke{Namespace: "default", ID: id(2)})
	a := r.submit(3, func(q *queue.Spec, c *command.Call) { q.ResultTTL, c.Blobs = 60e9, []string{"sha256:07"} }).Effects.Assigned
	r.do(&command.SizeBlobs{Blobs: []command.BlobSize{{Namespace: "default", Digest: "sha256:07", Size: 4000}}})
	r.limits("default", map[command.Quota]int64{command.QuotaBytes: 4000})
	r.complete(r.worker, a[0], done("1"))
	ask(&command.Suspend{Runs: []command.NewRun{mapRun(1, 4)}})
	r.reload()
	r.entry(&command.Continue{})
	if v, _ := r.m.Task(runNo(1).Plus(1)); v.WaitsFor != "quota bytes" {
		t.Fatalf("the node is %s and waits for %q", v.State, v.WaitsFor)
	}
	r.now += 61e9
	r.entry(&command.Continue{})
	ask(&command.Suspend{Runs: []command.NewRun{mapRun(1, 4)}})
	if v, _ := r.m.Task(runNo(1).Plus(1)); v.WaitsFor != "runs" {
		t.Errorf("the node is %s and waits for %q", v.State, v.WaitsFor)
	}
}

// A higher quota lets a waiting node continue, and a cancelled run leaves nothing behind.
func TestQuotaWait_endsWithAHigherQuotaOrTheRun(t *testing.T) {
	r, ask := quotaWaitRig(t)
	ask(&command.Suspend{Tasks: 4})
	r.limits("default", map[command.Quota]int64{command.QuotaTasks: 7})
	ask(&command.Suspend{Tasks: 5})
	r.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionCancel})
	r.want(1, workflow.Cancelled)
	if s := r.m.quotas.Of("default"); len(r.m.taskTable.waitingForQuota) > 0 || r.m.admission.reserved("default") != (quotaShare{}) || s.Blocked != 0 || s.Live != 2 {
		t.Errorf("left: %+v", s)
	}
}

// A map that no quota could ever hold fails at once.
func TestQuotaWait_refusesWhatNeverFits(t *testing.T) {
	r, ask := quotaWaitRig(t)
	ask(&command.Suspend{Runs: []command.NewRun{mapRun(1, 6)}})
	if e := r.stateError(runNo(1).Plus(1)); e != string(command.CodeQuota) {
		t.Errorf("the node ends with %q", e)
	}
}

// A workflow that starts itself three times fills its namespace with nodes that all wait.
// They fail one by one, with an error that says why, until all runs have ended.
func TestQuotaWait_failsNodesThatWaitForEachOther(t *testing.T) {
	node := step("again")
	node.Decide = workflow.DecideBeforeTask
	r := newFlowRig(t, command.WorkflowOptions{}, node)
	r.limits("default", map[command.Quota]int64{command.QuotaTasks: 20, command.QuotaDescendants: 200})
	r.start(1)
	made, turns, waited, started := 0, 0, false, map[queue.ID]bool{}
	for views := r.m.Deciding(); len(views) > 0 || len(r.m.runTable.byID) > 0; views = r.m.Deciding() {
		turns++
		if turns > 10_000 {
			t.Fatalf("%d runs hang", len(r.m.runTable.byID))
		}
		if len(views) == 0 {
			if due, ok := r.m.Due(); !ok || due > r.now {
				t.Fatalf("%d runs hang: %+v", len(r.m.runTable.byID), r.m.quotas.Of("default"))
			}
			r.do(&command.Continue{})
			continue
		}
		v := views[0]
		if started[v.ID] { // its runs have ended
			r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Outcome: queue.Outcome{OK: true}})
			continue
		}
		h := &command.Suspend{}
		for n := range 3 {
			id := queue.ID{0, 0, 0, 0, byte((made + n) >> 8), byte(made + n), 0x70, 0, 0x80, 2}
			h.Starts = append(h.Starts, command.StartRun{Namespace: "default", Workflow: "etl", ID: id, Meta: []byte("{}")})
		}
		r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Suspend: h})
		if x, ok := r.m.Task(v.ID); ok && x.WaitsFor == "runs" {
			started[v.ID], made = true, made+3
		} else if ok {
			waited = true
		}
		if used := r.m.admission.used("default").tasks; used > 20 {
			t.Fatalf("%d tasks with a quota of 20", used)
		}
		r.reload()
	}
	failed := ""
	for k, v := range r.sink {
		if x, _, err := DecodeTask(v); k[0] == keys.KindFinished && err == nil && x.Error != nil {
			failed += x.Error.Message + "\n"
		}
	}
	if !waited || !strings.Contains(failed, "none can finish") || !strings.Contains(failed, "windrow namespace set") {
		t.Errorf("%d runs in %d turns, error %q", made, turns, failed)
	}
}
