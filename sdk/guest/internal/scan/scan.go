// Package scan walks valid JSON text without decoding or copying it, because
// the input can fill most of a guest's memory. All functions expect text that
// has passed json.Valid.
package scan

import (
	"encoding/json"
	"iter"
	"unsafe"
)

// Members returns the members of an object in order, with decoded names and the
// text of the values. It returns nothing for other values.
func Members(object []byte) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		i := space(object, 0)
		if i == len(object) || object[i] != '{' {
			return
		}
		for i = space(object, i+1); i < len(object) && object[i] == '"'; {
			name, value, next := member(object, i)
			if !yield(name, value) {
				return
			}
			i = next
		}
	}
}

// member returns the member that begins at i, and the index of the next one. It is not
// part of Members, because Wasm engines run small functions faster.
//
//go:noinline
func member(object []byte, i int) (name string, of []byte, next int) {
	end := text(object, i)
	name = String(object[i:end])
	i = space(object, space(object, end)+1) // the colon
	end = value(object, i)
	of = object[i:end]
	next = space(object, end)
	if next < len(object) && object[next] == ',' {
		next = space(object, next+1)
	}
	return name, of, next
}

// Elements returns the text of a list's elements with their index. It returns
// nothing for other values.
func Elements(list []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		i := space(list, 0)
		if i == len(list) || list[i] != '[' {
			return
		}
		i = space(list, i+1)
		for n := 0; i < len(list) && list[i] != ']'; n++ {
			end := value(list, i)
			if !yield(n, list[i:end]) {
				return
			}
			i = space(list, end)
			if i < len(list) && list[i] == ',' {
				i = space(list, i+1)
			}
		}
	}
}

// String decodes a string. It returns "" for other values. A plain string shares its
// memory with the text, because a copy takes longer than the rest.
func String(text []byte) string {
	if len(text) >= 2 && Plain(text[1:len(text)-1]) {
		return unsafe.String(&text[1], len(text)-2)
	}
	var s string
	_ = json.Unmarshal(text, &s) // valid, because the caller has checked it
	return s
}

// Plain reports whether a string is the same in JSON: it is printable ASCII without
// escapes and quotes. Other bytes can be invalid UTF-8, which decoding replaces.
func Plain[T ~string | ~[]byte](inner T) bool {
	for i := range len(inner) {
		if c := inner[i]; c == '\\' || c == '"' || c < ' ' || c >= 0x80 {
			return false
		}
	}
	return true
}

// Trim removes the white space around a value.
func Trim(text []byte) []byte {
	i := space(text, 0)
	if i == len(text) {
		return nil
	}
	return text[i:value(text, i)]
}

// space returns the first index from i that is not white space.
func space(b []byte, i int) int {
	for i < len(b) && (b[i] == ' ' || b[i] == '\n' || b[i] == '\t' || b[i] == '\r') {
		i++
	}
	return i
}

// value returns the index after the value that begins at i.
func value(b []byte, i int) int {
	if i >= len(b) {
		return len(b)
	}
	switch b[i] {
	case '"':
		return text(b, i)
	case '{', '[':
		return nest(b, i)
	}
	for i < len(b) && !delimits(b[i]) {
		i++
	}
	return i
}

// text returns the index after the string that begins at i.
func text(b []byte, i int) int {
	for i++; i < len(b) && b[i] != '"'; i++ {
		if b[i] == '\\' {
			i++
		}
	}
	return min(i+1, len(b))
}

// nest returns the index after the object or list that begins at i. It does not
// recurse, so that deep nesting cannot exhaust the stack.
func nest(b []byte, i int) int {
	for depth := 0; i < len(b); i++ {
		switch b[i] {
		case '"':
			i = text(b, i) - 1
		case '{', '[':
			depth++
		case '}', ']':
			depth--
			if depth == 0 {
				return i + 1
			}
		}
	}
	return len(b)
}

func delimits(c byte) bool {
	switch c {
	case ',', ']', '}', ' ', '\n', '\t', '\r':
		return true
	}
	return false
}
