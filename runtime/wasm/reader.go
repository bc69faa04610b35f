package wasm

import (
	"fmt"
	"unicode/utf8"
)

// Reader reads the values of the binary format. At the first error it panics with an *Error, which Parse
// returns. So no caller can continue with a value that was not read.
type Reader struct {
	b   []byte // from the start of the input, so that offsets are those in the file, to the end of the current part
	pos int
	// onExtension is called for each type that is not part of Wasm 2.0. It can be nil.
	onExtension func(at int, e Extension)
}

// Parse calls read with a Reader for b, such as the content of a custom section. The error is an *Error.
func Parse(b []byte, read func(*Reader)) error {
	if err := catch(func() { read(&Reader{b: b}) }); err != nil {
		return err
	}
	return nil
}

func catch(f func()) (err *Error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case *Error:
			err = p
		default:
			panic(p)
		}
	}()
	f()
	return nil
}

func fail(code string, at int, format string, args ...any) {
	panic(&Error{Code: code, Message: fmt.Sprintf(format, args...), Offset: int64(at), Function: -1})
}

func invalid(at int, format string, args ...any) { fail(CodeInvalid, at, format, args...) }

func unsupported(at int, p proposal) {
	fail(CodeUnsupported, at, "the module uses %s, which is not part of Wasm core 2.0 and not supported: %s", p.name, p.without)
}

func (r *Reader) cutOff() *Error {
	return &Error{Code: CodeInvalid, Message: "the section ends in the middle of an entry: build the module again", Offset: int64(r.pos), Function: -1}
}

func (r *Reader) left() int { return len(r.b) - r.pos }

// More reports whether bytes are left.
func (r *Reader) More() bool { return r.pos < len(r.b) }

// Fail ends Parse with an error at the current position.
func (r *Reader) Fail(code, format string, args ...any) { fail(code, r.pos, format, args...) }

// Pos returns the offset of the next byte in the input of Parse.
func (r *Reader) Pos() int { return r.pos }

// Rest reads all remaining bytes.
func (r *Reader) Rest() []byte { return r.take(r.left()) }

// Byte reads one byte.
func (r *Reader) Byte() byte {
	if r.pos >= len(r.b) {
		panic(r.cutOff())
	}
	r.pos++
	return r.b[r.pos-1]
}

func (r *Reader) take(n int) []byte {
	if n > r.left() {
		panic(r.cutOff())
	}
	r.pos += n
	return r.since(r.pos - n)
}

// since returns what was read from an offset on. Appending to it does not change the input.
func (r *Reader) since(at int) []byte { return r.b[at:r.pos:r.pos] }

// U32 reads an unsigned LEB128 number of at most 32 bits.
func (r *Reader) U32() uint32 {
	var v uint32
	for shift := 0; ; shift += 7 {
		b := r.Byte()
		if shift == 28 && b > 0x0f {
			invalid(r.pos-5, "a number has more than 32 bits")
		}
		v |= uint32(b&0x7f) << shift
		if b < 0x80 {
			return v
		}
	}
}

// signed reads a signed LEB128 number of at most size bits.
func (r *Reader) signed(size int) int64 {
	at := r.pos
	var v int64
	for shift := 0; shift < size; shift += 7 {
		b := r.Byte()
		if b >= 0x80 {
			v |= int64(b&0x7f) << shift
			continue
		}
		last := int64(int8(b<<1) >> 1)
		// The bits beyond size must repeat the sign.
		if top := last >> (size - shift - 1); top != 0 && top != -1 {
			break
		}
		return v | last<<shift
	}
	invalid(at, "a number has more than %d bits", size)
	return 0
}

// sized reads a length and as many bytes.
func (r *Reader) sized(what string) []byte {
	at := r.pos
	n := int(r.U32())
	if n > r.left() {
		invalid(at, "%s claims %s bytes, but only %s are left in the section", what, Thousands(n), Thousands(r.left()))
	}
	return r.take(n)
}

// Part reads a length, and returns a Reader for as many bytes. what names them in an error.
func (r *Reader) Part(what string) *Reader {
	n := len(r.sized(what))
	return &Reader{b: r.b[:r.pos], pos: r.pos - n, onExtension: r.onExtension}
}

// Name reads a text. what names it in an error.
func (r *Reader) Name(what string) string { return string(r.text(what)) }

func (r *Reader) text(what string) []byte {
	at := r.pos
	b := r.sized(what)
	if !utf8.Valid(b) {
		invalid(at, "%s is not valid UTF-8", what)
	}
	return b
}

// valueType reads the type of a value. The error for a type of a later proposal names the proposal.
func (r *Reader) valueType() byte {
	at := r.pos
	t := r.Byte()
	switch t {
	case I32, I64, F32, F64, V128, FuncRef, ExternRef:
	case 0x63, 0x64:
		unsupported(at, functionReferences)
	case ExnRef:
		if r.onExtension != nil {
			r.onExtension(at, ExceptionRefs)
		}
	case 0x6e, 0x6d, 0x6c, 0x6b, 0x6a, 0x71, 0x72, 0x73, 0x74:
		unsupported(at, garbageCollection)
	default:
		invalid(at, "0x%02x is not a value type", t)
	}
	return t
}

func (r *Reader) referenceType() byte {
	if r.More() && r.b[r.pos] <= 0x40 { // the index of a type, or a table with an initial value
		unsupported(r.pos, functionReferences)
	}
	t := r.valueType()
	if !IsReference(t) {
		invalid(r.pos-1, "%s is not a reference type", typeNames[t])
	}
	return t
}
