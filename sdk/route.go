package windrow

import (
	"context"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// RouteService manages routes, which set default options for calls by task name.
type RouteService struct{ client *Client }

// List returns the routes of the namespace in order.
func (s *RouteService) List(ctx context.Context) ([]wire.Route, error) {
	out, err := exchange[wire.Routes](ctx, s.client, http.MethodGet, "/routes", nil)
	if err != nil {
		return nil, err
	}
	return out.Routes, nil
}

// Put replaces all routes of the namespace. The first route whose pattern
// matches the task name applies. Options of the call itself and of its module
// take precedence.
func (s *RouteService) Put(ctx context.Context, routes []wire.Route) ([]wire.Route, error) {
	if routes == nil {
		routes = []wire.Route{}
	}
	out, err := exchange[wire.Routes](ctx, s.client, http.MethodPut, "/routes", wire.Routes{Routes: routes})
	if err != nil {
		return nil, err
	}
	return out.Routes, nil
}
