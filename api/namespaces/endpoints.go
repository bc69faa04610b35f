package namespaces

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Endpoints are the endpoints of namespaces.
func (h *Handlers) Endpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/namespaces", Do: h.listNamespaces, Tag: "namespaces", Needs: auth.Read, Summary: "List namespaces",
			About:  "Includes the namespaces that have modules, queues or settings.",
			Traits: endpoint.Reads | endpoint.Paged | endpoint.Filters, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "A page of namespaces.", endpoint.Of[wire.List[wire.Namespace]]())},
		{Method: "GET", Path: "/v1/namespaces/:name", Do: h.getNamespace, Tag: "namespaces", Needs: auth.Read, Summary: "Get a namespace with its quotas",
			Traits: endpoint.Reads, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The namespace.", endpoint.Of[wire.Namespace]())},
		{Method: "PUT", Path: "/v1/namespaces/:name", Do: h.putNamespace, Tag: "namespaces", Needs: auth.Cluster,
			Summary: "Set the quotas and access of a namespace",
			About:   "A new limit applies to new work only.",
			Traits:  endpoint.Writes,
			Body:    endpoint.Of[wire.NamespaceSettings]().WithExample(endpoint.Object{"quotas": endpoint.Object{"tasks": 100_000, "running": 8}}),
			Replies: endpoint.Replies(200, "The namespace.", endpoint.Of[wire.Namespace]()), Codes: []string{wire.CodeConflict}},
		{Method: "DELETE", Path: "/v1/namespaces/:name", Do: h.deleteNamespace, Tag: "namespaces", Needs: auth.Cluster, Summary: "Reset the settings of a namespace",
			About:   "The namespace has the default quotas and access again, and is not stopped. Its tasks and modules stay.",
			Traits:  endpoint.Writes,
			Replies: endpoint.Replies(204, "Deleted.", nil), Codes: []string{wire.CodeNotFound}},
		{Method: "POST", Path: "/v1/namespaces/:name/stop", Do: h.stopNamespace, Tag: "namespaces", Needs: auth.Manage, Summary: "Stop a namespace",
			About: "Stops its running attempts and starts no new ones. New work is refused. Waiting and stopped tasks are kept, " +
				"except stopped tasks that run at most once. With revoke, all tasks are revoked and all runs cancelled: if more is true, repeat the request.",
			Traits: endpoint.Writes, Body: endpoint.Of[wire.NamespaceStop]().AsOptional(),
			Replies: endpoint.Replies(200, "The stopped namespace.", endpoint.Of[wire.Namespace]()), Codes: []string{wire.CodeConflict}},
		{Method: "POST", Path: "/v1/namespaces/:name/resume", Do: h.resumeNamespace, Tag: "namespaces", Needs: auth.Manage, Summary: "Resume a stopped namespace",
			Traits:  endpoint.Writes,
			Replies: endpoint.Replies(200, "The namespace.", endpoint.Of[wire.Namespace]()), Codes: []string{wire.CodeConflict}},
	}
}
