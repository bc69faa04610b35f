// Package audit is the part of the state machine that stores the audit log.
package audit

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
)

// Log is the state of the audit log. Its entries are numbered without gaps. The hash of
// each covers the hash before, so nobody can change or remove an entry unnoticed.
type Log struct {
	// Limit is the number of the newest entries that are kept, besides those of the last keptDays.
	// So no flood of entries can push out recent ones.
	Limit       uint64
	entry       *entry.Entry
	first, next uint64 // numbers of the oldest entry and of the next one
	hash        [sha256.Size]byte
	days        []day // the recent ones that have entries, oldest first
}

// day is a day since 1970, with the number of its first entry.
type day struct{ date, first uint64 }

const (
	keptDays  = 90
	dayLength = 24 * 3600e9 // nanoseconds
	// maxDeleted limits the work of one command. It is more than a command can add.
	maxDeleted = 2 * command.MaxAuditEntries
)

// New creates an empty log.
func New(e *entry.Entry) Log { return Log{Limit: 100_000, entry: e} }

// Append adds entries.
func (x *Log) Append(c *command.AppendAudit) command.Result {
	today := uint64(x.entry.Now / dayLength)
	if n := len(x.days); n == 0 || x.days[n-1].date < today {
		x.days = append(x.days, day{today, x.next})
	}
	x.days = slices.DeleteFunc(x.days, func(d day) bool { return d.date+keptDays < today })
	for _, text := range c.Entries {
		x.hash = sha256.Sum256(slices.Concat(x.hash[:], text))
		x.entry.Put(Key(x.entry.Shard, x.next), slices.Concat(x.hash[:], text))
		x.next++
	}
	for end := min(x.days[0].first, x.first+maxDeleted); x.first < end && x.next-x.first > x.Limit; x.first++ {
		x.entry.Delete(Key(x.entry.Shard, x.first))
	}
	head := binary.BigEndian.AppendUint64(nil, x.first)
	head = append(binary.BigEndian.AppendUint64(head, x.next), x.hash[:]...)
	for _, d := range x.days {
		head = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(head, d.date), d.first)
	}
	x.entry.Put(keys.Prefix(x.entry.Shard, keys.KindAuditHead), head)
	return command.Result{}
}

// Load restores the state from its record.
func (x *Log) Load(_, value []byte) error {
	if len(value) < 16+len(x.hash) || len(value)%16 != 0 || binary.BigEndian.Uint64(value) > binary.BigEndian.Uint64(value[8:]) {
		return fmt.Errorf("%w: state of the audit log", command.ErrDamaged)
	}
	x.first, x.next = binary.BigEndian.Uint64(value), binary.BigEndian.Uint64(value[8:])
	copy(x.hash[:], value[16:])
	for d := range slices.Chunk(value[16+len(x.hash):], 16) {
		x.days = append(x.days, day{binary.BigEndian.Uint64(d), binary.BigEndian.Uint64(d[8:])})
	}
	return nil
}

// Key returns the key of an entry of the audit log.
func Key(shard uint16, number uint64) []byte {
	return binary.BigEndian.AppendUint64(keys.Prefix(shard, keys.KindAudit), number)
}

// Decode decodes an entry of the audit log. The result aliases the record.
func Decode(key, value []byte) (number uint64, hash, text []byte, err error) {
	if len(key) != 3+8 || len(value) < sha256.Size {
		return 0, nil, nil, fmt.Errorf("%w: entry of the audit log", command.ErrDamaged)
	}
	return binary.BigEndian.Uint64(key[3:]), value[:sha256.Size], value[sha256.Size:], nil
}
