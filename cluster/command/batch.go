package command

import (
	"encoding/binary"
	"fmt"

	"github.com/windrow-dev/windrow/internal/codec"
)

// logEntry is the format of a log entry. Each command is encoded on its own by the node that
// proposes it, so a damaged one can be skipped without the others.
type logEntry struct {
	T        int64
	Commands [][]byte
}

// EncodeBatch returns a log entry with encoded commands. t is the machine's time in Unix nanoseconds.
func EncodeBatch(t int64, commands ...[]byte) []byte {
	size := 3 * binary.MaxVarintLen64
	for _, c := range commands {
		size += binary.MaxVarintLen32 + len(c)
	}
	return codec.Append(make([]byte, 0, size), &logEntry{T: t, Commands: commands})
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

// DecodeBatch decodes a log entry. After an error that wraps ErrNewer, the
// node must stop. A *CommandError names the command that failed.
func DecodeBatch(b []byte) (Batch, error) {
	return DecodeBatchWithout(b, func(int) bool { return false })
}

// DecodeBatchWithout works like DecodeBatch, but returns nil for the commands
// that skip selects.
func DecodeBatchWithout(b []byte, skip func(place int) bool) (Batch, error) {
	var entry logEntry
	if err := decodeInto(b, &entry); err != nil {
		return Batch{}, err
	}
	batch := Batch{T: entry.T, Commands: make([]Command, len(entry.Commands))}
	var first error
	for i, raw := range entry.Commands {
		if skip(i) {
			continue
		}
		c, err := Decode(raw)
		if err != nil && first == nil {
			first = &CommandError{Place: i, Err: err}
		}
		batch.Commands[i] = c
	}
	return batch, first
}
