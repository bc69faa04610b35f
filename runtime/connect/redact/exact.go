package redact

import (
	"bytes"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"
)

// Exact finds secrets in what a task produces, in the same encodings as a Redactor. It regards
// case, so that it mistakes less data for a secret. A search takes linear time for each form,
// because a tenant chooses both the secrets and the text. A nil Exact finds nothing.
type Exact struct {
	secrets []string
	forms   [][]byte        // longest first, because masking one form destroys those that contain it
	lines   map[string]bool // of keys in PEM format, which programs indent and quote
	size    int             // of forms and lines in memory
}

// Limits of an Exact. Each secret makes searches slower.
const (
	maxSecrets = 100
	maxSize    = 4 << 20
	// lineOverhead is the memory for a line without its text.
	lineOverhead = 64
)

// ErrTooMany reports that an Exact cannot find further secrets.
var ErrTooMany = errors.New("too many secrets, or too long ones: the limits are 100 for each attempt, and 4 MiB for all their encodings")

// With returns an Exact that also finds these secrets.
func (e *Exact) With(secrets ...string) (*Exact, error) {
	more := &Exact{lines: map[string]bool{}}
	if e != nil {
		more = &Exact{secrets: slices.Clone(e.secrets), forms: slices.Clone(e.forms), lines: maps.Clone(e.lines), size: e.size}
	}
	known := len(more.secrets)
	for _, secret := range secrets {
		if len(secret) < least || slices.Contains(more.secrets, secret) {
			continue
		}
		more.add(secret)
		if len(more.secrets) > maxSecrets || more.size > maxSize {
			return e, ErrTooMany
		}
	}
	if len(more.secrets) == known {
		return e, nil
	}
	slices.SortStableFunc(more.forms, func(a, b []byte) int { return len(b) - len(a) })
	return more, nil
}

// Secrets returns what e finds. The caller must not change the list.
func (e *Exact) Secrets() []string {
	if e == nil {
		return nil
	}
	return e.secrets
}

func (e *Exact) add(secret string) {
	e.secrets = append(e.secrets, secret)
	for _, variant := range distinct([]string{secret}) {
		for _, form := range formsOf(variant) {
			e.forms, e.size = append(e.forms, []byte(form)), e.size+len(form)
		}
	}
	_, key, _ := strings.Cut(secret, "-----BEGIN ")
	before := 0 // length of the previous word: the last line of a key is shorter
	for word := range base64Words([]byte(key[:max(0, strings.LastIndex(key, "-----END "))])) {
		if len(word) >= leastLine || len(word) >= least && before >= leastLine {
			e.lines[string(word)], e.size = true, e.size+len(word)+lineOverhead
		}
		before = len(word)
	}
}

// base64Words returns the parts of b that have only characters of base64. It skips escapes such as \n.
func base64Words(b []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for start, end := 0, 0; end < len(b); start = end {
			for end < len(b) && isBase64(b[end]) {
				end++
			}
			if end > start && !yield(b[start:end]) {
				return
			}
			end++
			if end < len(b) && b[end-1] == '\\' && (b[end] == 'n' || b[end] == 'r' || b[end] == 't') {
				end++
			}
		}
	}
}

func isBase64(c byte) bool {
	return 'a' <= c|0x20 && c|0x20 <= 'z' || '/' <= c && c <= '9' || c == '+'
}

// linesIn returns the lines of keys in b.
func (e *Exact) linesIn(b []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		if len(e.lines) > 0 {
			base64Words(b)(func(word []byte) bool { return len(word) < least || !e.lines[string(word)] || yield(word) })
		}
	}
}

// Multiline returns the length of the longest secret with a line break, or 0.
func (e *Exact) Multiline() (longest int) {
	if e == nil {
		return 0
	}
	for _, secret := range e.secrets {
		if strings.Contains(secret, "\n") {
			longest = max(longest, len(secret))
		}
	}
	return longest
}

// Longest returns the length of the longest encoding of a secret. To search a stream, let its pieces overlap by this much.
func (e *Exact) Longest() int {
	if e == nil || len(e.forms) == 0 {
		return 0
	}
	return len(e.forms[0])
}

// Contains reports whether b contains a secret.
func (e *Exact) Contains(b []byte) bool {
	if e == nil {
		return false
	}
	for range e.linesIn(b) {
		return true
	}
	return slices.ContainsFunc(e.forms, func(form []byte) bool { return bytes.Contains(b, form) })
}

// Mask overwrites each byte of a secret in b with *.
func (e *Exact) Mask(b []byte) { e.MaskStart(b, len(b)) }

// MaskStart is like Mask for the first n bytes of a text that continues. After them, it changes only
// whole secrets, so that a later call still finds one that is not complete.
func (e *Exact) MaskStart(b []byte, n int) {
	if e == nil {
		return
	}
	for _, form := range e.forms {
		for rest := b; ; {
			at := bytes.Index(rest, form)
			if at < 0 {
				break
			}
			hide(rest, at, at+len(form))
			rest = rest[at+len(form):]
		}
	}
	for line := range e.linesIn(b[:n]) {
		hide(line, 0, len(line))
	}
}

// leastPart is the minimum length of a part of a secret that Masked finds.
const leastPart = 12

// Masked returns a short text, such as an error, with * in place of each byte of a secret. Such a text can be cut
// in the middle of one, so it also masks parts of secrets, unless they have spaces or quotes.
func (e *Exact) Masked(text string) string {
	if e == nil {
		return text
	}
	b := []byte(text)
	e.Mask(b)
	parts := map[string]bool{} // whether a secret contains it
	for i := range len(text) - leastPart + 1 {
		if part := text[i : i+leastPart]; !strings.ContainsAny(part, " \n\"'") {
			parts[part] = false
		}
	}
	for _, secret := range e.secrets {
		for i := range len(secret) - leastPart + 1 {
			if _, ok := parts[secret[i:i+leastPart]]; ok {
				parts[secret[i:i+leastPart]] = true
			}
		}
	}
	for i := range len(text) - leastPart + 1 {
		if parts[text[i:i+leastPart]] {
			hide(b, i, i+leastPart)
		}
	}
	return string(b)
}
