// Package expiring is the part of the state machine that counts the records of finished tasks and runs towards the quota
// of their namespace, until they expire.
//
// It needs no memory for each task. Records that expire at about the same time share one sum, and each task's own record
// holds its queue.Charge. For example, a million tasks that end within ten minutes and are kept for a day need at most two sums.
package expiring

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math/bits"
	"slices"

	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

// Table holds the sums. Those of a namespace add up to its quota.Amounts.ExpiringBytes.
type Table struct {
	entry   *entry.Entry
	quotas  *quota.Table
	sums    []sum // sorted by time and namespace
	refunds refunds
}

// sum adds up the charges of a namespace that end at the same time.
type sum struct {
	until     int64
	namespace string
	bytes     int64
	dirty     bool // must be written at the next checkpoint
}

type sumRecord struct {
	Namespace string
	Charge    queue.Charge
}

func (s *sum) key() []byte {
	return append(binary.BigEndian.AppendUint64(keys.Prefix(keys.KindExpiring), uint64(s.until)), s.namespace...)
}

// New creates an empty table.
func New(e *entry.Entry, q *quota.Table) Table {
	return Table{entry: e, quotas: q, refunds: refunds{entry: e, ids: map[queue.ID]bool{}}}
}

const (
	precisionBits = 6  // leading bits of a retention that Until keeps
	secondBits    = 30 // bits of about one second, in nanoseconds
)

// Until returns the end of the charge for records that expire at a time. It rounds up by about a second, or by at most a 32nd of
// the retention. So a namespace has about 64 sums for each power of two among its retentions, whichever it chooses.
func (x *Table) Until(removed int64) int64 {
	if removed <= x.entry.Now {
		return 0
	}
	ignored := max(bits.Len64(uint64(removed-x.entry.Now))-precisionBits, secondBits)
	return removed | (1<<ignored - 1)
}

// Add counts a charge, unless its time is over.
func (x *Table) Add(namespace string, c queue.Charge) {
	if c.Until > x.entry.Now && c.Bytes > 0 {
		x.change(x.need(namespace, c.Until), c.Bytes)
	}
}

// Remove undoes Add.
func (x *Table) Remove(namespace string, c queue.Charge) {
	if at, ok := x.find(namespace, c.Until); ok && c.Bytes > 0 {
		x.change(&x.sums[at], -min(c.Bytes, x.sums[at].bytes))
	}
}

// Refund is Remove for a deleted task or run, whose charge the proposer has read after the log index readAfter.
// It takes effect at most once, even if several requests have read the same record.
func (x *Table) Refund(namespace string, id queue.ID, c queue.Charge, readAfter uint64) {
	if c.Until > x.entry.Now && x.refunds.claim(id, readAfter) {
		x.Remove(namespace, c)
	}
}

func (x *Table) find(namespace string, until int64) (at int, ok bool) {
	return slices.BinarySearchFunc(x.sums, sum{until: until, namespace: namespace}, func(a, b sum) int {
		return cmp.Or(cmp.Compare(a.until, b.until), cmp.Compare(a.namespace, b.namespace))
	})
}

func (x *Table) need(namespace string, until int64) *sum {
	at, ok := x.find(namespace, until)
	if !ok {
		x.sums = slices.Insert(x.sums, at, sum{until: until, namespace: namespace})
	}
	return &x.sums[at]
}

func (x *Table) change(s *sum, by int64) {
	s.bytes += by
	s.dirty = true
	x.quotas.Add(s.namespace, quota.Amounts{Bytes: by, ExpiringBytes: by})
}

// Next returns the time at which Sweep can drop the next sum, or 0 if there is none.
func (x *Table) Next() int64 {
	if len(x.sums) == 0 {
		return 0
	}
	return x.sums[0].until
}

// Sweep drops the sums whose time is over, within the budget.
func (x *Table) Sweep() {
	for x.entry.Budget > 0 && len(x.sums) > 0 && x.sums[0].until <= x.entry.Now {
		s := &x.sums[0]
		x.entry.Spend()
		x.change(s, -s.bytes)
		x.entry.Delete(s.key())
		x.sums = x.sums[1:]
	}
}

// WriteChanges writes the sums that have changed since the last call.
func (x *Table) WriteChanges() {
	for i := range x.sums {
		if s := &x.sums[i]; s.dirty {
			x.entry.Put(s.key(), codec.Encode(&sumRecord{s.namespace, queue.Charge{Bytes: s.bytes, Until: s.until}}))
			s.dirty = false
		}
	}
}

// Load restores a sum from its record.
func (x *Table) Load(_, value []byte) error {
	record, err := codec.Decode[sumRecord](value)
	if err != nil {
		return fmt.Errorf("sum of expiring records: %w", err)
	}
	s := x.need(record.Namespace, record.Charge.Until)
	x.change(s, record.Charge.Bytes)
	s.dirty = false
	return nil
}

// LoadRefund restores a refund from its record. Records must come in the order of their keys.
func (x *Table) LoadRefund(_, value []byte) error { return x.refunds.load(value) }
