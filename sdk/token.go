package windrow

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"iter"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// tokenPrefix starts every access token.
const tokenPrefix = "wrt_"

// NewToken creates an access token with 256 random bits.
func NewToken() string {
	var b [32]byte
	_, _ = rand.Read(b[:]) // never fails
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(b[:])
}

// RotateToken replaces the administrator's token. All nodes refuse the old
// token from then on, so this Client stops working: create another one with the
// new token. Store the token before you call RotateToken, because the cluster
// cannot show it.
func (c *Client) RotateToken(ctx context.Context, token string) error {
	_, err := c.do(ctx, &request{method: http.MethodPost, path: "/tokens/admin/rotate", body: jsonBody(wire.TokenRotation{Token: token})}, nil)
	if err != nil && c.acceptsToken(ctx, token) {
		return nil // only the response was lost
	}
	return err
}

type (
	// Token is an access token, without its text.
	Token = wire.Token
	// TokenSettings defines a new access token.
	TokenSettings = wire.TokenSettings
)

// Tokens lists the tokens that allow no more than that of the client, by name.
func (c *Client) Tokens(ctx context.Context) iter.Seq2[Token, error] {
	return list[Token](ctx, c, "/tokens", nil)
}

// CreateToken makes settings.Token, which NewToken returns, an access token of the
// cluster.
func (c *Client) CreateToken(ctx context.Context, settings TokenSettings) (*Token, error) {
	return exchange[Token](ctx, c, http.MethodPost, "/tokens", settings)
}

// RevokeToken deletes a token by its id. All nodes refuse it within a second.
func (c *Client) RevokeToken(ctx context.Context, id string) error {
	return c.remove(ctx, "/tokens/"+escape(id))
}

// acceptsToken reports whether the cluster accepts token and refuses that of c.
func (c *Client) acceptsToken(ctx context.Context, token string) bool {
	if _, err := c.Cluster(ctx); !IsUnauthorized(err) {
		return false
	}
	config := c.config
	config.Token = token
	next := &Client{connection: &connection{config: config, http: c.http, sleep: c.sleep}, namespace: c.namespace}
	next.current.Store(c.current.Load()) // this server refuses the old token, but others may lag behind
	_, err := next.Cluster(ctx)
	return err == nil
}
