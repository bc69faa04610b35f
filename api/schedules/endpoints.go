package schedules

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Endpoints are the endpoints of schedules.
func (h *Handlers) Endpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/schedules", Do: h.listSchedules, Tag: "schedules", Needs: auth.Read, Summary: "List schedules",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "A page of schedules.", endpoint.Of[wire.List[wire.Schedule]]())},
		{Method: "GET", Path: "/v1/schedules/:name", Do: h.getSchedule, Tag: "schedules", Needs: auth.Read, Summary: "Get a schedule",
			About:  "Includes the next ticks, the outcome of the last one, and counters.",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The schedule.", endpoint.Of[wire.Schedule]()), Codes: []string{wire.CodeNotFound}},
		{Method: "PUT", Path: "/v1/schedules/:name", Do: h.putSchedule, Tag: "schedules", Needs: auth.Configure, Summary: "Create or update a schedule",
			About: "The definition says when to run (cron, every, at, solar, next or assets) and what to run (the fields of a call, a canvas or a workflow). " +
				"Submitting the same definition again changes nothing. An update keeps the counters, and a paused schedule stays paused. " +
				"With ?dry_run=true, nothing is saved and the response shows the next ticks.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Namespaced, Query: []string{"dry_run", "if_match", "if_none_match"},
			Body: endpoint.Of[wire.ScheduleDefinition]().WithExample(endpoint.Object{"cron": "0 9 * * mon-fri", "timezone": "Europe/Berlin", "task": "echo.main",
				"input": 1}),
			Replies: []endpoint.Reply{{Status: 201, About: "A new schedule.", Body: endpoint.Of[wire.Schedule]()}, {Status: 200,
				About: "Updated, unchanged, or a dry run.", Body: endpoint.Of[wire.Schedule]()}}, Codes: []string{wire.CodeModuleNotFound, wire.CodeTaskNotFound,
				wire.CodePoolNotFound, wire.CodePoolTooSmall, wire.CodeTooManySchedules, wire.CodeConflict}},
		{Method: "DELETE", Path: "/v1/schedules/:name", Do: h.deleteSchedule, Tag: "schedules", Needs: auth.Configure, Summary: "Delete a schedule",
			About:   "Its unfinished runs continue.",
			Query:   []string{"if_match"},
			Traits:  endpoint.Writes | endpoint.Namespaced,
			Replies: endpoint.Replies(204, "Deleted.", nil), Codes: []string{wire.CodeConflict, wire.CodeNotFound}},
		{Method: "POST", Path: "/v1/schedules/:name/pause", Do: h.pauseSchedule, Tag: "schedules", Needs: auth.Configure, Summary: "Pause a schedule",
			About:  "Running runs continue. A tick that waits for a running run to finish is skipped.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Body: endpoint.Nothing(),
			Replies: endpoint.Replies(200, "The schedule.", endpoint.Of[wire.Schedule]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
		{Method: "POST", Path: "/v1/schedules/:name/resume", Do: h.resumeSchedule, Tag: "schedules", Needs: auth.Configure, Summary: "Resume a paused schedule",
			About:  "Missed ticks run only with misfire all, or with catchup.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Body: endpoint.Nothing(),
			Replies: endpoint.Replies(200, "The schedule.", endpoint.Of[wire.Schedule]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
		{Method: "POST", Path: "/v1/schedules/:name/trigger", Do: h.triggerSchedule, Tag: "schedules", Needs: auth.Submit, Summary: "Run a schedule now",
			About:  "Also works while the schedule is paused. If overlap is skip or buffer and a run is still running, the request fails and names that run.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Body: endpoint.Nothing(),
			Replies: endpoint.Replies(202, "Accepted.", endpoint.Of[wire.Started]()), Codes: []string{wire.CodeNotFound, wire.CodeRunning, wire.CodeModuleNotFound,
				wire.CodeTaskNotFound, wire.CodePoolNotFound, wire.CodePoolTooSmall, wire.CodeConflict, wire.CodeNamespaceStopped}},
	}
}
