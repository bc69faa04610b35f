package windrow

import (
	"context"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// SecretsKeyService manages the keys with which the cluster encrypts secrets.
type SecretsKeyService struct{ client *Client }

// List returns the keys that encrypt secrets, and how many each encrypts.
func (s *SecretsKeyService) List(ctx context.Context) (*wire.SecretsKeys, error) {
	return exchange[wire.SecretsKeys](ctx, s.client, http.MethodGet, "/secrets-keys", nil)
}

// Rotate gives all servers a new key. From then on it encrypts new
// secrets, and the leader encrypts the others again in the background.
func (s *SecretsKeyService) Rotate(ctx context.Context) (*wire.SecretsKeys, error) {
	return exchange[wire.SecretsKeys](ctx, s.client, http.MethodPost, "/secrets-keys/rotate", nil)
}

// Delete deletes a key that encrypts no secrets any more from all
// servers. Older backups still need it.
func (s *SecretsKeyService) Delete(ctx context.Context, id string) error {
	return s.client.remove(ctx, "/secrets-keys/"+escape(id))
}
