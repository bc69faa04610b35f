// Package schedules serves the endpoints of schedules.
package schedules

import (
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/workflow"
)

// Backend reads schedules from the applied state of a node.
type Backend interface {
	endpoint.Proposer
	// Schedules lists the schedules of a namespace by name.
	Schedules(namespace string) []workflow.ScheduleView
	Schedule(name workflow.ScheduleName) (workflow.ScheduleView, bool)
}

// Handlers serves the endpoints.
type Handlers struct {
	backend   Backend
	submitter *submit.Submitter
}

// New returns the handlers of a node.
func New(backend Backend, submitter *submit.Submitter) *Handlers {
	return &Handlers{backend, submitter}
}
