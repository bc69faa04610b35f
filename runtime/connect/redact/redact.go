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
// It compares rolling hashes (Rabin and Karp's algorithm), and does the same work for each text without a whole
// credential. Other algorithms skip text that cannot match, so their time would show how many characters of a guess are right.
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

	// A search looks at one window of the text for each stride positions. If the form starts at one of these positions, the
	// window lies within it, and its hash tells where. So the search must compare the form's hash at only that position.
	stride      int
	window      int            // size - stride + 1
	windowShift uint32         // base to the power of window
	offsets     [buckets]uint8 // of each window in the form, by the bucket of its hash
}

const (
	// maxStride is the largest stride. With more, the windows of most forms would not have distinct buckets.
	maxStride = 24
	// buckets is the number of values that bucket returns.
	buckets = 1 << 9
)

// bucket uses the highest bits of a hash, which depend on all others.
func bucket(hash uint32) uint32 { return hash / (1 << 32 / buckets) }

// setStride reports whether the form's windows for a stride have distinct buckets. hashes are those of each start of its text.
func (f *form) setStride(stride int, hashes []uint32, base uint32) bool {
	f.stride, f.window, f.offsets = stride, f.size-stride+1, [buckets]uint8{}
	f.windowShift = power(base, f.window)
	var used [buckets]bool
	for offset := range stride {
		b := bucket(hashes[offset+f.window] - hashes[offset]*f.windowShift)
		if used[b] {
			return false
		}
		used[b], f.offsets[b] = true, uint8(offset)
	}
	return true
}

func power(base uint32, exponent int) uint32 {
	result := uint32(1)
	for ; exponent > 0; exponent, base = exponent/2, base*base {
		if exponent%2 == 1 {
			result *= base
		}
	}
	return result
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
	f := form{size: len(small), digest: sha256.Sum256(small), shift: power(r.base, len(small))}
	if slices.ContainsFunc(r.forms, func(other form) bool { return other.digest == f.digest }) {
		return false
	}
	hashes := make([]uint32, f.size+1)
	hashStarts(hashes, small, r.base)
	f.hash = hashes[f.size]
	for stride := max(1, min(f.size/2, maxStride)); !f.setStride(stride, hashes, r.base); {
		stride -= (stride + 3) / 4 // 1 always works
	}
	r.forms, r.longest = append(r.forms, f), max(r.longest, f.size)
	return true
}

// fold returns the same number for both cases of a letter, without a branch.
func fold(c byte) uint32 { return uint32(c | 0x20) }

// hashStarts sets hashes[i] to the hash of text[:i], for each i up to len(text).
func hashStarts(hashes []uint32, text []byte, base uint32) {
	hashes[0] = 0
	rest, hash, squared := hashes[1:][:len(text)], uint32(0), base*base
	for i := 1; i < len(text); i += 2 { // two bytes at a time, because each step waits for the multiplication before it
		first, second := fold(text[i-1]), fold(text[i])
		rest[i-1] = hash*base + first
		hash = hash*squared + (first*base + second)
		rest[i] = hash
	}
	if len(text)%2 == 1 {
		rest[len(text)-1] = hash*base + fold(text[len(text)-1])
	}
}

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
		size := len(part) + maxStride // the last stride can reach beyond the text
		s.hashes = slices.Grow(s.hashes[:0], size)[:size]
		hashStarts(s.hashes, part, s.base)
		for k := range s.forms {
			f := &s.forms[k]
			starts := min(block, len(part)-f.size+1)
			for i, next := f.find(s.hashes, 0, starts); i < starts; i, next = f.find(s.hashes, next, starts) {
				if sha256.Sum256(lower(part[i:i+f.size])) == f.digest {
					found(at+i, at+i+f.size)
				}
			}
		}
	}
}

// find returns the first position, from the start of a stride on, at which a text has the hash of the form, and the start of
// the next stride. If there is none before the position end, it returns at least end.
func (f *form) find(hashes []uint32, from, end int) (position, next int) {
	for ; from < end; from += f.stride {
		last := from + f.stride - 1
		i := last - int(f.offsets[bucket(hashes[last+f.window]-hashes[last]*f.windowShift)])
		if hashes[i+f.size]-hashes[i]*f.shift == f.hash {
			return i, from + f.stride
		}
	}
	return end, end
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
