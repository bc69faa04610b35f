package windrow

import (
	"context"
	"iter"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// ConnectionService manages connections, which store the address and credentials of an external system.
// Tasks use a connection by name and never see its credentials.
type ConnectionService struct{ client *Client }

// List iterates over the connections, sorted by name. Their secrets are masked.
func (s *ConnectionService) List(ctx context.Context) iter.Seq2[wire.Connection, error] {
	return list[wire.Connection](ctx, s.client, "/connections", nil)
}

// Get returns one connection. Its secrets are masked.
func (s *ConnectionService) Get(ctx context.Context, name string) (*wire.Connection, error) {
	return exchange[wire.Connection](ctx, s.client, http.MethodGet, "/connections/"+escape(name), nil)
}

// Put creates or updates a connection. Secrets that are nil stay
// unchanged.
func (s *ConnectionService) Put(ctx context.Context, name string, to wire.ConnectionSettings, options ...WriteOption) (*wire.Connection, error) {
	return exchange[wire.Connection](ctx, s.client, http.MethodPut, "/connections/"+escape(name), to, options...)
}

// Test lets a server connect to the external system and log in. A
// failed test is not an error: its result contains the reason.
func (s *ConnectionService) Test(ctx context.Context, name string) (*wire.ConnectionTest, error) {
	return exchange[wire.ConnectionTest](ctx, s.client, http.MethodPost, "/connections/"+escape(name)+"/test", nil)
}

// Delete deletes a connection.
func (s *ConnectionService) Delete(ctx context.Context, name string, options ...WriteOption) error {
	return s.client.remove(ctx, "/connections/"+escape(name), options...)
}
