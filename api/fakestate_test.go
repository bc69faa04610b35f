package api

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
)

// fakeStateKey identifies a key of the key-value state.
type fakeStateKey struct{ namespace, task, key string }

// changeState imitates the state machine without expiry.
func (f *fake) changeState(c *command.ChangeState) command.Result {
	after := map[fakeStateKey]command.StateEntry{}
	for _, x := range c.Changes {
		k := fakeStateKey{c.Namespace, c.Task, x.Key}
		if x.Shared {
			k.task = ""
		}
		e, planned := after[k]
		if !planned {
			e = f.state[k]
		}
		if x.Checked && x.Version != e.Version {
			return command.Result{Code: command.CodeConflict, Detail: "another version"}
		}
		if x.Add != 0 {
			n, err := strconv.ParseInt(string(e.Value), 10, 64)
			if err != nil && e.Value != nil {
				return command.Result{Code: command.CodeNotNumber, Detail: "not a number"}
			}
			x.Value = strconv.AppendInt(nil, n+x.Add, 10)
		}
		if x.Value == nil && !x.Delete {
			continue
		}
		after[k] = command.StateEntry{Task: k.task, Key: x.Key, Value: x.Value, Size: uint32(len(x.Value)), Version: f.index, Changed: f.now, Expires: x.TTL}
	}
	for k, e := range after {
		if f.state[k] = e; e.Value == nil {
			delete(f.state, k)
		}
	}
	return command.Result{}
}

// StateEntry implements keyvalue.Backend.
func (f *fake) StateEntry(namespace, task, key string) (command.StateEntry, bool, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	e, ok := f.state[fakeStateKey{namespace, task, key}]
	return e, ok, nil
}

// StateEntries implements keyvalue.Backend.
func (f *fake) StateEntries(q *command.StateQuery) (list []command.StateEntry, more bool, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for k, e := range f.state {
		after := cmp.Or(cmp.Compare(k.task, q.AfterTask), cmp.Compare(k.key, q.AfterKey)) > 0
		if k.namespace == q.Namespace && (q.Task == "" || q.Task == k.task) && strings.HasPrefix(k.key, q.Prefix) && after {
			list = append(list, e)
		}
	}
	slices.SortFunc(list, func(a, b command.StateEntry) int {
		return cmp.Or(cmp.Compare(a.Task, b.Task), cmp.Compare(a.Key, b.Key))
	})
	if len(list) > q.Limit {
		return list[:q.Limit], true, nil
	}
	return list, false, nil
}
