package cli

import (
	"strings"
	"testing"
	"testing/iotest"
	"unicode"

	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
)

// FuzzClean verifies that text from a guest or a server cannot control a
// terminal, in whatever pieces it arrives.
func FuzzClean(f *testing.F) {
	f.Add("\x1b[31mred\x1b[0m\nline\ttab\xff\u202e\u009b")
	f.Fuzz(func(t *testing.T, s string) {
		for _, r := range terminal.Clean(s) {
			if unicode.IsControl(r) {
				t.Errorf("%q keeps %U", s, r)
			}
		}
		var copied strings.Builder
		if err := CopyText(&copied, iotest.OneByteReader(strings.NewReader(s)), true); err != nil {
			t.Fatal(err)
		}
		if copied.String() != terminal.CleanLines(s) {
			t.Errorf("%q in pieces became %q, whole %q", s, copied.String(), terminal.CleanLines(s))
		}
		for _, r := range copied.String() {
			if unicode.IsControl(r) && r != '\n' && r != '\t' {
				t.Errorf("%q keeps %U", s, r)
			}
		}
	})
}
