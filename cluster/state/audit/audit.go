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
	"github.com/windrow-dev/windrow/internal/codec"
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
type day struct{ Date, First uint64 }

// headRecord is the stored form of a Log.
type headRecord struct {
	First, Next uint64
	Hash        [sha256.Size]byte
	Days        []day
}

// entryRecord is the stored form of an entry.
type entryRecord struct {
	Hash [sha256.Size]byte
	Text []byte
}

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
	if n := len(x.days); n == 0 || x.days[n-1].Date < today {
		x.days = append(x.days, day{today, x.next})
	}
	x.days = slices.DeleteFunc(x.days, func(d day) bool { return d.Date+keptDays < today })
	for _, text := range c.Entries {
		x.hash = sha256.Sum256(slices.Concat(x.hash[:], text))
		x.entry.Put(Key(x.next), codec.Encode(&entryRecord{Hash: x.hash, Text: text}))
		x.next++
	}
	firstKept := min(x.days[0].First, x.first+maxDeleted) // days is not empty: it has at least today
	for x.first < firstKept && x.next-x.first > x.Limit {
		x.entry.Delete(Key(x.first))
		x.first++
	}
	head := codec.Encode(&headRecord{First: x.first, Next: x.next, Hash: x.hash, Days: x.days})
	x.entry.Put(keys.Prefix(keys.KindAuditHead), head)
	return command.Result{}
}

// Load restores the state from its record.
func (x *Log) Load(_, value []byte) error {
	record, err := codec.Decode[headRecord](value)
	if err != nil {
		return err
	}
	if record.First > record.Next {
		return fmt.Errorf("%w: state of the audit log", codec.ErrDamaged)
	}
	x.first = record.First
	x.next = record.Next
	x.hash = record.Hash
	x.days = record.Days
	return nil
}

// Key returns the key of an entry of the audit log.
func Key(number uint64) []byte {
	return binary.BigEndian.AppendUint64(keys.Prefix(keys.KindAudit), number)
}

// Decode decodes an entry of the audit log. The result aliases the record.
func Decode(key, value []byte) (number uint64, hash, text []byte, err error) {
	if len(key) != 1+8 {
		return 0, nil, nil, fmt.Errorf("%w: entry of the audit log", codec.ErrDamaged)
	}
	record, err := codec.Decode[entryRecord](value)
	return binary.BigEndian.Uint64(key[1:]), record.Hash[:], record.Text, err
}
