package guest

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// State is a set of values that outlive the task, such as a cursor or a counter. Its
// changes take effect together with the result of the attempt, so an attempt that fails
// changes nothing. Only Commit makes them take effect earlier. The attempt itself reads
// its changes immediately.
//
// If another task changes a key after the attempt has read it and before its own change
// takes effect, the attempt fails with the error type state_conflict and is retried.
type State struct {
	host   Host
	shared bool
}

// State returns the values that all tasks with this name share.
func (c *Context) State() State { return State{host: c.host} }

// Shared returns the values that all tasks of the namespace share.
func (s State) Shared() State { return State{s.host, true} }

// stateCall is the argument of OpGet and OpChange.
type stateCall struct {
	Key    string `json:"key"`
	Shared bool   `json:"shared,omitempty"`
	Value  any    `json:"value,omitempty"`
	Add    int64  `json:"add,omitempty"`
	Delete bool   `json:"delete,omitempty"`
	TTL    string `json:"ttl,omitempty"`
}

// Get decodes the value of a key into v, a pointer. It reports whether the key exists.
func (s State) Get(key string, v any) (bool, error) {
	arg, err := encode(stateCall{Key: key, Shared: s.shared})
	if err != nil {
		return false, err
	}
	b, err := s.host.Call(OpGet, arg)
	if err != nil || len(b) == 0 {
		return false, err
	}
	if err := json.Unmarshal(b, v); err != nil {
		return false, fmt.Errorf("state key %q: %w", key, err)
	}
	return true, nil
}

// Set changes the value of a key to any JSON value of up to 64 KiB.
func (s State) Set(key string, v any) error { return s.SetFor(0, key, v) }

// SetFor changes the value of a key, which expires after a time.
func (s State) SetFor(ttl time.Duration, key string, v any) error {
	b, err := encode(v)
	if err != nil {
		return err
	}
	c := stateCall{Key: key, Value: json.RawMessage(b)}
	if ttl > 0 {
		c.TTL = ttl.String()
	}
	return s.change(c)
}

// Add adds a number to a key. A new key starts at 0. Tasks that run at the same time can
// add to the same key without a conflict.
func (s State) Add(key string, n int64) error {
	if n == 0 {
		return nil
	}
	return s.change(stateCall{Key: key, Add: n})
}

// Delete deletes a key, if it exists.
func (s State) Delete(key string) error { return s.change(stateCall{Key: key, Delete: true}) }

func (s State) change(c stateCall) error {
	c.Shared = s.shared
	arg, err := encode(c)
	if err == nil {
		_, err = s.host.Call(OpChange, arg)
	}
	return err
}

// Commit makes all changes of the attempt take effect now, including shared ones. They
// stay even if the attempt fails later. After an error, the changes are discarded.
func (s State) Commit() error {
	_, err := s.host.Call(OpCommit, nil)
	if errors.Is(err, ErrConflict) {
		return &decision{error: &Error{Type: "state_conflict", Err: err}, retry: true}
	}
	return err
}
