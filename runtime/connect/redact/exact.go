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
// case, so that it mistakes less data for a secret. A search takes linear time, however many there are,
// because a tenant chooses both the secrets and the text. A nil Exact finds nothing.
//
// Some values are only masked: Mask hides them in texts for people, but Contains does not report them, so they can be in data.
// These are the credentials inside a secret, such as the password in a connection's JSON, and the values of WithMasks.
type Exact struct {
	secrets   []string
	forms     []exactForm        // longest first, because masking one form destroys those that contain it
	lines     map[string]secrecy // of keys in PEM format, which programs indent and quote
	size      int                // of forms and lines in memory
	values    int                // number of secrets and masked values
	masks     int                // number of secrets that WithMasks has added
	multiline int                // see Multiline
}

// exactForm is one encoding of a value.
type exactForm struct {
	text    []byte
	secrecy secrecy
}

// secrecy says where a value must not appear.
type secrecy uint8

const (
	notInTexts secrecy = iota + 1
	notInData          // nor in texts
)

// maskMark begins an entry of Secrets that WithMasks has added.
const maskMark = "\x00mask "

// Limits of an Exact. Each secret makes searches slower.
const (
	maxSecrets = 100
	maxValues  = 500 // with the credentials inside of secrets
	maxSize    = 4 << 20
	// lineOverhead is the memory for a line without its text.
	lineOverhead = 64
)

// ErrTooMany reports that an Exact cannot find further secrets.
var ErrTooMany = errors.New("too many secrets, or too long ones: the limits are 100 for each attempt, " +
	"500 with the passwords and keys in them and other masked values, and 4 MiB for all their encodings")

// With returns an Exact that also finds these secrets.
func (e *Exact) With(secrets ...string) (*Exact, error) {
	more := &Exact{lines: map[string]secrecy{}}
	if e != nil {
		*more = *e
		more.secrets, more.forms, more.lines = slices.Clone(e.secrets), slices.Clone(e.forms), maps.Clone(e.lines)
	}
	known := len(more.secrets)
	for _, secret := range secrets {
		if len(secret) < least || slices.Contains(more.secrets, secret) {
			continue
		}
		more.add(secret)
		if more.exceedsLimits() {
			return e, ErrTooMany
		}
	}
	if len(more.secrets) == known {
		return e, nil
	}
	slices.SortStableFunc(more.forms, func(a, b exactForm) int { return len(b.text) - len(a.text) })
	return more, nil
}

// WithMasks returns an Exact that also masks the strings in a JSON value. Of an object, it masks only the credentials.
func (e *Exact) WithMasks(value []byte) (*Exact, error) {
	decoded, err := decodeJSON(value)
	if err != nil {
		return e, err
	}
	var found credentials
	found.addValue(decoded, true, 0)
	for i := range found {
		found[i] = maskMark + found[i]
	}
	return e.With(found...)
}

func (e *Exact) exceedsLimits() bool {
	return len(e.secrets)-e.masks > maxSecrets || e.values > maxValues || e.size > maxSize
}

// Secrets returns the list from which With makes the same Exact again. The caller must not change the list.
func (e *Exact) Secrets() []string {
	if e == nil {
		return nil
	}
	return e.secrets
}

func (e *Exact) add(secret string) {
	e.secrets = append(e.secrets, secret)
	if value, isMask := strings.CutPrefix(secret, maskMark); isMask {
		e.masks++
		e.addValue(value, notInTexts)
		return
	}
	e.addValue(secret, notInData)
	var inside credentials
	inside.addParts(secret, 0)
	slices.Sort(inside)
	for _, value := range slices.Compact(inside) {
		if e.exceedsLimits() {
			return
		}
		e.addValue(value, notInTexts)
	}
}

func (e *Exact) addValue(secret string, level secrecy) {
	e.values++
	if strings.Contains(secret, "\n") {
		e.multiline = max(e.multiline, len(secret))
	}
	for _, variant := range distinct([]string{secret}) {
		forms := formsOf(variant)
		if level == notInTexts {
			forms = append(forms, nestedForms(variant)...)
		}
		for _, text := range forms {
			e.forms, e.size = append(e.forms, exactForm{[]byte(text), level}), e.size+len(text)
		}
	}
	_, key, _ := strings.Cut(secret, "-----BEGIN ")
	before := 0 // length of the previous word: the last line of a key is shorter
	for word := range base64Words([]byte(key[:max(0, strings.LastIndex(key, "-----END "))])) {
		if len(word) >= leastLine || len(word) >= least && before >= leastLine {
			e.lines[string(word)], e.size = max(level, e.lines[string(word)]), e.size+len(word)+lineOverhead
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

// linesIn returns the lines of keys in b that have at least the given secrecy.
func (e *Exact) linesIn(b []byte, level secrecy) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		if len(e.lines) > 0 {
			base64Words(b)(func(word []byte) bool { return len(word) < least || e.lines[string(word)] < level || yield(word) })
		}
	}
}

// Multiline returns the length of the longest secret with a line break, or 0.
func (e *Exact) Multiline() int {
	if e == nil {
		return 0
	}
	return e.multiline
}

// Longest returns the length of the longest encoding of a secret. To search a stream, let its pieces overlap by this much.
func (e *Exact) Longest() int {
	if e == nil || len(e.forms) == 0 {
		return 0
	}
	return len(e.forms[0].text)
}

// automatonCost is about how many searches for one form take as long as one pass of an automaton.
const automatonCost = 64

// automatonFor returns an automaton for the forms with at least a secrecy, or nil if searching b for each of them is faster.
// It is not kept, because a node can have a thousand attempts with secrets.
func (e *Exact) automatonFor(b []byte, level secrecy) *automaton {
	if len(e.forms)*len(b) <= automatonCost*(len(b)+e.size) {
		return nil
	}
	var texts [][]byte
	for _, f := range e.forms {
		if f.secrecy >= level {
			texts = append(texts, f.text)
		}
	}
	return newAutomaton(texts)
}

// Contains reports whether b contains a secret.
func (e *Exact) Contains(b []byte) bool {
	if e == nil {
		return false
	}
	for range e.linesIn(b, notInData) {
		return true
	}
	if a := e.automatonFor(b, notInData); a != nil {
		for range a.matches(b) {
			return true
		}
		return false
	}
	return slices.ContainsFunc(e.forms, func(f exactForm) bool { return f.secrecy == notInData && bytes.Contains(b, f.text) })
}

// Mask overwrites each byte of a secret in b with *.
func (e *Exact) Mask(b []byte) { e.MaskStart(b, len(b)) }

// MaskStart is like Mask for the first n bytes of a text that continues. After them, it changes only
// whole secrets, so that a later call still finds one that is not complete.
func (e *Exact) MaskStart(b []byte, n int) {
	if e == nil {
		return
	}
	e.maskForms(b)
	for line := range e.linesIn(b[:n], notInTexts) {
		hide(line, 0, len(line))
	}
}

func (e *Exact) maskForms(b []byte) {
	if a := e.automatonFor(b, notInTexts); a != nil {
		a.mask(b)
		return
	}
	for _, f := range e.forms {
		for rest := b; ; {
			at := bytes.Index(rest, f.text)
			if at < 0 {
				break
			}
			hide(rest, at, at+len(f.text))
			rest = rest[at+len(f.text):]
		}
	}
}

// MaskGap masks both sides of b[start:end], which stands for a missing part of the text. No search would find a secret that
// is cut there, so it masks as much as one can cover. Call it after Mask.
func (e *Exact) MaskGap(b []byte, start, end int) {
	reach := func(line int) int { return max(min(line, e.Longest()), e.Multiline()) }
	lineBefore := b[bytes.LastIndexByte(b[:start], '\n')+1 : start]
	lineAfter, _, _ := bytes.Cut(b[end:], []byte{'\n'})
	hide(b, max(0, start-reach(len(lineBefore))), start)
	hide(b, end, min(len(b), end+reach(len(lineAfter))))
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
