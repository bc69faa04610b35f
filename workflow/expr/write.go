package expr

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

var (
	errUnlisted = errors.New("this value has only named parts: use one of them")
	errLarge    = fmt.Errorf("the result is larger than %d MiB", MaxResult>>20)
	errNested   = errors.New("the result is nested too deeply")
)

// maxNested is the limit for the nesting depth of a result. It is lower than
// the limit for requests.
const maxNested = 150

// write appends a value as JSON. It sorts the keys of objects that an
// expression created.
func write(b *bytes.Buffer, v ref.Val, depth int) error {
	if b.Len() > MaxResult {
		return errLarge
	}
	if depth > maxNested {
		return errNested
	}
	switch v := v.(type) {
	case *list:
		b.Write(v.raw)
	case *object:
		b.Write(v.raw)
	case types.Null:
		b.WriteString("null")
	case types.Bool:
		b.WriteString(strconv.FormatBool(bool(v)))
	case types.Int:
		b.WriteString(strconv.FormatInt(int64(v), 10))
	case types.Uint:
		b.WriteString(strconv.FormatUint(uint64(v), 10))
	case types.Double:
		return writeDouble(b, float64(v))
	case types.String:
		writeString(b, string(v))
	case types.Bytes, types.Timestamp, types.Duration:
		s, _ := plainText(v)
		writeString(b, s)
	case *types.Optional:
		if !v.HasValue() {
			b.WriteString("null")
			return nil
		}
		return write(b, v.GetValue(), depth)
	case *types.Err:
		return v
	case traits.Mapper:
		return writeMap(b, v, depth)
	case traits.Lister:
		return writeList(b, v, depth)
	default:
		return fmt.Errorf("a value of the type %s cannot be converted to JSON", v.Type().TypeName())
	}
	return nil
}

// writeDouble keeps a double recognizable. Readers that see 3 instead of 3.0
// would take it for an integer, and divide it as one.
func writeDouble(b *bytes.Buffer, f float64) error {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return fmt.Errorf("the result is %v, which JSON cannot represent", f)
	}
	at := b.Len()
	format := byte('f')
	if abs := math.Abs(f); abs != 0 && (abs < 1e-4 || abs >= 1e16) { // as in Python
		format = 'e'
	}
	b.Write(strconv.AppendFloat(b.AvailableBuffer(), f, format, -1, 64))
	if !bytes.ContainsAny(b.Bytes()[at:], ".e") {
		b.WriteString(".0")
	}
	return nil
}

func writeString(b *bytes.Buffer, s string) {
	if needsNoEscape(s) {
		b.WriteByte('"')
		b.WriteString(s)
		b.WriteByte('"')
		return
	}
	e := json.NewEncoder(b)
	e.SetEscapeHTML(false)
	_ = e.Encode(s) // encoding a string to a buffer cannot fail
	b.Truncate(b.Len() - 1)
}

// needsNoEscape reports whether a string needs no escapes in JSON.
func needsNoEscape(s string) bool {
	for i := range len(s) {
		if s[i] < ' ' || s[i] == '"' || s[i] == '\\' {
			return false
		}
	}
	return utf8.ValidString(s)
}

func writeList(b *bytes.Buffer, l traits.Lister, depth int) error {
	b.WriteByte('[')
	for i, it := 0, l.Iterator(); it.HasNext() == types.True; i++ {
		if i > 0 {
			b.WriteByte(',')
		}
		if err := write(b, it.Next(), depth+1); err != nil {
			return err
		}
	}
	b.WriteByte(']')
	return nil
}

func writeMap(b *bytes.Buffer, m traits.Mapper, depth int) error {
	var names []string
	values := map[string]ref.Val{}
	for it := m.Iterator(); it.HasNext() == types.True; {
		key := it.Next()
		name, err := plainText(key)
		if err != nil {
			return err
		}
		if _, twice := values[name]; twice {
			return fmt.Errorf("an object has the key %q twice", clip(name))
		}
		names = append(names, name)
		values[name] = m.Get(key)
	}
	slices.Sort(names)
	b.WriteByte('{')
	for i, name := range names {
		if i > 0 {
			b.WriteByte(',')
		}
		writeString(b, name)
		b.WriteByte(':')
		if err := write(b, values[name], depth+1); err != nil {
			return err
		}
	}
	b.WriteByte('}')
	return nil
}

// plainText returns a value as part of a longer text. Strings, times and
// durations have no quotes; other values are JSON.
func plainText(v ref.Val) (string, error) {
	switch v := v.(type) {
	case types.String:
		return string(v), nil
	case types.Timestamp:
		return v.UTC().Format(time.RFC3339Nano), nil
	case types.Duration:
		return brief(v.Duration), nil
	case types.Bytes:
		return base64.StdEncoding.EncodeToString(v), nil
	case *types.Optional:
		if v.HasValue() {
			return plainText(v.GetValue())
		}
	}
	var b bytes.Buffer
	err := write(&b, v, 0)
	return b.String(), err
}

// brief formats a duration as in definitions: "24h" instead of "24h0m0s".
func brief(d time.Duration) string {
	s := d.String()
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}
