// Package source uploads modules in Python and JavaScript in tests, as windrow push does.
package source

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// Push uploads files as a module. path is the file or folder to upload.
func Push(t testing.TB, c *windrow.Client, name, path string, files map[string]string) (*wire.Module, error) {
	t.Helper()
	dir := t.TempDir()
	for file, text := range files { // order: each file is written alone
		file = filepath.Join(dir, file)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	a, err := project.Build(t.Context(), filepath.Join(dir, path), project.Options{CacheDir: checkout.Shared(t, "python/pushed")})
	if err != nil {
		t.Fatal(err)
	}
	m, _, err := c.Modules.Push(t.Context(), name, bytes.NewReader(a.Bytes))
	return m, err
}
