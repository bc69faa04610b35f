package command

import (
	"errors"
	"fmt"
)

// Command is an entry of the log that changes the state.
type Command interface {
	write(w *Writer)
	read(r *Reader)
}

// Encode encodes a command for AppendCommand. The shard comes first, so that a
// node can route a command without decoding it.
func Encode(shard uint16, c Command) []byte {
	w := &Writer{b: make([]byte, 0, 256)}
	w.Uint(uint64(shard))
	w.Byte(byte(verbOf(c)))
	c.write(w)
	return w.b
}

// Decode decodes the result of Encode. The command's byte slices alias b.
func Decode(b []byte) (Command, error) {
	r := &Reader{b: b}
	r.Uint()
	v := int(r.Byte())
	if r.bad {
		return nil, r.Err("envelope")
	}
	if v == 0 || v >= len(verbs) {
		return nil, fmt.Errorf("%w: verb %d", ErrNewer, v)
	}
	c := verbs[v].blank()
	c.read(r)
	return c, r.Err(fmt.Sprintf("verb %d", v))
}

// Shard returns the shard of an encoded command.
func Shard(b []byte) (uint16, error) {
	r := &Reader{b: b}
	v := r.Uint()
	if r.bad || v > 1<<16-1 {
		return 0, fmt.Errorf("%w: shard", ErrDamaged)
	}
	return uint16(v), nil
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
	return n
}

// Size returns an upper bound for the bytes of a run in a command.
func (x *NewRun) Size() int {
	return 64 + len(x.Kind) + len(x.Meta) + len(x.Part.Append(nil))
}

// SizeOf returns the number of bytes of a command in a proposal.
func SizeOf(c Command) int { return len(Encode(0, c)) + 4 }

// Size returns the number of bytes of the document in the store.
func (c *PutDocument) Size() int {
	d := Document{Kind: c.Kind, Namespace: c.Namespace, Name: c.Name, Digest: c.Digest, Attributes: c.Attributes, Workflow: c.Workflow}
	return len(c.Body) + len(d.Append(nil))
}
