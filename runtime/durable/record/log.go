package record

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
)

// MaxLog is the size of a log in bytes at which it is given up. Only a snapshot can then store the function.
const MaxLog = 16 << 20

// Kind says what an entry of a log is.
type Kind byte

// Kinds of entries.
const (
	WallClock      Kind = iota // nanoseconds since 1970
	MonotonicClock             // nanoseconds
	Choice                     // a number that the sandbox has chosen
	Checksum                   // of the instance at a wait
	Random                     // bytes
	Envelope                   // bytes
	hostCall
	hostCallWithData
)

// Diverged says how a replay has left its log. The methods of Log panic with it, which ends the guest.
type Diverged string

func (d Diverged) Error() string { return string(d) }

// Log contains all that a guest has received and cannot compute. While it has entries that the guest has not received again, it
// replays: its methods return the old values. After that, they add the new ones. The zero value does neither.
type Log struct {
	entries []byte
	unread  reader
	last    [Random]int64 // numbers are stored as differences
	on      bool
}

// Reset empties the log. If it is not on, it adds nothing.
func (l *Log) Reset(on bool) {
	if cap(l.entries) > chunkSize {
		l.entries = nil
	}
	*l = Log{entries: l.entries[:0], on: on}
}

// Start begins a log that first replays what Compressed has returned.
func (l *Log) Start(compressed []byte) (err error) {
	l.Reset(true)
	l.entries, err = decompress(l.entries, compressed, MaxLog)
	l.unread.rest = l.entries
	return err
}

// Since returns the entries from a position on, together with other data of the caller.
func (l *Log) Since(position int, data []byte) []byte {
	return compress(append(appendBytes(nil, l.entries[position:]), data...))
}

// Extend adds what Since has returned to a log that has only been started, and returns the other data.
func (l *Log) Extend(more []byte) (data []byte, err error) {
	plain, _ := decompress(nil, more, 8*MaxLog) // without bytes, the reader fails
	in := reader{rest: plain}
	l.entries = append(l.entries, in.bytes()...)
	l.unread.rest = l.entries
	if in.failed || len(l.entries) > MaxLog {
		return nil, ErrDamaged
	}
	return in.rest, nil
}

// Position returns the size in bytes of the entries that the guest has received.
func (l *Log) Position() int { return len(l.entries) - len(l.unread.rest) }

// Compressed returns all entries.
func (l *Log) Compressed() []byte { return compress(l.entries) }

// Len returns the size of all entries in bytes.
func (l *Log) Len() int { return len(l.entries) }

// Complete reports whether the log has everything since its start.
func (l *Log) Complete() bool { return l.on }

// Replaying reports whether the next value comes from the log.
func (l *Log) Replaying() bool { return len(l.unread.rest) > 0 }

// CallFollows reports whether the next value of a replay is the answer to a host call.
func (l *Log) CallFollows() bool { return l.Replaying() && Kind(l.unread.rest[0]) >= hostCall }

// add begins an entry with n bytes of data, and reports whether it has.
func (l *Log) add(k Kind, n int) bool {
	const maxHead = 32
	if l.on && len(l.entries)+maxHead+n > MaxLog {
		l.Reset(false)
	}
	if l.on {
		l.entries = append(l.entries, byte(k))
	}
	return l.on
}

func (l *Log) expect(ok bool) {
	if !ok || l.unread.failed {
		panic(Diverged(fmt.Sprintf("it asks the host for something else than before, at byte %d of %d", l.Position(), len(l.entries))))
	}
}

// Number passes a number to the guest.
func (l *Log) Number(k Kind, v int64) int64 {
	if l.Replaying() {
		kind, zigzag := l.unread.number(), l.unread.number()
		l.expect(kind == uint64(k))
		v = l.last[k] + (int64(zigzag>>1) ^ -int64(zigzag&1))
	} else if l.add(k, 0) {
		l.entries = binary.AppendVarint(l.entries, v-l.last[k])
	}
	l.last[k] = v
	return v
}

// Bytes passes bytes to the guest. The result is valid until the log is reset.
func (l *Log) Bytes(k Kind, b []byte) []byte {
	if l.Replaying() {
		kind, old := l.unread.number(), l.unread.bytes()
		l.expect(kind == uint64(k))
		return old
	}
	if l.add(k, len(b)) {
		l.entries = appendBytes(l.entries, b)
	}
	return b
}

// Answer is the host's answer to windrow.call.
type Answer struct {
	Code    int64  // 0, or the negative code of an error
	HasData bool   // otherwise, the guest can still read what an earlier call has left
	Data    []byte // for windrow.read
}

// Call passes the answer to a host call to the guest. A replay does not call perform, and compares a checksum of the call.
func (l *Log) Call(op int32, arg []byte, perform func() Answer) Answer {
	if !l.on {
		return perform()
	}
	sum := uint64(crc32.Update(uint32(op), crc32.IEEETable, arg))
	if l.Replaying() {
		kind, old, code, data := Kind(l.unread.number()), l.unread.number(), l.unread.number(), l.unread.bytes()
		l.expect((kind == hostCall || kind == hostCallWithData) && old == sum)
		return Answer{-int64(code), kind == hostCallWithData, data}
	}
	a, kind := perform(), hostCall
	if a.HasData {
		kind = hostCallWithData
	}
	if l.add(kind, len(a.Data)) {
		l.entries = appendBytes(binary.AppendUvarint(binary.AppendUvarint(l.entries, sum), uint64(-a.Code)), a.Data)
	}
	return a
}
