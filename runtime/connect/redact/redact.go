// Package redact keeps credentials from tasks, in case an external system returns
// them. It finds a credential in plain text and in common encodings, in upper and
// lower case. It cannot find one that is compressed, encrypted or divided.
//
// A task can choose the text that a system returns. So nothing that the task can observe may
// depend on whether a part of that text resembles a credential: neither the time of the search,
// nor the pieces in which a stream arrives.
package redact

import (
	"bytes"
	"crypto/subtle"
	"math/rand/v2"
	"net/http"
	"slices"
)

// least is the minimum length of a credential that is removed. A shorter text
// often occurs by chance.
const least = 6

// Redactor finds credentials. It can be used concurrently.
//
// It compares a rolling hash at each position (Rabin and Karp's algorithm). Faster algorithms skip
// text that cannot match, so their time would show how many characters of a guess are right.
type Redactor struct {
	forms   []form
	longest int
	base    uint32 // of the hash: random and odd
}

// form is a credential in one encoding.
type form struct {
	text  []byte // in lower case
	hash  uint32
	shift uint32 // base to the power of the length
}

// New returns a Redactor for credentials.
func New(secrets ...string) *Redactor {
	r := &Redactor{base: rand.Uint32() | 1}
	for _, secret := range secrets {
		if len(secret) < least {
			continue
		}
		for _, text := range formsOf(secret) {
			f := form{text: lower([]byte(text)), shift: 1}
			for _, c := range f.text {
				f.hash, f.shift = f.hash*r.base+fold(c), f.shift*r.base
			}
			if !slices.ContainsFunc(r.forms, func(other form) bool { return bytes.Equal(other.text, f.text) }) {
				r.forms, r.longest = append(r.forms, f), max(r.longest, len(f.text))
			}
		}
	}
	return r
}

// fold returns the same number for both cases of a letter, without a branch.
func fold(c byte) uint32 { return uint32(c | 0x20) }

// block is the number of positions whose hashes a search holds at once.
const block = 8 << 10

// search looks for the forms of a Redactor. It reuses its memory.
type search struct {
	*Redactor
	hashes []uint32 // of each start of a part of the text
}

// each calls found for each form in b, in any order. They can overlap.
func (s *search) each(b []byte, found func(start, end int)) {
	for at := 0; at < len(b) && len(s.forms) > 0; at += block {
		part := b[at:min(len(b), at+block+s.longest-1)]
		s.hashes = slices.Grow(s.hashes[:0], len(part)+1)[:len(part)+1]
		hash, rest := uint32(0), s.hashes[1:]
		for i, c := range part {
			hash = hash*s.base + fold(c)
			rest[i] = hash
		}
		for _, f := range s.forms {
			n := len(f.text)
			ends := s.hashes[min(n, len(s.hashes)):min(n+block, len(s.hashes))]
			for i := f.next(s.hashes, ends, 0); i < len(ends); i = f.next(s.hashes, ends, i+1) {
				if subtle.ConstantTimeCompare(lower(part[i:i+n]), f.text) == 1 {
					found(at+i, at+i+n)
				}
			}
		}
	}
}

// next returns the first position, from i on, at which a text has the hash of the form, or len(ends).
func (f *form) next(starts, ends []uint32, i int) int {
	starts = starts[:len(ends)]
	for hash, shift := f.hash, f.shift; i < len(ends) && ends[i]-starts[i]*shift != hash; {
		i++
	}
	return i
}

// Contains reports whether b contains a credential.
func (r *Redactor) Contains(b []byte) (found bool) {
	(&search{Redactor: r}).each(b, func(int, int) { found = true })
	return found
}

// Bytes returns a text with *** in place of credentials.
func (r *Redactor) Bytes(b []byte) []byte {
	var hidden []byte // * for each byte of a credential
	(&search{Redactor: r}).each(b, func(start, end int) {
		if hidden == nil {
			hidden = make([]byte, len(b))
		}
		hide(hidden, start, end)
	})
	if hidden == nil {
		return b
	}
	var out []byte
	for i, c := range b {
		if hidden[i] == 0 {
			out = append(out, c)
		} else if i == 0 || hidden[i-1] == 0 {
			out = append(out, "***"...)
		}
	}
	return out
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
