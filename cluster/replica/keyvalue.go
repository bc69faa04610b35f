package replica

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keyvalue"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/internal/codec"
)

// StateEntry returns a key of the key-value state with its value. task is empty for
// shared keys.
func (r *Replica) StateEntry(namespace, task, key string) (e command.StateEntry, ok bool, err error) {
	err = r.read(func(r reader) (err error) {
		e, ok, err = r.stateEntry(keyvalue.Key(namespace, task, key))
		return err
	})
	return e, ok, err
}

func (r reader) stateEntry(stored []byte) (e command.StateEntry, ok bool, err error) {
	raw, err := r.get(stored)
	if err != nil || raw == nil {
		return e, false, err
	}
	if e, ok, err = stateEntryOf(stored, raw, r.machine.Now()); !ok || err != nil || e.Value != nil {
		return e, ok, err
	}
	if raw, err = r.get(keyvalue.LargeKey(stored)); err != nil {
		return e, false, err
	}
	e.Value, ok = keyvalue.LargeValue(raw, e.Version)
	if !ok {
		return e, false, errors.New("the value of the state key is missing")
	}
	return e, true, nil
}

// stateEntryOf decodes a record. ok is false if the key has expired.
func stateEntryOf(stored, raw []byte, now int64) (e command.StateEntry, ok bool, err error) {
	v, err := codec.Decode[keyvalue.Value](slices.Clone(raw))
	if err != nil || v.Expires != 0 && v.Expires <= now {
		return e, false, err
	}
	task, key, ok := keyvalue.Name(stored)
	return command.StateEntry{Task: task, Key: key, Value: v.Value, Size: v.Size, Version: v.Version, Changed: v.Changed, Expires: v.Expires}, ok, nil
}

// StateEntries lists keys by task and key. more reports whether others follow. Large
// values are left out.
func (r *Replica) StateEntries(q *command.StateQuery) (list []command.StateEntry, more bool, err error) {
	err = r.readInSteps(func(r reader) error {
		list, more = nil, false
		prefix := keyvalue.Prefix(q.Namespace)
		if q.Task != "" {
			prefix = keyvalue.Key(q.Namespace, q.Task, q.Prefix)
		}
		var from []byte
		if q.AfterKey != "" {
			from = append(keyvalue.Key(q.Namespace, q.AfterTask, q.AfterKey), 0)
		}
		if bytes.Compare(from, prefix) < 0 {
			from = nil
		}
		var now int64
		keys, done, err := r.openScans(func(r reader) error { now = r.machine.Now(); return nil }, store.Range{Prefix: prefix, From: from})
		defer done()
		if err != nil {
			return err
		}
		var failed error
		err = keys[0].Each(func(key, raw []byte) bool {
			e, ok, err := stateEntryOf(key, raw, now)
			if err != nil {
				failed = err
				return false
			}
			if !ok || !strings.HasPrefix(e.Key, q.Prefix) {
				return true
			}
			more = len(list) == q.Limit
			if !more {
				list = append(list, e)
			}
			return !more
		})
		return errors.Join(err, failed)
	})
	return list, more, err
}
