package queues

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// RouteEndpoints are the endpoints of routes.
func (h *Handlers) RouteEndpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/routes", Do: h.getRoutes, Tag: "routes", Needs: auth.Read, Summary: "Get the task routes",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The routes in the order in which they are tried.", endpoint.Of[wire.Routes]())},
		{Method: "PUT", Path: "/v1/routes", Do: h.putRoutes, Tag: "routes", Needs: auth.Configure, Summary: "Replace all task routes",
			About: "The routes apply to new calls only. The first route whose pattern matches the task's name applies. " +
				"It sets options that neither the call nor the module's defaults set.",
			Query:   endpoint.Preconditions,
			Traits:  endpoint.Writes | endpoint.Namespaced,
			Body:    endpoint.Of[wire.Routes]().WithExample(endpoint.Object{"routes": []any{endpoint.Object{"match": "etl.*", "queue": "heavy", "priority": 3}}}),
			Replies: endpoint.Replies(200, "The routes.", endpoint.Of[wire.Routes]()), Codes: []string{wire.CodeConflict}},
		{Method: "DELETE", Path: "/v1/routes", Do: h.deleteRoutes, Tag: "routes", Needs: auth.Configure, Summary: "Delete all task routes",
			Query:   []string{"if_match"},
			Traits:  endpoint.Writes | endpoint.Namespaced,
			Replies: endpoint.Replies(204, "Deleted, or there were none.", nil), Codes: []string{wire.CodeConflict}},
	}
}
