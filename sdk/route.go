package windrow

import (
	"context"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// RouteService manages routes, which set default options for calls by task name.
type RouteService struct{ client *Client }

// Get returns the routes of the namespace in order, and the version of this list.
func (s *RouteService) Get(ctx context.Context) (*wire.Routes, error) {
	return exchange[wire.Routes](ctx, s.client, http.MethodGet, "/routes", nil)
}

// Put replaces all routes of the namespace. The first route whose pattern
// matches the task name applies. Options of the call itself and of its module
// take precedence. To change a single route safely, see [RetryOnConflict].
func (s *RouteService) Put(ctx context.Context, routes []wire.Route, options ...WriteOption) (*wire.Routes, error) {
	if routes == nil {
		routes = []wire.Route{}
	}
	return exchange[wire.Routes](ctx, s.client, http.MethodPut, "/routes", wire.Routes{Routes: routes}, options...)
}
