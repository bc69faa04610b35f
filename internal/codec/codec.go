// Package codec encodes Go values for the Raft log, the store, the journal and the worker stream.
// The declaration of a type is its format.
//
// # Encoding
//
//	unsigned integer   varint
//	signed integer     zigzag varint
//	bool               0 or 1
//	string, slice      length, then the bytes or items
//	array              like a slice, without the zero items at its end
//	pointer            0 for nil, or 1 and then the value
//	struct             varint with a bit for each field that is not zero, then those fields in order
//
// So the zero value of every type is the byte 0, and no other value starts with that byte. An empty
// slice counts as zero, and is decoded as nil. Each value has exactly one encoding, and [Decode] refuses
// all other bytes. That lets servers compare checksums of their records.
//
// Maps, floats, interfaces, unexported fields, int and uint are not supported. Neither are recursive
// types, so the input cannot choose the depth of a value. The first use of such a type panics.
//
// A field with the tag `codec:"-"` is not encoded. One with `codec:"unless=Other"` is encoded only
// while the field Other is zero. A [Finisher] can compute such fields again.
//
// # Adding a field
//
// Add it at the end of its struct, at any depth, and let its zero value mean the old behaviour. Existing
// values then keep their bytes. Never remove or move a field, or change its type; renaming is free.
// A struct has at most 64 fields. An array can grow in the same way.
//
// An older program fails with [ErrUnknownField] at a value in which the new field is set. It never ignores
// the field. So leave it zero until all readers know it.
package codec

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"reflect"
)

var (
	// ErrDamaged reports bytes that are not a valid encoding. All errors of decoding wrap it.
	ErrDamaged = errors.New("damaged data")
	// ErrUnknownField reports a field that only a newer program can know.
	ErrUnknownField = errors.New("unknown field")
)

// Finisher is a struct that checks its decoded fields, or computes those that are not encoded.
// FinishDecoding is called for inner structs first, and also for those that are zero.
type Finisher interface {
	FinishDecoding() error
}

// Encode returns the encoding of the value to which v points.
func Encode(v any) []byte { return Append(make([]byte, 0, 64), v) }

// Append appends the encoding of the value to which v points to dst.
func Append(dst []byte, v any) []byte {
	value := reflect.ValueOf(v).Elem()
	if value.Kind() == reflect.Pointer { // an easy mistake, whose bytes might be decoded as another value
		panic("codec: a pointer to a " + value.Type().String() + ": remove the &")
	}
	return formatOf(value.Type()).appendValue(dst, value)
}

// Decode decodes all of b. Byte slices in the result alias b, but strings do not.
//
// All lists together get at most as many items as b has bytes. So damaged bytes claim no more memory
// than valid ones of that length could.
func Decode[T any](b []byte) (T, error) { return DecodeLimited[T](b, math.MaxInt64) }

// DecodeLimited works like Decode, but fails before it allocates more than maxMemory bytes. Use it for
// the input of strangers, because a single byte can stand for a large struct of zeros.
func DecodeLimited[T any](b []byte, maxMemory int64) (T, error) {
	var v, zero T
	if err := decode(b, reflect.ValueOf(&v).Elem(), maxMemory); err != nil {
		return zero, err
	}
	return v, nil
}

// DecodeInto works like Decode for a type that is known only at run time. It replaces the value to which v points.
func DecodeInto(b []byte, v any) error {
	value := reflect.ValueOf(v).Elem()
	value.SetZero()
	return decode(b, value, math.MaxInt64)
}

func decode(b []byte, v reflect.Value, maxMemory int64) error {
	d := decoder{rest: b, items: uint64(len(b)), memory: uint64(max(maxMemory, 0))}
	err := d.value(formatOf(v.Type()), v)
	if err == nil && len(d.rest) > 0 {
		err = errors.New("bytes follow its end")
	}
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrDamaged, v.Type(), err)
	}
	return nil
}

// HasField reports whether the field at a position, from 0, is set in an encoded struct. It decodes nothing else.
func HasField(b []byte, position int) bool {
	present, _ := binary.Uvarint(b)
	return present>>position&1 != 0
}
