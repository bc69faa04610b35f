package windrow

import (
	"context"
	"iter"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// SecretService manages secrets. The cluster stores them encrypted, and never returns their values to a client.
type SecretService struct{ client *Client }

// List iterates over the secrets, sorted by name, without their values.
func (s *SecretService) List(ctx context.Context) iter.Seq2[wire.Secret, error] {
	return list[wire.Secret](ctx, s.client, "/secrets", nil)
}

// Get returns one secret without its value.
func (s *SecretService) Get(ctx context.Context, name string) (*wire.Secret, error) {
	return exchange[wire.Secret](ctx, s.client, http.MethodGet, "/secrets/"+escape(name), nil)
}

// Put creates or updates a secret.
func (s *SecretService) Put(ctx context.Context, name string, to wire.SecretSettings, options ...WriteOption) (*wire.Secret, error) {
	return exchange[wire.Secret](ctx, s.client, http.MethodPut, "/secrets/"+escape(name), to, options...)
}

// Delete deletes a secret.
func (s *SecretService) Delete(ctx context.Context, name string, options ...WriteOption) error {
	return s.client.remove(ctx, "/secrets/"+escape(name), options...)
}
