package nodes

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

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
