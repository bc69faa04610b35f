package definition_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow/definition"
)

func TestCompile_stopsStepsThatIgnoreARejection(t *testing.T) {
	const others = `"ask":{"approve":{}},"sum":{"approve":{"form":{"properties":{"n":{}}}}},"both":{"approve":{"form":{"properties":{"approved":{}}}}},
		"gate":{"short_circuit":{"if":"tasks.ask.result.approved"}},"later":{"task":"m.t","after":["gate"]}`
	for fields, want := range map[string]string{
		`"after":["ask"]`: "skipped",
		`"after":["ask"],"trigger_rule":"none_failed"`:             "refused",
		`"after":["both","gate"]`:                                  "skipped",
		`"input":"${tasks.ask.result.n}"`:                          "skipped",
		`"input":"${tasks['ask']['result']['n']}"`:                 "skipped",
		`"when":"tasks.ask.state == 'success'"`:                    "skipped",
		`"after":["sum"],"trigger_rule":"none_failed"`:             "refused",
		`"after":["sum"]`:                                          "",
		`"after":["ask"],"trigger_rule":"one_failed"`:              "",
		`"input":"${tasks.ask.result}"`:                            "",
		`"input":"${tasks.ask.result.n}","after":["later"]`:        "",
		`"when":"tasks[\"ask\"].result[\"approved\"]"`:             "",
		`"when":"true&&tasks.ask.result.?approved.orValue(false)"`: "",
		`"when":"true &&\ntasks.ask.result.approved"`:              "",
	} {
		var d wire.WorkflowDefinition
		err1 := wire.DecodeNoCopy([]byte(`{"on_success":[{"task":"m.t"}],"tasks":{"pay":{"task":"m.t",`+fields+`},`+others+`}}`), &d)
		nodes, err2 := definition.Compile(t.Context(), &d)
		if err := errors.Join(err1, err2); err != nil {
			t.Fatal(fields, err)
		}
		got := ""
		if definition.Lint(&d, nodes) != nil {
			got = "refused"
		} else if slices.ContainsFunc(nodes, func(n definition.Node) bool {
			return n.Rules != nil && n.Rules.Approved != ""
		}) {
			got = "skipped"
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", fields, got, want)
		}
	}
}
