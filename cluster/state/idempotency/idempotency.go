// Package idempotency is the part of the state machine that answers repeated requests.
package idempotency

import (
	"cmp"
	"crypto/sha256"
	"slices"
	"sync"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/cluster/state/shrink"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
)

// TTL is the time in nanoseconds for which an idempotency key is
// remembered. BriefTTL applies to keys that a client has generated for its own
// retries; with it, 15,000 requests per second fit into maxKeys.
const (
	TTL      = int64(24 * 3600e9)
	BriefTTL = int64(300e9)
)

// maxKeys is the limit of keys in all namespaces. Each takes 130 to 180 bytes
// of memory. At the limit, requests with a new key are refused: forgetting a
// key early could execute a repeated request twice.
const maxKeys = 5_000_000

// Keys maps idempotency keys to the results of their first requests. To
// save memory it stores hashes of keys, and only the first of consecutive ids.
type Keys struct {
	Limit  int // of size
	entry  *entry.Entry
	quotas *quota.Table
	known  map[[16]byte]request
	rest   map[[16]byte][]queue.ID // ids that are not consecutive
	day    []dueKey                // ordered by due time, because all have the same TTL
	brief  []dueKey                // likewise
	size   int                     // number of keys and of ids in rest
	owners owners
	peak   struct{ known, rest, day, brief int }
}

// New creates an empty set of keys.
func New(e *entry.Entry, q *quota.Table) Keys {
	return Keys{Limit: maxKeys, entry: e, quotas: q, known: map[[16]byte]request{}, rest: map[[16]byte][]queue.ID{}, owners: newOwners()}
}

// Count returns the number of keys of a namespace.
func (x *Keys) Count(namespace string) int64 { return x.owners.count(namespace) }

// First returns the first id that the request with a key has created, also if the key has expired.
func (x *Keys) First(namespace string, i *command.Idempotency) (id queue.ID, known bool) {
	e, known := x.known[hash(namespace, i)]
	return e.first, known
}

// Delete forgets a key before its time.
func (x *Keys) Delete(k [16]byte) {
	x.forget(k)
	x.entry.Delete(keys.ByID(keys.KindIdem, k))
}

// Shrink releases memory.
func (x *Keys) Shrink() {
	x.known, x.rest = shrink.Map(x.known, &x.peak.known), shrink.Map(x.rest, &x.peak.rest)
	x.day, x.brief = shrink.List(x.day, &x.peak.day), shrink.List(x.brief, &x.peak.brief)
}

// FinishLoad must be called after all records are loaded.
func (x *Keys) FinishLoad() {
	slices.SortFunc(x.day, compareDue)
	slices.SortFunc(x.brief, compareDue)
}

type request struct {
	body  [16]byte
	first queue.ID
	due   int64
	count uint32
	brief bool
	owner uint32 // number of its namespace, see owners
}

type dueKey struct {
	due int64
	key [16]byte
}

// HashOf returns the hash of a request's key, or zero if it has none.
func HashOf(namespace string, i *command.Idempotency) (k [16]byte) {
	if i != nil {
		k = hash(namespace, i)
	}
	return k
}

func hash(namespace string, i *command.Idempotency) (k [16]byte) {
	h := sha256.Sum256([]byte(namespace + "\x00" + i.Route + "\x00" + i.Key))
	copy(k[:], h[:])
	return k
}

// answer returns the result of the first request with the same key, if the key
// is known.
func (x *Keys) answer(namespace string, i *command.Idempotency, now int64) (command.Result, bool) {
	if i == nil {
		return command.Result{}, false
	}
	k := hash(namespace, i)
	e, ok := x.known[k]
	if !ok || e.due <= now {
		return command.Result{}, false
	}
	if e.body != i.Body {
		return *command.Refuse(command.CodeIdempotency, "idempotency_key_reused"), true
	}
	return command.Result{Replayed: true, IDs: x.idsOf(k, &e)}, true
}

func (x *Keys) idsOf(k [16]byte, e *request) []queue.ID {
	if rest := x.rest[k]; rest != nil {
		return rest
	}
	ids := make([]queue.ID, e.count)
	for n := range ids {
		ids[n] = e.first.Plus(uint32(n))
	}
	return ids
}

// Check returns the result for a request that must not be executed: the
// result of the first request with its key, or a refusal if no more keys can be
// stored.
func (x *Keys) Check(namespace string, i *command.Idempotency) (command.Result, bool) {
	if r, done := x.answer(namespace, i, x.entry.Now); done || i == nil {
		return r, done
	}
	if x.size >= x.Limit {
		x.Sweep()
	}
	if refused := x.quotas.Admit(namespace, command.QuotaKeys, x.owners.count(namespace), 1); refused != nil {
		refused.Code = command.CodeIdempotencyFull
		return *refused, true
	}
	if x.size < x.Limit {
		return command.Result{}, false
	}
	return *command.Refuse(command.CodeIdempotencyFull, "too_many_idempotency_keys", x.size), true
}

// KeyReader has the methods that are safe for concurrent use.
type KeyReader struct {
	mu *sync.RWMutex
	of *Keys
}

// NewReader creates a KeyReader. Whoever changes of must hold mu.
func NewReader(mu *sync.RWMutex, of *Keys) KeyReader { return KeyReader{mu, of} }

// Answered returns the result of the first request with the same key, if the
// key is known.
func (r KeyReader) Answered(namespace string, i *command.Idempotency) (command.Result, bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.of.answer(namespace, i, r.of.entry.Now)
}

// requestRecord is the stored form of a request.
type requestRecord struct {
	Namespace string
	Body      [16]byte
	First     queue.ID
	Count     uint32
	Due       int64
	Brief     bool
	IDs       []queue.ID // only if they do not count up from First
}

// Remember stores a key with the ids that its request has created.
func (x *Keys) Remember(namespace string, i *command.Idempotency, ids []queue.ID) {
	if i == nil {
		return
	}
	e := request{body: i.Body, count: uint32(len(ids)), due: x.entry.After(TTL), brief: i.Brief}
	if i.Brief {
		e.due = x.entry.After(BriefTTL)
	}
	if len(ids) > 0 {
		e.first = ids[0]
	}
	var rest []queue.ID
	for n, id := range ids {
		if e.first.Plus(uint32(n)) != id {
			rest = ids
			break
		}
	}
	k := hash(namespace, i)
	e.owner = x.owners.number(namespace)
	x.add(k, e, rest)
	list := x.list(&e)
	*list = heap.InsertSorted(*list, dueKey{e.due, k}, compareDue)
	record := requestRecord{Namespace: namespace, Body: e.body, First: e.first, Count: e.count, Due: e.due, Brief: e.brief, IDs: rest}
	x.entry.Put(keys.ByID(keys.KindIdem, k), codec.Encode(&record))
}

func (x *Keys) add(k [16]byte, e request, rest []queue.ID) {
	x.owners.add(e.owner, 1) // first, or the number could be freed in between
	x.forget(k)
	x.known[k] = e
	if rest != nil {
		x.rest[k] = rest
	}
	x.size += 1 + len(rest)
}

// list returns the list in which an entry expires.
func (x *Keys) list(e *request) *[]dueKey {
	if e.brief {
		return &x.brief
	}
	return &x.day
}

func compareDue(a, b dueKey) int {
	return cmp.Or(cmp.Compare(a.due, b.due), slices.Compare(a.key[:], b.key[:]))
}

func (x *Keys) forget(k [16]byte) {
	if e, known := x.known[k]; known {
		x.owners.add(e.owner, -1)
		x.size -= 1 + len(x.rest[k])
		delete(x.known, k)
		delete(x.rest, k)
	}
}

// Load restores a key from its record.
func (x *Keys) Load(key, b []byte) error {
	record, err := codec.Decode[requestRecord](b)
	if err != nil {
		return err
	}
	e := request{body: record.Body, first: record.First, count: record.Count, due: record.Due, brief: record.Brief}
	e.owner = x.owners.number(record.Namespace)
	var k [16]byte
	copy(k[:], key[1:])
	x.add(k, e, record.IDs)
	list := x.list(&e)
	*list = append(*list, dueKey{e.due, k}) // sorted after all records are loaded
	return nil
}

// Sweep forgets, within the budget, keys that have expired. They set no timer:
// it does no harm to Remember a key a little longer.
func (x *Keys) Sweep() {
	x.day = x.sweepList(x.day)
	x.brief = x.sweepList(x.brief)
}

func (x *Keys) sweepList(list []dueKey) []dueKey {
	for x.entry.Budget > 0 && len(list) > 0 && list[0].due <= x.entry.Now {
		first := list[0]
		list = list[1:]
		if x.known[first.key].due != first.due { // the key was used again
			continue
		}
		x.entry.Spend()
		x.Delete(first.key)
	}
	return list
}

// owners counts keys by namespace. A key refers to its namespace by a number,
// so that millions of keys contain no pointers for the garbage collector to
// follow.
type owners struct {
	numbers map[string]uint32
	names   []string // by number
	counts  []int64  // by number
	free    []uint32
}

// newOwners creates an empty table.
func newOwners() owners {
	return owners{numbers: map[string]uint32{}}
}

// number returns the number of a namespace, and assigns one if it has none.
func (o *owners) number(name string) uint32 {
	if n, ok := o.numbers[name]; ok {
		return n
	}
	n := uint32(len(o.names))
	if last := len(o.free) - 1; last >= 0 {
		n, o.free = o.free[last], o.free[:last]
	} else {
		o.names, o.counts = append(o.names, ""), append(o.counts, 0)
	}
	o.names[n], o.numbers[name] = name, n
	return n
}

// add changes the number of keys in a namespace. The namespace's number is
// freed with its last key.
func (o *owners) add(n uint32, by int64) {
	o.counts[n] += by
	if o.counts[n] == 0 {
		delete(o.numbers, o.names[n])
		o.names[n], o.free = "", append(o.free, n)
	}
}

func (o *owners) count(name string) int64 {
	if n, ok := o.numbers[name]; ok {
		return o.counts[n]
	}
	return 0
}
