package api_test

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// The workflows and schedules of a module are created, changed and deleted with
// the module.
func TestBundle(t *testing.T) {
	t.Parallel()
	b := start(t)
	push := func(version, flow, schedule string) *answer {
		if schedule != "" {
			schedule = `{"name":"often",` + schedule[1:]
		}
		module := inprocess.Module(`"tasks":[{"name":"main","description":"` + version + `"}],"workflows":[` + flow + `],"schedules":[` + schedule + `]`)
		return b.do("PUT", "/v1/modules/shop", string(module), wasmType)
	}
	const flow = `{"name":"nightly","schedule":"@yearly","tasks":{"a":{"task":".main"},"b":{"map":{"over":[1],"do":{"task":".main"}}}}}`
	if p := push("1", strings.ReplaceAll(flow, ".main", ".none"), "").problem(422, wire.CodeInvalidModule); !strings.Contains(p.Detail, `workflow "nightly"`) {
		t.Errorf("%+v", p)
	}
	var m wire.Module
	push("1", flow, `{"every":"1000h","task":".main"}`).ok(201, &m)
	if len(m.Workflows) != 1 || m.Workflows[0].Name != "nightly" || m.Workflows[0].Definition != nil || len(m.Schedules) != 1 {
		t.Errorf("%+v", m)
	}
	var w wire.Workflow
	b.do("GET", "/v1/workflows/nightly", "").ok(200, &w)
	if w.Module != "shop" || strings.Contains(string(w.Definition), `".main"`) || !strings.Contains(string(w.Definition), `"shop.main"`) {
		t.Errorf("%+v %s", w, w.Definition)
	}
	b.do("GET", "/v1/schedules/nightly", "").ok(200, nil)
	b.do("GET", "/v1/schedules/often", "").ok(200, nil)
	push("1b", "", `{"next":{"task":".main"},"task":".main"}`).ok(201, nil)
	b.succeed(b.find(func(v *queue.View) bool { return v.Spec.Module == "shop" }), "null") // computes the next tick
	push("2", "", "").ok(201, nil)
	for _, path := range []string{"/v1/workflows/nightly", "/v1/schedules/nightly", "/v1/schedules/often"} {
		b.do("GET", path, "").problem(404, wire.CodeNotFound)
	}
	push("2b", flow, `{"every":"1000h","task":".main"}`).ok(201, nil)
	user := b.submit(`{"task":"shop.main","version":1}`) // an older version is still in use
	b.do("DELETE", "/v1/modules/shop", "").problem(409, wire.CodeModuleInUse)
	for _, path := range []string{"/v1/workflows/nightly", "/v1/schedules/often"} {
		b.do("GET", path, "").ok(200, nil)
	}
	b.succeed(user, "1")
	b.do("DELETE", "/v1/modules/shop", "").ok(204, nil)
	for _, path := range []string{"/v1/workflows/nightly", "/v1/schedules/often"} {
		b.do("GET", path, "").problem(404, wire.CodeNotFound)
	}
	b.do("PUT", "/v1/workflows/nightly", `{"tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	push("3", flow, "").problem(409, wire.CodeNameTaken)
}
