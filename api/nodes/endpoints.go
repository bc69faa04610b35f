package nodes

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Endpoints are the endpoints of cluster.
func (h *Handlers) Endpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/workers", Do: h.listWorkers, Tag: "cluster", Needs: auth.Read, Summary: "List workers",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "A page of workers, including those that were lost during the last day.", endpoint.Of[wire.List[wire.Worker]]())},
		{Method: "GET", Path: "/v1/workers/:id", Do: h.getWorker, Tag: "cluster", Needs: auth.Read, Summary: "Get a worker",
			About:  "To list its tasks, use GET /v1/tasks?worker=ID.",
			Traits: endpoint.Reads | endpoint.Filters, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The worker.", endpoint.Of[wire.Worker]()), Codes: []string{wire.CodeNotFound}},
		{Method: "POST", Path: "/v1/workers/:id/drain", Do: h.drainWorker, Tag: "cluster", Needs: auth.Operate, Summary: "Drain a worker",
			About: "Running attempts finish. Tasks that have not started return to their queues. " +
				"The worker gets no new tasks until you resume it, even after a restart.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent, Body: endpoint.Nothing(),
			Replies: endpoint.Replies(200, "The worker.", endpoint.Of[wire.Worker]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
		{Method: "POST", Path: "/v1/workers/:id/resume", Do: h.resumeWorker, Tag: "cluster", Needs: auth.Operate, Summary: "Resume a drained worker",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent, Body: endpoint.Nothing(),
			Replies: endpoint.Replies(200, "The worker.", endpoint.Of[wire.Worker]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
		{Method: "POST", Path: "/v1/workers/:id/concurrency", Do: h.boundWorker, Tag: "cluster", Needs: auth.Operate, Summary: "Set the concurrency of a worker",
			About:  "The limit is the worker's --max-concurrency; 0 restores its --concurrency. The setting survives restarts. Attempts above the new limit finish.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent, Body: endpoint.Of[wire.WorkerLimit]().WithExample(endpoint.Object{"limit": 4}),
			Replies: endpoint.Replies(200, "The worker.", endpoint.Of[wire.Worker]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
		{Method: "GET", Path: "/v1/cluster", Do: h.getCluster, Tag: "cluster", Needs: auth.Read, Summary: "Get the state of the cluster",
			Traits:  endpoint.Filters,
			Replies: endpoint.Replies(200, "Includes the members and the leader.", endpoint.Of[wire.Cluster]())},
		{Method: "GET", Path: "/v1/cluster/diagnosis", Do: h.diagnose, Tag: "cluster", Needs: auth.Cluster, Summary: "Find out what is wrong",
			About:   "Examines the clocks, disks, limits, certificates, versions and sandboxes of all nodes. Also answers without a leader.",
			Replies: endpoint.Replies(200, "What is wrong, and what to do about it.", endpoint.Of[wire.Diagnosis]())},
		{Method: "POST", Path: "/v1/cluster/join", Do: h.joinCluster, Tag: "cluster", Needs: auth.Cluster, Summary: "Add a node to the cluster",
			About:   "Nodes that are started with --join call this themselves.",
			Traits:  endpoint.Writes | endpoint.Idempotent,
			Body:    endpoint.Of[wire.Join]().WithExample(endpoint.Object{"id": "n2", "raft_addr": "10.0.0.2:8090", "http_addr": "10.0.0.2:8080", "role": "all"}),
			Replies: endpoint.Replies(200, "The cluster.", endpoint.Of[wire.Cluster]()), Codes: []string{wire.CodeConflict}},
		{Method: "POST", Path: "/v1/cluster/transfer", Do: h.transferLead, Tag: "cluster", Needs: auth.Cluster, Summary: "Transfer leadership to another node",
			Traits: endpoint.Writes | endpoint.Idempotent, Body: endpoint.Of[wire.Transfer]().AsOptional().WithExample(endpoint.Object{"to": "n2"}),
			Replies: endpoint.Replies(200, "The cluster.", endpoint.Of[wire.Cluster]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
		{Method: "DELETE", Path: "/v1/cluster/nodes/:id", Do: h.removeNode, Tag: "cluster", Needs: auth.Cluster, Summary: "Remove a node from the cluster",
			Traits:  endpoint.Writes,
			Replies: endpoint.Replies(204, "Deleted.", nil), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
		{Method: "GET", Path: "/v1/secrets-keys", Do: h.listSecretsKeys, Tag: "cluster", Needs: auth.Cluster, Summary: "List the keys that encrypt secrets",
			About:   "The keys themselves never leave the servers.",
			Replies: endpoint.Replies(200, "The keys, and how many secrets each encrypts.", endpoint.Of[wire.SecretsKeys]())},
		{Method: "POST", Path: "/v1/secrets-keys/rotate", Do: h.rotateSecretsKey, Tag: "cluster", Needs: auth.Cluster,
			Summary: "Replace the key that encrypts secrets",
			About: "Stores a new key on all servers, which must be reachable. The leader then encrypts all secrets again in the background, also after a restart. " +
				"The rotation is complete when remaining is 0.",
			Traits: endpoint.Writes | endpoint.Idempotent, Body: endpoint.Nothing(),
			Replies: endpoint.Replies(200, "The keys.", endpoint.Of[wire.SecretsKeys]()), Codes: []string{wire.CodeConflict, wire.CodeNoSecretsKey}},
		{Method: "DELETE", Path: "/v1/secrets-keys/:id", Do: h.deleteSecretsKey, Tag: "cluster", Needs: auth.Cluster, Summary: "Delete an old key from all servers",
			About:   "Refused while the key encrypts secrets. Older backups still need it.",
			Traits:  endpoint.Writes,
			Replies: endpoint.Replies(204, "Deleted.", nil), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
	}
}
