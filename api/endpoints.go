package api

import (
	"slices"

	"github.com/gofiber/fiber/v2"

	"github.com/windrow-dev/windrow/api/assets"
	"github.com/windrow-dev/windrow/api/backups"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/keyvalue"
	"github.com/windrow-dev/windrow/api/modules"
	"github.com/windrow-dev/windrow/api/namespaces"
	"github.com/windrow-dev/windrow/api/nodes"
	"github.com/windrow-dev/windrow/api/openapi"
	"github.com/windrow-dev/windrow/api/overview"
	"github.com/windrow-dev/windrow/api/queues"
	"github.com/windrow-dev/windrow/api/reference"
	"github.com/windrow-dev/windrow/api/runs"
	"github.com/windrow-dev/windrow/api/schedules"
	"github.com/windrow-dev/windrow/api/settings"
	"github.com/windrow-dev/windrow/api/signin"
	"github.com/windrow-dev/windrow/api/streams"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/api/webhooks"
	"github.com/windrow-dev/windrow/api/workflows"
)

// endpoints returns all endpoints, in the order of the documentation. The busiest come
// first, since Fiber tries them one by one. For the documentation, s can be empty.
func (s *Server) endpoints() []endpoint.Endpoint {
	n, sub, log, limits := s.backends, s.submitter, s.log, s.cfg.Limits
	task := tasks.New(n.Tasks, sub, log, limits.Batch)
	run := runs.New(n.Runs, sub, task, log, limits.Batch)
	schedule := schedules.New(n.Schedules, sub)
	flow := workflows.New(n.Workflows, sub, run)
	module := modules.New(n.Modules, sub, limits.Module)
	setting := settings.New(n.Settings)
	queue := queues.New(n.Queues, sub)
	member := nodes.New(n.Cluster, s.cfg.TokenRotated, s.cfg.SignIn != nil)
	stream := streams.New(n.Streams, task, s.service, limits.Streams)
	return slices.Concat(task.Endpoints(), run.RetryEndpoints(), stream.LogEndpoints(), run.Endpoints(), flow.Endpoints(), flow.BackfillEndpoints(),
		task.RecordEndpoints(n.Records), assets.New(n.Assets).Endpoints(),
		schedule.Endpoints(), webhooks.New(n.Webhooks, setting).Endpoints(), module.Endpoints(), namespaces.New(n.Namespaces, task).Endpoints(),
		module.BlobEndpoints(),
		overview.New(n.Overview).Endpoints(), queue.QueueEndpoints(), task.DeadEndpoints(), queue.PoolEndpoints(), setting.Endpoints(),
		keyvalue.New(n.KeyValues).Endpoints(), queue.RouteEndpoints(), stream.EventEndpoints(),
		member.Endpoints(), member.TokenEndpoints(), signin.New(n.Cluster, s.cfg.SignIn).Endpoints(), backups.New(n.Backups, sub, limits.Module).Endpoints(),
		s.nodeEndpoints())
}

// tags are the groups of endpoints in the documentation.
var tags = []openapi.Tag{
	{Name: "overview", Description: "What needs attention, and what tasks did over time."},
	{Name: "tasks", Description: "Call functions of modules, wait for results, and inspect tasks."},
	{Name: "runs", Description: "Submitted canvases and started workflows: wait for them, inspect and control them."},
	{Name: "workflows", Description: "Versioned graphs of tasks, like Airflow's DAGs."},
	{Name: "schedules", Description: "Start runs at certain times, at intervals, or when assets change."},
	{Name: "webhooks", Description: "Send events to a URL."},
	{Name: "modules", Description: "Uploaded code and its versions."},
	{Name: "blobs", Description: "Values above 64 KiB, stored by digest."},
	{Name: "queues", Description: "Queues with their depth, limits, pauses and dead letters."},
	{Name: "namespaces", Description: "Separate teams in one cluster: quotas, and a stop for all work of a namespace."},
	{Name: "pools", Description: "Limit how many tasks run at the same time across queues."},
	{Name: "settings", Description: "Variables, secrets, and connections to other systems."},
	{Name: "state", Description: "Values that tasks keep after their end, such as cursors and counters."},
	{Name: "routes", Description: "Options for calls, by task name."},
	{Name: "events", Description: "Committed changes of tasks, runs and schedules, as they happen."},
	{Name: "cluster", Description: "Nodes, workers and the leader."},
	{Name: "tokens", Description: "Who can use the cluster, and for what."},
	{Name: "node", Description: "The node that answers: probes, metrics and this description."},
}

// registerEndpoints serves all endpoints.
func (s *Server) registerEndpoints() {
	if s.cfg.Answered != nil {
		s.app.Use(s.observe)
	}
	s.app.Use(s.enter)
	all := s.endpoints()
	for i := range all {
		e := &all[i]
		do := s.service.Serve(e, reference.QueryNames(e))
		if e.Method == fiber.MethodGet {
			s.app.Head(e.Route(), do) // the clients of net/http and curl -I send HEAD requests
		}
		s.app.Add(e.Method, e.Route(), do)
	}
}
