package reference

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/windrow-dev/windrow/api/openapi"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow/calendar"
)

// scheduleSchema describes the definition of a schedule. It adds the rules that span several fields to the generated schema.
func scheduleSchema(f openapi.Overrides) (*openapi.Schema, error) {
	f.Requests["ScheduleDefinition"] = true
	f.Fields["ScheduleDefinition.cron"] = text("", "0 9 * * mon-fri", "@daily")
	f.Fields["ScheduleDefinition.timezone"] = text("", "Europe/Berlin")
	f.Fields["ScheduleDefinition.workflow"] = text(patternLine, "etl")
	f.Fields["Solar.event"] = openapi.Texts(calendar.Events...)
	schemas := &openapi.Schemas{Overrides: f}
	if _, err := schemas.Of(reflect.TypeFor[wire.ScheduleDefinition]()); err != nil {
		return nil, fmt.Errorf("describe a schedule: %w", err)
	}
	s, _ := schemas.List.Get("ScheduleDefinition")
	s.AnyOf = []*openapi.Schema{{Required: []string{"task"}}, {Required: []string{"canvas"}}, {Required: []string{"workflow"}}}
	s.Properties = slices.DeleteFunc(s.Properties, func(p openapi.Member[*openapi.Schema]) bool { return p.Name == "idempotency_key" })

	moment := openapi.RefTo("Time")
	at, _ := s.Properties.Get("at")
	*at = openapi.Schema{AnyOf: []*openapi.Schema{moment, {Type: "array", Items: moment, MinItems: 1, MaxItems: calendar.MaxTimes}}}
	return s, nil
}

// assetRuleSchema describes an asset rule: a name, a list, or {"all": […]} or
// {"any": […]}.
func assetRuleSchema() *openapi.Schema {
	list := &openapi.Schema{Type: "array", Items: openapi.RefTo("AssetRule"), MinItems: 1, MaxItems: submit.MaxAssets}
	part := func(name string) *openapi.Schema {
		return &openapi.Schema{Type: "object", Additional: false, Required: []string{name}, Properties: openapi.Members[*openapi.Schema]{{Name: name, Value: list}}}
	}
	name := text(patternLine, "sales")
	name.Type = "string"
	return &openapi.Schema{AnyOf: []*openapi.Schema{name, list, part("all"), part("any")}}
}
