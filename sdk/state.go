package windrow

import (
	"context"
	"iter"
	"net/http"
	"net/url"

	"github.com/windrow-dev/windrow/sdk/wire"
)

type (
	// StateEntry is a key of the key-value state with its value.
	StateEntry = wire.StateEntry
	// StateSettings contains the new value of a state key.
	StateSettings = wire.StateSettings
	// StateChange changes one key of the key-value state.
	StateChange = wire.StateChange
)

// The methods for the key-value state have a parameter task: the name of the task that
// the key belongs to, such as "orders.sync". With "", all tasks of the namespace share the
// key.

func stateQuery(task string) url.Values {
	if task == "" {
		return nil
	}
	return url.Values{"task": {task}}
}

func (c *Client) exchangeState(ctx context.Context, method, task, key string, with any) (*StateEntry, error) {
	r := &request{method: method, path: "/state/" + escape(key), query: stateQuery(task)}
	if with != nil {
		r.body = jsonBody(with)
	}
	var e StateEntry
	if _, err := c.do(ctx, r, &e); err != nil {
		return nil, err
	}
	return &e, nil
}

// StateEntry returns a state key with its value.
func (c *Client) StateEntry(ctx context.Context, task, key string) (*StateEntry, error) {
	return c.exchangeState(ctx, http.MethodGet, task, key, nil)
}

// StateEntries lists the state keys that start with prefix. Without a task, it lists the
// shared keys and those of all tasks. Values above 1 KiB are left out.
func (c *Client) StateEntries(ctx context.Context, task, prefix string) iter.Seq2[StateEntry, error] {
	q := url.Values{}
	if task != "" {
		q.Set("task", task)
	}
	if prefix != "" {
		q.Set("prefix", prefix)
	}
	return list[StateEntry](ctx, c, "/state", q)
}

// PutState sets a state key.
func (c *Client) PutState(ctx context.Context, task, key string, to StateSettings) (*StateEntry, error) {
	return c.exchangeState(ctx, http.MethodPut, task, key, to)
}

// RemoveState deletes a state key, if it exists.
func (c *Client) RemoveState(ctx context.Context, task, key string) error {
	_, err := c.do(ctx, &request{method: http.MethodDelete, path: "/state/" + escape(key), query: stateQuery(task)}, nil)
	return err
}

// ChangeState changes several state keys. Either all changes take effect or none.
func (c *Client) ChangeState(ctx context.Context, task string, changes ...StateChange) error {
	_, err := c.do(ctx, &request{method: http.MethodPost, path: "/state", query: stateQuery(task), body: jsonBody(wire.StateTransaction{Changes: changes})}, nil)
	return err
}
