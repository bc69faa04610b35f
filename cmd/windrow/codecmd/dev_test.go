package codecmd

import (
	"os"
	"path/filepath"
	"testing"
)

func TestSnapshot(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "go.mod"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	before := snapshot(dir)
	for _, name := range []string{".hidden", "out.wasm", "main.go~"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if !same(before, snapshot(dir)) {
		t.Error("what makes no difference is seen")
	}
	if err := os.Remove(filepath.Join(dir, "go.mod")); err != nil {
		t.Fatal(err)
	}
	if same(before, snapshot(dir)) {
		t.Error("a file that is gone is not missed")
	}
}
