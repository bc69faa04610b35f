package windrow

import (
	"context"
	"iter"
	"net/http"
	"net/url"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// StateService reads and writes the key-value state that tasks keep between executions.
//
// Each method takes the name of the task that owns the key, such as "orders.sync".
// Pass "" for the keys that all tasks of the namespace share.
type StateService struct{ client *Client }

func stateQuery(task string) url.Values {
	if task == "" {
		return nil
	}
	return url.Values{"task": {task}}
}

func (s *StateService) exchange(ctx context.Context, method, task, key string, with any) (*wire.StateEntry, error) {
	r := &request{method: method, path: "/state/" + escape(key), query: stateQuery(task)}
	if with != nil {
		r.body = jsonBody(with)
	}
	var e wire.StateEntry
	if _, err := s.client.do(ctx, r, &e); err != nil {
		return nil, err
	}
	return &e, nil
}

// Get returns a state key with its value.
func (s *StateService) Get(ctx context.Context, task, key string) (*wire.StateEntry, error) {
	return s.exchange(ctx, http.MethodGet, task, key, nil)
}

// List iterates over the state keys that start with prefix. Without a task, it lists the
// shared keys and those of all tasks. Values above 1 KiB are left out.
func (s *StateService) List(ctx context.Context, task, prefix string) iter.Seq2[wire.StateEntry, error] {
	q := url.Values{}
	if task != "" {
		q.Set("task", task)
	}
	if prefix != "" {
		q.Set("prefix", prefix)
	}
	return list[wire.StateEntry](ctx, s.client, "/state", q)
}

// Put sets a state key.
func (s *StateService) Put(ctx context.Context, task, key string, to wire.StateSettings) (*wire.StateEntry, error) {
	return s.exchange(ctx, http.MethodPut, task, key, to)
}

// Delete deletes a state key, if it exists.
func (s *StateService) Delete(ctx context.Context, task, key string) error {
	_, err := s.client.do(ctx, &request{method: http.MethodDelete, path: "/state/" + escape(key), query: stateQuery(task)}, nil)
	return err
}

// Change changes several state keys. Either all changes take effect or none.
func (s *StateService) Change(ctx context.Context, task string, changes ...wire.StateChange) error {
	body := jsonBody(wire.StateTransaction{Changes: changes})
	_, err := s.client.do(ctx, &request{method: http.MethodPost, path: "/state", query: stateQuery(task), body: body}, nil)
	return err
}
