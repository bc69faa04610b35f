package windrow

import (
	"context"
	"iter"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// WebhookService manages webhooks, which send events to other systems by HTTP or email.
type WebhookService struct{ client *Client }

// List iterates over the webhooks, sorted by name.
func (s *WebhookService) List(ctx context.Context) iter.Seq2[wire.Webhook, error] {
	return list[wire.Webhook](ctx, s.client, "/webhooks", nil)
}

// Get returns one webhook without its secret.
func (s *WebhookService) Get(ctx context.Context, name string) (*wire.Webhook, error) {
	return exchange[wire.Webhook](ctx, s.client, http.MethodGet, "/webhooks/"+escape(name), nil)
}

// Put creates or updates a webhook. It also restarts one that was
// stopped after failures. A secret or headers that are nil stay unchanged.
func (s *WebhookService) Put(ctx context.Context, name string, settings wire.WebhookSettings, options ...WriteOption) (*wire.Webhook, error) {
	return exchange[wire.Webhook](ctx, s.client, http.MethodPut, "/webhooks/"+escape(name), settings, options...)
}

// Delete deletes a webhook and its pending deliveries.
func (s *WebhookService) Delete(ctx context.Context, name string, options ...WriteOption) error {
	return s.client.remove(ctx, "/webhooks/"+escape(name), options...)
}

// Test queues an event of type webhook.test for delivery.
func (s *WebhookService) Test(ctx context.Context, name string) (*wire.Webhook, error) {
	return exchange[wire.Webhook](ctx, s.client, http.MethodPost, "/webhooks/"+escape(name)+"/test", nil)
}

// Deliveries lists the latest delivery attempts, newest first.
func (s *WebhookService) Deliveries(ctx context.Context, name string) iter.Seq2[wire.WebhookDelivery, error] {
	return list[wire.WebhookDelivery](ctx, s.client, "/webhooks/"+escape(name)+"/deliveries", nil)
}
