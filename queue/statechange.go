package queue

import (
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"
)

// StateChange changes one key of the key-value state, which outlives tasks. Its
// operation follows from the fields: Value sets the key, Add adds a number, and Delete
// deletes it. Without any of them, it only checks the version.
type StateChange struct {
	Key string `json:"key"`
	// Shared selects the key that all tasks of the namespace share. Otherwise it
	// belongs to the task's name.
	Shared bool            `json:"shared,omitempty"`
	Value  json.RawMessage `json:"value,omitempty"`
	Add    int64           `json:"add,omitempty"`
	Delete bool            `json:"delete,omitempty"`
	// TTL is the time in nanoseconds after which the key expires, 0 for never. Add uses it
	// only for a new key.
	TTL int64 `json:"ttl,omitempty"`
	// Checked refuses all changes if the key does not have the version Version. 0
	// means that the key must not exist.
	Checked bool   `json:"checked,omitempty"`
	Version uint64 `json:"version,omitempty"`
}

// Limits for the key-value state.
const (
	// MaxStateKey is the limit for a key in bytes. A value is limited by MaxInline.
	MaxStateKey = 256
	// MaxStateChanges is the limit of changes that are made together.
	MaxStateChanges = 100
)

// Size returns an upper bound for the size of a change in a command.
func (c *StateChange) Size() int { return 40 + len(c.Key) + len(c.Value) }

// Check returns an error if a change is not valid. The state machine checks the sizes
// again, and whether the change is possible.
func (c *StateChange) Check() error {
	if err := c.CheckSize(); err != nil {
		return err
	}
	operations := 0
	for _, set := range []bool{len(c.Value) > 0, c.Add != 0, c.Delete} {
		if set {
			operations++
		}
	}
	switch {
	case !utf8.ValidString(c.Key):
		return errors.New("a state key must be valid UTF-8")
	case operations > 1:
		return fmt.Errorf("state key %q: use only one of value, add and delete", c.Key)
	case len(c.Value) > 0 && !(json.Valid(c.Value) && utf8.Valid(c.Value)):
		return fmt.Errorf("the value of state key %q is not valid JSON", c.Key)
	}
	return nil
}

// CheckSize returns an error if the key or the value is too large.
func (c *StateChange) CheckSize() error {
	if why := c.Oversized(); why.Code != "" {
		return errors.New(why.String())
	}
	return nil
}

// Oversized returns the reason for the error of CheckSize, or no reason.
func (c *StateChange) Oversized() Reason {
	switch {
	case c.Key == "" || len(c.Key) > MaxStateKey:
		return NewReason("state_key_invalid", MaxStateKey, len(c.Key))
	case len(c.Value) > MaxInline:
		return NewReason("state_value_too_large", c.Key, len(c.Value)>>10, MaxInline>>10)
	}
	return Reason{}
}
