package state

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// uploadOf returns a module with the tasks main and new. Its workflow "flow" and its schedule
// "tick" call the new task, and its schedule "nightly" runs the workflow.
func uploadOf(digest string, previous uint32, plan queue.ID) *command.PutModule {
	spec := queue.DefaultSpec("default", "mod", "new")
	n := command.GraphNode{Call: command.Call{Payload: []byte{1, 0}}}
	n.Name, n.From = "a", workflow.NoNode
	part := command.GraphPart{Specs: []queue.Spec{spec}, Nodes: []command.GraphNode{n}}
	doc := func(kind, name string) command.PutDocument {
		return command.PutDocument{Kind: kind, Namespace: "default", Name: name, Digest: digest, Body: []byte("{}")}
	}
	c := &command.PutModule{Module: doc(command.KindModule, "mod"), Previous: previous}
	c.Module.Attributes.Tasks = []string{"main", "new"}
	flow := doc(command.KindWorkflow, "flow")
	flow.Graph, flow.Workflow = &part, &command.WorkflowOptions{Plan: plan, TTL: 60e9}
	tick, nightly := doc(command.KindSchedule, "tick"), doc(command.KindSchedule, "nightly")
	tick.Attributes = command.Attributes{RunTemplate: codec.Encode(&command.NewRun{Kind: "task", TTL: 60e9, Part: part}), Next: 2e18}
	nightly.Attributes = command.Attributes{RunTemplate: codec.Encode(&command.NewRun{Kind: command.KindWorkflow, Workflow: "flow"}), Next: 2e18}
	c.Workflows, c.Schedules = []command.PutDocument{flow}, []command.PutDocument{tick, nightly}
	return c
}

// scheduleOf returns a schedule that runs the workflow of the same name.
func scheduleOf(namespace, name string) *command.PutDocument {
	run := &command.NewRun{Kind: command.KindWorkflow, Workflow: name}
	return &command.PutDocument{Kind: command.KindSchedule, Namespace: namespace, Name: name, Digest: "1", Body: []byte("{}"),
		Attributes: command.Attributes{RunTemplate: codec.Encode(run), Next: 2e18}}
}

// upload puts another module with a workflow and schedules. Some uploads are refused: they come
// too late, or lack a task.
func (g *generator) upload() command.Command {
	c := uploadOf(g.pick("content", "1", "2"), uint32(rapid.IntRange(0, 2).Draw(g.t, "previous")), g.runID())
	c.Module.Name = "up"
	c.Workflows[0].Graph.Specs[0].Module = g.pick("module", "up", "up", "mod")
	if g.pick("drop", "no", "yes") == "yes" {
		c.Schedules = c.Schedules[1:]
		c.Delete = []command.DeleteDocument{{Kind: command.KindSchedule, Namespace: "default", Name: "tick"}}
	}
	return c
}

// records returns all records except the machine's own, which has the time.
func (r *rig) records() memory {
	all := maps.Clone(r.sink)
	maps.DeleteFunc(all, func(k string, _ []byte) bool { return k[0] == keys.KindMachine })
	return all
}

func (r *rig) schedule(name string) (workflow.ScheduleView, bool) {
	return r.m.Schedule(workflow.ScheduleName{Namespace: "default", Name: name})
}

func TestPutModule_storesEverything(t *testing.T) {
	r := newRig(t)
	if got := r.do(uploadOf("1", 1, childID(1))).Results[0]; got.Version != 2 || !got.Created {
		t.Errorf("the module: %+v", got)
	}
	for _, kind := range []string{command.KindWorkflow, command.KindSchedule} {
		name := map[string]string{command.KindWorkflow: "flow", command.KindSchedule: "tick"}[kind]
		if d, ok := r.m.Document(kind, "default", name, 0); !ok || d.Version != 1 {
			t.Errorf("%s %s: %+v", kind, name, d)
		}
	}
	r.do(&command.StartRun{Namespace: "default", Workflow: "flow", ID: childID(2)})
	// The same again changes nothing, except what the manifest no longer has. The workflow
	// has a run, so it stays.
	again := uploadOf("1", 2, childID(3))
	again.Schedules = again.Schedules[:1]
	again.Delete = []command.DeleteDocument{{Kind: command.KindSchedule, Namespace: "default", Name: "nightly"},
		{Kind: command.KindWorkflow, Namespace: "default", Name: "flow"}}
	if got := r.do(again).Results[0]; got.Version != 2 || got.Created {
		t.Errorf("the same module: %+v", got)
	}
	if _, ok := r.schedule("nightly"); ok {
		t.Error("the schedule that the manifest lacks is still there")
	}
	if v, ok := r.m.Document(command.KindWorkflow, "default", "flow", 0); !ok || v.Live != 1 {
		t.Errorf("the workflow with a run: %v %+v", ok, v)
	}
	r.reload()
	if v, ok := r.schedule("tick"); !ok || v.Next != 2e18 {
		t.Errorf("after a reload: %+v", v)
	}
}

// TestPutModule_storesNothingOfARefusedUpload: the state is the same as before, whichever part
// is wrong.
func TestPutModule_storesNothingOfARefusedUpload(t *testing.T) {
	for name, c := range map[string]struct {
		spoil func(c *command.PutModule)
		want  string // in the refusal
	}{
		"module":             {func(c *command.PutModule) { c.Module.IfVersion = 9 }, "version 9 is"},
		"other upload":       {func(c *command.PutModule) { c.Previous = 1 }, "another upload"},
		"workflow's task":    {func(c *command.PutModule) { c.Workflows[0].Graph.Specs[0].Task = "old" }, `workflow "flow": module "mod"`},
		"second workflow":    {func(c *command.PutModule) { c.Workflows = append(c.Workflows, c.Workflows[0]) }, `workflow "flow": a run with this id`},
		"schedule's task":    {func(c *command.PutModule) { c.Module.Attributes.Tasks = []string{"main"}; c.Workflows = nil }, `schedule "tick": module "mod"`},
		"schedule's flow":    {func(c *command.PutModule) { c.Workflows[0].Name = "other" }, `schedule "nightly": no workflow "flow"`},
		"last schedule late": {func(c *command.PutModule) { c.Schedules[1].Attributes.Overlap = 9 }, `schedule "nightly": overlap`},
	} {
		r := newRig(t)
		first := uploadOf("1", 1, childID(1))
		first.Workflows[0].Name = "older" // so that no schedule can use an older version of flow
		first.Schedules = first.Schedules[:1]
		r.do(first)
		before, nodes := r.records(), r.m.runTable.planNodes
		upload := uploadOf("2", 2, childID(2))
		c.spoil(upload)
		got := r.entry(upload).Results[0]
		if got.Code == command.OK || !strings.Contains(got.Detail, c.want) {
			t.Errorf("%s: got %+v, want %q", name, got, c.want)
		}
		after := r.records()
		for k := range after {
			if !slices.Equal(after[k], before[k]) {
				t.Errorf("%s: record %q changed", name, k)
			}
		}
		if len(after) != len(before) || r.m.runTable.planNodes != nodes || r.m.admission.upload != nil {
			t.Errorf("%s: %d records, %d nodes; before %d and %d", name, len(after), r.m.runTable.planNodes, len(before), nodes)
		}
		r.do(uploadOf("2", 2, childID(2))) // the same is accepted once it is right
	}
}

// TestPutWorkflow_keepsScheduleInStep stores, changes and deletes a workflow with its schedule.
func TestPutWorkflow_keepsScheduleInStep(t *testing.T) {
	r := newRig(t)
	put := func(plan queue.ID, s *command.PutDocument) *command.PutWorkflow {
		flow := uploadOf("1", 0, plan).Workflows[0]
		flow.Digest, flow.Graph.Specs[0].Task = plan.String(), "main"
		return &command.PutWorkflow{Workflow: flow, Schedule: s}
	}
	late := scheduleOf("default", "flow")
	late.Attributes.Overlap = 9
	before := r.records()
	if got := r.entry(put(childID(1), late)).Results[0]; got.Code == command.OK || len(r.records()) != len(before) || r.m.runTable.planNodes != 0 ||
		r.m.admission.upload != nil {
		t.Errorf("a wrong schedule: %+v, %d records, before %d, %d nodes", got, len(r.records()), len(before), r.m.runTable.planNodes)
	}
	for i, c := range []struct {
		cmd    command.Command
		exists bool
	}{
		{put(childID(1), scheduleOf("default", "flow")), true},
		{put(childID(2), nil), false},
		{put(childID(3), scheduleOf("default", "flow")), true},
		{&command.DeleteDocument{Kind: command.KindWorkflow, Namespace: "default", Name: "flow"}, false},
	} {
		r.do(c.cmd)
		if _, ok := r.schedule("flow"); ok != c.exists {
			t.Errorf("after step %d the schedule exists: %v", i, ok)
		}
	}
	other := scheduleOf("default", "flow") // has the name of the workflow, but runs another one
	other.Attributes.RunTemplate = codec.Encode(&command.NewRun{Kind: command.KindWorkflow, Workflow: "more"})
	more := put(childID(4), nil)
	more.Workflow.Name = "more"
	r.do(more)
	r.do(other)
	r.do(put(childID(5), nil))
	if _, ok := r.schedule("flow"); !ok {
		t.Error("the schedule of another workflow is gone")
	}
}

// A graph that comes in parts can call tasks of the module that is uploaded with it. A workflow
// of its own cannot.
func TestPutModule_stagedGraph(t *testing.T) {
	for _, alone := range []bool{false, true} {
		r := newRig(t)
		c := uploadOf("1", 1, childID(1))
		flow := &c.Workflows[0]
		flow.Stage, flow.Parts = id(50), 1
		r.do(&command.Stage{Namespace: "default", Stage: id(50), Runs: []command.NewRun{{ID: childID(1), Kind: command.KindWorkflow, Part: *flow.Graph}}})
		flow.Graph = nil
		if !alone {
			r.do(c)
			continue
		}
		if got := r.entry(flow).Results[0]; got.Code != command.CodeTaskNotFound || len(r.m.taskTable.stages)+r.m.runTable.planNodes != 0 {
			t.Errorf("without its module: %+v, %d stages, %d nodes", got, len(r.m.taskTable.stages), r.m.runTable.planNodes)
		}
	}
}

// Schedules of one upload count together towards the quota.
func TestPutModule_quota(t *testing.T) {
	r := newRig(t)
	r.limits("default", map[command.Quota]int64{command.QuotaSchedules: 1})
	c := uploadOf("1", 1, childID(1))
	if got := r.entry(c).Results[0]; got.Code != command.CodeTooManySchedules {
		t.Errorf("two schedules: %+v", got)
	}
	c.Schedules = c.Schedules[:1]
	r.do(c)
}

// stagedUpload moves the documents of an upload to a stage.
func stagedUpload(c *command.PutModule, stage queue.ID) *command.Stage {
	part := &command.Stage{Namespace: c.Module.Namespace, Stage: stage, Documents: slices.Concat(c.Workflows, c.Schedules)}
	c.Workflows, c.Schedules, c.Stage, c.Parts = nil, nil, stage, 1
	return part
}

func TestPutModule_stagedDocumentsAppearWithTheModule(t *testing.T) {
	r := newRig(t)
	c := uploadOf("1", 1, childID(1))
	part := stagedUpload(c, id(50))
	if got := r.entry(c).Results[0]; got.Code != command.CodeStage {
		t.Errorf("without its stage: %+v", got)
	}
	r.do(part)
	r.reload()
	if _, ok := r.schedule("nightly"); ok {
		t.Error("a schedule exists before its module")
	}
	r.do(c)
	r.do(&command.StartRun{Namespace: "default", Workflow: "flow", ID: childID(2)})
	r.reload()
	if _, ok := r.schedule("nightly"); !ok || r.sink[string(keys.StagedDocument(id(50), 0))] != nil {
		t.Errorf("the schedule exists: %v; %d stages are left", ok, len(r.m.taskTable.stages))
	}
}

func TestPutModule_rollbackKeepsPositionsAndPauses(t *testing.T) {
	r := newRig(t)
	r.do(uploadOf("1", 1, childID(1)))
	r.entry(&command.Fire{Namespace: "default", Name: "tick", Version: 1, Expected: 2e18, Next: 3e18},
		&command.ControlSchedule{Namespace: "default", Name: "tick", Pause: true},
		&command.ControlWorkflowRuns{Namespace: "default", Workflow: "flow", Action: command.ActionPause})
	tick := command.DeleteDocument{Kind: command.KindSchedule, Namespace: "default", Name: "tick"}
	r.do(&command.PutModule{Module: uploadOf("2", 2, childID(2)).Module, Previous: 2, Delete: []command.DeleteDocument{
		tick, {Kind: command.KindSchedule, Namespace: "default", Name: "nightly"}, {Kind: command.KindWorkflow, Namespace: "default", Name: "flow"}}})
	r.now += positionKept / 2
	r.do(&command.Continue{})
	r.reload()
	if v, ok := r.schedule("tick"); ok || v.LastTick != 2e18 {
		t.Fatalf("the removed schedule: %v %+v", ok, v)
	}

	r.answers(uploadOf("1", 3, childID(3)), command.CodeConflict) // it would repeat the tick
	rollback := uploadOf("1", 3, childID(4))
	rollback.Schedules[0].Attributes.Next = 3e18
	r.do(rollback)
	r.reload()
	if v, _ := r.schedule("tick"); !v.Paused || v.LastTick != 2e18 || !r.m.runTable.queues[runQueueName{"default", "flow", ""}].paused {
		t.Errorf("the schedule or the workflow has lost its state: %+v", v)
	}
	r.do(&tick)
	if v, _ := r.schedule("tick"); v.LastTick != 0 {
		t.Errorf("a schedule that a person has deleted keeps its position: %+v", v)
	}
}

func TestDeleteModule_takesAllThatItDeclaresOrNothing(t *testing.T) {
	r := newRig(t)
	version := r.do(uploadOf("sha256:02", 1, queue.ID{9})).Results[0].Version
	deleteAt := func(version uint32) command.Code {
		declared := &command.Declared{Version: version, Workflows: []string{"flow", "gone"}, Schedules: []string{"tick", "nightly"}}
		return r.entry(&command.DeleteDocument{Kind: command.KindModule, Namespace: "default", Name: "mod", Declared: declared}).Results[0].Code
	}
	if code := deleteAt(version - 1); code != command.CodeConflict || len(r.m.Schedules("default")) != 2 {
		t.Errorf("with an outdated manifest: %q, and the schedules %v", code, r.m.Schedules("default"))
	}
	if code := deleteAt(version); code != command.OK || len(r.m.Schedules("default"))+len(r.m.DocumentsOfKind(command.KindWorkflow)) != 0 {
		t.Errorf("%q, and the schedules %v", code, r.m.Schedules("default"))
	}
}
