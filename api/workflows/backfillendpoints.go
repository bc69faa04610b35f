package workflows

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// BackfillEndpoints are the endpoints of backfills.
func (h *Handlers) BackfillEndpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "POST", Path: "/v1/workflows/:name/backfill", Do: h.startBackfill, Tag: "workflows", Needs: auth.Submit, Summary: "Backfill a workflow",
			About: "Starts a run for each tick of the schedule between start and end that has no run yet. The backfill has its own max_active_runs. " +
				"With dry_run, the response is 200 and only lists the ticks.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced,
			Body:   endpoint.Of[wire.BackfillStart]().WithExample(endpoint.Object{"start": "2027-01-01T00:00:00Z", "end": "2027-01-31T00:00:00Z", "dry_run": true}),
			Replies: []endpoint.Reply{{Status: 202, About: "Accepted.", Body: endpoint.Of[wire.Backfill]()}, {Status: 200, About: "A dry run.",
				Body: endpoint.Of[wire.Backfill]()}}, Codes: []string{wire.CodeNotFound, wire.CodeConflict, wire.CodeNamespaceStopped, wire.CodeSettingsFull}},
		{Method: "GET", Path: "/v1/backfills", Do: h.listBackfills, Tag: "workflows", Needs: auth.Read, Summary: "List backfills, newest first",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "A page of backfills.", endpoint.Of[wire.List[wire.Backfill]]())},
		{Method: "GET", Path: "/v1/backfills/:id", Do: h.getBackfill, Tag: "workflows", Needs: auth.Read, Summary: "Get a backfill",
			About:  "Includes the number of runs in each state.",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The backfill.", endpoint.Of[wire.Backfill]()), Codes: []string{wire.CodeNotFound}},
		{Method: "POST", Path: "/v1/backfills/:id/pause", Do: h.pauseBackfill, Tag: "workflows", Needs: auth.Submit, Summary: "Pause a backfill",
			About:  "Starts no new runs. Running runs continue.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Body: endpoint.Nothing(),
			Replies: endpoint.Replies(200, "The backfill.", endpoint.Of[wire.Backfill]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict, wire.CodeAlreadyEnded}},
		{Method: "POST", Path: "/v1/backfills/:id/resume", Do: h.resumeBackfill, Tag: "workflows", Needs: auth.Submit, Summary: "Resume a paused backfill",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Body: endpoint.Nothing(),
			Replies: endpoint.Replies(200, "The backfill.", endpoint.Of[wire.Backfill]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict, wire.CodeAlreadyEnded}},
		{Method: "POST", Path: "/v1/backfills/:id/cancel", Do: h.cancelBackfill, Tag: "workflows", Needs: auth.Submit, Summary: "Cancel a backfill",
			About:  "Cancels its running runs and starts no new ones.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Body: endpoint.Nothing(),
			Replies: endpoint.Replies(200, "The backfill.", endpoint.Of[wire.Backfill]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict, wire.CodeAlreadyEnded}},
	}
}
