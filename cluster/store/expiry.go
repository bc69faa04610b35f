package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

// Expiring tasks are recorded in lists, one for each minute and checkpoint. The
// checkpoint writes them. Once the machine's time has passed a list's minute,
// its tasks are deleted, a limited number with each checkpoint. The head record
// stores the progress, so that a sweep never has to skip the deleted entries of
// earlier ones.
//
//	list  own 'x', minute u64, Badger version of the checkpoint u64, part u16
//	head  own 'h' → the list's key after the own prefix, the number of its tasks
//	      that are already deleted, and if the next one is a run that is partly
//	      deleted, the last deleted key
const (
	minute = int64(60e9)
	// sweepTasks and sweepKeys limit the deletions in one checkpoint.
	sweepTasks = 2000
	sweepKeys  = 10_000
	// listTasks limits the length of a list, so that it fits into one value:
	// 10,000 tasks of at most 24 bytes.
	listTasks = 10_000
	// never stands for no minute.
	never = int64(math.MaxInt64)
)

// dueMinute returns the first full minute at or after a time.
func dueMinute(at int64) int64 {
	m := max(at, 0) / minute
	if at%minute > 0 {
		m++
	}
	return m
}

// sweeper is the flusher's state for the lists on disk.
type sweeper struct {
	head sweepHead
	// next is the minute of the first list, or never if there is none.
	next atomic.Int64
}

// sweepHead is the progress of sweeps. All lists before at are deleted, and so
// are the first gone tasks of the list at.
type sweepHead struct {
	at   listAt
	gone int
	last []byte // last deleted key of a run that is partly deleted, or nil
}

// listAt identifies a list. For the same minute, a later checkpoint's list
// comes after the earlier ones. So no new list is ever placed before the head.
type listAt struct {
	minute  int64
	version uint64
	part    uint16
}

func (l listAt) key() []byte {
	k := binary.BigEndian.AppendUint64(ownKey(ownExpiry), uint64(l.minute))
	k = binary.BigEndian.AppendUint64(k, l.version)
	return binary.BigEndian.AppendUint16(k, l.part)
}

func parseListKey(key []byte) (listAt, error) {
	b, ok := bytes.CutPrefix(key, ownKey(ownExpiry))
	if !ok || len(b) != 18 || b[0] >= 0x80 {
		return listAt{}, fmt.Errorf("not the key of an expiry list: %x", key)
	}
	return listAt{
		minute:  int64(binary.BigEndian.Uint64(b)),
		version: binary.BigEndian.Uint64(b[8:]),
		part:    binary.BigEndian.Uint16(b[16:]),
	}, nil
}

// NextExpiry returns the machine's time in Unix nanoseconds at which the first
// task on disk may be deleted. It returns 0 if there is none, or once an entry has
// reached that time: the next checkpoints then delete it without further entries.
// An idle leader advances the machine's time to it.
func (s *Store) NextExpiry() int64 {
	m := s.sweep.next.Load()
	if m == never || m <= s.appliedTime.Load()/minute {
		return 0
	}
	return m * minute
}

// HasExpired reports whether expired records are still on disk. The store deletes them in the background.
func (s *Store) HasExpired() bool { return s.sweep.due(s.appliedTime.Load()) }

// due reports whether anything can be deleted at a time.
func (s *sweeper) due(now int64) bool { return s.next.Load() <= now/minute }

// addLists adds the expiring tasks of a generation to lists. Tasks that are
// already due are added to the current minute, because the head may have passed
// theirs. It returns the minute of the first list.
func (b *batch) addLists(items []expiry, now int64, version uint64) (first int64) {
	for i := range items {
		items[i].minute = max(items[i].minute, now/minute)
	}
	slices.SortFunc(items, func(a, b expiry) int { return cmp.Compare(a.minute, b.minute) })
	first = never
	if len(items) > 0 {
		first = items[0].minute
	}
	for len(items) > 0 {
		at := listAt{minute: items[0].minute, version: version}
		n := 1
		for n < len(items) && items[n].minute == at.minute {
			n++
		}
		for part := range slices.Chunk(items[:n], listTasks) {
			b.put(at.key(), encodeList(part))
			at.part++
		}
		items = items[n:]
	}
	return first
}

// swept is the result of a sweep: the new head, the minute of the first
// remaining list, and the number of deleted tasks.
type swept struct {
	head  sweepHead
	next  int64
	tasks int
}

// addSweep deletes what is due at a time, within the limits, and moves the
// head.
func (s *Store) addSweep(b *batch, now int64) (swept, error) {
	sw := swept{head: s.sweep.head, next: never}
	it := s.iterate(s.version, bounds{prefix: ownKey(ownExpiry), from: sw.head.at.key()})
	defer it.Close()
	limit := len(b.ops) + sweepKeys
	for ; it.Valid(); it.Next() {
		at, err := parseListKey(it.Item().Key())
		if err != nil {
			return sw, err
		}
		if at.minute > now/minute || sw.tasks >= sweepTasks || len(b.ops) >= limit {
			sw.next = at.minute // the head stays before this list, because earlier ones may still be added
			break
		}
		if at != sw.head.at {
			sw.head = sweepHead{at: at}
		}
		whole, err := s.addList(b, it, &sw, limit)
		if err != nil {
			return sw, fmt.Errorf("expiry list %x: %w", it.Item().Key(), err)
		}
		if !whole {
			sw.next = at.minute
			break
		}
		b.delete(it.Item().KeyCopy(nil))
		at.part++
		sw.head = sweepHead{at: at}
	}
	b.put(ownKey(ownHead), sw.head.encode())
	return sw, nil
}

// addList deletes the tasks of the cursor's list, starting at the head. It
// reports whether it has deleted all.
func (s *Store) addList(b *batch, it *cursor, sw *swept, limit int) (whole bool, err error) {
	v, err := it.Item().ValueCopy(nil)
	if err != nil {
		return false, err
	}
	list, err := decodeList(v)
	if err != nil {
		return false, err
	}
	for sw.head.gone < len(list) {
		if sw.tasks >= sweepTasks || len(b.ops) >= limit {
			return false, nil
		}
		whole, err := s.addTask(b, list[sw.head.gone], &sw.head, limit)
		if err != nil || !whole {
			return false, err
		}
		sw.head.gone++
		sw.head.last = nil
		sw.tasks++
	}
	return true, nil
}

// manyAttempts is the number of attempts above which they are looked up on disk
// instead of computing their keys. Clients can cause any number of attempts.
const manyAttempts = 64

// addRun deletes the records of a run and its tasks, up to the limit. It
// continues where the last sweep stopped, because a large run needs several.
func (s *Store) addRun(b *batch, x expiry, head *sweepHead, limit int) (whole bool) {
	if head.last == nil && s.staysOn(x, head.at.minute) {
		return true
	}
	prefixes := keys.OfRun(x.id)
	if i := slices.IndexFunc(prefixes, func(p []byte) bool { return bytes.HasPrefix(head.last, p) }); i > 0 {
		prefixes = prefixes[i:]
	}
	for _, prefix := range prefixes {
		from := prefix
		if bytes.HasPrefix(head.last, prefix) {
			from = head.last
		}
		it := s.iterate(s.version, bounds{prefix: prefix, from: from})
		for ; it.Valid(); it.Next() {
			if len(b.ops) >= limit {
				it.Close()
				return false
			}
			head.last = it.Item().KeyCopy(nil)
			b.delete(head.last)
		}
		it.Close()
	}
	return true
}

// staysOn reports whether a run was reopened after its deletion had been
// scheduled for that minute. It is then unfinished again, or has ended again
// and expires later.
func (s *Store) staysOn(x expiry, minute int64) bool {
	if _, err := s.Get(keys.LiveRun(x.id)); err == nil {
		return true
	}
	raw, err := s.Get(keys.EndedRun(x.id))
	if err != nil {
		return false
	}
	v, err := state.DecodeRun(raw)
	return err == nil && dueMinute(v.RemovedAt) > minute
}

// aliasStays reports whether a newer task has the id that a client chose for an expired one.
func (s *Store) aliasStays(x expiry, minute int64) bool {
	raw, err := s.Get(keys.OfTask(x.id, 0)[0])
	if err != nil {
		return false
	}
	_, removed, err := state.DecodeAlias(raw)
	return err == nil && (removed == 0 || dueMinute(removed) > minute)
}

// addTask deletes the records of a task or run, up to the limit.
func (s *Store) addTask(b *batch, x expiry, head *sweepHead, limit int) (whole bool, err error) {
	if x.run {
		return s.addRun(b, x, head, limit), nil
	}
	if x.id.IsAlias() && s.aliasStays(x, head.at.minute) {
		return true, nil
	}
	if x.attempts > manyAttempts {
		it := s.iterate(s.version, bounds{prefix: keys.Attempt(x.id, 0)})
		defer it.Close()
		for ; it.Valid(); it.Next() {
			if len(b.ops) >= limit {
				return false, nil
			}
			b.delete(it.Item().KeyCopy(nil))
		}
		x.attempts = 0
	}
	for _, key := range keys.OfTask(x.id, x.attempts) {
		b.delete(key)
	}
	return true, nil
}

// expiryRecord is an item of a stored list. The minute is in the list's key.
type expiryRecord struct {
	ID    queue.ID
	Run   bool
	Count uint32 // attempts of a task, or tasks of a run
}

func encodeList(items []expiry) []byte {
	records := make([]expiryRecord, len(items))
	for i, x := range items {
		records[i] = expiryRecord{ID: x.id, Run: x.run, Count: x.attempts}
	}
	return codec.Encode(&records)
}

func decodeList(b []byte) ([]expiry, error) {
	records, err := codec.Decode[[]expiryRecord](b)
	list := make([]expiry, len(records))
	for i, r := range records {
		list[i] = expiry{id: r.ID, run: r.Run, attempts: r.Count}
	}
	return list, err
}

// headRecord is the stored form of a sweepHead.
type headRecord struct {
	Minute  int64
	Version uint64
	Part    uint16
	Gone    uint32
	Last    []byte
}

func (h sweepHead) encode() []byte {
	return codec.Encode(&headRecord{Minute: h.at.minute, Version: h.at.version, Part: h.at.part, Gone: uint32(h.gone), Last: h.last})
}

// maxHeadKey is the longest key of a run's records.
const maxHeadKey = 64

func decodeHead(b []byte) (sweepHead, error) {
	r, err := codec.Decode[headRecord](b)
	if err != nil {
		return sweepHead{}, err
	}
	if len(r.Last) > maxHeadKey || r.Minute < 0 || r.Gone > listTasks {
		return sweepHead{}, fmt.Errorf("%w: expiry header %x", codec.ErrDamaged, b)
	}
	return sweepHead{at: listAt{minute: r.Minute, version: r.Version, part: r.Part}, gone: int(r.Gone), last: slices.Clone(r.Last)}, nil
}
