package windrow

import (
	"context"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

type (
	// SecretsKeys lists the keys that encrypt the secrets of a cluster.
	SecretsKeys = wire.SecretsKeys
	// SecretsKey is a key that encrypts secrets.
	SecretsKey = wire.SecretsKey
)

// SecretsKeys returns the keys that encrypt secrets, and how many each encrypts.
func (c *Client) SecretsKeys(ctx context.Context) (*SecretsKeys, error) {
	return exchange[SecretsKeys](ctx, c, http.MethodGet, "/secrets-keys", nil)
}

// RotateSecretsKey gives all servers a new key. From then on it encrypts new
// secrets, and the leader encrypts the others again in the background.
func (c *Client) RotateSecretsKey(ctx context.Context) (*SecretsKeys, error) {
	return exchange[SecretsKeys](ctx, c, http.MethodPost, "/secrets-keys/rotate", nil)
}

// DeleteSecretsKey deletes a key that encrypts no secrets any more from all
// servers. Older backups still need it.
func (c *Client) DeleteSecretsKey(ctx context.Context, id string) error {
	return c.remove(ctx, "/secrets-keys/"+escape(id))
}
