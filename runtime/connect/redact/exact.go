package redact

import (
	"bytes"
	"slices"
	"strings"
)

// Exact finds secrets in what a task produces, in the same encodings as a Redactor. It regards
// case, so that it mistakes less data for a secret. A search takes linear time for each form,
// because a tenant chooses both the secrets and the text. A nil Exact finds nothing.
type Exact struct {
	secrets []string
	forms   [][]byte // longest first, because masking one form destroys those that contain it
}

// With returns an Exact that also finds these secrets.
func (e *Exact) With(secrets ...string) *Exact {
	for _, secret := range secrets {
		if len(secret) < least || e != nil && slices.Contains(e.secrets, secret) {
			continue
		}
		more := &Exact{secrets: []string{secret}}
		for _, form := range slices.Compact(slices.Sorted(slices.Values(formsOf(secret)))) {
			if isPart := len(form) < len(strings.TrimSpace(secret)) && strings.Contains(secret, form); !isPart { // there can be thousands of lines
				more.forms = append(more.forms, []byte(form))
			}
		}
		if e != nil {
			more.secrets, more.forms = append(more.secrets, e.secrets...), append(more.forms, e.forms...)
		}
		slices.SortStableFunc(more.forms, func(a, b []byte) int { return len(b) - len(a) })
		e = more
	}
	return e
}

// Len returns the number of secrets.
func (e *Exact) Len() int {
	if e == nil {
		return 0
	}
	return len(e.secrets)
}

// Multiline returns the length of the longest secret with a line break, or 0.
func (e *Exact) Multiline() (longest int) {
	for i := range e.Len() {
		if strings.Contains(e.secrets[i], "\n") {
			longest = max(longest, len(e.secrets[i]))
		}
	}
	return longest
}

// Contains reports whether b contains a secret.
func (e *Exact) Contains(b []byte) bool {
	return e != nil && slices.ContainsFunc(e.forms, func(form []byte) bool { return bytes.Contains(b, form) })
}

// Mask overwrites each byte of a secret in b with *.
func (e *Exact) Mask(b []byte) {
	if e == nil {
		return
	}
	for _, form := range e.forms {
		for rest := b; ; {
			at := bytes.Index(rest, form)
			if at < 0 {
				break
			}
			for i := range form {
				rest[at+i] = '*'
			}
			rest = rest[at+len(form):]
		}
	}
}

// Masked returns a text with * in place of each byte of a secret.
func (e *Exact) Masked(text string) string {
	b := []byte(text)
	e.Mask(b)
	return string(b)
}
