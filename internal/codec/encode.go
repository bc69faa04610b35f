package codec

import (
	"encoding/binary"
	"math/bits"
	"reflect"
	"slices"
)

func (f *format) appendValue(b []byte, v reflect.Value) []byte {
	start := len(b)
	b = f.appendUnlessZero(b, v)
	if len(b) == start {
		return append(b, 0)
	}
	return b
}

// appendUnlessZero appends nothing for a zero value. That tells a struct which fields are present, without a second pass.
func (f *format) appendUnlessZero(b []byte, v reflect.Value) []byte {
	switch f.kind {
	case kindBool:
		if v.Bool() {
			return append(b, 1)
		}
	case kindUint:
		if n := v.Uint(); n != 0 {
			return binary.AppendUvarint(b, n)
		}
	case kindInt:
		if n := v.Int(); n != 0 {
			return binary.AppendVarint(b, n)
		}
	case kindString:
		return appendText(b, v.String())
	case kindBytes:
		return appendText(b, v.Bytes())
	case kindByteArray:
		return appendText(b, trimZeros(v.Bytes()))
	case kindSlice:
		return f.appendItems(b, v, v.Len())
	case kindArray:
		n := v.Len()
		for n > 0 && len(f.elem.appendUnlessZero(b, v.Index(n-1))) == len(b) {
			n--
		}
		return f.appendItems(b, v, n)
	case kindPointer:
		if !v.IsNil() {
			return f.elem.appendValue(append(b, 1), v.Elem())
		}
	case kindStruct:
		return f.appendStruct(b, v)
	}
	return b
}

// trimZeros is a faster bytes.TrimRight, because records have many ids that are zero.
func trimZeros(b []byte) []byte {
	for len(b) >= 8 && binary.LittleEndian.Uint64(b[len(b)-8:]) == 0 {
		b = b[:len(b)-8]
	}
	for len(b) > 0 && b[len(b)-1] == 0 {
		b = b[:len(b)-1]
	}
	return b
}

func appendText[T string | []byte](b []byte, text T) []byte {
	if len(text) == 0 {
		return b
	}
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

func (f *format) appendItems(b []byte, v reflect.Value, n int) []byte {
	if n == 0 {
		return b
	}
	b = binary.AppendUvarint(b, uint64(n))
	for i := range n {
		b = f.elem.appendValue(b, v.Index(i))
	}
	return b
}

// appendStruct reserves one byte for the bits of the fields, which are known only afterwards.
// If they need more, it moves the fields.
func (f *format) appendStruct(b []byte, v reflect.Value) []byte {
	start := len(b)
	b = append(b, 0)
	var present uint64
	for i := range f.fields {
		x := &f.fields[i]
		value := v.Field(x.index)
		// Most fields are zero. Skipping the simple ones here saves a call for each.
		var zero bool
		switch x.kind {
		case kindUint:
			zero = value.Uint() == 0
		case kindInt:
			zero = value.Int() == 0
		case kindBool:
			zero = !value.Bool()
		case kindString:
			zero = value.String() == ""
		case kindBytes, kindSlice, kindPointer:
			zero = value.IsNil()
		default:
		}
		if zero || x.unless >= 0 && x.suppressedIn(v) {
			continue
		}
		before := len(b)
		b = x.appendUnlessZero(b, value)
		if len(b) > before {
			present |= 1 << i
		}
	}
	if present == 0 {
		return b[:start]
	}
	size := (bits.Len64(present) + 6) / 7
	if size > 1 {
		b = slices.Grow(b, size)[:len(b)+size-1]
		copy(b[start+size:], b[start+1:])
	}
	binary.PutUvarint(b[start:], present)
	return b
}
