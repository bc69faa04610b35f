// Package workflows serves the endpoints of workflows and backfills.
package workflows

import (
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/runs"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Backend has what the endpoints need of a node.
type Backend struct {
	endpoint.Backend
	Reader
	RunReader
}

// Reader reads workflows from the applied state of a node.
type Reader interface {
	// Versions lists all versions of a document, oldest first.
	Versions(kind, namespace, name string) []command.Document
	Schedule(name workflow.ScheduleName) (workflow.ScheduleView, bool)
	// RunCounts returns the number of runs of a workflow in each state.
	RunCounts(namespace, workflow string) workflow.RunCounts
}

// RunReader reads the runs of workflows and backfills.
type RunReader interface {
	Run(namespace string, id queue.ID) (workflow.View, bool, error)
	// Upstream returns the names of the nodes that each node of a plan waits for. It is nil
	// if there are too many.
	Upstream(plan queue.ID) (map[string][]string, error)
	// RunStates returns the states of a workflow's latest runs, by logical date.
	RunStates(namespace, workflow string) (map[int64]workflow.RunState, error)
	// CountBackfillRuns returns the number of runs of each backfill in each state, for
	// backfills that were created since a time.
	CountBackfillRuns(namespace string, since int64) (map[string]map[workflow.RunState]int, error)
}

// Handlers serves the endpoints.
type Handlers struct {
	backend   Backend
	submitter *submit.Submitter
	runs      *runs.Handlers
}

// New returns the handlers of a node.
func New(backend Backend, submitter *submit.Submitter, r *runs.Handlers) *Handlers {
	return &Handlers{backend, submitter, r}
}
