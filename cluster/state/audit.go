package state

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
)

// auditLog is the state of the audit log. Its entries are numbered without gaps. The hash of
// each covers the hash before, so nobody can change or remove an entry unnoticed.
type auditLog struct {
	first, next uint64 // numbers of the oldest entry and of the next one
	hash        [sha256.Size]byte
}

func (m *Machine) appendAudit(c *command.AppendAudit) command.Result {
	a := &m.audit
	for _, text := range c.Entries {
		a.hash = sha256.Sum256(slices.Concat(a.hash[:], text))
		m.sink.Put(AuditKey(m.shard, a.next), slices.Concat(a.hash[:], text))
		a.next++
	}
	for ; a.next-a.first > m.max.auditEntries; a.first++ {
		m.sink.Delete(AuditKey(m.shard, a.first))
	}
	head := binary.BigEndian.AppendUint64(nil, a.first)
	head = binary.BigEndian.AppendUint64(head, a.next)
	m.sink.Put(Prefix(m.shard, kindAuditHead), append(head, a.hash[:]...))
	return command.Result{}
}

func (m *Machine) loadAudit(_, value []byte) error {
	a := &m.audit
	if len(value) != 16+len(a.hash) || binary.BigEndian.Uint64(value) > binary.BigEndian.Uint64(value[8:]) {
		return fmt.Errorf("%w: state of the audit log", command.ErrDamaged)
	}
	a.first, a.next = binary.BigEndian.Uint64(value), binary.BigEndian.Uint64(value[8:])
	copy(a.hash[:], value[16:])
	return nil
}

// AuditKey returns the key of an entry of the audit log.
func AuditKey(shard uint16, number uint64) []byte {
	return binary.BigEndian.AppendUint64(Prefix(shard, KindAudit), number)
}

// DecodeAudit decodes an entry of the audit log. The result aliases the record.
func DecodeAudit(key, value []byte) (number uint64, hash, text []byte, err error) {
	if len(key) != 3+8 || len(value) < sha256.Size {
		return 0, nil, nil, fmt.Errorf("%w: entry of the audit log", command.ErrDamaged)
	}
	return binary.BigEndian.Uint64(key[3:]), value[:sha256.Size], value[sha256.Size:], nil
}
