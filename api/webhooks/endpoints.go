package webhooks

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Endpoints are the endpoints of webhooks.
func (h *Handlers) Endpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/webhooks", Do: h.listWebhooks, Tag: "webhooks", Needs: auth.Read, Summary: "List webhooks",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "A page of webhooks.", endpoint.Of[wire.List[wire.Webhook]]())},
		{Method: "GET", Path: "/v1/webhooks/:name", Do: h.getWebhook, Tag: "webhooks", Needs: auth.Read, Summary: "Get a webhook",
			About:  "The response leaves out the secret and the values of headers.",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The webhook.", endpoint.Of[wire.Webhook]()), Codes: []string{wire.CodeNotFound}},
		{Method: "PUT", Path: "/v1/webhooks/:name", Do: h.putWebhook, Tag: "webhooks", Needs: auth.Connections, Summary: "Create or update a webhook",
			About: "Every matching event is sent to the URL at least once. An update restarts a stopped webhook. " +
				"The secret and the headers are encrypted on the node that receives the request, " +
				"which requires --secrets-key-file. If the URL's host changes, send them again.",
			Query:  endpoint.Preconditions,
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Namespaced,
			Body:   endpoint.Of[wire.WebhookSettings]().WithExample(endpoint.Object{"url": "https://example.com/windrow", "events": []string{"task.failure", "run."}}),
			Replies: []endpoint.Reply{{Status: 201, About: "A new webhook.", Body: endpoint.Of[wire.Webhook]()},
				{Status: 200, About: "Updated.", Body: endpoint.Of[wire.Webhook]()}}, Codes: []string{wire.CodeConflict, wire.CodeTooManyWebhooks, wire.CodeNoSecretsKey}},
		{Method: "DELETE", Path: "/v1/webhooks/:name", Do: h.deleteWebhook, Tag: "webhooks", Needs: auth.Connections, Summary: "Delete a webhook",
			About:   "Also drops events that are not delivered yet.",
			Query:   []string{"if_match"},
			Traits:  endpoint.Writes | endpoint.Namespaced,
			Replies: endpoint.Replies(204, "Deleted.", nil), Codes: []string{wire.CodeConflict, wire.CodeNotFound}},
		{Method: "GET", Path: "/v1/webhooks/:name/deliveries", Do: h.listDeliveries, Tag: "webhooks", Needs: auth.Read, Summary: "List delivery attempts",
			About:  "Returns the newest 100 attempts, newest first. New attempts appear after about a second.",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The attempts.", endpoint.Of[wire.List[wire.WebhookDelivery]]()), Codes: []string{wire.CodeNotFound}},
		{Method: "POST", Path: "/v1/webhooks/:name/test", Do: h.testWebhook, Tag: "webhooks", Needs: auth.Connections, Summary: "Send a test event",
			About:  "The event has the type webhook.test. It is sent after the events that are already queued.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Body: endpoint.Nothing(),
			Replies: endpoint.Replies(202, "The event is queued.", endpoint.Of[wire.Webhook]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
	}
}
