package definition

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// The workflows that the Python SDK creates are valid definitions, with every
// kind of node.
func TestPythonSDK(t *testing.T) {
	text, err := os.ReadFile("../../sdk/python/testdata/workflows.json")
	if err != nil {
		t.Fatal(err)
	}
	var m struct {
		Workflows []json.RawMessage `json:"workflows"`
		Schedules []json.RawMessage `json:"schedules"`
	}
	if err := json.Unmarshal(text, &m); err != nil {
		t.Fatal(err)
	}
	for _, w := range m.Workflows {
		var d wire.WorkflowDefinition
		if err := wire.DecodeNoCopy(w, &d); err != nil {
			t.Errorf("%s\n%v", w, err)
			continue
		}
		if _, err := Compile(t.Context(), &d); err != nil {
			t.Errorf("workflow %s: %v", d.Name, err)
		}
	}
	for _, raw := range m.Schedules {
		var named struct {
			Name string `json:"name"`
		}
		fields := map[string]json.RawMessage{}
		if json.Unmarshal(raw, &named) != nil || json.Unmarshal(raw, &fields) != nil || named.Name == "" {
			t.Fatalf("%s has no name", raw)
		}
		delete(fields, "name")
		definition, err := json.Marshal(fields)
		if err != nil {
			t.Fatal(err)
		}
		if err := new(wire.ScheduleDefinition).UnmarshalJSON(definition); err != nil {
			t.Errorf("schedule %s: %v", named.Name, err)
		}
	}
}
