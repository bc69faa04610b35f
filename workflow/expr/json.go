package expr

import (
	"bytes"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"unicode/utf8"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

var errJSON = errors.New("a value is not valid JSON")

// value converts a JSON text to a CEL value. Lists and objects are decoded on
// first use and one level at a time. So reading one field of a large result is
// cheap, and a value that is only passed on keeps its exact text.
func value(raw []byte) ref.Val {
	raw = bytes.TrimSpace(raw)
	if len(raw) == 0 {
		return types.WrapErr(errJSON)
	}
	switch raw[0] {
	case '[':
		return &list{raw: raw}
	case '{':
		return &object{raw: raw}
	case '"':
		s, err := unquote(raw)
		if err != nil {
			return types.WrapErr(err)
		}
		return types.String(s)
	case 't':
		return types.True
	case 'f':
		return types.False
	case 'n':
		return types.NullValue
	}
	return number(string(raw))
}

// number returns integers of up to 64 bits as integers.
func number(s string) ref.Val {
	if i, err := strconv.ParseInt(s, 10, 64); err == nil {
		return types.Int(i)
	}
	if u, err := strconv.ParseUint(s, 10, 64); err == nil {
		return types.Uint(u)
	}
	f, err := strconv.ParseFloat(s, 64)
	// An integer must not lose digits. Go and JavaScript write doubles below 1e21 as integers, too.
	if err != nil || !strings.ContainsAny(s, ".eE") && strconv.FormatFloat(f, 'f', -1, 64) != s {
		return types.NewErr("%s is not a number that fits into 64 bits: pass it as a string", clip(s))
	}
	return types.Double(f)
}

func unquote(raw []byte) (string, error) {
	if inner := raw[1:max(len(raw)-1, 1)]; len(raw) > 1 && bytes.IndexByte(inner, '\\') < 0 && utf8.Valid(inner) {
		return string(inner), nil
	}
	var s string
	if err := json.Unmarshal(raw, &s); err != nil {
		return "", errJSON
	}
	return s, nil
}

// cursor reads valid JSON. For invalid JSON it returns an error at some point,
// and it never reads beyond the end.
type cursor struct {
	raw []byte
	i   int
}

// peek skips white space and returns the next byte, or 0 at the end.
func (c *cursor) peek() byte {
	for ; c.i < len(c.raw); c.i++ {
		switch b := c.raw[c.i]; b {
		case ' ', '\t', '\n', '\r':
		default:
			return b
		}
	}
	return 0
}

// skip skips one value and returns its text.
func (c *cursor) skip() ([]byte, error) {
	first := c.peek()
	start, depth := c.i, 0
	switch first {
	case '"':
		return c.text()
	case '{', '[':
	default:
		for c.i < len(c.raw) && bytes.IndexByte([]byte(",]}: \t\r\n"), c.raw[c.i]) < 0 {
			c.i++
		}
		if c.i == start {
			return nil, errJSON
		}
		return c.raw[start:c.i], nil
	}
	for c.i < len(c.raw) {
		switch c.raw[c.i] {
		case '{', '[':
			depth++
		case '}', ']':
			depth--
			if depth == 0 {
				c.i++
				return c.raw[start:c.i], nil
			}
		case '"':
			if _, err := c.text(); err != nil {
				return nil, err
			}
			continue
		}
		c.i++
	}
	return nil, errJSON
}

// text skips a string and returns its text.
func (c *cursor) text() ([]byte, error) {
	for i := c.i + 1; i < len(c.raw); i++ {
		switch c.raw[i] {
		case '\\':
			i++
		case '"':
			start := c.i
			c.i = i + 1
			return c.raw[start:c.i], nil
		}
	}
	return nil, errJSON
}

// members calls each for every member of a list or an object. The key is nil
// for a list.
func members(raw []byte, each func(key, value []byte) error) error {
	c := cursor{raw: raw, i: 1}
	end := byte(']')
	if raw[0] == '{' {
		end = '}'
	}
	if c.peek() == end {
		return nil
	}
	for {
		var key []byte
		if end == '}' {
			if c.peek() != '"' {
				return errJSON
			}
			var err error
			if key, err = c.text(); err != nil {
				return err
			}
			if c.peek() != ':' {
				return errJSON
			}
			c.i++
		}
		v, err := c.skip()
		if err != nil {
			return err
		}
		if err := each(key, v); err != nil {
			return err
		}
		switch c.peek() {
		case ',':
			c.i++
		case end:
			return nil
		default:
			return errJSON
		}
	}
}
