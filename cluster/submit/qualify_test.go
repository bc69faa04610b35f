package submit

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// TestQualifyDefinition_findsEveryCall verifies that a module's workflows and
// schedules can name its own tasks everywhere.
func TestQualifyDefinition_findsEveryCall(t *testing.T) {
	var w wire.WorkflowDefinition
	var s, canvas wire.ScheduleDefinition
	const call = `{"task":".t","link":[{"chain":[{"task":".t"}]}]}`
	for into, text := range map[any]string{
		&w: `{"schedule":{"next":CALL},"on_success":[CALL],"on_failure":[CALL],"on_deadline":[CALL],"defaults":{"link_error":[CALL]},"groups":{"g":{"link":[CALL]}},
			"tasks":{"a":CALL,"b":{"map":{"over":[1],"do":CALL}},"c":{"branch":CALL},"d":{"short_circuit":CALL},"e":{"sensor":{"poll":CALL}},"f":{"loop":{"do":CALL,"until":"true","max":1}}}}`,
		&s:      `{"next":CALL,"task":".t"}`,
		&canvas: `{"every":"1s","canvas":{"chord":{"header":[CALL],"body":CALL}}}`,
	} {
		text = strings.ReplaceAll(text, "CALL", call)
		if err := json.Unmarshal([]byte(text), into); err != nil {
			t.Fatal(err)
		}
		changeCalls(into, qualifier("m"))
		got, err := json.Marshal(into)
		if err != nil {
			t.Fatal(err)
		}
		if n, want := strings.Count(string(got), `"m.t"`), strings.Count(text, `".t"`); n != want {
			t.Errorf("%d of %d tasks are qualified: %s", n, want, got)
		}
	}
}
