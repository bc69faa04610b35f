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
			About: "Examines the clocks, disks, limits, certificates, versions and sandboxes of all nodes, and tests databases from a worker. " +
				"Also answers without a leader.",
			Query:   []string{"test_queue"},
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

// TokenEndpoints are the endpoints of tokens.
func (h *Handlers) TokenEndpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/tokens", Do: h.listTokens, Tag: "tokens", Needs: auth.Manage, Summary: "List tokens",
			About:  "Returns the tokens that allow no more than yours, by name.",
			Traits: endpoint.Reads | endpoint.Paged | endpoint.Filters, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "A page of tokens.", endpoint.Of[wire.List[wire.Token]]())},
		{Method: "POST", Path: "/v1/tokens", Do: h.createToken, Tag: "tokens", Needs: auth.Manage, Summary: "Create a token",
			About: "Create the text yourself: wrt_ and at least 43 random characters. A token cannot allow more than the one that creates it, " +
				"and expires with it at the latest. Repeating the request changes nothing.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Filters,
			Body: endpoint.Of[wire.TokenSettings]().WithExample(endpoint.Object{ //nolint:gosec // an example
				"token": "wrt_hT5mq2yZr5u8x2A4C6E8G1I3K5M7O9Q1S3U5W7Y9a0b", "name": "ci", "role": "developer", "namespaces": []any{"sales"}, "expires": "90d"}),
			Replies: endpoint.Replies(201, "Created.", endpoint.Of[wire.Token]()), Codes: []string{wire.CodeConflict}},
		{Method: "DELETE", Path: "/v1/tokens/:id", Do: h.revokeToken, Tag: "tokens", Needs: auth.Manage, Summary: "Revoke a token",
			About:   "All nodes refuse it within a second, and end its streams and waiting requests. The tokens that it has created are revoked, too.",
			Traits:  endpoint.Reads | endpoint.Writes | endpoint.Filters,
			Replies: endpoint.Replies(204, "Revoked.", nil), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
		{Method: "GET", Path: "/v1/audit", Do: h.listAudit, Tag: "tokens", Needs: auth.Manage, Summary: "List the audit log, newest first",
			About: "Contains changes and refused requests, with the token that sent them. The log keeps 90 days, and at least 100,000 entries. " +
				"Tokens of some namespaces see only the entries of these.",
			Traits: endpoint.Reads | endpoint.Paged | endpoint.Filters, Query: append([]string{"audit_q", "audit_since", "audit_until"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "A page of entries.", endpoint.Of[wire.List[wire.AuditRecord]]())},
		{Method: "POST", Path: "/v1/tokens/admin/rotate", Do: h.rotateToken, Tag: "tokens", Needs: auth.Cluster, Summary: "Replace the administrator's token",
			About: "All nodes refuse the old token from then on. Create the new one yourself: wrt_ and at least 43 random characters. " +
				"The cluster stores only its SHA-256.",
			Traits: endpoint.Writes | endpoint.Idempotent,
			Body: endpoint.Of[wire.TokenRotation]().WithExample(endpoint.Object{ //nolint:gosec // an example
				"token": "wrt_nVb3kq0yZr5u8x2A4C6E8G1I3K5M7O9Q1S3U5W7Y9a0"}),
			Replies: endpoint.Replies(204, "Replaced.", nil)},
	}
}
