// Package redact keeps credentials from tasks, in case an external system returns
// them. It finds a credential in plain text and in common encodings, in upper and
// lower case. It cannot find one that is compressed, encrypted or divided.
package redact

import (
	"bytes"
	"net/http"
	"slices"
)

// least is the minimum length of a credential that is removed. A shorter text
// often occurs by chance.
const least = 6

// Redactor finds credentials. It can be used concurrently.
type Redactor struct {
	forms   [][]byte // in lower case, longest first
	longest int
	// ends contains, for two consecutive bytes, the last place in the first block
	// of a form where they occur, and 0 for none. The search can skip the bytes up
	// to the end of the block (Wu and Manber's algorithm).
	ends *[1 << 16]uint8
}

// block is the number of bytes at the start of each form that ends covers. No
// form is shorter.
const block = least

// New returns a Redactor for credentials.
func New(secrets ...string) *Redactor {
	r := &Redactor{}
	for _, secret := range secrets {
		if len(secret) < least {
			continue
		}
		for _, form := range formsOf(secret) {
			r.forms = append(r.forms, lower([]byte(form)))
		}
	}
	slices.SortFunc(r.forms, func(a, b []byte) int {
		if len(a) != len(b) {
			return len(b) - len(a)
		}
		return bytes.Compare(a, b)
	})
	r.forms = slices.CompactFunc(r.forms, bytes.Equal)
	if len(r.forms) > 0 {
		r.longest = len(r.forms[0])
		r.ends = blockEnds(r.forms)
	}
	return r
}

func blockEnds(forms [][]byte) *[1 << 16]uint8 {
	table := &[1 << 16]uint8{}
	for _, form := range forms {
		for i := 1; i < block; i++ {
			for _, a := range cases(form[i-1]) {
				for _, b := range cases(form[i]) {
					at := int(a)<<8 | int(b)
					table[at] = max(table[at], uint8(i))
				}
			}
		}
	}
	return table
}

// cases returns a lower-case byte in both cases.
func cases(c byte) []byte {
	if 'a' <= c && c <= 'z' {
		return []byte{c, c - 'a' + 'A'}
	}
	return []byte{c}
}

// next returns the first text from offset from that must be hidden. Forms that
// overlap are one text. It returns len(b), len(b) if there is none.
func (r *Redactor) next(b []byte, from int) (start, end int) {
	start, end = len(b), len(b)
	if r.ends == nil {
		return start, end
	}
	found := false
	for i := from + block - 1; i < len(b); {
		at := i - block + 1
		if found && at >= end {
			break
		}
		if last := int(r.ends[int(b[i-1])<<8|int(b[i])]); last < block-1 {
			i += block - 1 - last
			continue
		}
		if n := r.match(b[at:]); n > 0 {
			if !found {
				found, start, end = true, at, at
			}
			end = max(end, at+n)
		}
		i++
	}
	return start, end
}

// match returns the length of the longest form at the start of b, or 0.
func (r *Redactor) match(b []byte) int {
	for _, form := range r.forms {
		if len(form) <= len(b) && hasPrefix(b, form) {
			return len(form)
		}
	}
	return 0
}

// hasPrefix compares without regard to the case of ASCII letters. form is in
// lower case and not longer than b.
func hasPrefix(b, form []byte) bool {
	for i, c := range form {
		if x := b[i]; x != c && (x < 'A' || x > 'Z' || x+'a'-'A' != c) {
			return false
		}
	}
	return true
}

// Contains reports whether b contains a credential.
func (r *Redactor) Contains(b []byte) bool {
	start, _ := r.next(b, 0)
	return start < len(b)
}

// Bytes returns a text with *** in place of credentials.
func (r *Redactor) Bytes(b []byte) []byte {
	start, end := r.next(b, 0)
	if start == len(b) {
		return b
	}
	var out []byte
	from := 0
	for start < len(b) {
		out = append(append(out, b[from:start]...), "***"...)
		from = end
		start, end = r.next(b, from)
	}
	return append(out, b[from:]...)
}

// Header removes credentials from the names and values of headers.
func (r *Redactor) Header(h http.Header) {
	for name, values := range h { // order: each entry is changed alone
		for i, value := range values {
			values[i] = string(r.Bytes([]byte(value)))
		}
		if hidden := string(r.Bytes([]byte(name))); hidden != name {
			delete(h, name)
			h[hidden] = values
		}
	}
}
