package definition

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

func compiled(t *testing.T, body string) map[string]Node {
	t.Helper()
	var d wire.WorkflowDefinition
	if err := json.Unmarshal([]byte(body), &d); err != nil {
		t.Fatal(err)
	}
	steps, err := Compile(t.Context(), &d)
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]Node{}
	for _, s := range steps {
		out[s.Name] = s
	}
	return out
}

func rules(t *testing.T, s Node) string {
	t.Helper()
	if s.Rules == nil {
		return ""
	}
	b, err := json.Marshal(s.Rules)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(b), `\u003e`, ">")
}

// TestSteps checks the compiled form of each kind of node.
func TestSteps(t *testing.T) {
	const before, after = workflow.DecideBeforeTask, workflow.DecideAfterTask
	for node, want := range map[string]struct {
		task  string
		ask   workflow.DecisionPoint
		rules string
	}{
		`{"task":"m.t","input":{"a":1}}`:                                               {"m.t", 0, ``},
		`{"task":"m.t","input":"${tasks.x.result}"}`:                                   {"m.t", 0, ``},
		`{"task":"m.t","input":"${tasks.x.result}","when":"params.n > 1"}`:             {"m.t", before, `{"when":"params.n > 1","call":{"input":"${tasks.x.result}"}}`},
		`{"task":"m.t","args":["${tasks.x.result.a}"],"kwargs":{"k":1}}`:               {"m.t", before, `{"call":{"args":["${tasks.x.result.a}"]}}`},
		`{"task":"m.t","argv":["-n","${params.n}"],"input":"${tasks.x.result}"}`:       {"m.t", before, `{"call":{"input":"${tasks.x.result}","argv":["-n","${params.n}"]}}`},
		`{"branch":{"choose":"tasks.x.result"}}`:                                       {"windrow.branch", before, `{"branch":{"choose":"tasks.x.result"}}`},
		`{"branch":{"task":"m.t"},"args":[1]}`:                                         {"m.t", after, `{"branch":{}}`},
		`{"short_circuit":{"latest":true}}`:                                            {"windrow.short_circuit", before, `{"branch":{"choose":"run.is_latest","short":true}}`},
		`{"map":{"over":"${tasks.x.result}","do":{"task":"m.t"}},"queue":"q"}`:         {"windrow.map", before, `{"map":{"over":"${tasks.x.result}","do":{"task":"m.t","queue":"q"}}}`},
		`{"map":{"over":[1],"do":{"workflow":{"name":"w","params":{"n":"${item}"}}}}}`: {"windrow.map", before, `{"map":{"over":[1],"do":{"workflow":{"name":"w","params":{"n":"${item}"}}}}}`},
		`{"sensor":{"poll":{"task":"m.t"},"every":"5s"}}`:                              {"m.t", after, `{"poll":{"every":5000000000}}`},
		`{"sensor":{"run":{"workflow":"w","before":"1h"}}}`:                            {"windrow.sensor", before, `{"poll":{"every":0,"run":{"workflow":"w","before":3600000000000}}}`},
		`{"wait":{"for":"1s"}}`:                                                        {"windrow.wait", before, `{"wait":{"for":1000000000}}`},
		`{"wait":{"until":"${run.data_interval_end}"}}`:                                {"windrow.wait", before, `{"wait":{"until":"${run.data_interval_end}"}}`},
		`{"approve":{"default":false,"timeout":1}}`:                                    {"windrow.approve", before, `{"answer":{"default":{"approved":false},"timeout":1000000000}}`},
		`{"approve":{"subject":"Go?"}}`:                                                {"windrow.approve", before, `{"answer":{"subject":"Go?"}}`},
		`{"signal":{"name":"go"}}`:                                                     {"windrow.signal", before, `{"answer":{"signal":"go"}}`},
		`{"workflow":{"name":"w","params":{"n":"${params.n}"}}}`:                       {"windrow.workflow", before, `{"workflow":{"name":"w","params":{"n":"${params.n}"}}}`},
		`{"loop":{"do":{"task":"m.t"},"until":"result.done","max":3}}`:                 {"windrow.loop", before, `{"loop":{"do":{"task":"m.t"},"until":"result.done","max":3}}`},
	} {
		s := compiled(t, `{"tasks":{"x":{"task":"m.x"},"n":`+node+`}}`)["n"]
		if s.Call.Task != want.task || s.Ask != want.ask || rules(t, s) != want.rules || s.Builtin != strings.HasPrefix(want.task, "windrow.") {
			t.Errorf("%s\n is %s, decided at %d: %s\nwant %s, decided at %d: %s", node, s.Call.Task, s.Ask, rules(t, s), want.task, want.ask, want.rules)
		}
		if refers := strings.Contains(node, "tasks.x"); refers != (len(s.Ups) == 1) {
			t.Errorf("%s waits for %d nodes", node, len(s.Ups))
		}
	}
}

// An input or a single argument that is the unchanged result of another node
// needs no decision.
func TestPassedOn(t *testing.T) {
	s := compiled(t, `{"tasks":{"b":{"task":"m.t","args":["${tasks.a.result}"]},"a":{"task":"m.t"},"c":{"task":"m.t","args":["${tasks.a.result}",1]}}}`)
	if b, c := s["b"], s["c"]; b.From != 0 || b.InputMode != workflow.InputFirstArg || b.Call.Args != nil || b.Ask != 0 || c.From != workflow.NoNode || c.Ask == 0 {
		t.Errorf("%+v\n%+v", b, c)
	}
	s = compiled(t, `{"tasks":{"b":{"task":"m.t","input":"${tasks.a.result}"},"a":{"task":"m.t"}}}`)
	if b := s["b"]; b.From != 0 || b.InputMode != workflow.InputWhole || b.Call.Input != nil || s["a"].From != workflow.NoNode {
		t.Errorf("%+v", b)
	}
}

func TestArgv_withoutExpressionStaysInTheCall(t *testing.T) {
	s := compiled(t, `{"tasks":{"a":{"task":"m.t","argv":["-c","$${x}"]},"b":{"task":"m.t","argv":["<a>"]}}}`)
	if a, b := s["a"], s["b"]; !slices.Equal(a.Call.Argv, []string{"-c", "${x}"}) || a.Ask != 0 || !slices.Equal(b.Call.Argv, []string{"<a>"}) {
		t.Errorf("%q, %d, %q", a.Call.Argv, a.Ask, b.Call.Argv)
	}
}

// A node inherits the options that it leaves out from the nearest group that
// sets them.
func TestDefaults(t *testing.T) {
	s := compiled(t, `{"defaults":{"queue":"all","priority":1,"link_error":[{"task":"m.e"}]},"groups":{"g":{"queue":"g","trigger_rule":"all_done","depends_on_past":true},"g.h":{"timeout":"1s"}},
		"tasks":{"a":{"task":"m.t"},"b":{"task":"m.t","group":"g.h"},"c":{"task":"m.t","group":"g","queue":"c","trigger_rule":"always","wait_for_past":true}}}`)
	b := s["b"]
	if b.Call.Queue != "g" || *b.Call.Priority != 1 || b.Call.Timeout.String() != "1s" || b.Rule != workflow.AllDone || b.Past != workflow.PastSame || len(b.Call.LinkError) != 1 {
		t.Errorf("%+v", b)
	}
	if s["a"].Call.Queue != "all" || s["c"].Call.Queue != "c" || s["c"].Rule != workflow.Always || s["c"].Past != workflow.PastSame|workflow.PastWaits {
		t.Errorf("%+v\n%+v", s["a"], s["c"])
	}
}

func TestDefaults_areOverriddenByFalse(t *testing.T) {
	const options = `"ignore_result":%t,"depends_on_past":%[1]t,"wait_for_downstream":%[1]t,"wait_for_past":%[1]t`
	s := compiled(t, `{"defaults":{`+fmt.Sprintf(options, true)+`},"tasks":{"a":{"task":"m.t",`+fmt.Sprintf(options, false)+`}}}`)
	if a := s["a"]; *a.Call.IgnoreResult || a.Past != 0 {
		t.Errorf("the step has inherited an option that it turns off: %+v", a)
	}
}

func TestFaults(t *testing.T) {
	for body, want := range map[string]string{
		`{"tasks":{"1a":{"task":"m.t"}}}`: "tasks.1a: is not a valid step name",
		`{"tasks":{"a":{"task":"m.t","after":["extrat"]},"extract":{"task":"m.t"}}}`: `tasks.a.after[0]: ` +
			`there is no step or group "extrat"; did you mean "extract"?`,
		`{"tasks":{"a":{"task":"m.t","input":"${tasks.x.result}"}}}`:                                                                   `tasks.a: there is no step "x"`,
		`{"tasks":{"a":{"task":"m.t","input":{"q":["${tasks.x"]}}}}`:                                                                   "tasks.a.input.q[0]: ",
		`{"tasks":{"a":{"task":"m.t","when":"1 +"}}}`:                                                                                  "tasks.a.when: ",
		`{"tasks":{"a":{"task":"m.t","when":"1"}}}`:                                                                                    "tasks.a.when: has the type int",
		`{"tasks":{"load":{"map":{"over":"tasks.a.result","do":{"task":"m.t"}}}}}`:                                                     "tasks.load.map.over: is a string",
		`{"tasks":{"load":{"map":{"over":"${tasks.a}","do":{"task":"m.t"}}}}}`:                                                         "tasks.load.map.over: ",
		`{"tasks":{"load":{"map":{"over":[1],"do":{"task":"m.t","input":"${itm}"}}}}}`:                                                 "tasks.load.map.do.input: ",
		`{"tasks":{"a":{"task":"m.t","trigger_rule":"some"}}}`:                                                                         `tasks.a.trigger_rule: "some" is not a trigger rule`,
		`{"tasks":{"a":{"wait":{"until":"noon"}}}}`:                                                                                    "tasks.a.wait.until: ",
		`{"tasks":{"a":{"wait":{"for":1},"args":[1]}}}`:                                                                                "tasks.a.args: is not allowed here",
		`{"tasks":{"a":{"approve":{"form":{"type":"objekt"}}}}}`:                                                                       "tasks.a.approve.form: ",
		`{"tasks":{"a":{"approve":{"form":{"type":"object"},"default":1,"timeout":1}}}}`:                                               "tasks.a.approve.default: must be an object",
		`{"tasks":{"a":{"approve":{"default":"no","timeout":1}}}}`:                                                                     "tasks.a.approve.default: neither approves nor rejects",
		`{"params":{"rate":{"type":"number","default":0.3}},"tasks":{"a":{"task":"m.t"}}}`:                                             "params: must be a JSON Schema",
		`{"params":{"type":"object","rate":0.3},"tasks":{"a":{"task":"m.t"}}}`:                                                         "params: must be a JSON Schema",
		`{"params":{"title":"Sales"},"tasks":{"a":{"task":"m.t"}}}`:                                                                    "params: must be a JSON Schema",
		`{"tasks":{"a":{"task":"m.t","when":"${params.x} > 3"}}}`:                                                                      "tasks.a.when: takes a bare expression",
		`{"tasks":{"a":{"signal":{"name":"go","default":1}}}}`:                                                                         "tasks.a.signal.default: is used after the timeout",
		`{"tasks":{"a":{"task":"m.t","outlets":["s3://x"]}}}`:                                                                          `tasks.a.outlets[0]: "s3://x" is not a valid asset name`,
		`{"tasks":{"a":{"task":"m.t","inlets":["x","x"]}}}`:                                                                            `tasks.a.inlets[1]: is used twice`,
		`{"tasks":{"a":{"task":"m.t"}},"groups":{"g":{}}}`:                                                                             "groups.g: has no steps",
		`{"tasks":{"a":{"task":"m.t","after":["b"]},"b":{"task":"m.t","after":["a"]}}}`:                                                "tasks.a.after: is part of a cycle: a → b → a",
		`{"params":{"properties":{"region":{}},"additionalProperties":false},"tasks":{"a":{"task":"m.t","input":"${params.regoin}"}}}`: "tasks.a.input: there is no parameter regoin",
	} {
		var d wire.WorkflowDefinition
		if err := json.Unmarshal([]byte(body), &d); err != nil {
			t.Fatalf("%s: %v", body, err)
		}
		nodes, err := Compile(t.Context(), &d)
		if err == nil {
			err = Lint(&d, nodes)
		}
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s\n got %v\nwant %s…", body, err, want)
		}
	}
}

// A workflow can have ten thousand nodes that read the results of others.
func TestLarge(t *testing.T) {
	var b strings.Builder
	b.WriteString(`{"tasks":{"n0":{"task":"m.t"}`)
	for i := 1; i < 10_000; i++ {
		fmt.Fprintf(&b, `,"n%d":{"task":"m.t","input":{"rows":"${tasks.n%d.result.rows}"},"when":"params.n > %d"}`, i, i-1, i%10)
	}
	b.WriteString("}}")
	start := cpuTime(t)
	steps := compiled(t, b.String())
	if took := cpuTime(t) - start; len(steps) != 10_000 || took > 5*time.Second {
		t.Errorf("%d nodes took %v", len(steps), took)
	} else {
		t.Log(took)
	}
}

// cpuTime returns the processor time of this process. Other than the time of a clock, it does not
// depend on what else runs on the machine.
func cpuTime(t *testing.T) time.Duration {
	t.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		t.Fatal(err)
	}
	return time.Duration(u.Utime.Nano())
}
