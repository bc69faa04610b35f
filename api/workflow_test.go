package api_test

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/runs"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

const etl = `{"description":"d","tags":["nightly"],"params":{"type":"object","properties":{"day":{"type":"string","default":"today"}}},
	"tasks":{"load":{"task":"etl.load","args":["${params.day}"]},"check":{"task":"etl.main","input":"${tasks.load.result}","link_error":[{"task":"etl.load"}]},
	"report":{"task":"etl.load","after":["check"]}}}`

func (b *bench) begin(name, body string) queue.ID {
	b.t.Helper()
	var s wire.Started
	b.do("POST", "/v1/workflows/"+name+"/runs", body).ok(202, &s)
	id, err := queue.ParseID(s.ID)
	if err != nil || s.Kind != "workflow" || s.State != "running" {
		b.t.Fatalf("%+v %v", s, err)
	}
	return id
}

func TestWorkflow(t *testing.T) {
	t.Parallel()
	b := start(t)
	var w wire.Workflow
	b.do("PUT", "/v1/workflows/etl?dry_run=true", etl).ok(200, &w)
	if w.Version != 0 || w.TaskCount != 3 {
		t.Errorf("%+v", w)
	}
	b.do("GET", "/v1/workflows/etl", "").problem(404, wire.CodeNotFound)
	b.do("PUT", "/v1/workflows/etl", etl).ok(201, &w)
	if w.Version != 1 || w.Description != "d" || !strings.Contains(string(w.Definition), `"load":{"task":"etl.load"`) {
		t.Errorf("%+v %s", w, w.Definition)
	}
	b.do("PUT", "/v1/workflows/etl", etl).ok(200, &w)
	b.do("PUT", "/v1/workflows/etl", "tasks:\n  load: {task: etl.main}\n", "Content-Type: application/yaml", `If-Match: "1"`).ok(201, &w)
	if w.Version != 2 || string(w.Definition) != `{"tasks":{"load":{"task":"etl.main"}}}` || len(w.Versions) != 2 {
		t.Errorf("%+v %s", w, w.Definition)
	}
	b.do("PUT", "/v1/workflows/etl", etl, `If-Match: "1"`).problem(409, wire.CodeConflict)
	b.do("GET", "/v1/workflows/etl?version=1", "").ok(200, &w)
	if w.Version != 1 || w.Tags[0] != "nightly" {
		t.Errorf("%+v", w)
	}
	var d wire.WorkflowDiff
	b.do("GET", "/v1/workflows/etl/diff", "").ok(200, &d)
	var paths []string
	for _, c := range d.Changes {
		paths = append(paths, c.Path)
	}
	if d.From != 1 || d.To != 2 || strings.Join(paths, " ") != "description params tags tasks.check tasks.load.args tasks.load.task tasks.report" {
		t.Errorf("%+v", d)
	}
	var list wire.List[wire.Workflow]
	b.do("GET", "/v1/workflows?tag=nightly", "").ok(200, &list)
	if len(list.Items) != 0 {
		t.Errorf("%+v", list)
	}
	b.do("GET", "/v1/workflows", "").ok(200, &list)
	if len(list.Items) != 1 || list.Items[0].Version != 2 || list.Items[0].Definition != nil {
		t.Errorf("%+v", list)
	}
	b.do("POST", "/v1/workflows/etl/pause", "").ok(200, &w)
	if !w.Paused {
		t.Errorf("%+v", w)
	}
	b.do("DELETE", "/v1/workflows/etl", "").ok(204, nil)
}

// A node name in a description does not create an edge.
func TestWorkflow_upstreamNodes(t *testing.T) {
	t.Parallel()
	b := start(t)
	var w wire.Workflow
	b.do("PUT", "/v1/workflows/etl", `{"tasks":{"load":{"task":"etl.load"},"check":{"task":"etl.main","input":"${tasks.load.result}"},
		"report":{"task":"etl.load","after":["check"]},"beside":{"task":"etl.load","description":"runs beside tasks.load, not after it"}}}`).ok(201, &w)
	want := map[string][]string{"check": {"load"}, "report": {"check"}}
	if !reflect.DeepEqual(w.Upstream, want) {
		t.Errorf("workflow: %v", w.Upstream)
	}
	var r wire.Run
	b.do("GET", "/v1/runs/"+b.begin("etl", "").String(), "").ok(200, &r)
	if !reflect.DeepEqual(r.Upstream, want) {
		t.Errorf("run: %v", r.Upstream)
	}
	var list wire.List[wire.Workflow]
	b.do("GET", "/v1/workflows", "").ok(200, &list)
	if list.Items[0].Upstream != nil {
		t.Errorf("in the list: %v", list.Items[0].Upstream)
	}
}

// A run keeps its version of the workflow.
func TestRunWorkflow(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/etl", etl).ok(201, nil)
	id := b.begin("etl", "")
	b.do("PUT", "/v1/workflows/etl", `{"tasks":{"load":{"task":"etl.main"}}}`).ok(201, nil)
	var w wire.Workflow
	b.do("GET", "/v1/runs/"+id.String()+"/workflow", "").ok(200, &w)
	if w.Name != "etl" || w.Version != 1 || len(w.Upstream) != 3 || !strings.Contains(string(w.Definition), "nightly") {
		t.Errorf("%+v %s", w, w.Definition)
	}
	var canvas wire.Started
	b.do("POST", "/v1/canvas", `{"group":[{"task":"etl.load"}]}`).ok(202, &canvas)
	b.do("GET", "/v1/runs/"+canvas.ID+"/workflow", "").problem(409, wire.CodeConflict)
	b.do("GET", "/v1/runs/"+queue.ID{1}.String()+"/workflow", "").problem(404, wire.CodeNotFound)
}

func TestWorkflowRefused(t *testing.T) {
	t.Parallel()
	b := start(t)
	for body, want := range map[string]string{
		`{"tasks":{"a":{"task":"etl.none"}}}`:                                                 wire.CodeTaskNotFound + " tasks.a.task",
		`{"tasks":{"a":{"map":{"over":[1],"do":{"task":"none.main"}}}}}`:                      wire.CodeModuleNotFound + " tasks.a.task",
		`{"tasks":{"a":{"task":"etl.load","timeout":"9999h"}}}`:                               wire.CodeInvalidField + " tasks.a.timeout",
		`{"tasks":{"a":{"task":"etl.load","after":["b"]}}}`:                                   wire.CodeInvalidField + " tasks.a.after[0]",
		`{"name":"b","tasks":{"a":{"task":"etl.load"}}}`:                                      wire.CodeInvalidField + " name",
		`{"tasks":{"a":{"task":"etl.load","link":[{"group":[]}]}}}`:                           wire.CodeInvalidField + " tasks.a.link",
		`{"on_failure":{"task":"etl.none"},"tasks":{"a":{"task":"etl.load"}}}`:                wire.CodeTaskNotFound + " on_failure[0].task",
		`{"params":{"required":["x"]},"schedule":"@daily","tasks":{"a":{"task":"etl.load"}}}`: wire.CodeInvalidField + " schedule.params.x",
		`{"schedule":"daily","tasks":{"a":{"task":"etl.load"}}}`:                              wire.CodeInvalidField + " schedule.cron",
	} {
		var p wire.Problem
		if err := json.Unmarshal([]byte(b.do("PUT", "/v1/workflows/a", body).body), &p); err != nil || p.Code+" "+p.Field != want {
			t.Errorf("%s\n is %s %s: %s\nwant %s", body, p.Code, p.Field, p.Detail, want)
		}
	}
}

func TestWorkflowRun(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/etl", etl).ok(201, nil)
	b.do("POST", "/v1/workflows/etl/runs", `{"params":{"day":1}}`).problem(400, wire.CodeInvalidField)
	id := b.begin("etl", `{"labels":{"a":"b"},"note":"n","logical_date":"2027-01-31T00:00:00Z"}`)
	r := b.run(id)
	if r.Workflow != "etl" || r.Version != 1 || r.Type != "manual" || string(r.Params) != `{"day":"today"}` || r.LogicalDate.Year() != 2027 || r.Note != "n" ||
		r.Labels["a"] != "b" || len(r.Tasks) != 4 {
		t.Errorf("%+v", r)
	}
	var list wire.List[wire.Run]
	b.do("GET", "/v1/runs?workflow=etl&state=running&kind=workflow", "").ok(200, &list)
	var none wire.List[wire.Run]
	b.do("GET", "/v1/runs?workflow=other", "").ok(200, &none)
	if len(none.Items) != 0 || len(list.Items) != 1 {
		t.Errorf("%+v", list)
	}
	b.succeed(id.Plus(1), "1")
	b.fail(id.Plus(2), "x", "")
	r = b.run(id)
	if r.Tasks["report"].State != "upstream_failed" || r.Tasks["check-link_error-0"].State != "pending" {
		t.Errorf("%+v", r)
	}
	b.succeed(id.Plus(4), "1")
	r = b.run(id)
	if r.State != "failed" {
		t.Errorf("%+v", r)
	}
	b.clear(id)
}

// clear runs the failed part of the run of TestWorkflowRun again.
func (b *bench) clear(id queue.ID) {
	b.t.Helper()
	path := "/v1/runs/" + id.String()
	var all wire.RunStates
	b.do("GET", path+"/states", "").ok(200, &all)
	if all.State != "failed" || all.Version != 1 || strings.Join(all.Nodes["failure"], " ") != "check" ||
		strings.Join(all.Nodes["upstream_failed"], " ") != "report" {
		b.t.Errorf("%+v", all)
	}
	var c wire.Cleared
	b.do("POST", path+"/tasks/load/clear", `{"failed_only":true,"dry_run":true}`).ok(200, &c)
	if strings.Join(c.Nodes, " ") != "check report" || c.State != "failed" {
		b.t.Errorf("%+v", c)
	}
	b.do("POST", path+"/tasks/lod/clear", "").problem(404, wire.CodeNotFound)
	b.do("POST", path+"/clear", `{"failed_only":true}`).ok(200, &c)
	if strings.Join(c.Nodes, " ") != "check report" || c.State != "running" {
		b.t.Errorf("%+v", c)
	}
	proposed := b.spy.proposed()
	last, _ := proposed[len(proposed)-1].(*command.ClearNodes)
	if last == nil || last.Ended == nil || len(last.Ended.Nodes) != 4 || last.Ended.Nodes[1].State != queue.Failure {
		b.t.Errorf("%+v", last)
	}
	b.do("POST", path+"/tasks/check/clear", `{"items":[1],"all_items":true}`).problem(400, wire.CodeInvalidField)
	many := b.do("POST", path+"/tasks/check/clear", `{"items":[`+strings.Repeat("1,", 1000)+`1]}`).problem(400, wire.CodeInvalidField)
	if !strings.Contains(many.Detail, "the limit is 1000") { // each downstream node stores a copy of the items
		b.t.Error(many.Detail)
	}
	var n wire.RunNode
	b.do("GET", path+"/tasks/check", "").ok(200, &n)
	if n.Node != "check" || strings.Join(n.After, " ") != "load" || len(n.Earlier) != 1 || n.Earlier[0].ID != id.Plus(2).String() {
		b.t.Errorf("%+v", n)
	}
	b.do("POST", path+"/tasks/check/mark", `{"state":"done"}`).problem(400, wire.CodeInvalidField)
	b.do("POST", path+"/tasks/check/mark", `{"state":"success"}`).ok(200, &c)
}

// senders is a guard that knows the senders of a test by their Authorization header.
type senders map[string]*auth.Access

func (s senders) Identify(authorization []byte) *auth.Access { return s[string(authorization)] }

func (senders) Empty() bool { return false }

// TestAnswer_tellsTokensFromPeople answers with a token that has the name of an assignee.
func TestAnswer_tellsTokensFromPeople(t *testing.T) {
	t.Parallel()
	grants := auth.Admin().Grants
	b := start(t, func(c *api.Config) {
		c.Auth = senders{"": {Name: "setup", Grants: grants}, "ann": {Name: "ann", Person: true, Grants: grants}, // without ids, which the cluster would not know
			"token ann": {Name: "ann", Grants: grants}, "token ci": {Name: "ci", Grants: grants}}
	})
	b.do("PUT", "/v1/workflows/a", `{"tasks":{"ok":{"approve":{"subject":"Go?","assignees":["ann","token:ci"]}}}}`).ok(201, nil)
	send := func(sender string) *answer {
		id := b.begin("a", "")
		b.awaitRequest(id.Plus(1))
		return b.do("POST", "/v1/runs/"+id.String()+"/tasks/ok/answer", `{"approved":true}`, "Authorization: "+sender)
	}
	send("token ann").problem(403, wire.CodeNotAssigned)
	send("ann").ok(200, nil)
	send("token ci").ok(200, nil)
	var by []string
	for _, c := range b.spy.proposed() {
		if a, ok := c.(*command.Answer); ok {
			by = append(by, a.By)
		}
	}
	if !slices.Equal(by, []string{"ann", "token:ci"}) {
		t.Errorf("answered by %q", by)
	}
}

// awaitRequest waits until an approval has its request.
func (b *bench) awaitRequest(task queue.ID) {
	b.t.Helper()
	b.until(func() bool {
		v, _ := b.node.Server().Machine().Task(task)
		return v.WaitsFor == "answer"
	})
}

// noRequest is a node that has not seen an approval request yet.
type noRequest struct{ runs.GraphReader }

func (noRequest) DecisionState(queue.ID) ([]byte, []queue.ID, error) { return nil, nil, nil }

func TestAnswer_isRefusedWithoutACheck(t *testing.T) {
	t.Parallel()
	b := start(t, func(c *api.Config) { c.Backends.Runs.GraphReader = noRequest{c.Backends.Runs.GraphReader} })
	b.do("PUT", "/v1/workflows/a", `{"tasks":{"ok":{"approve":{"subject":"Go?","assignees":["ann"]}}}}`).ok(201, nil)
	id := b.begin("a", "")
	b.awaitRequest(id.Plus(1))
	b.do("POST", "/v1/runs/"+id.String()+"/tasks/ok/answer", `{}`, wire.HeaderUser+": stranger").problem(409, wire.CodeConflict)
}

func TestAnswer(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/a",
		`{"tasks":{"ok":{"approve":{"subject":"Go?","form":{"type":"object"},"assignees":["ann"]}},"go":{"signal":{"name":"go"}}}}`).ok(201, nil)
	id := b.begin("a", "")
	b.awaitRequest(id.Plus(1))
	path := "/v1/runs/" + id.String()
	b.do("POST", path+"/tasks/ok/answer", `{}`).problem(403, wire.CodeNotAssigned)
	b.do("POST", path+"/tasks/ok/answer", `1`, wire.HeaderUser+": ann").problem(400, wire.CodeInvalidField)
	b.do("POST", path+"/tasks/ok/answer", `{"yes":true}`, wire.HeaderUser+": ann").ok(200, nil)
	unknown := b.do("POST", path+"/signals/other", `5`).problem(409, wire.CodeConflict) // no step would receive it
	if !strings.Contains(unknown.Detail, "use one of go.") {
		t.Errorf("the error does not list the signals: %s", unknown.Detail)
	}
	b.do("POST", path+"/signals/go", `5`).ok(200, nil)
	var r wire.Run
	b.do("GET", path+"?wait=1m", "").ok(200, &r)
	if r.State != "success" || string(r.Tasks["go"].Result) != "5" {
		t.Errorf("%+v", r)
	}
}

// The schedule of a workflow is created, changed and deleted with its
// definition.
func TestWorkflowSchedule(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/etl", `{"schedule":{"every":"1h"},"tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	var s wire.Schedule
	b.do("GET", "/v1/schedules/etl", "").ok(200, &s)
	v, _ := b.node.Server().Schedule(workflow.ScheduleName{Namespace: b.ns, Name: "etl"})
	plan, err := codec.Decode[command.NewRun](v.RunTemplate)
	if err != nil || plan.Workflow != "etl" || !strings.Contains(string(plan.Meta), `"type":"scheduled"`) {
		t.Errorf("%+v %v", plan, err)
	}
	b.do("POST", "/v1/workflows/etl/pause", "").ok(200, nil)
	b.do("GET", "/v1/schedules/etl", "").ok(200, &s)
	if !s.Paused {
		t.Errorf("%+v", s)
	}
	b.do("POST", "/v1/workflows/etl/resume", "").ok(200, nil)
	b.do("PUT", "/v1/schedules/more", `{"cron":"@daily","workflow":"etl","params":{"a":1}}`).ok(201, nil)
	b.do("PUT", "/v1/workflows/more", `{"schedule":{"every":"1h"},"tasks":{"a":{"task":"etl.load"}}}`).problem(409, wire.CodeNameTaken)
	b.do("PUT", "/v1/schedules/none", `{"cron":"@daily","workflow":"none"}`).problem(404, wire.CodeNotFound)
	b.do("PUT", "/v1/workflows/etl", `{"tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	b.do("GET", "/v1/schedules/etl", "").problem(404, wire.CodeNotFound)
}

// Runs are cleared in the order of their dates, because later runs may depend
// on earlier ones.
func TestClearPastAndFuture_goesByDate(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/etl", `{"tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	ids := map[int]string{}
	for _, day := range []int{4, 2, 5, 3, 1} {
		var run wire.Started
		b.do("POST", "/v1/workflows/etl/runs", fmt.Sprintf(`{"logical_date":"2026-01-0%dT00:00:00Z"}`, day)).ok(202, &run)
		ids[day] = run.ID
		b.succeed(mustID(t, run.ID).Plus(1), "1")
	}
	var c wire.Cleared
	b.do("POST", "/v1/runs/"+ids[3]+"/tasks/a/clear", `{"past":true,"future":true}`).ok(200, &c)
	if want := []string{ids[1], ids[2], ids[4], ids[5]}; !slices.Equal(c.Runs, want) {
		t.Errorf("cleared %v, want %v", c.Runs, want)
	}
}

func TestWorkflowRun_rerunOfCopiesLabels(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/etl", `{"tasks":{"load":{"task":"etl.load"}}}`).ok(201, nil)
	var first wire.Started
	b.do("POST", "/v1/workflows/etl/runs", `{"labels":{"customer":"4711"}}`).ok(202, &first)
	for _, field := range []string{"again", "rerun_of"} {
		var second wire.Started
		b.do("POST", "/v1/workflows/etl/runs", `{"`+field+`":"`+first.ID+`"}`).ok(202, &second)
		var r wire.Run
		b.do("GET", "/v1/runs/"+second.ID, "").ok(200, &r)
		if r.UnfinishedNodes != 1 {
			t.Errorf("%d unfinished nodes", r.UnfinishedNodes)
		}
		if r.Labels["customer"] != "4711" {
			t.Errorf("%s: labels %v", field, r.Labels)
		}
	}
}

// deletedRun has no tasks, like a run that was deleted between two reads.
type deletedRun struct{ runs.TaskReader }

func (deletedRun) RunTasks(string, queue.ID, uint32, int) ([]workflow.NodeView, bool, error) {
	return nil, false, nil
}

func TestRunNode_isNotFoundAfterItsRunWasDeleted(t *testing.T) {
	t.Parallel()
	b := start(t, func(c *api.Config) { c.Backends.Runs.TaskReader = deletedRun{c.Backends.Runs.TaskReader} })
	b.do("PUT", "/v1/workflows/etl", etl).ok(201, nil)
	b.do("GET", "/v1/runs/"+b.begin("etl", "{}").String()+"/tasks/check", "").problem(404, wire.CodeNotFound)
}

func TestWorkflows_refuseStepsThatIgnoreARejection(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/a", `{"tasks":{"ok":{"approve":{}},"pay":{"wait":{"for":0},"after":["ok"],"trigger_rule":"none_failed"}}}`).
		problem(400, wire.CodeInvalidField)
}

func TestWorkflows_suggestTheNameWithoutItsModule(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/nightly", etl).ok(201, nil)
	p := b.do("POST", "/v1/workflows/shop.nightly/runs", "{}").problem(404, wire.CodeNotFound)
	if !strings.Contains(p.Detail, `use "nightly"`) {
		t.Errorf("the error does not name the workflow: %s", p.Detail)
	}
}
