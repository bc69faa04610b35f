package command

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/windrow-dev/windrow/queue"
)

// ErrDamaged reports bytes that are not a valid command of a known version.
var ErrDamaged = errors.New("damaged command")

// ErrNewer reports a command that only a newer program knows. A server that
// finds one in the log must stop, because its state would differ without the
// command.
var ErrNewer = errors.New("this program is older than the cluster's log")

// ErrOlder reports a log or a store that this program can no longer read. A server must stop at it.
var ErrOlder = errors.New("the data was written by a development build of windrowd that is no longer supported: " +
	"run that build again, or start all servers with empty data directories")

// Writer encodes the fields of commands and stored records. Each method has a
// counterpart in Reader.
type Writer struct{ b []byte }

// NewWriter returns a Writer that appends to dst.
func NewWriter(dst []byte) *Writer { return &Writer{b: dst} }

// NewReader returns a Reader of b. The byte slices that it returns alias b.
func NewReader(b []byte) *Reader { return &Reader{b: b} }

// Done returns the encoded bytes.
func (w *Writer) Done() []byte { return w.b }

// Rest returns the bytes that were not read yet.
func (r *Reader) Rest() []byte { return r.b }

func (w *Writer) Uint(v uint64)   { w.b = binary.AppendUvarint(w.b, v) }
func (w *Writer) Int(v int64)     { w.b = binary.AppendVarint(w.b, v) }
func (w *Writer) Byte(v byte)     { w.b = append(w.b, v) }
func (w *Writer) ID(id queue.ID)  { w.b = append(w.b, id[:]...) }
func (w *Writer) Bytes(v []byte)  { w.Uint(uint64(len(v))); w.b = append(w.b, v...) }
func (w *Writer) String(v string) { w.Uint(uint64(len(v))); w.b = append(w.b, v...) }
func (w *Writer) Fence(f queue.Fence) {
	w.Uint(f.Index)
	w.Uint(uint64(f.Ord))
}

func (w *Writer) Bool(v bool) {
	if v {
		w.Byte(1)
	} else {
		w.Byte(0)
	}
}

// Reader decodes the fields that a Writer encoded. After the first error, all
// values are zero and Err returns the error. Byte slices alias the input.
type Reader struct {
	b   []byte
	bad bool
}

func (r *Reader) Fail() { r.bad, r.b = true, nil }

// HasMore reports whether more fields follow. A later version adds its fields at the end, and reads them only then.
func (r *Reader) HasMore() bool { return !r.bad && len(r.b) > 0 }

func (r *Reader) Uint() uint64 {
	v, n := binary.Uvarint(r.b)
	if n <= 0 {
		r.Fail()
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *Reader) Uint32() uint32 {
	v := r.Uint()
	if v > 1<<32-1 {
		r.Fail()
		return 0
	}
	return uint32(v)
}

func (r *Reader) Int() int64 {
	v, n := binary.Varint(r.b)
	if n <= 0 {
		r.Fail()
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *Reader) Byte() byte {
	if len(r.b) == 0 {
		r.Fail()
		return 0
	}
	v := r.b[0]
	r.b = r.b[1:]
	return v
}

func (r *Reader) Bool() bool { return r.Byte() != 0 }

func (r *Reader) ID() (id queue.ID) {
	if len(r.b) < len(id) {
		r.Fail()
		return id
	}
	copy(id[:], r.b)
	r.b = r.b[len(id):]
	return id
}

// LastID writes an id as the last field, unless it is zero.
func (w *Writer) LastID(id queue.ID) {
	if !id.IsZero() {
		w.ID(id)
	}
}

// LastID reads an id if one follows.
func (r *Reader) LastID() (id queue.ID) {
	if r.HasMore() {
		id = r.ID()
	}
	return id
}

func (r *Reader) Bytes() []byte {
	n := r.Uint()
	if n > uint64(len(r.b)) {
		r.Fail()
		return nil
	}
	v := r.b[:n:n]
	r.b = r.b[n:]
	if n == 0 {
		return nil
	}
	return v
}

func (r *Reader) String() string { return string(r.Bytes()) }

func (r *Reader) Fence() queue.Fence { return queue.Fence{Index: r.Uint(), Ord: r.Uint32()} }

// Count reads the length of a list whose elements take at least size bytes
// each. It refuses lengths that do not fit the input, so damaged data cannot
// cause large allocations.
func (r *Reader) Count(size int) int {
	n := r.Uint()
	if n > uint64(len(r.b)/size) {
		r.Fail()
		return 0
	}
	return int(n)
}

func (r *Reader) Err(what string) error {
	if r.bad {
		return fmt.Errorf("%w: %s", ErrDamaged, what)
	}
	return nil
}

// Ints encodes a record that consists of numbers.
func Ints(v ...int64) []byte {
	w := NewWriter(nil)
	for _, n := range v {
		w.Int(n)
	}
	return w.Done()
}

// ReadInts decodes the result of Ints.
func ReadInts(b []byte, into ...*int64) error {
	r := NewReader(b)
	for _, p := range into {
		*p = r.Int()
	}
	return r.Err("numbers")
}

func (w *Writer) Strings(v []string)     { writeList(w, v, w.String) }
func (w *Writer) IDs(v []queue.ID)       { writeList(w, v, w.ID) }
func (w *Writer) Fences(v []queue.Fence) { writeList(w, v, w.Fence) }
func (w *Writer) Numbers(v []uint32)     { writeList(w, v, func(n uint32) { w.Uint(uint64(n)) }) }

func (r *Reader) Strings() []string     { return readList(r, 1, r.String) }
func (r *Reader) IDs() []queue.ID       { return readList(r, 16, r.ID) }
func (r *Reader) Fences() []queue.Fence { return readList(r, 2, r.Fence) }
func (r *Reader) Numbers() []uint32     { return readList(r, 1, r.Uint32) }

func writeList[T any](w *Writer, list []T, write func(T)) {
	w.Uint(uint64(len(list)))
	for _, item := range list {
		write(item)
	}
}

// readList decodes a list whose items take at least size bytes each. An empty list is nil.
func readList[T any](r *Reader, size int, read func() T) (list []T) {
	if n := r.Count(size); n > 0 {
		list = make([]T, n)
	}
	for i := range list {
		list[i] = read()
	}
	return list
}
