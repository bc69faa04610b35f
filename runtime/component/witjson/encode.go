package witjson

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/runtime/component/wit"
)

// Encode writes a value as JSON. It returns an *Error for NaN and infinities.
//
// Lists can overlap, so a small memory can hold a value of any size. Encode passes small pieces to write, which must enforce
// a limit by panicking, and must not keep them.
func Encode(v canon.Value, write func([]byte)) error {
	e := encoder{write: write}
	err := e.value(v)
	write(e.piece)
	return within(err, "result")
}

// pieceSize is a multiple of 3, so that Base64 needs no padding between pieces.
const pieceSize = 3 << 10

type encoder struct {
	write func([]byte)
	piece []byte
}

func (e *encoder) put(texts ...string) {
	for _, s := range texts {
		e.piece = append(e.piece, s...)
	}
	e.flushIfFull()
}

func (e *encoder) flushIfFull() {
	if len(e.piece) >= pieceSize {
		e.write(e.piece)
		e.piece = e.piece[:0]
	}
}

func (e *encoder) value(v canon.Value) error {
	switch t := v.Type; {
	case t == nil:
		e.put("null")
	case t.Kind == wit.Bool:
		e.put(strconv.FormatBool(v.Bits() != 0))
	case t.Kind.IsSigned():
		e.piece = strconv.AppendInt(e.piece, int64(v.Bits()), 10)
	case t.Kind.IsInteger():
		e.piece = strconv.AppendUint(e.piece, v.Bits(), 10)
	case t.Kind == wit.F32:
		return e.float(math.Float32frombits(uint32(v.Bits())))
	case t.Kind == wit.F64:
		return e.float(math.Float64frombits(v.Bits()))
	case t.Kind == wit.Char:
		e.text(utf8.AppendRune(nil, rune(v.Bits())))
	case t.Kind == wit.String:
		e.text(v.Bytes())
	case t.IsBytes():
		e.binary(v.Bytes())
	case t.Kind == wit.List:
		list := v.List()
		return e.array(list.Len, list.At)
	case t.Kind == wit.Tuple:
		return e.array(len(t.Fields), v.Field)
	case t.Kind == wit.Flags:
		e.flags(v)
	case t.Kind == wit.Record:
		return e.object(t.Fields, v.Field)
	default:
		return e.variant(v)
	}
	return nil
}

// float never writes a number that looks like an integer. Expressions would compute 3 / 2 as 1, and Python would drop the sign of -0.
func (e *encoder) float(number any) error {
	text, err := json.Marshal(number) // the shortest form for its size
	if err != nil {
		return invalid("is %v, which JSON cannot represent: return an option or a string instead", number)
	}
	e.piece = append(e.piece, text...)
	if !bytes.ContainsAny(text, ".e") {
		e.put(".0")
	}
	return nil
}

// text uses the usual escapes, by which the worker recognizes a secret.
func (e *encoder) text(content []byte) {
	const special, escapes = "\"\\\b\f\n\r\t", `"\bfnrt`
	e.put(`"`)
	for _, c := range content {
		if c >= ' ' && c != '"' && c != '\\' {
			e.piece = append(e.piece, c)
		} else if i := strings.IndexByte(special, c); i >= 0 {
			e.piece = append(e.piece, '\\', escapes[i])
		} else {
			e.piece = fmt.Appendf(e.piece, `\u%04x`, c)
		}
		e.flushIfFull()
	}
	e.put(`"`)
}

func (e *encoder) binary(content []byte) {
	e.put(`"`)
	for part := range slices.Chunk(content, pieceSize) {
		e.piece = base64.StdEncoding.AppendEncode(e.piece, part)
		e.flushIfFull()
	}
	e.put(`"`)
}

func (e *encoder) array(n int, element func(int) canon.Value) error {
	e.put("[")
	for i := range n {
		if i > 0 {
			e.put(",")
		}
		if err := e.value(element(i)); err != nil {
			return within(err, "[%d]", i)
		}
	}
	e.put("]")
	return nil
}

func (e *encoder) object(fields []wit.Field, field func(int) canon.Value) error {
	separator := "{"
	for i, f := range fields {
		e.put(separator, `"`, Name(f.Name), `":`)
		if err := e.value(field(i)); err != nil {
			return within(err, ".%s", Name(f.Name))
		}
		separator = ","
	}
	e.put("}")
	return nil
}

func (e *encoder) flags(v canon.Value) {
	e.put("[")
	set, separator := v.Bits(), ""
	for i, f := range v.Type.Fields {
		if set&(1<<i) != 0 {
			e.put(separator, `"`, Name(f.Name), `"`)
			separator = ","
		}
	}
	e.put("]")
}

func (e *encoder) variant(v canon.Value) error {
	index, payload := v.Case()
	switch {
	case isNullable(v.Type):
		return e.value(payload)
	case payload.Type == nil:
		e.put(`"`, Name(v.Type.Fields[index].Name), `"`)
		return nil
	}
	return e.object(v.Type.Fields[index:index+1], func(int) canon.Value { return payload })
}
