package keyvalue

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Endpoints are the endpoints of the key-value state.
func (h *Handlers) Endpoints() []endpoint.Endpoint {
	refusals := []string{wire.CodeConflict, wire.CodeNotNumber, wire.CodeTooLarge}
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/state", Do: h.list, Tag: "state", Needs: auth.Read, Summary: "List state keys",
			About:  "Shared keys come first, then those of each task.",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged, Query: append([]string{"state_task", "prefix"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "A page of keys. Values above 1 KiB are left out.", endpoint.Of[wire.List[wire.StateEntry]]())},
		{Method: "POST", Path: "/v1/state", Do: h.change, Tag: "state", Needs: auth.Submit, Summary: "Change several state keys",
			About: "Either all changes take effect or none. The right submit is enough for the keys of ?task=" + ResultsScope +
				", in which clients keep track of their calls. All other keys need the right configure.",
			Traits: endpoint.Frequent | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Query: []string{"state_task"},
			Body: endpoint.Of[wire.StateTransaction]().WithExample(endpoint.Object{"changes": []endpoint.Object{{"key": "orders", "add": 1},
				{"key": "last_order", "value": "A-17"}}}),
			Replies: endpoint.Replies(204, "Changed.", nil), Codes: refusals},
		{Method: "GET", Path: "/v1/state/:key", Do: h.get, Tag: "state", Needs: auth.Read, Summary: "Get a state key",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: append([]string{"state_task"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "The key with its value.", endpoint.Of[wire.StateEntry]()), Codes: []string{wire.CodeNotFound}},
		{Method: "PUT", Path: "/v1/state/:key", Do: h.put, Tag: "state", Needs: auth.Configure, Summary: "Set a state key",
			Traits: endpoint.Frequent | endpoint.Writes | endpoint.Namespaced, Query: []string{"state_task"},
			Body:    endpoint.Of[wire.StateSettings]().WithExample(endpoint.Object{"value": "2026-01-31T00:00:00Z"}),
			Replies: endpoint.Replies(200, "The key with its value.", endpoint.Of[wire.StateEntry]()), Codes: refusals},
		{Method: "DELETE", Path: "/v1/state/:key", Do: h.remove, Tag: "state", Needs: auth.Configure, Summary: "Delete a state key",
			About:  "Succeeds if the key does not exist.",
			Traits: endpoint.Frequent | endpoint.Writes | endpoint.Namespaced, Query: []string{"state_task"},
			Replies: endpoint.Replies(204, "Deleted.", nil)},
	}
}
