package command

import (
	"encoding/binary"
	"fmt"
)

// batchFormat is the first byte of every log entry. Development builds have used 1.
const batchFormat = 2

// AppendBatch starts a log entry. t is the machine's time in Unix nanoseconds.
// count is the number of AppendCommand calls that follow.
func AppendBatch(dst []byte, t int64, count int) []byte {
	dst = append(dst, batchFormat)
	dst = binary.AppendVarint(dst, t)
	return binary.AppendUvarint(dst, uint64(count))
}

// AppendCommand appends an encoded command to a log entry.
func AppendCommand(dst, cmd []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(cmd)))
	return append(dst, cmd...)
}

// Batch is a decoded log entry. Its commands alias the entry.
type Batch struct {
	T        int64
	Commands []Command
}

// CommandError reports which command of a log entry cannot be decoded.
type CommandError struct {
	Place int // index from 0
	Err   error
}

func (e *CommandError) Error() string { return fmt.Sprintf("command %d: %v", e.Place, e.Err) }

// Unwrap returns the decoder's error.
func (e *CommandError) Unwrap() error { return e.Err }

// DecodeBatch decodes a log entry. After an error that wraps ErrNewer or ErrOlder, the
// node must stop. A *CommandError names the command that failed.
func DecodeBatch(b []byte) (Batch, error) {
	return DecodeBatchWithout(b, func(int) bool { return false })
}

// DecodeBatchWithout works like DecodeBatch, but returns nil for the commands
// that skip selects.
func DecodeBatchWithout(b []byte, skip func(place int) bool) (Batch, error) {
	r := &Reader{b: b}
	switch f := r.Byte(); {
	case f > batchFormat:
		return Batch{}, fmt.Errorf("%w: entry format %d", ErrNewer, f)
	case f == 0:
		return Batch{}, fmt.Errorf("%w: entry format %d", ErrDamaged, f)
	case f < batchFormat:
		return Batch{}, ErrOlder
	}
	out := Batch{T: r.Int()}
	n := r.Count(2)
	out.Commands = make([]Command, 0, n)
	var fault error
	for i := range n {
		raw := r.Bytes()
		if r.bad {
			break
		}
		if skip(i) {
			out.Commands = append(out.Commands, nil)
			continue
		}
		c, err := Decode(raw)
		if err != nil && fault == nil {
			fault = &CommandError{Place: i, Err: err}
		}
		out.Commands = append(out.Commands, c)
	}
	if r.HasMore() {
		r.Fail()
	}
	if err := r.Err("batch"); err != nil { // a damaged entry: none of its commands can be trusted
		return Batch{}, err
	}
	return out, fault
}
