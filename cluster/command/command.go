package command

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/windrow-dev/windrow/internal/codec"
)

// Command is a request in the log that changes the state. It is a pointer to one of the structs in verbs.go.
type Command interface{ isCommand() }

// ErrNewer reports a command that only a newer program knows. A server that
// finds one in the log must stop, because its state would differ without the
// command.
var ErrNewer = errors.New("this program is older than the cluster's log")

// Encode returns the verb of a command, followed by its fields.
func Encode(c Command) []byte {
	b := append(make([]byte, 0, 256), byte(verbOf(c)))
	if a, ok := c.(*Authorized); ok {
		return codec.Append(b, &encodedAuthorized{Token: a.Token, Digest: a.Digest, Command: Encode(a.Command)})
	}
	return codec.Append(b, c)
}

// Decode decodes the result of Encode. The command's byte slices alias b.
func Decode(b []byte) (Command, error) {
	switch {
	case len(b) == 0 || b[0] == 0:
		return nil, fmt.Errorf("%w: a command has no verb", codec.ErrDamaged)
	case int(b[0]) >= len(verbs):
		return nil, fmt.Errorf("%w: verb %d", ErrNewer, b[0])
	}
	c := verbs[b[0]].blank()
	if a, ok := c.(*Authorized); ok {
		return a, a.decode(b[1:])
	}
	return c, decodeInto(b[1:], c)
}

// decodeInto reports an unknown field as ErrNewer.
func decodeInto(b []byte, v any) error {
	err := codec.DecodeInto(b, v)
	if errors.Is(err, codec.ErrUnknownField) {
		return fmt.Errorf("%w: unknown field in %T", ErrNewer, v)
	}
	return err
}

// Errors of proposing a command, possibly wrapped.
var (
	// ErrNoLeader reports that no leader accepted the command within the time limit.
	// The command has no effect, so it is safe to propose it again.
	ErrNoLeader = errors.New("the cluster has no leader")
	// ErrUnknownOutcome reports that the command may or may not take effect. It is safe
	// to propose it again with the same idempotency key only.
	ErrUnknownOutcome = errors.New("outcome unknown: the leader was lost during the commit")
)

// Size returns an upper bound for the bytes of a result in a Complete command.
func (t *TaskResult) Size() int {
	n := 64 + t.Outcome.Size()
	for _, digest := range t.Blobs {
		n += 5 + len(digest)
	}
	for i := range t.Runs {
		n += t.Runs[i].Size()
	}
	for i := range t.Workflows {
		n += SizeOf(&t.Workflows[i])
	}
	if t.ChildError != nil {
		n += 8 + len(codec.Encode(t.ChildError))
	}
	return n
}

// Size returns an upper bound for the bytes of a run in a command.
func (x *NewRun) Size() int {
	return 64 + len(x.Kind) + len(x.Meta) + len(codec.Encode(&x.Part))
}

// SizeOf returns the number of bytes of a command in a proposal.
func SizeOf(c Command) int { return len(Encode(c)) + 4 }

// Size returns the number of bytes of the document in the store.
func (c *PutDocument) Size() int {
	d := Document{Kind: c.Kind, Namespace: c.Namespace, Name: c.Name, Digest: c.Digest, Attributes: c.Attributes, Workflow: c.Workflow}
	return len(c.Body) + len(codec.Encode(&d))
}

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
