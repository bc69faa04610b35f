package redact

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html"
	"net/url"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// formsOf returns a secret as it appears in JSON, URLs, HTML and base64, each form once.
func formsOf(secret string) []string {
	raw, query, markup := []byte(secret), url.QueryEscape(secret), html.EscapeString(secret)
	strict := strings.ReplaceAll(query, "+", "%20")
	forms := []string{secret, query, strict, url.PathEscape(secret), markup,
		strings.ReplaceAll(strict, "%2F", "/"), pythonHTML.Replace(markup), // as Python's quote and escape write them
		base64.RawStdEncoding.EncodeToString(raw), base64.RawURLEncoding.EncodeToString(raw)}
	forms = append(forms, within64(raw)...)
	for _, escapeHTML := range []bool{false, true} {
		var text bytes.Buffer
		e := json.NewEncoder(&text)
		e.SetEscapeHTML(escapeHTML)
		if e.Encode(secret) == nil {
			quoted := strings.TrimSpace(text.String())
			inner := quoted[1 : len(quoted)-1]
			forms = append(forms, inner, asASCII(inner), strings.ReplaceAll(inner, "/", `\/`)) // PHP escapes slashes
			if !escapeHTML {
				repr := pythonRepr.Replace(inner)
				forms = append(forms, repr, strings.ReplaceAll(repr, "'", `\'`))
			}
		}
	}
	slices.Sort(forms)
	return slices.Compact(forms)
}

// These turn Go's escapes for HTML and JSON into those of Python's html.escape and repr.
var (
	pythonHTML = strings.NewReplacer("&#39;", "&#x27;", "&#34;", "&quot;")
	pythonRepr = strings.NewReplacer(`\\`, `\\`, `\"`, `"`)
)

// asASCII escapes the other characters of a JSON text, as Python does by default.
func asASCII(text string) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		if unit < utf8.RuneSelf {
			out = append(out, byte(unit))
		} else {
			out = fmt.Appendf(out, `\u%04x`, unit)
		}
	}
	return string(out)
}

// distinct returns the secrets that are long enough, each once. It adds them without the white space around them,
// because a secret from a file ends with a line break that programs remove.
func distinct(secrets []string) (all []string) {
	for _, secret := range secrets {
		all = append(all, secret, strings.TrimSpace(secret))
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(secret string) bool { return len(secret) < least })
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
