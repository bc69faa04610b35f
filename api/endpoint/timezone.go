package endpoint

import (
	"encoding/json"

	"github.com/windrow-dev/windrow/workflow"
)

// ScheduleReader finds a schedule.
type ScheduleReader interface {
	Schedule(name workflow.ScheduleName) (workflow.ScheduleView, bool)
}

// Timezone returns the time zone of a workflow's schedule, or nothing for UTC.
func Timezone(r ScheduleReader, namespace, name string) string {
	var d struct{ Workflow, Timezone string }
	if v, ok := r.Schedule(workflow.ScheduleName{Namespace: namespace, Name: name}); !ok || json.Unmarshal(v.Body, &d) != nil || d.Workflow != name {
		return ""
	}
	return d.Timezone
}
