package windrow

import (
	"context"
	"iter"
	"net/http"
	"net/url"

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

// Test lets a worker of a queue connect to the external system and log in. An empty name means the default queue, or
// another one if no worker serves that. A failed test is not an error: its result contains the reason.
func (s *ConnectionService) Test(ctx context.Context, name, queue string) (*wire.ConnectionTest, error) {
	return ask[wire.ConnectionTest](ctx, s.client, &request{method: http.MethodPost, path: "/connections/" + escape(name) + "/test", query: queueQuery(queue)})
}

func queueQuery(name string) url.Values {
	if name == "" {
		return nil
	}
	return url.Values{"queue": {name}}
}

// Delete deletes a connection.
func (s *ConnectionService) Delete(ctx context.Context, name string, options ...WriteOption) error {
	return s.client.remove(ctx, "/connections/"+escape(name), options...)
}
