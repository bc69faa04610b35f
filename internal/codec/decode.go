package codec

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"reflect"
)

var (
	errShort        = errors.New("it ends too early")
	errRange        = errors.New("a number is out of range")
	errNotCanonical = errors.New("it is not in its shortest form")
	errMemory       = errors.New("it needs too much memory")
)

type decoder struct {
	rest []byte
	// items is the number of list items that can still follow. Each starts with a byte of its own. Comparing
	// a length with rest is not enough, because nested lists could all claim the same bytes.
	items  uint64
	memory uint64 // bytes that may still be allocated
}

// value decodes the next value into v, which is zero.
func (d *decoder) value(f *format, v reflect.Value) error {
	head, size := binary.Uvarint(d.rest)
	switch {
	case size == 0:
		return errShort
	case size < 0:
		return errRange
	case size > 1 && d.rest[size-1] == 0:
		return errNotCanonical
	}
	d.rest = d.rest[size:]
	return d.body(f, v, head)
}

// nonZero decodes a value that the encoder would have left out if it were zero.
func (d *decoder) nonZero(f *format, v reflect.Value) error {
	if len(d.rest) > 0 && d.rest[0] == 0 {
		return errNotCanonical
	}
	return d.value(f, v)
}

// body continues after the varint with which every value starts: a number, a length, or the bits of fields.
func (d *decoder) body(f *format, v reflect.Value, head uint64) error {
	if head == 0 && !f.finishesZero {
		return nil
	}
	switch f.kind {
	case kindBool:
		if head != 1 {
			return errRange
		}
		v.SetBool(true)
	case kindUint:
		if v.OverflowUint(head) {
			return errRange
		}
		v.SetUint(head)
	case kindInt:
		n := int64(head>>1) ^ -int64(head&1)
		if v.OverflowInt(n) {
			return errRange
		}
		v.SetInt(n)
	case kindString, kindBytes, kindByteArray:
		return d.text(f, v, head)
	case kindSlice:
		return d.slice(f, v, head)
	case kindArray:
		return d.array(f, v, head)
	case kindPointer:
		if head != 1 {
			return errRange
		}
		if !d.reserve(uint64(f.elem.typ.Size())) {
			return errMemory
		}
		v.Set(reflect.New(f.elem.typ))
		return d.value(f.elem, v.Elem())
	case kindStruct:
		return d.fields(f, v, head)
	}
	return nil
}

func (d *decoder) reserve(size uint64) bool {
	if size > d.memory {
		return false
	}
	d.memory -= size
	return true
}

func (d *decoder) text(f *format, v reflect.Value, n uint64) error {
	if n > uint64(len(d.rest)) {
		return errShort
	}
	text := d.rest[:n:n]
	d.rest = d.rest[n:]
	switch f.kind {
	case kindString:
		if !d.reserve(n) {
			return errMemory
		}
		v.SetString(string(text))
	case kindByteArray:
		if text[n-1] == 0 {
			return errNotCanonical
		}
		if copy(v.Bytes(), text) < len(text) {
			return ErrUnknownField
		}
	default:
		v.SetBytes(text)
	}
	return nil
}

func (d *decoder) slice(f *format, v reflect.Value, n uint64) error {
	if n > min(d.items, uint64(len(d.rest))) {
		return errShort
	}
	d.items -= n
	if !d.reserve(n * uint64(f.elem.typ.Size())) {
		return errMemory
	}
	v.Grow(int(n))
	v.SetLen(int(n))
	v.SetCap(int(n)) // so that two callers who append do not share memory
	for i := range int(n) {
		if err := d.value(f.elem, v.Index(i)); err != nil {
			return err
		}
	}
	return nil
}

func (d *decoder) array(f *format, v reflect.Value, n uint64) error {
	if n > uint64(v.Len()) {
		return ErrUnknownField
	}
	last := int(n) - 1
	for i := range v.Len() {
		var err error
		switch {
		case i < last:
			err = d.value(f.elem, v.Index(i))
		case i == last:
			err = d.nonZero(f.elem, v.Index(i))
		default:
			err = d.body(f.elem, v.Index(i), 0)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (d *decoder) fields(f *format, v reflect.Value, present uint64) error {
	if bits.Len64(present) > len(f.fields) {
		return ErrUnknownField
	}
	for rest := present | f.alwaysVisit; rest != 0; rest &= rest - 1 {
		i := bits.TrailingZeros64(rest)
		x := &f.fields[i]
		var err error
		if present>>i&1 != 0 {
			err = d.nonZero(x.format, v.Field(x.index))
		} else {
			err = d.body(x.format, v.Field(x.index), 0)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", x.name, err)
		}
	}
	for rest := present; rest != 0; rest &= rest - 1 {
		if x := &f.fields[bits.TrailingZeros64(rest)]; x.unless >= 0 && x.suppressedIn(v) {
			return fmt.Errorf("%s: %w", x.name, errNotCanonical)
		}
	}
	if !f.finisher {
		return nil
	}
	finisher, _ := reflect.TypeAssert[Finisher](v.Addr())
	return finisher.FinishDecoding()
}
