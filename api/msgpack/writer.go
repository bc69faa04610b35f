package msgpack

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
)

// errJSON reports that the text is not valid JSON.
var errJSON = errors.New("invalid JSON")

// Append converts a JSON text to MessagePack. Integers of up to 64 bits keep
// their value, and other numbers become floats. A number that is too large for
// a float stays a text. The caller must have validated the JSON.
func Append(dst, text []byte) ([]byte, error) {
	w := &packer{in: text, out: dst}
	w.count()
	for w.next(); w.i < len(w.in); w.next() {
		if err := w.value(); err != nil {
			return dst, fmt.Errorf("%w at byte %d", err, w.i)
		}
	}
	return w.out, nil
}

// packer reads a text twice. A container in MessagePack starts with the number
// of its members, which is only known at its end in JSON.
type packer struct {
	in    []byte
	i     int
	sizes []uint32 // sizes of all containers, in the order of their starts
	out   []byte
}

// count computes sizes.
func (w *packer) count() {
	var open []int
	empty := false // nothing has followed the start of the last container
	for i := 0; i < len(w.in); i++ {
		c := w.in[i]
		if isSpace(c) {
			continue
		}
		if empty && c != ']' && c != '}' {
			w.sizes[open[len(open)-1]] = 1
		}
		empty = false
		switch c {
		case '"':
			for i++; i < len(w.in) && w.in[i] != '"'; i++ {
				if w.in[i] == '\\' {
					i++
				}
			}
		case '[', '{':
			open, w.sizes, empty = append(open, len(w.sizes)), append(w.sizes, 0), true
		case ',':
			if len(open) > 0 {
				w.sizes[open[len(open)-1]]++
			}
		case ']', '}':
			open = open[:max(len(open)-1, 0)]
		}
	}
}

func isSpace(c byte) bool { return c == ' ' || c == '\n' || c == '\r' || c == '\t' }

// next moves to the next value. It skips separators and closing brackets, which
// count has already processed.
func (w *packer) next() {
	for w.i < len(w.in) && (isSpace(w.in[w.i]) || w.in[w.i] == ',' || w.in[w.i] == ':' || w.in[w.i] == ']' || w.in[w.i] == '}') {
		w.i++
	}
}

func (w *packer) value() error {
	switch c := w.in[w.i]; c {
	case '[', '{':
		size := w.sizes[0]
		w.sizes = w.sizes[1:]
		w.i++
		if c == '[' {
			w.head(size, 0x90, 15, 0, 0xdc)
		} else {
			w.head(size, 0x80, 15, 0, 0xde)
		}
		return nil
	case '"':
		return w.text()
	case 't':
		return w.word("true", 0xc3)
	case 'f':
		return w.word("false", 0xc2)
	case 'n':
		return w.word("null", 0xc0)
	}
	return w.number()
}

func (w *packer) word(word string, code byte) error {
	if len(w.in)-w.i < len(word) || string(w.in[w.i:w.i+len(word)]) != word {
		return errJSON
	}
	w.i += len(word)
	w.out = append(w.out, code)
	return nil
}

// head writes a size in the shortest form: in the code, or in one, two or four
// bytes after it. Some types have no code for one byte.
func (w *packer) head(n uint32, short byte, limit uint32, one, two byte) {
	switch {
	case n <= limit:
		w.out = append(w.out, short|byte(n))
	case n <= math.MaxUint8 && one != 0:
		w.out = append(w.out, one, byte(n))
	case n <= math.MaxUint16:
		w.out = binary.BigEndian.AppendUint16(append(w.out, two), uint16(n))
	default:
		w.out = binary.BigEndian.AppendUint32(append(w.out, two+1), n)
	}
}

func (w *packer) text() error {
	end, plain := w.i+1, true
	for ; end < len(w.in) && w.in[end] != '"'; end++ {
		if w.in[end] == '\\' {
			end, plain = end+1, false
		}
	}
	if end >= len(w.in) {
		return errJSON
	}
	raw := w.in[w.i+1 : end]
	if !plain {
		var s string
		if json.Unmarshal(w.in[w.i:end+1], &s) != nil {
			return errJSON
		}
		raw = []byte(s)
	}
	w.i = end + 1
	w.string(raw)
	return nil
}

func (w *packer) string(s []byte) {
	w.head(uint32(len(s)), 0xa0, 31, 0xd9, 0xda)
	w.out = append(w.out, s...)
}

func (w *packer) number() error {
	end, whole := w.i, true
	for ; end < len(w.in); end++ {
		c := w.in[end]
		if c == '.' || c == 'e' || c == 'E' {
			whole = false
		} else if c != '-' && c != '+' && (c < '0' || c > '9') {
			break
		}
	}
	text := string(w.in[w.i:end])
	if whole {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			w.i, w.out = end, appendInt(w.out, n)
			return nil
		}
		if n, err := strconv.ParseUint(text, 10, 64); err == nil {
			w.i, w.out = end, binary.BigEndian.AppendUint64(append(w.out, 0xcf), n)
			return nil
		}
	}
	f, err := strconv.ParseFloat(text, 64)
	switch {
	case errors.Is(err, strconv.ErrRange) && math.IsInf(f, 0):
		w.string([]byte(text))
	case err != nil && !errors.Is(err, strconv.ErrRange):
		return errJSON
	default:
		w.out = binary.BigEndian.AppendUint64(append(w.out, 0xcb), math.Float64bits(f))
	}
	w.i = end
	return nil
}

// appendInt writes an integer in the shortest form.
func appendInt(dst []byte, n int64) []byte {
	switch {
	case n >= -32 && n <= 127:
		return append(dst, byte(n))
	case n >= 0 && n <= math.MaxUint8:
		return append(dst, 0xcc, byte(n))
	case n >= 0 && n <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(dst, 0xcd), uint16(n))
	case n >= 0 && n <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(dst, 0xce), uint32(n))
	case n >= 0:
		return binary.BigEndian.AppendUint64(append(dst, 0xcf), uint64(n))
	case n >= math.MinInt8:
		return append(dst, 0xd0, byte(n))
	case n >= math.MinInt16:
		return binary.BigEndian.AppendUint16(append(dst, 0xd1), uint16(n))
	case n >= math.MinInt32:
		return binary.BigEndian.AppendUint32(append(dst, 0xd2), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(dst, 0xd3), uint64(n))
}
