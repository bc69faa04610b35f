// Package keyvalue is the part of the state machine that holds values which tasks share.
//
// The store has the values. Memory has only what decisions need, because a cluster can have many keys.
package keyvalue

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
)

// maxStateKeys is the limit of keys in all namespaces. Each takes about 250 bytes of
// memory on every server.
const maxStateKeys = 2_000_000

// InlineValue is the size limit, in bytes, of a value that is stored in the key's own
// record. Servers read these records when they start. Larger values have a record of
// their own.
const InlineValue = 1024

// stateKey is a key of the key-value state.
type stateKey struct {
	stored    string // key of its record
	namespace string
	version   uint64
	expires   int64 // 0 for never
	number    int64 // value, if isNumber is set
	size      uint32
	isNumber  bool
	place     int32 // in Store.due
}

// Store holds all keys by the keys of their records.
type Store struct {
	Limit  int // of keys in the cluster
	entry  *entry.Entry
	quotas *quota.Table
	known  map[string]*stateKey
	due    heap.Heap[*stateKey] // keys that expire
}

// New creates an empty store.
func New(e *entry.Entry, q *quota.Table) Store {
	return Store{Limit: maxStateKeys, entry: e, quotas: q, known: map[string]*stateKey{}, due: heap.New(func(a, b *stateKey) bool {
		return cmp.Or(cmp.Compare(a.expires, b.expires), cmp.Compare(a.stored, b.stored)) < 0
	}, func(k *stateKey) *int32 { return &k.place })}
}

// Transaction holds changes that Plan has accepted.
type Transaction []plannedKey

// plannedKey is what a transaction makes of a key.
type plannedKey struct {
	stateKey
	value   []byte // nil if the key does not exist
	changed bool
}

// Plan computes what changes of the key-value state lead to. It refuses all of
// them if one is not possible, and changes nothing itself.
func (x *Store) Plan(namespace, task string, changes []queue.StateChange) (Transaction, *command.Result) {
	if len(changes) > queue.MaxStateChanges {
		return nil, command.Refuse(command.CodeTooLarge, "too_many_state_changes", len(changes), queue.MaxStateChanges)
	}
	var plan Transaction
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
		stored := string(Key(namespace, of, c.Key))
		n, planned := at[stored]
		if !planned {
			n = len(plan)
			at[stored] = n
			plan = append(plan, plannedKey{stateKey: x.current(namespace, stored)})
		}
		if refused := plan[n].apply(c, x.entry.Now); refused != nil {
			return nil, refused
		}
	}
	return plan, x.admit(namespace, plan)
}

// current returns a key as it is stored, or an empty one if it does not exist or has
// expired.
func (x *Store) current(namespace, stored string) stateKey {
	if k := x.known[stored]; k != nil && (k.expires == 0 || k.expires > x.entry.Now) {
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
		p.changed = true
		p.value = nil
		p.size = 0
		p.isNumber = false
		p.number = 0
		p.expires = 0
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
	return entry.AddTime(now, ttl)
}

// bytes returns what a key counts for the quota.
func (k *stateKey) bytes() int64 { return int64(len(k.stored)) + int64(k.size) }

// admit refuses changes that exceed a quota or the limit of the cluster.
func (x *Store) admit(namespace string, plan Transaction) *command.Result {
	var count, bytes int64
	for i := range plan {
		p := &plan[i]
		if !p.changed {
			continue
		}
		if old := x.known[p.stored]; old != nil {
			count, bytes = count-1, bytes-old.bytes()
		}
		if p.value != nil {
			count, bytes = count+1, bytes+p.bytes()
		}
	}
	used := x.quotas.Of(namespace)
	if refused := x.quotas.Admit(namespace, command.QuotaStateKeys, used.StateKeys, count); refused != nil {
		return refused
	}
	if refused := x.quotas.Admit(namespace, command.QuotaStateBytes, used.StateBytes, bytes); refused != nil {
		return refused
	}
	if count > 0 && len(x.known)+int(count) > x.Limit {
		return command.Refuse(command.CodeQuota, "too_many_state_keys", x.Limit)
	}
	return nil
}

// Commit executes a plan. All changed keys get the same new version.
func (x *Store) Commit(plan Transaction, version uint64) {
	for i := range plan {
		if p := &plan[i]; p.changed {
			x.entry.Spend()
			x.write(p, version)
		}
	}
}

func (x *Store) write(p *plannedKey, version uint64) {
	record, large := []byte(p.stored), false
	old := x.known[p.stored]
	if old != nil {
		x.forget(old)
	}
	if p.value != nil {
		k := p.stateKey
		k.version = version
		x.add(&k)
		v := Value{Version: k.version, Expires: k.expires, Changed: x.entry.Now, Size: k.size}
		large = k.size > InlineValue
		if large {
			x.entry.Put(LargeKey(record), codec.Encode(&largeRecord{Version: k.version, Value: p.value}))
		} else {
			v.Value = p.value
		}
		x.entry.Put(record, codec.Encode(&v))
	} else if old != nil {
		x.entry.Delete(record)
	}
	if old != nil && old.size > InlineValue && !large {
		x.entry.Delete(LargeKey(record))
	}
}

func (x *Store) add(k *stateKey) {
	k.place = -1
	if k.expires != 0 {
		x.due.Push(k)
	}
	x.known[k.stored] = k
	x.count(k, 1)
}

func (x *Store) forget(k *stateKey) {
	if k.expires != 0 {
		x.due.Remove(k)
	}
	delete(x.known, k.stored)
	x.count(k, -1)
}

func (x *Store) count(k *stateKey, by int64) {
	x.quotas.Add(k.namespace, quota.Amounts{StateKeys: by, StateBytes: by * k.bytes()})
}

// Sweep deletes expired keys within the budget. Expiry starts no work of its
// own, because readers ignore expired keys.
func (x *Store) Sweep() {
	due := &x.due
	for x.entry.Budget > 0 && due.Len() > 0 && due.Top().expires <= x.entry.Now {
		x.entry.Spend()
		x.write(&plannedKey{stateKey: *due.Top()}, 0)
	}
}

// Load restores a key from its record.
func (x *Store) Load(key, record []byte) error {
	names, rest, ok := keys.Names(key, 2)
	if !ok || len(rest) == 0 {
		return fmt.Errorf("%w: state key", codec.ErrDamaged)
	}
	v, err := codec.Decode[Value](record)
	if err != nil {
		return err
	}
	k := &stateKey{stored: string(key), namespace: names[0], version: v.Version, expires: v.Expires}
	k.measure(v.Value)
	k.size = v.Size
	x.add(k)
	return nil
}

// Value is the record of a key in the key-value state.
type Value struct {
	Version uint64 // higher after each change, and never used twice
	Expires int64  // Unix nanoseconds of the machine's time, 0 for never
	Changed int64
	Size    uint32 // of the value in bytes
	Value   []byte // JSON; nil if it has a record of its own
}

// largeRecord stores a value that is larger than InlineValue.
type largeRecord struct {
	Version uint64
	Value   []byte
}

// Name splits the key of a record into the task name and the key.
func Name(stored []byte) (task, key string, ok bool) {
	names, rest, ok := keys.Names(stored, 2)
	if !ok {
		return "", "", false
	}
	return names[1], string(rest), true
}

// LargeValue decodes the record of a value that has one of its own. It returns false
// if the value belongs to another version.
func LargeValue(b []byte, version uint64) (value []byte, ok bool) {
	record, err := codec.Decode[largeRecord](b)
	return record.Value, err == nil && record.Version == version
}

// Key returns the key of the record of a key in the key-value state. task is empty
// for a key that the tasks of the namespace share. With an empty key it returns the common
// prefix of all keys.
func Key(namespace, task, key string) []byte {
	return append(keys.ByNames(keys.KindStateKey, namespace, task), key...)
}

// Prefix returns the common prefix of all keys of a namespace's key-value state.
func Prefix(namespace string) []byte {
	return keys.ByNames(keys.KindStateKey, namespace)
}

// LargeKey returns the key of a value's own record.
func LargeKey(stored []byte) []byte {
	k := slices.Clone(stored)
	k[0] = keys.KindStateValue
	return k
}
