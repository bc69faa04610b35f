package state

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
)

// The key-value state holds values that tasks share and that outlive them. The store
// has the values. The machine remembers only what it needs for its decisions, because a
// cluster can have many keys.

// maxStateKeys is the limit of keys in all namespaces. Each takes about 250 bytes of
// memory on every server.
const maxStateKeys = 2_000_000

// inlineValue is the size limit, in bytes, of a value that is stored in the key's own
// record. Servers read these records when they start. Larger values have a record of
// their own.
const inlineValue = 1024

// stateKey is a key of the key-value state.
type stateKey struct {
	stored    string // key of its record
	namespace string
	version   uint64
	expires   int64 // 0 for never
	number    int64 // value, if isNumber is set
	size      uint32
	isNumber  bool
	place     int32 // in keyValues.due
}

// keyValues holds all keys by the keys of their records.
type keyValues struct {
	known map[string]*stateKey
	due   heap.Heap[*stateKey] // keys that expire
	limit int
}

func newKeyValues() keyValues {
	return keyValues{known: map[string]*stateKey{}, limit: maxStateKeys, due: heap.New(func(a, b *stateKey) bool {
		return cmp.Or(cmp.Compare(a.expires, b.expires), cmp.Compare(a.stored, b.stored)) < 0
	}, func(k *stateKey) *int32 { return &k.place })}
}

// changeState changes the key-value state. Only the current attempt of a task may do
// so, so that a lost attempt changes nothing.
func (m *Machine) changeState(c *command.ChangeState) command.Result {
	namespace, task := c.Namespace, c.Task
	if !c.ID.IsZero() {
		t := m.tasks[c.ID]
		if t == nil || t.assignment == nil || t.assignment.fence != c.Fence {
			return *command.Refuse(command.CodeSession, "attempt_outdated")
		}
		namespace, task = t.spec.Namespace, t.spec.name
	}
	return m.once(c, namespace, c.Idem, func() command.Result {
		plan, refused := m.planState(namespace, task, c.Changes)
		if refused != nil {
			return *refused
		}
		m.writeState(plan)
		return command.Result{}
	})
}

// stateError returns the error of an attempt whose changes are refused. After a conflict,
// the task is retried: its next attempt reads the new values.
func stateError(refused *command.Result) *queue.Error {
	if refused.Code != command.CodeConflict {
		return refused.AsError()
	}
	e, retry := refused.AsError(), true
	e.Type, e.Retry = queue.ErrStateConflict, &retry
	return e
}

// plannedKey is what a transaction makes of a key.
type plannedKey struct {
	stateKey
	value   []byte // nil if the key does not exist
	changed bool
}

// planState computes what changes of the key-value state lead to. It refuses all of
// them if one is not possible, and changes nothing itself.
func (m *Machine) planState(namespace, task string, changes []queue.StateChange) ([]plannedKey, *command.Result) {
	if len(changes) > queue.MaxStateChanges {
		return nil, command.Refuse(command.CodeTooLarge, "too_many_state_changes", len(changes), queue.MaxStateChanges)
	}
	var plan []plannedKey
	at := map[string]int{} // index in plan by the key of the record
	for i := range changes {
		c := &changes[i]
		of := task
		if c.Shared {
			of = ""
		}
		if why := c.Oversized(); why.Code != "" {
			return nil, command.RefuseFor(command.CodeTooLarge, why)
		}
		stored := string(StateKey(m.shard, namespace, of, c.Key))
		n, planned := at[stored]
		if !planned {
			n = len(plan)
			at[stored] = n
			plan = append(plan, plannedKey{stateKey: m.stateKeyNow(namespace, stored)})
		}
		if refused := plan[n].apply(c, m.now); refused != nil {
			return nil, refused
		}
	}
	return plan, m.admitState(namespace, plan)
}

// stateKeyNow returns a key as it is stored, or an empty one if it does not exist or has
// expired.
func (m *Machine) stateKeyNow(namespace, stored string) stateKey {
	if k := m.keyValues.known[stored]; k != nil && (k.expires == 0 || k.expires > m.now) {
		return *k
	}
	return stateKey{stored: stored, namespace: namespace}
}

// apply adds one change to the plan. A key that does not exist has version 0.
func (p *plannedKey) apply(c *queue.StateChange, now int64) *command.Result {
	if c.Checked && p.version != c.Version {
		return command.Refuse(command.CodeConflict, "state_key_changed", c.Key)
	}
	switch {
	case c.Delete:
		p.changed, p.value, p.size, p.isNumber, p.number, p.expires = true, nil, 0, false, 0, 0
	case len(c.Value) > 0:
		p.set(c.Value)
		p.expires = expiryOf(now, c.TTL)
	case c.Add != 0:
		return p.add(c, now)
	}
	return nil
}

func (p *plannedKey) add(c *queue.StateChange, now int64) *command.Result {
	if p.size == 0 {
		p.isNumber, p.expires = true, expiryOf(now, c.TTL)
	}
	sum := p.number + c.Add
	switch {
	case !p.isNumber:
		return command.Refuse(command.CodeNotNumber, "state_not_a_number", c.Key)
	case (sum > p.number) != (c.Add > 0):
		return command.Refuse(command.CodeNotNumber, "state_overflow", c.Key)
	}
	p.set(strconv.AppendInt(nil, sum, 10))
	return nil
}

func (p *plannedKey) set(value []byte) {
	p.changed, p.value = true, value
	p.stateKey.measure(value)
}

// measure sets the fields that follow from the value.
func (k *stateKey) measure(value []byte) {
	k.size, k.number, k.isNumber = uint32(len(value)), 0, false
	if len(value) > len("-9223372036854775808") {
		return
	}
	if n, err := strconv.ParseInt(string(value), 10, 64); err == nil {
		k.number, k.isNumber = n, true
	}
}

func expiryOf(now, ttl int64) int64 {
	if ttl <= 0 {
		return 0
	}
	return satAdd(now, ttl)
}

// bytes returns what a key counts for the quota.
func (k *stateKey) bytes() int64 { return int64(len(k.stored)) + int64(k.size) }

// admitState refuses changes that exceed a quota or the limit of the cluster.
func (m *Machine) admitState(namespace string, plan []plannedKey) *command.Result {
	var keys, bytes int64
	for i := range plan {
		p := &plan[i]
		if !p.changed {
			continue
		}
		if old := m.keyValues.known[p.stored]; old != nil {
			keys, bytes = keys-1, bytes-old.bytes()
		}
		if p.value != nil {
			keys, bytes = keys+1, bytes+p.bytes()
		}
	}
	var used namespaceUsage
	if s := m.usage[namespace]; s != nil {
		used = *s
	}
	if refused := m.overQuota(namespace, command.QuotaStateKeys, used.stateKeys, keys); refused != nil {
		return refused
	}
	if refused := m.overQuota(namespace, command.QuotaStateBytes, used.stateBytes, bytes); refused != nil {
		return refused
	}
	if keys > 0 && len(m.keyValues.known)+int(keys) > m.keyValues.limit {
		return command.Refuse(command.CodeQuota, "too_many_state_keys", m.keyValues.limit)
	}
	return nil
}

// writeState executes a plan. All changed keys get the same new version.
func (m *Machine) writeState(plan []plannedKey) {
	if len(plan) == 0 {
		return
	}
	m.seq++ // its numbers are never used twice
	m.dirty.machine = true
	for i := range plan {
		if p := &plan[i]; p.changed {
			m.spendBudget()
			m.writeStateKey(p)
		}
	}
}

func (m *Machine) writeStateKey(p *plannedKey) {
	record, large := []byte(p.stored), false
	old := m.keyValues.known[p.stored]
	if old != nil {
		m.forgetStateKey(old)
	}
	if p.value != nil {
		k := p.stateKey
		k.version = m.seq
		m.addStateKey(&k)
		v := StateValue{Version: k.version, Expires: k.expires, Changed: m.now, Size: k.size}
		if large = k.size > inlineValue; large {
			w := command.NewWriter(make([]byte, 0, len(p.value)+10))
			w.Uint(k.version)
			m.sink.Put(LargeStateKey(record), append(w.Done(), p.value...))
		} else {
			v.Value = p.value
		}
		m.sink.Put(record, v.record())
	} else if old != nil {
		m.sink.Delete(record)
	}
	if old != nil && old.size > inlineValue && !large {
		m.sink.Delete(LargeStateKey(record))
	}
}

func (m *Machine) addStateKey(k *stateKey) {
	k.place = -1
	if k.expires != 0 {
		m.keyValues.due.Push(k)
	}
	m.keyValues.known[k.stored] = k
	m.countStateKey(k, 1)
}

func (m *Machine) forgetStateKey(k *stateKey) {
	if k.expires != 0 {
		m.keyValues.due.Remove(k)
	}
	delete(m.keyValues.known, k.stored)
	m.countStateKey(k, -1)
}

func (m *Machine) countStateKey(k *stateKey, by int64) {
	s := m.usageOf(k.namespace)
	s.stateKeys += by
	s.stateBytes += by * k.bytes()
	m.dropEmptyUsage(s)
}

// sweepStateKeys deletes expired keys within the budget. Expiry starts no work of its
// own, because readers ignore expired keys.
func (m *Machine) sweepStateKeys() {
	due := &m.keyValues.due
	for m.budget > 0 && due.Len() > 0 && due.Top().expires <= m.now {
		m.spendBudget()
		m.writeStateKey(&plannedKey{stateKey: *due.Top()})
	}
}

func (m *Machine) loadStateKey(key, record []byte) error {
	names, rest, ok := namesOf(key, 2)
	if !ok || len(rest) == 0 {
		return fmt.Errorf("%w: state key", command.ErrDamaged)
	}
	v, err := DecodeStateValue(record)
	if err != nil {
		return err
	}
	k := &stateKey{stored: string(key), namespace: names[0], version: v.Version, expires: v.Expires}
	k.measure(v.Value)
	k.size = v.Size
	m.addStateKey(k)
	return nil
}
