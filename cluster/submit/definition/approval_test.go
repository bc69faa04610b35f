package definition_test

import (
	"errors"
	"testing"

	"github.com/windrow-dev/windrow/cluster/submit/definition"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestCheckApprovals_refusesStepsThatIgnoreARejection(t *testing.T) {
	const others = `"ask":{"approve":{}},"sum":{"approve":{"form":{"properties":{"n":{}}}}},"both":{"approve":{"form":{"properties":{"approved":{}}}}},
		"gate":{"short_circuit":{"if":"tasks.ask.result.approved"}},"later":{"task":"m.t","after":["gate"]}`
	for fields, refused := range map[string]bool{
		`"after":["ask"]`: true,
		`"after":["ask"],"trigger_rule":"none_failed"`:             true,
		`"after":["both","gate"]`:                                  true,
		`"input":"${tasks.ask.result.n}"`:                          true,
		`"input":"${tasks['ask']['result']['n']}"`:                 true,
		`"when":"tasks.ask.state == 'success'"`:                    true,
		`"after":["sum"],"trigger_rule":"none_failed"`:             true,
		`"after":["sum"]`:                                          false,
		`"after":["ask"],"trigger_rule":"one_failed"`:              false,
		`"input":"${tasks.ask.result}"`:                            false,
		`"input":"${tasks.ask.result.n}","after":["later"]`:        false,
		`"when":"tasks[\"ask\"].result[\"approved\"]"`:             false,
		`"when":"true&&tasks.ask.result.?approved.orValue(false)"`: false,
		`"when":"true &&\ntasks.ask.result.approved"`:              false,
	} {
		var d wire.WorkflowDefinition
		err1 := wire.DecodeWorkflow([]byte(`{"on_success":[{"task":"m.t"}],"tasks":{"pay":{"task":"m.t",`+fields+`},`+others+`}}`), &d)
		nodes, err2 := definition.Compile(t.Context(), &d)
		if err := errors.Join(err1, err2); err != nil {
			t.Fatal(fields, err)
		}
		if err := definition.CheckApprovals(nodes); (err != nil) != refused {
			t.Errorf("%s: %v", fields, err)
		}
	}
}
