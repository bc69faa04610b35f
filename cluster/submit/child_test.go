package submit

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/schema"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// parent returns a task of the module etl, version 1.
func parent() *queue.View {
	s := queue.DefaultSpec("default", "etl", "main")
	s.Version = 1
	return &queue.View{Spec: s}
}

func TestChild(t *testing.T) {
	_, s := newTestCluster(t)
	id := queue.ID{5: 9, 6: 0x70, 8: 0x80, 11: 7}
	child := &queue.ChildRun{ID: id, Canvas: []byte(`{"chord":{"header":[{"task":".load","args":[1],"labels":{"team":"b"}},{"map":{"task":{"task":".main"},"items":[1,2]}}],
		"body":{"task":"etl.main","link":[{"task":".load"}]}},"labels":{"own":"1"}}`)}
	made, failed, err := s.Child(t.Context(), &Parent{Task: parent(), Labels: []byte(`{"team":"a","of":"parent"}`)}, child)
	run := made.Parts[0]
	if err != nil || failed != nil || run.ID != id || run.Kind != "chord" || run.TTL == 0 {
		t.Fatalf("%+v %+v %v", run, failed, err)
	}
	if want := `{"labels":{"of":"parent","own":"1","team":"a"},"calls":["etl.load","etl.main"]}`; string(run.Meta) != want {
		t.Errorf("the run keeps %s", run.Meta)
	}
	versions := map[string]bool{}
	for _, x := range run.Part.Specs {
		versions[fmt.Sprint(x.Module, ".", x.Task, " ", x.Version)] = true
	}
	if len(versions) != 2 || !versions["etl.load 1"] || !versions["etl.main 1"] {
		t.Errorf("%v", versions)
	}
	p, err := queue.DecodePayload(run.Part.Nodes[0].Call.Payload)
	var labels map[string]string
	if err != nil || json.Unmarshal(p.Labels, &labels) != nil || labels["team"] != "b" || labels["of"] != "parent" || labels["own"] != "1" {
		t.Errorf("%s, %v", p.Labels, err)
	}
}

// A task that starts itself again and again must not stay with an old version of its module.
func TestDetached_callsNewestVersion(t *testing.T) {
	_, s := newTestCluster(t)
	run, err := s.Detached(t.Context(), parent(), nil, &queue.ChildRun{ID: NewRunID(), Canvas: []byte(`{"task":".load"}`)})
	if err != nil || run.FirstSpec().Module != "etl" || run.FirstSpec().Version != 0 {
		t.Errorf("%+v, %v", run, err)
	}
}

func TestChild_refusesWrongCanvases(t *testing.T) {
	_, s := newTestCluster(t)
	for canvas, want := range map[string]string{
		`{"chain":[]}`: "chain",
		`{"group":[{"task":"etl.load"},{"tsk":""}]}`: "group[1].tsk",
		`{"task":"etl.load","idempotency_key":"k"}`:  "idempotency_key",
		`{}`: "task",
	} {
		run, failed, err := s.Child(t.Context(), &Parent{Task: parent()}, &queue.ChildRun{ID: NewRunID(), Canvas: []byte(canvas)})
		if err != nil || failed == nil || failed.Type != "invalid_canvas" || !strings.Contains(failed.Message, want) || len(run.Parts) != 0 {
			t.Errorf("%s: %+v, %v", canvas, failed, err)
		}
	}
	labels := map[string]string{}
	for i := range MaxLabels {
		labels[fmt.Sprint("l", i)] = "x"
	}
	all, _ := json.Marshal(labels)
	if _, failed, _ := s.Child(t.Context(), &Parent{Task: parent(), Labels: all}, &queue.ChildRun{ID: NewRunID(), Canvas: []byte(`{"task":"etl.main","labels":{"one":"more"}}`)}); failed == nil {
		t.Error("65 labels")
	}
}

func TestChildParams(t *testing.T) {
	c, s := newTestCluster(t)
	c.workflow(s, "sub", `{"params":{"type":"object","properties":{"n":{"type":"integer"},"region":{"default":"eu"}},"required":["n"]},"tasks":{"a":{"task":"etl.load"}}}`)
	if all, failed, err := s.ChildParams("default", "sub", 0, []json.RawMessage{[]byte(`{"n":1}`)}); err != nil || failed != nil || string(all[0]) != `{"n":1,"region":"eu"}` {
		t.Errorf("%s, %+v, %v", all, failed, err)
	}
	for _, x := range []struct{ name, given, want string }{{"sub", `{"n":"x"}`, "n"}, {"sub", `{}`, "n"}, {"none", `{}`, "none"}} {
		_, failed, err := s.ChildParams("default", x.name, 0, []json.RawMessage{[]byte(x.given)})
		if err != nil || failed == nil || failed.Type != ErrInvalidParams || !strings.Contains(failed.Message, x.want) {
			t.Errorf("%s: %+v, %v", x.given, failed, err)
		}
	}
}

// A large default must not be multiplied by the objects of one run's parameters, or by the runs of a map.
func TestSubmitter_limitsDefaultsOfParams(t *testing.T) {
	c, s := newTestCluster(t)
	const tasks = `"tasks":{"a":{"task":"etl.load"}}`
	params := `"params":{"properties":{"rows":{"items":{"properties":{"a":{"default":"` + strings.Repeat("x", 50_000) + `"}}}}}}`
	c.workflow(s, "sub", `{`+params+`,`+tasks+`}`)
	one, many := json.RawMessage(`{"rows":[{}]}`), json.RawMessage(`{"rows":[{},{},{},{}]}`)
	if _, failed, err := s.ChildParams("default", "sub", 0, []json.RawMessage{many}); err != nil || failed == nil || failed.Type != ErrInvalidParams {
		t.Errorf("child: %+v, %v", failed, err)
	}
	_, failed, err := s.ChildParams("default", "sub", 0, slices.Repeat([]json.RawMessage{one}, 100))
	if err != nil || failed == nil || failed.Type != ErrCanvasTooLarge {
		t.Errorf("map: %+v, %v", failed, err)
	}
	d, err := s.FindWorkflow("default", "sub", 0)
	if err != nil {
		t.Fatal(err)
	}
	_, start := s.StartRun(t.Context(), &d, &wire.WorkflowStart{Params: many}, "")
	_, backfill := BackfillMeta(&d, &wire.BackfillStart{Params: many})
	var scheduled wire.WorkflowDefinition
	text := []byte(`{` + params + `,"schedule":{"cron":"@daily","params":` + string(many) + `},` + tasks + `}`)
	if err := wire.DecodeNoCopy(text, &scheduled); err != nil {
		t.Fatal(err)
	}
	_, schedule := s.Workflow(t.Context(), "default", "daily", text, &scheduled)
	for name, err := range map[string]error{"start": start, "backfill": backfill, "schedule": schedule} {
		if !errors.Is(err, schema.ErrLargeDefaults) || permanentError(err) == nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// FuzzChild checks the canvases that tasks send, which no budget of a request covers.
func FuzzChild(f *testing.F) {
	f.Add(`{"chain":[{"task":".load"},{"map":{"task":{"task":"etl.main"},"items":[1,2]}}]}`)
	f.Add(`{"group":[` + strings.Repeat("{},", 80_000) + `{}]}`)
	f.Add(`{"group":[` + strings.Repeat(`{"task":"etl"},`, 17_000) + `{"task":"etl"}]}`)
	f.Fuzz(func(t *testing.T, canvas string) {
		_, s := newTestCluster(t)
		parent := &queue.View{Spec: queue.DefaultSpec("default", "etl", "main")}
		peakmem.Check(t, 8<<20+DefinitionSize*int64(len(canvas)), func() {
			_, _, _ = s.Child(t.Context(), &Parent{Task: parent}, &queue.ChildRun{ID: NewRunID(), Canvas: []byte(canvas)})
		})
	})
}
