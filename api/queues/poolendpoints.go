package queues

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// PoolEndpoints are the endpoints of pools.
func (h *Handlers) PoolEndpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/pools", Do: h.listPools, Tag: "pools", Needs: auth.Read, Summary: "List pools",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "A page of pools.", endpoint.Of[wire.List[wire.Pool]]())},
		{Method: "GET", Path: "/v1/pools/:name", Do: h.getPool, Tag: "pools", Needs: auth.Read, Summary: "Get a pool",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The pool.", endpoint.Of[wire.Pool]()), Codes: []string{wire.CodePoolNotFound}},
		{Method: "PUT", Path: "/v1/pools/:name", Do: h.putPool, Tag: "pools", Needs: auth.Operate, Summary: "Create or update a pool",
			Traits: endpoint.Writes | endpoint.Namespaced, Body: endpoint.Of[wire.PoolSettings]().WithExample(endpoint.Object{"slots": 4}),
			Replies: []endpoint.Reply{{Status: 201, About: "A new pool.", Body: endpoint.Of[wire.Pool]()},
				{Status: 200, About: "Updated.", Body: endpoint.Of[wire.Pool]()}}, Codes: []string{wire.CodePoolNotFound, wire.CodeConflict, wire.CodePoolTooSmall}},
		{Method: "DELETE", Path: "/v1/pools/:name", Do: h.deletePool, Tag: "pools", Needs: auth.Operate, Summary: "Delete a pool",
			Traits:  endpoint.Writes | endpoint.Namespaced,
			Replies: endpoint.Replies(204, "Deleted.", nil), Codes: []string{wire.CodePoolNotFound, wire.CodeNotFound, wire.CodeModuleInUse, wire.CodeConflict}},
	}
}
