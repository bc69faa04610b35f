package canon

import (
	"encoding/binary"
	"unicode/utf8"

	"github.com/windrow-dev/windrow/runtime/component/wit"
)

// Value refers to a value in the guest, like a reflect.Value. It hides whether that is flat or in memory, so a value can be
// converted without an intermediate copy. Use only the methods that fit its Type.
//
// Invariant: a Value in memory is aligned and within bounds. Each pointer is checked when it is followed, and the memory never shrinks.
type Value struct {
	Type    *wit.Type // nil for a missing result or payload
	call    *call
	slots   []uint64 // the bits of core values, from its first one on; nil if it is in memory
	address uint32
}

// load reads a number, which is in a slot or at an offset.
func (v Value) load(slot int, offset, width uint32) uint64 {
	switch {
	case v.slots == nil:
		var b [8]byte
		copy(b[:width], v.call.guest.Memory()[v.address+offset:])
		return binary.LittleEndian.Uint64(b[:])
	case width < 8:
		return uint64(uint32(v.slots[slot]))
	}
	return v.slots[slot]
}

func (v Value) store(slot int, offset, width uint32, n uint64) {
	switch {
	case v.slots == nil:
		var b [8]byte
		binary.LittleEndian.PutUint64(b[:], n)
		copy(v.call.guest.Memory()[v.address+offset:], b[:width])
	case width < 8:
		v.slots[slot] = uint64(uint32(n))
	default:
		v.slots[slot] = n
	}
}

// Bits returns a scalar. Signed integers are sign-extended, floats are in IEEE 754, and a bool is 0 or 1.
func (v Value) Bits() uint64 {
	n := v.load(0, 0, v.Type.Width)
	unused := 64 - 8*v.Type.Width
	switch kind := v.Type.Kind; {
	case kind == wit.Bool:
		return min(n, 1)
	case kind == wit.Flags:
		return n & (1<<len(v.Type.Fields) - 1)
	case kind.IsSigned():
		return uint64(int64(n<<unused) >> unused)
	case kind == wit.Char && !utf8.ValidRune(rune(n)):
		Trapf("%#x is not a valid char", n)
	}
	return n << unused >> unused
}

// SetBits stores a scalar, in the form that Bits returns.
func (v Value) SetBits(n uint64) { v.store(0, 0, v.Type.Width, n) }

// Field returns a field of a record or a tuple.
func (v Value) Field(i int) Value {
	f := &v.Type.Fields[i]
	if v.slots != nil {
		return v.call.flat(f.Type, v.slots[f.Slot:])
	}
	return Value{Type: f.Type, call: v.call, address: v.address + f.Offset}
}

// Case returns the case of a variant, enum, option or result.
func (v Value) Case() (index int, payload Value) {
	index = int(v.load(0, 0, v.Type.Width))
	if index >= len(v.Type.Fields) {
		Trapf("case %d does not exist in a variant with %d cases", index, len(v.Type.Fields))
	}
	return index, v.Field(index)
}

// SetCase selects a case. The caller must then store its payload.
func (v Value) SetCase(index int) (payload Value) {
	v.SetBits(uint64(index))
	return v.Field(index)
}

// List refers to the elements of a list, or the bytes of a string.
type List struct {
	Len   int
	first Value
}

// At returns an element.
func (l List) At(i int) Value {
	element := l.first
	element.address += uint32(i) * element.Type.Size
	return element
}

func (l List) view() []byte { return l.first.call.guest.Memory()[l.first.address:][:l.Len:l.Len] }

var byteType = wit.New(wit.U8)

func (v Value) element() *wit.Type {
	if v.Type.Kind == wit.String {
		return byteType
	}
	return v.Type.Element()
}

// List returns the elements of a list.
func (v Value) List() List {
	address, n := uint32(v.load(0, 0, 4)), uint32(v.load(1, 4, 4))
	v.call.check(address, v.element(), n)
	return List{int(n), Value{Type: v.element(), call: v.call, address: address}}
}

// NewList allocates a list in the guest. The caller must then store its elements.
func (v Value) NewList(n int) List {
	address := v.call.allocate(v.element(), n)
	v.store(0, 0, 4, uint64(address))
	v.store(1, 4, 4, uint64(n))
	return List{n, Value{Type: v.element(), call: v.call, address: address}}
}

// Bytes returns a string or a list<u8> without copying it. The slice is valid until the guest runs again.
func (v Value) Bytes() []byte {
	b := v.List().view()
	if v.Type.Kind == wit.String && !utf8.Valid(b) {
		Trapf("the component has passed a string that is not valid UTF-8")
	}
	return b
}

// SetBytes stores a list<u8>, or a string in valid UTF-8.
func (v Value) SetBytes(b []byte) { copy(v.NewList(len(b)).view(), b) }
