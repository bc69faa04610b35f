package witjson

import (
	"bytes"
	"encoding/json"
	"iter"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// This file takes valid JSON apart without copying it. Package json would hide duplicate names and lone surrogates,
// and its tree would need many times the memory of the text.

// elements lists the values in an array. For an object, it lists names and values in turn.
func elements(text []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		depth, start, count := 0, 1, 0
		for i := 1; i < len(text); i++ {
			switch c := text[i]; {
			case c == '"':
				i = closingQuote(text, i)
			case depth == 0 && (c == ',' || c == ':' || c == ']' || c == '}'):
				if value := bytes.TrimSpace(text[start:i]); len(value) > 0 && !yield(count, value) {
					return
				}
				start, count = i+1, count+1
			case c == '[' || c == '{':
				depth++
			case c == ']' || c == '}':
				depth--
			}
		}
	}
}

func closingQuote(text []byte, opening int) int {
	i := opening + 1
	for ; text[i] != '"'; i++ {
		if text[i] == '\\' {
			i++
		}
	}
	return i
}

func length(text []byte) (n int) {
	for range elements(text) {
		n++
	}
	return n
}

// members lists the members of an object. Their names are still quoted.
func members(text []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		var name []byte
		for i, value := range elements(text) {
			if i%2 == 0 {
				name = value
			} else if !yield(name, value) {
				return
			}
		}
	}
}

// unquote returns the content of a JSON string, if that is valid Unicode.
func unquote(text []byte) ([]byte, error) {
	switch {
	case text[0] != '"':
		return nil, invalid("must be a string")
	case !utf8.Valid(text):
		return nil, invalid("is not valid UTF-8")
	case bytes.IndexByte(text, '\\') < 0:
		return text[1 : len(text)-1], nil
	case hasLoneSurrogate(text):
		return nil, invalid("contains half of a surrogate pair")
	}
	var s string
	err := json.Unmarshal(text, &s)
	return []byte(s), err
}

func hasLoneSurrogate(text []byte) bool {
	const escapeSize = len(`\u0000`)
	escapeAt := func(i int) rune {
		if !bytes.HasPrefix(text[i:], []byte(`\u`)) {
			return 0
		}
		n, _ := strconv.ParseUint(string(text[i+2:i+escapeSize]), 16, 16) // the JSON is valid
		return rune(n)
	}
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' {
			continue
		}
		if first := escapeAt(i); utf16.IsSurrogate(first) {
			i += escapeSize
			if utf16.DecodeRune(first, escapeAt(i)) == utf8.RuneError {
				return true
			}
		}
		i++ // the escaped character can be a backslash
	}
	return false
}
