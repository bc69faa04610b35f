package lead_test

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// define compiles a definition and stores it.
func (f *flows) define(name, definition string) {
	f.t.Helper()
	var d wire.WorkflowDefinition
	if err := wire.DecodeNoCopy([]byte(definition), &d); err != nil {
		f.t.Fatal(err)
	}
	w, err := newSubmitter(f.t, f.replica.Machine()).Workflow(f.t.Context(), "default", name, []byte(definition), &d)
	if err != nil {
		f.t.Fatal(err)
	}
	for c, err := range w.Commands(0) {
		if err != nil {
			f.t.Fatal(err)
		}
		f.do(c)
	}
}

func TestRun_keepsItsCode(t *testing.T) {
	f := newFlows(t)
	modules := []string{"steps", "items", "turns", "deep", "named"}
	push := func(digest, task string) {
		for _, name := range modules {
			a := command.Attributes{Tasks: []string{task}}
			if name == "named" {
				a = command.Attributes{Tasks: []string{"shop." + task}, FullNames: []string{"shop." + task}}
			}
			f.do(&command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: name, Digest: digest, Body: []byte("{}"), Attributes: a})
		}
	}
	call := func(task string) string { return `{"task":"` + task + `","input":{"Digest":true}}` }
	push("old", "pay")
	f.define("leaf", `{"tasks":{"a":`+call("deep.pay")+`}}`)
	f.define("sub", `{"tasks":{"a":{"workflow":{"name":"leaf"}}}}`)
	f.define("main", `{"tasks":{
		"gate":{"signal":{"name":"go"}},
		"step":{"after":["gate"],"task":"steps.pay","input":{"Digest":true}},
		"map":{"after":["gate"],"map":{"over":[1],"do":`+call("items.pay")+`}},
		"named":{"after":["gate"],"map":{"over":[1],"do":`+call("shop.pay")+`}},
		"loop":{"after":["gate"],"loop":{"do":`+call("turns.pay")+`,"until":"true","max":1}},
		"workflow":{"after":["gate"],"workflow":{"name":"sub"}},
		"workflows":{"after":["gate"],"map":{"over":[{}],"do":{"workflow":{"name":"leaf"}}}},
		"child":{"after":["gate"],"map":{"over":[1],"do":{"task":"items.pay","input":{"Replace":`+call("steps.pay")+`}}}}}}`)
	run := f.start("main", `{}`)
	f.hold(run, 0, "signal go")

	push("new", "transfer")
	f.define("leaf", `{"tasks":{"a":`+call("deep.transfer")+`}}`)
	f.define("sub", `{"tasks":{"a":`+call("deep.transfer")+`}}`)
	remove := func(kind, name string) command.Code {
		results, err := f.Propose(t.Context(), &command.DeleteDocument{Kind: kind, Namespace: "default", Name: name, Version: 1})
		if err != nil {
			t.Fatal(err)
		}
		return results[0].Code
	}
	if remove(command.KindModule, "deep") == command.OK || remove(command.KindWorkflow, "leaf") == command.OK {
		t.Fatal("code that the run needs was deleted")
	}

	f.do(&command.Answer{Namespace: "default", Run: run, Signal: "go", Result: []byte("1")})
	if state, nodes := f.await(run); state != workflow.Success || strings.Count(nodes, `"old"`) != 7 {
		t.Errorf("%s: %s", state, nodes)
	}
	if remove(command.KindModule, "deep") != command.OK || remove(command.KindWorkflow, "leaf") != command.OK {
		t.Error("the run keeps its code after its end")
	}
}
