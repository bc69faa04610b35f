package api

import (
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
)

// wholeNode has all parts of a node in one.
type wholeNode interface { //nolint:interfacebloat // the server takes it apart
	endpoint.Backend
	Probes
	assets.Backend
	backups.Backend
	keyvalue.Backend
	nodes.Backend
	modules.Backend
	namespaces.Backend
	overview.TaskReader
	overview.StateReader
	queues.Backend
	runs.RunReader
	runs.GraphReader
	runs.TaskReader
	schedules.Backend
	settings.Backend
	streams.Backend
	tasks.Backend
	webhooks.Backend
	workflows.Reader
	workflows.RunReader
}

func partsOf(n wholeNode) Backends {
	return Backends{State: n, Probes: n, Assets: n, Backups: n, Cluster: n, KeyValues: n, Modules: n, Namespaces: n, Overview: overview.Backend{TaskReader: n, StateReader: n}, Queues: n, Runs: runs.Backend{RunReader: n, GraphReader: n, TaskReader: n},
		Schedules: n, Settings: n, Streams: n, Tasks: n, Webhooks: n, Workflows: workflows.Backend{Backend: n, Reader: n, RunReader: n}}
}
