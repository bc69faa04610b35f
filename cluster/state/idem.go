package state

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// idemTTL is the time in nanoseconds for which an idempotency key is
// remembered. briefTTL applies to keys that a client has generated for its own
// retries; with it, 15,000 requests per second fit into maxIdem.
const (
	idemTTL  = int64(24 * 3600e9)
	briefTTL = int64(300e9)
)

// maxIdem is the limit of keys in all namespaces. Each takes 130 to 180 bytes
// of memory. At the limit, requests with a new key are refused: forgetting a
// key early could execute a repeated request twice.
const maxIdem = 5_000_000

// idempotency maps idempotency keys to the results of their first requests. To
// save memory it stores hashes of keys, and only the first of consecutive ids.
type idempotency struct {
	known  map[[16]byte]idemEntry
	rest   map[[16]byte][]queue.ID // ids that are not consecutive
	day    []idemDue               // ordered by due time, because all have the same TTL
	brief  []idemDue               // likewise
	size   int                     // number of keys and of ids in rest
	owners owners
	limit  int
}

type idemEntry struct {
	body  [16]byte
	first queue.ID
	due   int64
	count uint32
	brief bool
	owner uint32 // number of its namespace, see owners
}

type idemDue struct {
	due int64
	key [16]byte
}

func newIdempotency() idempotency {
	return idempotency{known: map[[16]byte]idemEntry{}, rest: map[[16]byte][]queue.ID{}, limit: maxIdem, owners: newOwners()}
}

// keyOf returns the hash of a request's key, or zero if it has none.
func keyOf(namespace string, i *command.Idempotency) (k [16]byte) {
	if i != nil {
		k = idemHash(namespace, i)
	}
	return k
}

func idemHash(namespace string, i *command.Idempotency) (k [16]byte) {
	h := sha256.Sum256([]byte(namespace + "\x00" + i.Route + "\x00" + i.Key))
	copy(k[:], h[:])
	return k
}

// answer returns the result of the first request with the same key, if the key
// is known.
func (x *idempotency) answer(namespace string, i *command.Idempotency, now int64) (command.Result, bool) {
	if i == nil {
		return command.Result{}, false
	}
	k := idemHash(namespace, i)
	e, ok := x.known[k]
	if !ok || e.due <= now {
		return command.Result{}, false
	}
	if e.body != i.Body {
		return *command.Refuse(command.CodeIdempotency, "idempotency_key_reused"), true
	}
	return command.Result{Replayed: true, IDs: x.idsOf(k, &e)}, true
}

func (x *idempotency) idsOf(k [16]byte, e *idemEntry) []queue.ID {
	if rest := x.rest[k]; rest != nil {
		return rest
	}
	ids := make([]queue.ID, e.count)
	for n := range ids {
		ids[n] = e.first.Plus(uint32(n))
	}
	return ids
}

// answered returns the result for a request that must not be executed: the
// result of the first request with its key, or a refusal if no more keys can be
// stored.
func (m *Machine) answered(namespace string, i *command.Idempotency) (command.Result, bool) {
	if r, done := m.idem.answer(namespace, i, m.now); done || i == nil {
		return r, done
	}
	if m.idem.size >= m.idem.limit {
		m.idem.sweep(m)
	}
	if refused := m.overQuota(namespace, command.QuotaKeys, m.idem.owners.count(namespace), 1); refused != nil {
		refused.Code = command.CodeIdempotencyFull
		return *refused, true
	}
	if m.idem.size < m.idem.limit {
		return command.Result{}, false
	}
	return *command.Refuse(command.CodeIdempotencyFull, "too_many_idempotency_keys", m.idem.size), true
}

// once executes a command that creates no tasks, unless its key is known. The
// key is only stored if the command succeeds.
func (m *Machine) once(c command.Command, namespace string, i *command.Idempotency, do func() command.Result) command.Result {
	r, done := m.answered(namespace, i)
	if m.runsWithoutKey(c, &r) {
		return do()
	}
	if done {
		return r
	}
	if r = do(); r.Code == command.OK {
		m.remember(namespace, i, nil)
	}
	return r
}

// runsWithoutKey reports whether a command is executed although its key has no room. Otherwise
// users could not pause, revoke or purge the work that has used up their keys.
func (m *Machine) runsWithoutKey(c command.Command, answer *command.Result) bool {
	return answer.Code == command.CodeIdempotencyFull && !command.IsNewWork(c)
}

// Answered returns the result of the first request with the same key, if the
// key is known.
func (m *Machine) Answered(namespace string, i *command.Idempotency) (command.Result, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.idem.answer(namespace, i, m.now)
}

// remember stores a key with the ids that its request has created.
func (m *Machine) remember(namespace string, i *command.Idempotency, ids []queue.ID) {
	if i == nil {
		return
	}
	e := idemEntry{body: i.Body, count: uint32(len(ids)), due: satAdd(m.now, idemTTL), brief: i.Brief}
	if i.Brief {
		e.due = satAdd(m.now, briefTTL)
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
	k := idemHash(namespace, i)
	e.owner = m.idem.owners.number(namespace)
	m.idem.add(k, e, rest)
	line := m.idem.line(&e)
	*line = inOrder(*line, idemDue{e.due, k}, compareIdem)
	w := command.NewWriter(nil)
	w.Bytes(e.body[:])
	w.ID(e.first)
	w.Uint(uint64(e.count))
	w.Int(e.due)
	w.Bool(e.brief)
	w.Uint(uint64(len(rest)))
	for _, id := range rest {
		w.ID(id)
	}
	if e.owner != 0 {
		w.String(namespace)
	}
	m.sink.Put(append(Prefix(m.shard, kindIdem), k[:]...), w.Done())
}

func (x *idempotency) add(k [16]byte, e idemEntry, rest []queue.ID) {
	x.owners.add(e.owner, 1) // first, or the number could be freed in between
	x.forget(k)
	x.known[k] = e
	if rest != nil {
		x.rest[k] = rest
	}
	x.size += 1 + len(rest)
}

// line returns the list in which an entry expires.
func (x *idempotency) line(e *idemEntry) *[]idemDue {
	if e.brief {
		return &x.brief
	}
	return &x.day
}

// inOrder inserts d into a sorted list, after all that compare equal. New
// elements usually belong at the end. Elements with the same time are ordered
// by key, because their order of arrival is lost in a restart.
func inOrder[T any](list []T, d T, compare func(a, b T) int) []T {
	if n := len(list); n == 0 || compare(list[n-1], d) <= 0 {
		return append(list, d)
	}
	at, _ := slices.BinarySearchFunc(list, d, func(a, d T) int { // finds the first element after d
		if compare(a, d) > 0 {
			return 1
		}
		return -1
	})
	return slices.Insert(list, at, d)
}

func compareIdem(a, b idemDue) int {
	return cmp.Or(cmp.Compare(a.due, b.due), slices.Compare(a.key[:], b.key[:]))
}

func (x *idempotency) forget(k [16]byte) {
	if e, known := x.known[k]; known {
		x.owners.add(e.owner, -1)
		x.size -= 1 + len(x.rest[k])
		delete(x.known, k)
		delete(x.rest, k)
	}
}

func (x *idempotency) load(key, b []byte) error {
	r := command.NewReader(b)
	var e idemEntry
	var rest []queue.ID
	copy(e.body[:], r.Bytes())
	e.first, e.count, e.due = r.ID(), r.Uint32(), r.Int()
	e.brief = r.Bool()
	if n := r.Count(16); n > 0 {
		rest = make([]queue.ID, n)
		for i := range rest {
			rest[i] = r.ID()
		}
	}
	if r.HasMore() {
		e.owner = x.owners.number(r.String())
	}
	var k [16]byte
	copy(k[:], key[3:])
	x.add(k, e, rest)
	line := x.line(&e)
	*line = append(*line, idemDue{e.due, k}) // sorted after all records are loaded
	return r.Err("idempotency record")
}

// sweep forgets, within the budget, keys that have expired. They set no timer:
// it does no harm to remember a key a little longer.
func (x *idempotency) sweep(m *Machine) {
	x.day = x.sweepList(m, x.day)
	x.brief = x.sweepList(m, x.brief)
}

func (x *idempotency) sweepList(m *Machine, list []idemDue) []idemDue {
	for m.budget > 0 && len(list) > 0 && list[0].due <= m.now {
		first := list[0]
		list = list[1:]
		if x.known[first.key].due != first.due { // the key was used again
			continue
		}
		m.spendBudget()
		x.forget(first.key)
		m.sink.Delete(append(Prefix(m.shard, kindIdem), first.key[:]...))
	}
	return list
}
