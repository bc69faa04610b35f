package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/folder"
)

// Each log entry has its own checksum. The leader computes it in memory, and it
// is verified wherever the entry is read. bbolt has no checksums for its data.

// ErrDamaged reports that a log entry differs from what was written.
var ErrDamaged = errors.New("the log is damaged")

// AuthorSize is the size of the id of an entry's author, which precedes the checksum.
const AuthorSize = 8

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksum covers an entry and the id of its author, which is empty for Raft's own entries.
func checksum(l *raft.Log, author []byte) uint32 {
	var head [17]byte
	binary.LittleEndian.PutUint64(head[:], l.Index)
	binary.LittleEndian.PutUint64(head[8:], l.Term)
	head[16] = byte(l.Type)
	return crc32.Update(crc32.Update(crc32.Checksum(head[:], castagnoli), castagnoli, author), castagnoli, l.Data)
}

// sign adds a checksum to an entry, after the id of its author, or verifies the existing one.
func sign(l *raft.Log) error {
	if n := len(l.Extensions); n != 0 && n != AuthorSize {
		return verify(l)
	}
	l.Extensions = binary.LittleEndian.AppendUint32(slices.Clip(l.Extensions), checksum(l, l.Extensions))
	return nil
}

// verify returns an error if an entry differs from what its leader wrote.
func verify(l *raft.Log) error {
	if at := len(l.Extensions) - 4; at < 0 || binary.LittleEndian.Uint32(l.Extensions[at:]) != checksum(l, l.Extensions[:at]) {
		return fmt.Errorf("%w: entry %d of term %d does not match its checksum", ErrDamaged, l.Index, l.Term)
	}
	return nil
}

// signValue returns a term or a vote, followed by a checksum that also covers its key.
func signValue(key, value []byte) []byte {
	return binary.LittleEndian.AppendUint32(slices.Clip(value), crc32.Checksum(slices.Concat(key, value), castagnoli))
}

// verifyValue undoes signValue.
func verifyValue(key, signed []byte) ([]byte, error) {
	value := signed[:max(len(signed)-crc32.Size, 0)]
	if !bytes.Equal(signed, signValue(key, value)) {
		return nil, fmt.Errorf("%w: %.40q does not match its checksum", ErrDamaged, key)
	}
	return value, nil
}

// Guarded calls open and converts a panic to an error that wraps ErrDamaged.
// Raft panics if it cannot read an entry while it starts.
func Guarded[T any](open func() (T, error)) (v T, err error) {
	defer func() {
		fault := recover()
		if fault == nil {
			return
		}
		why, ok := fault.(error)
		if !ok {
			why = fmt.Errorf("%v", fault)
		}
		if !errors.Is(why, ErrDamaged) {
			why = fmt.Errorf("%w: %w", ErrDamaged, why)
		}
		err = fmt.Errorf("%w: %s", why, folder.DamagedAdvice)
	}()
	return open()
}
