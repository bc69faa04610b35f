// Package redact keeps credentials from tasks, in case an external system returns
// them. It finds a credential in plain text and in common encodings, in upper and
// lower case. It cannot find one that is compressed, encrypted or divided.
//
// A task can choose the text that a system returns. So nothing that the task can observe may
// depend on whether a part of that text resembles a credential: neither the time of the search,
// nor the pieces in which a stream arrives.
package redact

import (
	"crypto/sha256"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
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

// form is a credential in one encoding. It does not keep the text, because all forms together can be fifty times as long as the credential.
type form struct {
	size   int
	digest [sha256.Size]byte // of the text in lower case
	hash   uint32
	shift  uint32 // base to the power of the size
}

// maxLines limits the lines of credentials that a Redactor finds alone, because each one makes searches slower.
// A large private key has 100.
const maxLines = 256

// New returns a Redactor for credentials.
func New(secrets ...string) *Redactor {
	r, lines := &Redactor{base: rand.Uint32() | 1}, 0
	for _, secret := range distinct(secrets) {
		for _, text := range formsOf(secret) {
			r.add(text)
		}
		// A stream passes on each line at once, so the lines of a key must be found alone.
		for line := range strings.FieldsFuncSeq(secret, func(c rune) bool { return strings.ContainsRune(lineEnds, c) }) {
			line = strings.TrimSpace(line)
			if lines < maxLines && len(line) >= leastLine && !strings.Contains(line, " ") && r.add(line) {
				lines++
			}
		}
	}
	return r
}

// add adds a form, and reports whether it is new.
func (r *Redactor) add(text string) bool {
	small := lower([]byte(text))
	f := form{size: len(small), digest: sha256.Sum256(small), shift: 1}
	for _, c := range small {
		f.hash, f.shift = f.hash*r.base+fold(c), f.shift*r.base
	}
	if slices.Contains(r.forms, f) {
		return false
	}
	r.forms, r.longest = append(r.forms, f), max(r.longest, f.size)
	return true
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
		for k := range s.forms {
			f, n := &s.forms[k], s.forms[k].size
			ends := s.hashes[min(n, len(s.hashes)):min(n+block, len(s.hashes))]
			for i := f.next(s.hashes, ends, 0); i < len(ends); i = f.next(s.hashes, ends, i+1) {
				if sha256.Sum256(lower(part[i:i+n])) == f.digest {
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
