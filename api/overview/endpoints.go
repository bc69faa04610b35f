package overview

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Endpoints are the endpoints that summarize what tasks do.
func (h *Handlers) Endpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/overview", Do: h.getOverview, Tag: "overview", Needs: auth.Read, Summary: "Get what needs attention",
			About:  "Returns open failures of any age by cause, waiting tasks by reason, open approvals, the next starts, and problems of the cluster.",
			Traits: endpoint.Reads | endpoint.AnyNode | endpoint.Namespaced, Query: append([]string{"overview_since", "stats_until", "closed"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "The overview.", endpoint.Of[wire.Overview]())},
		{Method: "GET", Path: "/v1/stats", Do: h.getStats, Tag: "overview", Needs: auth.Read, Summary: "Get statistics of tasks over time",
			About: "Counts tasks by state, and measures how long they waited and ran. Every server returns the same numbers, also after restarts. " +
				"Minutes are kept for 2 days and hours for 60 days, so the step can be longer than requested. Steps start at full hours and days in UTC.",
			Traits:  endpoint.Reads | endpoint.AnyNode | endpoint.Namespaced,
			Query:   append([]string{"stats_since", "stats_until", "step", "by", "task", "queue"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "The statistics.", endpoint.Of[wire.Stats]())},
	}
}
