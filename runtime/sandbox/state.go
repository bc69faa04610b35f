package sandbox

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// stateChanges holds what an attempt has read of the key-value state, and its changes. They
// take effect together with the attempt's result, or when the guest commits them.
type stateChanges struct {
	list []queue.StateChange // at most one for each key
	size int                 // upper bound for their size as JSON
	read map[stateName]uint64
}

// stateName identifies a key for the attempt.
type stateName struct {
	Key    string `json:"key"`
	Shared bool   `json:"shared"`
}

// maxStateReads limits the versions that are remembered for an attempt.
const maxStateReads = 10_000

// jsonOverhead is an upper bound for the member names and numbers of a change as JSON.
const jsonOverhead = 160

var errStateSize = fmt.Errorf(
	"the changes of the state are larger than %d KiB or more than %d: commit some of them earlier", maxStateSize>>10, queue.MaxStateChanges)

// maxStateSize is the limit for all changes that take effect together.
const maxStateSize = frame.MaxHostCall - 4<<10

// find returns the change of a key, or nil.
func (s *stateChanges) find(n stateName) *queue.StateChange {
	for i := range s.list {
		if c := &s.list[i]; c.Key == n.Key && c.Shared == n.Shared {
			return c
		}
	}
	return nil
}

// change adds a change, and combines it with an earlier one of the same key. If the guest
// has read the key before it replaces or deletes it, its version must still be the same.
func (s *stateChanges) change(arg []byte) error {
	var asked struct {
		stateName
		Value  json.RawMessage `json:"value"`
		Add    int64           `json:"add"`
		Delete bool            `json:"delete"`
		TTL    json.RawMessage `json:"ttl"`
	}
	d := json.NewDecoder(bytes.NewReader(arg))
	d.DisallowUnknownFields()
	if err := d.Decode(&asked); err != nil {
		return fmt.Errorf(`CHANGE accepts {"key": TEXT, "shared": BOOL, "ttl": DURATION} and one of "value", "add" and "delete": %w`, err)
	}
	ttl, err := pauseOf(asked.TTL)
	if err != nil {
		return errors.New(`ttl must be a duration such as "90s", or a number of seconds, up to one year`)
	}
	c := queue.StateChange{Key: asked.Key, Shared: asked.Shared, Value: asked.Value, Add: asked.Add, Delete: asked.Delete, TTL: int64(ttl)}
	if err := c.Check(); err != nil {
		return err
	}
	if c.Add == 0 {
		c.Version, c.Checked = s.read[asked.stateName]
	}
	old := s.find(asked.stateName)
	if old == nil {
		return s.put(&queue.StateChange{}, &c, true)
	}
	if c.Add != 0 {
		if c, err = added(old, &c); err != nil {
			return err
		}
	}
	return s.put(old, &c, false)
}

// put stores a change in place of old, or at the end.
func (s *stateChanges) put(old, c *queue.StateChange, isNew bool) error {
	size := s.size - changeSize(old) + changeSize(c)
	if isNew {
		size += jsonOverhead
	}
	if size > maxStateSize || isNew && len(s.list) == queue.MaxStateChanges {
		return errStateSize
	}
	s.size = size
	if isNew {
		s.list = append(s.list, *c)
	} else {
		*old = *c
	}
	return nil
}

// changeSize returns an upper bound for the length of the key and the value as JSON.
func changeSize(c *queue.StateChange) int { return 6*len(c.Key) + len(c.Value) }

// added returns the change of a key after an addition to an earlier change.
func added(old, c *queue.StateChange) (queue.StateChange, error) {
	sum, before := *old, old.Add
	if old.Value != nil {
		n, err := strconv.ParseInt(string(old.Value), 10, 64)
		if err != nil {
			return sum, fmt.Errorf("state key %q has no whole number to add to", c.Key)
		}
		before = n
	}
	if c.Add > 0 && before > math.MaxInt64-c.Add || c.Add < 0 && before < math.MinInt64-c.Add {
		return sum, fmt.Errorf("the sum of state key %q does not fit into 64 bits", c.Key)
	}
	switch {
	case old.Delete:
		sum.Delete, sum.Value, sum.TTL = false, strconv.AppendInt(nil, c.Add, 10), c.TTL
	case old.Value != nil:
		sum.Value = strconv.AppendInt(nil, before+c.Add, 10)
	default:
		sum.Add = before + c.Add
	}
	return sum, nil
}

// text returns the changes as JSON.
func (s *stateChanges) text() []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(s.list); err != nil {
		panic(err) // each value has been checked
	}
	return bytes.TrimSpace(b.Bytes())
}

// versions returns the keys that the guest has read. Those that it has changed get other versions at a wait.
func (s *stateChanges) versions(withChanged bool) (list []queue.StateChange) {
	for n, version := range s.read { // order: restore makes it a map again
		if withChanged || s.find(n) == nil {
			list = append(list, queue.StateChange{Key: n.Key, Shared: n.Shared, Version: version})
		}
	}
	return list
}

// restore adds the versions and the changes of an earlier attempt.
func (s *stateChanges) restore(versions, changes []queue.StateChange) (err error) {
	s.read = map[stateName]uint64{}
	for _, v := range versions {
		s.read[stateName{v.Key, v.Shared}] = v.Version
	}
	for i := range changes {
		err = errors.Join(err, s.put(&queue.StateChange{}, &changes[i], true))
	}
	return err
}

// readState returns the value of a key as the attempt sees it, with its own changes.
func (r *runner) readState(arg []byte) uint64 {
	var n stateName
	if err := json.Unmarshal(arg, &n); err != nil {
		return r.refuse(abi.CodeArgument, `GET accepts {"key": TEXT, "shared": BOOL}: `+err.Error())
	}
	s := &r.host.requests.state
	c := s.find(n)
	if c != nil && c.Add == 0 {
		return r.answer(c.Value)
	}
	if len(s.read) >= maxStateReads {
		return r.refuse(abi.CodeSize, fmt.Sprintf("an attempt can read at most %d state keys before it commits", maxStateReads))
	}
	if code := r.ask(abi.OpGet, arg); int64(code) < 0 {
		return code
	}
	var stored struct {
		Version uint64          `json:"version"`
		Value   json.RawMessage `json:"value"`
	}
	if err := json.Unmarshal(r.host.waiting, &stored); err != nil {
		return r.refuse(abi.CodeRefused, "the cluster's answer cannot be read")
	}
	if c != nil {
		sum, err := added(&queue.StateChange{Value: stored.Value, Delete: stored.Value == nil}, c)
		if err != nil {
			return r.refuse(abi.CodeRefused, err.Error())
		}
		return r.answer(sum.Value)
	}
	if s.read == nil {
		s.read = map[stateName]uint64{}
	}
	s.read[n] = stored.Version
	return r.answer(stored.Value)
}

// commitState makes the changes take effect now. They are discarded if the cluster refuses
// them.
func (r *runner) commitState() uint64 {
	s := &r.host.requests.state
	if len(s.list) == 0 {
		*s = stateChanges{}
		return 0
	}
	// The id makes the call safe to repeat for the node.
	arg := fmt.Appendf(nil, `{"id":%q,"changes":%s}`, runID(r.began), s.text())
	*s = stateChanges{}
	return r.ask(abi.OpCommit, arg)
}
