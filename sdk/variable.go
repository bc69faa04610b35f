package windrow

import (
	"context"
	"iter"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// VariableService manages variables: named JSON values that every task in the namespace can read.
type VariableService struct{ client *Client }

// List iterates over the variables, sorted by key.
func (s *VariableService) List(ctx context.Context) iter.Seq2[wire.Variable, error] {
	return list[wire.Variable](ctx, s.client, "/variables", nil)
}

// Get returns one variable.
func (s *VariableService) Get(ctx context.Context, key string) (*wire.Variable, error) {
	return exchange[wire.Variable](ctx, s.client, http.MethodGet, "/variables/"+escape(key), nil)
}

// Put creates or updates a variable.
func (s *VariableService) Put(ctx context.Context, key string, to wire.VariableSettings, options ...WriteOption) (*wire.Variable, error) {
	return exchange[wire.Variable](ctx, s.client, http.MethodPut, "/variables/"+escape(key), to, options...)
}

// Delete deletes a variable.
func (s *VariableService) Delete(ctx context.Context, key string, options ...WriteOption) error {
	return s.client.remove(ctx, "/variables/"+escape(key), options...)
}
