package redact

import (
	"strings"
	"testing"
)

func TestExact_masksAllFormsAndKeepsTheLength(t *testing.T) {
	var none *Exact
	e := none.With("s3cret/key", "short", "line one\nline two").With("s3cret/key")
	for text, want := range map[string]string{
		"a s3cret/key, s3cret/key": "a **********, **********",
		"?k=s3cret%2Fkey":          "?k=************",
		`"line one\nline two"`:     `"******************"`,
		"czNjcmV0L2tleQ==":         "**************==",
		"S3CRET/KEY and short":     "S3CRET/KEY and short",
	} {
		if got := e.Masked(text); got != want || e.Contains([]byte(text)) != strings.Contains(want, "*") {
			t.Errorf("%q becomes %q", text, got)
		}
	}
	if e.Len() != 2 || e.Multiline() != 17 || none.With("short") != nil || none.Masked("a") != "a" || none.Contains([]byte("a")) {
		t.Errorf("%d secrets, the longest with a line break has %d bytes", e.Len(), e.Multiline())
	}
}
