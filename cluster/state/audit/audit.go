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
	Limit       uint64 // of entries; the oldest ones are deleted
	entry       *entry.Entry
	first, next uint64 // numbers of the oldest entry and of the next one
	hash        [sha256.Size]byte
}

// New creates an empty log.
func New(e *entry.Entry) Log { return Log{Limit: 100_000, entry: e} }

// Append adds entries.
func (x *Log) Append(c *command.AppendAudit) command.Result {
	for _, text := range c.Entries {
		x.hash = sha256.Sum256(slices.Concat(x.hash[:], text))
		x.entry.Put(Key(x.entry.Shard, x.next), slices.Concat(x.hash[:], text))
		x.next++
	}
	for ; x.next-x.first > x.Limit; x.first++ {
		x.entry.Delete(Key(x.entry.Shard, x.first))
	}
	head := binary.BigEndian.AppendUint64(nil, x.first)
	head = binary.BigEndian.AppendUint64(head, x.next)
	x.entry.Put(keys.Prefix(x.entry.Shard, keys.KindAuditHead), append(head, x.hash[:]...))
	return command.Result{}
}

// Load restores the state from its record.
func (x *Log) Load(_, value []byte) error {
	if len(value) != 16+len(x.hash) || binary.BigEndian.Uint64(value) > binary.BigEndian.Uint64(value[8:]) {
		return fmt.Errorf("%w: state of the audit log", command.ErrDamaged)
	}
	x.first, x.next = binary.BigEndian.Uint64(value), binary.BigEndian.Uint64(value[8:])
	copy(x.hash[:], value[16:])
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
