package testnode

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// Overlay changes source files for one build, and leaves the checkout as it is.
type Overlay struct {
	t       testing.TB
	replace map[string]string // the path of each changed copy, by the path of the original
}

// NewOverlay returns an overlay without changes.
func NewOverlay(t testing.TB) *Overlay { return &Overlay{t: t, replace: map[string]string{}} }

// Path returns the path from which Go reads a file of the repository.
func (o *Overlay) Path(file string) string {
	path := filepath.Join(checkout.Root(o.t), file)
	if changed, ok := o.replace[path]; ok {
		return changed
	}
	return path
}

// Replace replaces the only occurrence of a text in a file of the repository.
func (o *Overlay) Replace(file, old, replacement string) {
	o.t.Helper()
	changed := filepath.Join(o.t.TempDir(), filepath.Base(file))
	CopyReplacing(o.t, o.Path(file), changed, old, replacement)
	o.replace[filepath.Join(checkout.Root(o.t), file)] = changed
}

// Write returns the path of a file for the flag -overlay of go build.
func (o *Overlay) Write() string {
	o.t.Helper()
	path := filepath.Join(o.t.TempDir(), "overlay.json")
	b, err := json.Marshal(map[string]any{"Replace": o.replace})
	if err == nil {
		err = os.WriteFile(path, b, 0o600)
	}
	if err != nil {
		o.t.Fatal(err)
	}
	return path
}

// CopyReplacing copies a file, and replaces the only occurrence of a text in it.
func CopyReplacing(t testing.TB, from, to, old, replacement string) {
	t.Helper()
	code, err := os.ReadFile(from)
	if err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(string(code), old); n != 1 {
		t.Fatalf("%s contains %q %d times, want once: adapt the test to the changed code", from, old, n)
	}
	if err := os.WriteFile(to, []byte(strings.Replace(string(code), old, replacement, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
}
