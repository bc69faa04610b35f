package windrow

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"iter"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// TokenService manages access tokens. The client generates a token with [NewToken], and the cluster cannot show it later.
type TokenService struct{ client *Client }

// tokenPrefix starts every access token.
const tokenPrefix = "wrt_"

// NewToken creates an access token with 256 random bits.
func NewToken() string {
	var b [32]byte
	_, _ = rand.Read(b[:]) // never fails
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(b[:])
}

// RotateAdmin replaces the administrator's token. All nodes refuse the old
// token from then on, so this Client stops working: create another one with the
// new token. Store the token before you call [TokenService.RotateAdmin], because the cluster
// cannot show it.
func (s *TokenService) RotateAdmin(ctx context.Context, token string) error {
	_, err := s.client.do(ctx, &request{method: http.MethodPost, path: "/tokens/admin/rotate", body: jsonBody(wire.TokenRotation{Token: token})}, nil)
	if err != nil && s.accepts(ctx, token) {
		return nil // only the response was lost
	}
	return err
}

// List iterates over tokens by name. It omits those that have more permissions than the client's own token.
func (s *TokenService) List(ctx context.Context) iter.Seq2[wire.Token, error] {
	return list[wire.Token](ctx, s.client, "/tokens", nil)
}

// Create registers an access token. Generate settings.Token with [NewToken] and store it,
// because the cluster cannot show it later.
func (s *TokenService) Create(ctx context.Context, settings wire.TokenSettings) (*wire.Token, error) {
	return exchange[wire.Token](ctx, s.client, http.MethodPost, "/tokens", settings)
}

// Revoke deletes a token by its id. All nodes refuse it within a second.
func (s *TokenService) Revoke(ctx context.Context, id string) error {
	return s.client.remove(ctx, "/tokens/"+escape(id))
}

// accepts reports whether the cluster accepts token and rejects the client's own.
func (s *TokenService) accepts(ctx context.Context, token string) bool {
	if _, err := s.client.Cluster.Get(ctx); !IsUnauthorized(err) {
		return false
	}
	config := s.client.config
	config.Token = token
	next := newClient(&connection{config: config, http: s.client.http, sleep: s.client.sleep}, s.client.namespace)
	next.current.Store(s.client.current.Load()) // this server refuses the old token, but others may lag behind
	_, err := next.Cluster.Get(ctx)
	return err == nil
}
