package redact

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"html"
	"net/url"
	"slices"
	"strings"
)

// formsOf returns a secret as it appears in JSON, URLs, HTML and base64.
func formsOf(secret string) []string {
	raw := []byte(secret)
	forms := []string{secret, url.QueryEscape(secret), url.PathEscape(secret), html.EscapeString(secret),
		base64.RawStdEncoding.EncodeToString(raw), base64.RawURLEncoding.EncodeToString(raw)}
	forms = append(forms, within64(raw)...)
	for _, escapeHTML := range []bool{false, true} {
		var text bytes.Buffer
		e := json.NewEncoder(&text)
		e.SetEscapeHTML(escapeHTML)
		if e.Encode(secret) == nil {
			quoted := strings.TrimSpace(text.String())
			inner := quoted[1 : len(quoted)-1]
			forms = append(forms, inner, strings.ReplaceAll(inner, "/", `\/`)) // PHP escapes slashes
		}
	}
	// A stream passes on each line at once, so the lines of a key must be found alone.
	for line := range strings.FieldsFuncSeq(secret, func(c rune) bool { return strings.ContainsRune(lineEnds, c) }) {
		if line == strings.TrimSpace(secret) && len(line) >= least || len(line) >= leastLine && !strings.Contains(line, " ") {
			forms = append(forms, line)
		}
	}
	return forms
}

// leastLine is the minimum length of a line of a credential that is removed alone.
const leastLine = 16

// within64 returns a secret as it appears in the base64 of a longer text, such
// as a whole header. The result depends on the position of the secret in a
// group of three bytes, so there are three forms. Characters that also depend
// on the text around the secret are omitted.
func within64(secret []byte) (forms []string) {
	for before := range 3 {
		text := append(make([]byte, before), secret...)
		from, to := (before*8+5)/6, len(text)*8/6
		for _, e := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
			forms = append(forms, e.EncodeToString(text)[from:to])
		}
	}
	return forms
}

// lower works like bytes.ToLower, but only for ASCII, so that no byte moves.
func lower(b []byte) []byte {
	out := slices.Clone(b)
	for i, c := range out {
		if 'A' <= c && c <= 'Z' {
			out[i] = c + 'a' - 'A'
		}
	}
	return out
}
