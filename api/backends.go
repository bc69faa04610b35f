package api

import (
	"io"

	"github.com/windrow-dev/windrow/api/assets"
	"github.com/windrow-dev/windrow/api/backups"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/keyvalue"
	"github.com/windrow-dev/windrow/api/modules"
	"github.com/windrow-dev/windrow/api/namespaces"
	"github.com/windrow-dev/windrow/api/nodes"
	"github.com/windrow-dev/windrow/api/overview"
	"github.com/windrow-dev/windrow/api/queues"
	"github.com/windrow-dev/windrow/api/runs"
	"github.com/windrow-dev/windrow/api/schedules"
	"github.com/windrow-dev/windrow/api/settings"
	"github.com/windrow-dev/windrow/api/streams"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/api/webhooks"
	"github.com/windrow-dev/windrow/api/workflows"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Problem returns the problem that a client sees for an error. Worker nodes use
// it when they answer in place of a server.
func Problem(err error) wire.Problem { return endpoint.ProblemOf(err) }

// Probes reports whether this node can serve requests.
type Probes interface {
	// Ready returns nil when this node can serve, or the reason why not.
	Ready() error
	// LowDisk returns why the node refuses new work for lack of disk space, or nothing.
	LowDisk() string
	// LowMemory does the same for memory.
	LowMemory() string
	// WriteMetrics writes the metrics in the Prometheus text format.
	WriteMetrics(w io.Writer) error
}

// Backends has the parts of a node that the API reads and changes. Each package below api declares
// the methods that it calls.
type Backends struct {
	State      endpoint.Backend
	Probes     Probes
	Assets     assets.Backend
	Backups    backups.Backend
	Cluster    nodes.Backend
	KeyValues  keyvalue.Backend
	Modules    modules.Backend
	Namespaces namespaces.Backend
	Overview   overview.Backend
	Queues     queues.Backend
	Records    tasks.Records
	Runs       runs.Backend
	Schedules  schedules.Backend
	Settings   settings.Backend
	Streams    streams.Backend
	Tasks      tasks.Backend
	Webhooks   webhooks.Backend
	Workflows  workflows.Backend
}
