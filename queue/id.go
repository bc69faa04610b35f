package queue

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
)

// ID identifies a task or a run. It is a UUIDv7, so ids sort by the time of
// their creation. The state machine never creates ids; it takes them from
// commands.
type ID [16]byte

// ErrID reports that a text is not an id.
var ErrID = errors.New("an id is a UUID such as 01890a5d-ac96-774b-bcce-b302099a8057")

// taskBit is set in byte 8 of the ids from NewID, and clear in those from NewRunID. A run owns all ids
// that share its first 12 bytes, and sandboxes choose the ids of the runs that they start. The bit keeps
// such a run from claiming tasks that were submitted outside of any run.
const taskBit = 0x20

// NewID returns a UUIDv7. stamp has the milliseconds since 1970 and, in its lowest 12
// bits, their fraction or random bits. Of random, 60 bits are used. The highest of the
// last 32 bits is zero, so that a batch can count up from its first id; see Plus.
func NewID(stamp, random uint64) (id ID) {
	binary.BigEndian.PutUint64(id[:8], stamp>>12<<16|0x7000|stamp&0xfff)
	binary.BigEndian.PutUint64(id[8:], random&^(3<<62|1<<31)|2<<62)
	id[8] |= taskBit
	return id
}

// NewRunID is like NewID, but returns the id of a run.
func NewRunID(stamp, random uint64) ID {
	id := NewID(stamp, random).Run()
	id[8] &^= taskBit
	return id
}

// IsReservedForRuns reports whether NewRunID can return the id.
func (id ID) IsReservedForRuns() bool {
	return id == id.Run() && id.IsTask() && id[8]>>6 == 2 && id[8]&taskBit == 0
}

// ParseID parses the canonical form of 36 characters, in lower or upper case.
func ParseID(s string) (ID, error) {
	var id ID
	if len(s) != 36 || s[8] != '-' || s[13] != '-' || s[18] != '-' || s[23] != '-' {
		return id, ErrID
	}
	digits := s[0:8] + s[9:13] + s[14:18] + s[19:23] + s[24:]
	if _, err := hex.Decode(id[:], []byte(digits)); err != nil {
		return ID{}, ErrID
	}
	return id, nil
}

// String returns the canonical form in lower case.
func (id ID) String() string {
	var b [36]byte
	hex.Encode(b[0:8], id[0:4])
	b[8] = '-'
	hex.Encode(b[9:13], id[4:6])
	b[13] = '-'
	hex.Encode(b[14:18], id[6:8])
	b[18] = '-'
	hex.Encode(b[19:23], id[8:10])
	b[23] = '-'
	hex.Encode(b[24:], id[10:])
	return string(b[:])
}

// IsZero reports whether the id is zero, which stands for none.
func (id ID) IsZero() bool { return id == ID{} }

// MarshalText encodes an ID as a JSON string.
func (id ID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText works like ParseID.
func (id *ID) UnmarshalText(b []byte) error {
	v, err := ParseID(string(b))
	if err == nil {
		*id = v
	}
	return err
}

// Compare orders ids by their bytes, which is the order of their creation.
func (id ID) Compare(other ID) int {
	for i := range id {
		if id[i] != other[i] {
			if id[i] < other[i] {
				return -1
			}
			return 1
		}
	}
	return 0
}

// Plus returns the id that is n places after id in a batch. The API chooses the
// first id of a batch so that this cannot overflow.
func (id ID) Plus(n uint32) ID {
	low := uint32(id[12])<<24 | uint32(id[13])<<16 | uint32(id[14])<<8 | uint32(id[15])
	low += n
	id[12], id[13], id[14], id[15] = byte(low>>24), byte(low>>16), byte(low>>8), byte(low)
	return id
}

// Run returns the id of the run to which a task with this id belongs. A run's
// id ends with four zero bytes, and its tasks count up from it.
func (id ID) Run() ID {
	id[12], id[13], id[14], id[15] = 0, 0, 0, 0
	return id
}

// Ordinal returns the difference between a task's id and the id of its run.
func (id ID) Ordinal() uint32 {
	return uint32(id[12])<<24 | uint32(id[13])<<16 | uint32(id[14])<<8 | uint32(id[15])
}

// ShortLength is the smallest number of characters of a short id.
const ShortLength = 8

// shortPart is the smallest part of an id that IsShort accepts.
const shortPart = 6

// IsShort reports whether a text identifies the task or run, without being its whole id. The
// text is the beginning or the end of the id. For runs, it is the end before the final zeros,
// and "9c41e07b.3" is the third task of run 9c41e07b. wire.ShortID returns this form.
func (id ID) IsShort(text string) bool {
	if len(text) < shortPart || len(text) > 36 {
		return false
	}
	var digits [32]byte
	hex.Encode(digits[:], id[:])
	all := string(digits[:])
	text = strings.ToLower(strings.ReplaceAll(text, "-", ""))
	if run, number, ok := strings.Cut(text, "."); ok {
		return number != "" && all[16:24] == run && strings.TrimLeft(all[24:], "0") == strings.TrimLeft(number, "0")
	}
	return strings.HasPrefix(all, text) || strings.HasSuffix(all, text) || id.Ordinal() == 0 && strings.HasSuffix(all[:24], text)
}

// Fence identifies an assignment of a task, or a session of a worker, by its
// place in the log. A result with any other fence than that of the current
// assignment is refused.
type Fence struct {
	Index uint64
	Ord   uint32
}

// AssignmentRef identifies an assignment of a task.
type AssignmentRef struct {
	ID    ID
	Fence Fence
}

// IsZero reports whether the fence is zero, which stands for none.
func (f Fence) IsZero() bool { return f == Fence{} }

// Compare orders fences by their creation.
func (f Fence) Compare(o Fence) int {
	if c := cmp.Compare(f.Index, o.Index); c != 0 {
		return c
	}
	return cmp.Compare(f.Ord, o.Ord)
}

// String returns "INDEX-ORDINAL", the format of event ids.
func (f Fence) String() string { return fmt.Sprintf("%d-%d", f.Index, f.Ord) }

// ClientID is an id that a client has chosen for a task. Clients can use it instead of the
// task's own id. It is unique in its namespace.
type ClientID struct {
	Text string
	// Call is a hash of the call. A repeated call gets the same task. Another call with the
	// same id is refused.
	Call [16]byte
	// Reuse is set if the id passes to the new task once the earlier one has ended.
	Reuse bool
}

// MaxClientID is the limit for the length of a ClientID.
const MaxClientID = 255

// ValidClientID reports whether clients can choose an id. It must fit into a path of the API.
func ValidClientID(text string) bool {
	if text == "" || len(text) > MaxClientID || text == "." || text == ".." {
		return false
	}
	return !strings.ContainsFunc(text, func(c rune) bool { return c < ' ' || c > '~' || c == '/' })
}

// aliasVersion is the UUID version of an alias. Ids of tasks and runs have version 7.
const aliasVersion = 8

// AliasID returns an id for the record that finds a task by its ClientID. sum is a hash of
// the ClientID.
func AliasID(sum [16]byte) ID {
	sum[6], sum[8] = sum[6]&0x0f|aliasVersion<<4, sum[8]&0x3f|0x80
	return sum
}

// IsAlias reports whether an id comes from AliasID.
func (id ID) IsAlias() bool { return id[6]>>4 == aliasVersion && id[8]>>6 == 2 }

// IsTask reports whether an id can be that of a task or run. A UUID that a client chose may not.
func (id ID) IsTask() bool { return id[6]>>4 == 7 }

// UnixNano returns the time at which the id was created, to the millisecond.
func (id ID) UnixNano() int64 { return int64(binary.BigEndian.Uint64(id[:8])>>16) * 1e6 }
