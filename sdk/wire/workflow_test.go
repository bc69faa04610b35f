package wire

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

const allOfIt = `{"name":"etl","description":"d","tags":["a"],"params":{"type":"object","properties":{"n":{"type":"integer","default":1}}},
"schedule":{"cron":"0 3 * * *","timezone":"Europe/Berlin","catchup":true},"max_active_runs":1,"max_active_tasks":8,"pause_after_failures":3,
"timeout":"2h","deadline":"1h","run_ttl":"30d","on_success":[{"task":"m.ok"}],"on_failure":[{"task":"m.bad"}],"on_deadline":[{"task":"m.late"}],
"run_state":"any_failed","fail_fast":true,"priority_rule":"downstream","defaults":{"retry":{"max":2},"link_error":[{"task":"m.e"}]},
"groups":{"load":{"queue":"big","after":["get"],"trigger_rule":"none_failed"},"load.eu":{}},
"tasks":{"get":{"task":"m.get","input":"${params.n}"},
"b":{"branch":{"choose":"tasks.get.result > 1 ? \"x\" : null"},"after":["get"]},
"c":{"branch":{"task":"m.pick","args":[1]},"priority":9},
"s":{"short_circuit":{"if":"false"}},"l":{"short_circuit":{"latest":true,"direct":true}},
"x":{"map":{"over":"${tasks.get.result}","do":{"task":"m.one","args":["${item}"]},"mode":"expand","max_parallel":4},"group":"load.eu"},
"y":{"map":{"over":[1,2],"do":{"workflow":{"name":"other","params":{"a":"${item}"}}}}},
"p":{"sensor":{"poll":{"task":"m.poll"},"every":"10s","timeout":"1h","soft_fail":true}},
"r":{"sensor":{"run":{"workflow":"other","node":"n","before":"1h","states":["success"]}}},"a":{"sensor":{"asset":"a"}},
"w":{"wait":{"for":"1s"},"setup":true},"u":{"wait":{"until":"${run.data_interval_end}"},"teardown_of":["w"]},
"h":{"approve":{"subject":"Go?","form":{"type":"object"},"default":{"ok":true},"timeout":"1d","assignees":["ann"]}},
"g":{"signal":{"name":"go","timeout":"1h"}},"k":{"workflow":{"name":"other","params":{"n":1},"version":2}},
"o":{"loop":{"do":{"task":"m.turn"},"until":"result.done","max":10,"every":"1s"},"when":"params.n > 0",` +
	`"depends_on_past":true,"wait_for_downstream":true,"wait_for_past":true,"outlets":["sales"],"inlets":["stock"]}}}`

// TestWorkflowRoundTrip verifies that decoding and encoding a definition does
// not change it.
func TestWorkflowRoundTrip(t *testing.T) {
	var d WorkflowDefinition
	if err := json.Unmarshal([]byte(allOfIt), &d); err != nil {
		t.Fatal(err)
	}
	if d.Tasks[0].Name != "get" || d.Tasks[len(d.Tasks)-1].Name != "o" {
		t.Error("the nodes have lost their order")
	}
	got, err := json.Marshal(d)
	if err != nil {
		t.Fatal(err)
	}
	same := func(b []byte) string {
		var v any
		if err := json.Unmarshal(b, &v); err != nil {
			t.Fatal(err)
		}
		text, _ := json.MarshalIndent(v, "", " ")
		return strings.ReplaceAll(strings.ReplaceAll(string(text), `"30d"`, `"720h"`), `"1d"`, `"24h"`)
	}
	if a, b := same([]byte(allOfIt)), same(got); a != b {
		t.Errorf("was\n%s\nand is\n%s", a, b)
	}
}

func TestWorkflowFaults(t *testing.T) {
	for body, want := range map[string]string{
		`{}`: "tasks: required",
		`{"tasks":{"a":{"task":"m.t"}},"max_active_run":1}`: `max_active_run: unknown field; did you mean "max_active_runs"?`,
		`{"tasks":{"a":{}}}`:                                                          "tasks.a.task: required",
		`{"tasks":{"a":{"task":"m.t","retries":1}}}`:                                  "tasks.a.retries: unknown field",
		`{"tasks":{"a":{"task":"m.t","wait":{"for":1}}}}`:                             "tasks.a.wait: cannot be used together with task",
		`{"tasks":{"a":{"task":"m.t"},"a":{"task":"m.t"}}}`:                           "tasks.a: is used twice",
		`{"tasks":{"load":{"map":{"over":7,"do":{"task":"m.t"}}}}}`:                   "tasks.load.map.over: must be a list",
		`{"tasks":{"load":{"map":{"over":[],"do":{"args":[]}}}}}`:                     "tasks.load.map.do.task: required",
		`{"tasks":{"load":{"map":{"over":[],"do":{"workflow":"w","args":[]}}}}}`:      "tasks.load.map.do.workflow: cannot be used together with",
		`{"tasks":{"load":{"map":{"over":[]}}}}`:                                      "tasks.load.map.do: required",
		`{"tasks":{"b":{"branch":{}}}}`:                                               "tasks.b.branch: must be",
		`{"tasks":{"b":{"sensor":{"every":1}}}}`:                                      "tasks.b.sensor: needs one of poll, run and asset",
		`{"tasks":{"b":{"sensor":{"run":{"workflow":"w"},"asset":"a"}}}}`:             "tasks.b.sensor.asset: cannot be used together with run",
		`{"tasks":{"b":{"wait":{}}}}`:                                                 "tasks.b.wait: needs one of for and until",
		`{"tasks":{"b":{"task":"m.t"}},"schedule":{"cron":"@daily","task":"m.t"}}`:    "schedule.task: unknown field",
		`{"tasks":{"b":{"task":"m.t"}},"defaults":{"args":[]}}`:                       "defaults.args: has no default",
		`{"tasks":{"b":{"task":"m.t"}},"groups":{"g":{"tasks":{}}}}`:                  `groups.g.tasks: unknown field; use one of description`,
		`{"tasks":{"b":{"loop":{"do":{"task":"m.t"},"until":"true"}}}}`:               "tasks.b.loop.max: required",
		`{"tasks":{"b":{"task":"m.t"}},"on_failure":[{"task":"m.t"},{"tusk":"m.t"}]}`: "on_failure[1].tusk: unknown field",
		`{"tasks":{"b":{"task":"m.t"}},"schedule":{"cron":"@daily","workflow":"x"}}`:  "schedule.workflow: set by the workflow",
	} {
		var d WorkflowDefinition
		if err := DecodeNoCopy([]byte(body), &d); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s\n got %v\nwant %s…", body, err, want)
		}
	}
}

// FuzzWorkflow verifies that an accepted definition is still accepted after it
// was encoded.
func FuzzWorkflow(f *testing.F) {
	f.Add([]byte(allOfIt))
	f.Add([]byte(`{"tasks":{"a":{"task":"m.t","after":"b","when":true}},"schedule":"@daily","on_success":{"task":"x"}}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		var d WorkflowDefinition
		if DecodeNoCopy(bytes.Clone(b), &d) != nil {
			return
		}
		if !json.Valid(b) {
			t.Fatalf("%q was taken", b)
		}
		first, err := json.Marshal(d)
		if err != nil {
			t.Fatalf("%q: %v", b, err)
		}
		var again WorkflowDefinition
		if err := json.Unmarshal(first, &again); err != nil {
			t.Fatalf("%q was written as %s: %v", b, first, err)
		}
		if second, err := json.Marshal(again); err != nil || !bytes.Equal(first, second) {
			t.Fatalf("%q was written as %s and %s: %v", b, first, second, err)
		}
	})
}

func TestNodeKinds_excludeEachOther(t *testing.T) {
	node := reflect.TypeFor[WorkflowNode]()
	for _, f := range FieldsOf(node) {
		if f.Owner == node && f.ValueType().Kind() == reflect.Struct && !f.Alternative {
			t.Errorf(`WorkflowNode.%s needs the tag wire:"alternative"`, f.Name)
		}
	}
}
