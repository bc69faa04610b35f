package windrow

import (
	"context"
	"iter"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

type (
	// Webhook is the state of a webhook, as a server reports it.
	Webhook = wire.Webhook
	// WebhookSettings defines which events a webhook sends, and where.
	WebhookSettings = wire.WebhookSettings
	// WebhookDelivery is an attempt to deliver an event.
	WebhookDelivery = wire.WebhookDelivery
)

// Webhooks lists the webhooks, sorted by name.
func (c *Client) Webhooks(ctx context.Context) iter.Seq2[Webhook, error] {
	return list[Webhook](ctx, c, "/webhooks", nil)
}

// Webhook returns one webhook without its secret.
func (c *Client) Webhook(ctx context.Context, name string) (*Webhook, error) {
	return exchange[Webhook](ctx, c, http.MethodGet, "/webhooks/"+escape(name), nil)
}

// PutWebhook creates or updates a webhook. It also restarts one that was
// stopped after failures. A secret or headers that are nil stay unchanged.
func (c *Client) PutWebhook(ctx context.Context, name string, settings WebhookSettings) (*Webhook, error) {
	return exchange[Webhook](ctx, c, http.MethodPut, "/webhooks/"+escape(name), settings)
}

// RemoveWebhook deletes a webhook and its pending deliveries.
func (c *Client) RemoveWebhook(ctx context.Context, name string) error {
	return c.remove(ctx, "/webhooks/"+escape(name))
}

// TestWebhook queues an event of type webhook.test for delivery.
func (c *Client) TestWebhook(ctx context.Context, name string) (*Webhook, error) {
	return exchange[Webhook](ctx, c, http.MethodPost, "/webhooks/"+escape(name)+"/test", nil)
}

// WebhookDeliveries lists the latest delivery attempts, newest first.
func (c *Client) WebhookDeliveries(ctx context.Context, name string) iter.Seq2[WebhookDelivery, error] {
	return list[WebhookDelivery](ctx, c, "/webhooks/"+escape(name)+"/deliveries", nil)
}
