package settings

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Endpoints are the endpoints of settings.
func (h *Handlers) Endpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/variables", Do: h.variables().list, Tag: "settings", Needs: auth.Read, Summary: "List variables",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "A page of variables with their values.", endpoint.Of[wire.List[wire.Variable]]())},
		{Method: "GET", Path: "/v1/variables/:name", Do: h.variables().get, Tag: "settings", Needs: auth.Read, Summary: "Get a variable",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The variable.", endpoint.Of[wire.Variable]()), Codes: []string{wire.CodeNotFound}},
		{Method: "PUT", Path: "/v1/variables/:name", Do: h.putVariable, Tag: "settings", Needs: auth.Configure, Summary: "Create or update a variable",
			About:  "The value is any JSON. The description is replaced, too.",
			Query:  endpoint.Preconditions,
			Traits: endpoint.Writes | endpoint.Namespaced,
			Body:   endpoint.Of[wire.VariableSettings]().WithExample(endpoint.Object{"value": endpoint.Object{"limit": 10}}),
			Replies: []endpoint.Reply{{Status: 201, About: "A new variable.", Body: endpoint.Of[wire.Variable]()},
				{Status: 200, About: "Updated.", Body: endpoint.Of[wire.Variable]()}}, Codes: []string{wire.CodeConflict, wire.CodeSettingsFull}},
		{Method: "DELETE", Path: "/v1/variables/:name", Do: h.variables().remove, Tag: "settings", Needs: auth.Configure, Summary: "Delete a variable",
			Query:   []string{"if_match"},
			Traits:  endpoint.Writes | endpoint.Namespaced,
			Replies: endpoint.Replies(204, "Deleted.", nil), Codes: []string{wire.CodeConflict, wire.CodeNotFound}},
		{Method: "GET", Path: "/v1/secrets", Do: h.secrets().list, Tag: "settings", Needs: auth.Read, Summary: "List secrets",
			About:  "Secret values are never returned.",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "A page of secrets.", endpoint.Of[wire.List[wire.Secret]]())},
		{Method: "GET", Path: "/v1/secrets/:name", Do: h.secrets().get, Tag: "settings", Needs: auth.Read, Summary: "Get a secret",
			About:  "The response has no value: secret values are never returned.",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The secret.", endpoint.Of[wire.Secret]()), Codes: []string{wire.CodeNotFound}},
		{Method: "PUT", Path: "/v1/secrets/:name", Do: h.putSecret, Tag: "settings", Needs: auth.Connections, Summary: "Set a secret",
			About: "The value is encrypted on the node that receives the request, which requires --secrets-key-file. " +
				"Connections use it as ${secrets.NAME}. Tasks can read it only if modules lists their module.",
			Query:  endpoint.Preconditions,
			Traits: endpoint.Writes | endpoint.Namespaced, Body: endpoint.Of[wire.SecretSettings]().WithExample(endpoint.Object{"value": "hunter2"}),
			Replies: []endpoint.Reply{{Status: 201, About: "A new secret.", Body: endpoint.Of[wire.Secret]()},
				{Status: 200, About: "Updated.", Body: endpoint.Of[wire.Secret]()}},
			Codes: []string{wire.CodeConflict, wire.CodeSettingsFull, wire.CodeNoSecretsKey}},
		{Method: "DELETE", Path: "/v1/secrets/:name", Do: h.secrets().remove, Tag: "settings", Needs: auth.Connections, Summary: "Delete a secret",
			About:   "Connections and tasks that use the secret fail from then on.",
			Query:   []string{"if_match"},
			Traits:  endpoint.Writes | endpoint.Namespaced,
			Replies: endpoint.Replies(204, "Deleted.", nil), Codes: []string{wire.CodeConflict, wire.CodeNotFound}},
		{Method: "GET", Path: "/v1/connections", Do: h.connections().list, Tag: "settings", Needs: auth.Read, Summary: "List connections",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "A page of connections, with *** in place of each secret.", endpoint.Of[wire.List[wire.Connection]]())},
		{Method: "GET", Path: "/v1/connections/:name", Do: h.connections().get, Tag: "settings", Needs: auth.Read, Summary: "Get a connection",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The connection, with *** in place of each secret.", endpoint.Of[wire.Connection]()), Codes: []string{wire.CodeNotFound}},
		{Method: "PUT", Path: "/v1/connections/:name", Do: h.putConnection, Tag: "settings", Needs: auth.Connections, Summary: "Create or update a connection",
			About: "With the field uri, the address and the credentials can come from one URL. Secret fields are encrypted on the node that receives the request, " +
				"which requires --secrets-key-file. A secret that is left out or given as *** keeps its value, unless the address changes. All other fields are replaced.",
			Query:  endpoint.Preconditions,
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Namespaced, Body: endpoint.Of[wire.ConnectionSettings]().WithExample(endpoint.Object{"type": "postgres",
				"host": "db.example.com", "schema": "shop", "login": "etl", "password": "hunter2"}),
			Replies: []endpoint.Reply{{Status: 201, About: "A new connection.", Body: endpoint.Of[wire.Connection]()},
				{Status: 200, About: "Updated.", Body: endpoint.Of[wire.Connection]()}}, Codes: []string{wire.CodeConflict, wire.CodeSettingsFull, wire.CodeNoSecretsKey}},
		{Method: "POST", Path: "/v1/connections/:name/test", Do: h.testConnection, Tag: "settings", Needs: auth.Connections, Summary: "Test a connection",
			About:  "A worker connects to the external system, logs in and closes the connection. A failed test is a response with ok = false and the reason.",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: append([]string{"test_queue"}, endpoint.Freshness...), Body: endpoint.Nothing(),
			Replies: endpoint.Replies(200, "The result of the test.", endpoint.Of[wire.ConnectionTest]()), Codes: []string{wire.CodeNotFound}},
		{Method: "DELETE", Path: "/v1/connections/:name", Do: h.connections().remove, Tag: "settings", Needs: auth.Connections, Summary: "Delete a connection",
			Query:   []string{"if_match"},
			Traits:  endpoint.Writes | endpoint.Namespaced,
			Replies: endpoint.Replies(204, "Deleted.", nil), Codes: []string{wire.CodeConflict, wire.CodeNotFound}},
	}
}
