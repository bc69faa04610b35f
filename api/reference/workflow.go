package reference

import (
	"reflect"

	"github.com/windrow-dev/windrow/api/openapi"
	"github.com/windrow-dev/windrow/api/workflows"
	"github.com/windrow-dev/windrow/cluster/retry"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// workflowOverrides adds the overrides for workflow definitions and for
// requests that control runs.
func workflowOverrides(f *openapi.Overrides) {
	for _, name := range []string{"WorkflowDefinition", "WorkflowGroup", "WorkflowNode", "WorkflowStart", "BackfillStart", "AssetSettings", "Clear", "Mark",
		"RunNote", "DynamicMap", "MapBody", "Branch", "ShortCircuit",
		"Sensor", "OtherRun", "Wait", "Approval", "Signal", "ChildWorkflow", "Loop"} {
		f.Requests[name] = true
	}
	rules := make([]string, 0, workflow.Always+1)
	for r := workflow.AllSuccess; r <= workflow.Always; r++ {
		rules = append(rules, r.String())
	}
	f.Fields["WorkflowNode.trigger_rule"], f.Fields["WorkflowGroup.trigger_rule"] = usually("all_success", rules...), openapi.Texts(rules...)
	f.Fields["WorkflowDefinition.schedule"] = openapi.RefTo("WorkflowSchedule")
	f.Fields["WorkflowStart.params"] = &openapi.Schema{Type: "object"}
	f.Fields["BackfillStart.params"] = &openapi.Schema{Type: "object"}
	f.Fields["BackfillStart.reprocess"], f.Fields["BackfillStart.order"] = usually("none", "none", "failed", "completed"),
		usually("forward", "forward", "backward")
	f.Fields["BackfillStart.max_active_runs"] = whole(1, workflows.MaxTicks, workflows.UsualRuns)
	f.Fields["Clear.items"] = &openapi.Schema{MaxItems: retry.MaxItems}
	f.Fields["Backfill.state"] = openapi.Texts("running", "success", "failed", "cancelled")
	f.Fields["Mark.state"] = openapi.Texts(wire.StateSuccess, wire.StateFailure, wire.StateSkipped)
	f.Fields["Run.type"] = openapi.Texts("manual", "scheduled", "backfill", "child", "asset")
}

// workflowSchemas adds schemas that others refer to only by name.
func workflowSchemas(schemas *openapi.Schemas) error {
	for _, t := range []reflect.Type{reflect.TypeFor[wire.WorkflowNode](), reflect.TypeFor[wire.AssetRule](), reflect.TypeFor[wire.Solar]()} {
		if _, err := schemas.Of(t); err != nil {
			return err
		}
	}
	whole, _ := schemas.List.Get("ScheduleDefinition")
	when := &openapi.Schema{Type: "object", Additional: false, Description: "When to start runs automatically."}
	definition := reflect.TypeFor[wire.ScheduleDefinition]()
	for _, f := range wire.FieldsOf(definition) {
		namesTarget := f.Owner != definition || f.Key == "canvas" || f.Key == "workflow"
		if !namesTarget {
			property, _ := whole.Properties.Get(f.Key)
			when.Properties.Add(f.Key, property)
		}
	}
	schemas.List.Add("WorkflowSchedule",
		&openapi.Schema{AnyOf: []*openapi.Schema{{Type: "string", Description: "A cron expression.", Examples: []any{"@daily"}}, when}})
	return nil
}

func workflowParameters() map[string]*openapi.Parameter {
	return map[string]*openapi.Parameter{
		"if_match":       named("header", "If-Match", "The version that must still be the newest.", text("", `"3"`)),
		"if_none_match":  named("header", "If-None-Match", "With *, the object must not exist yet.", text("", "*")),
		"tag":            named("query", "tag", "A tag of the workflow. Repeat it to require several tags.", &openapi.Schema{Type: "string"}),
		"from":           named("query", "from", "The older version.", whole(1, 1<<31-1, nil)),
		"to":             named("query", "to", "The newer version.", whole(1, 1<<31-1, nil)),
		"workflow":       named("query", "workflow", "The workflow to run.", text(patternLine+"|^$", "etl")),
		"Name.workflows": named("path", "name", "The name of the workflow.", text(patternLine, "etl")),
		"Name.backfill":  named("path", "id", "The id of the backfill.", &openapi.Schema{Type: "string", Format: "uuid"}),
		"Name.assets":    named("path", "name", "The name of the asset.", text(patternLine, "sales")),
		"Name.signals":   named("path", "name", "The name of the signal.", text("^[A-Za-z0-9_.:-]{1,128}$", "go")),
		"Name.step":      named("path", "node", "The name of the step in its workflow.", text("^[A-Za-z_][A-Za-z0-9_-]*$", "load")),
	}
}
