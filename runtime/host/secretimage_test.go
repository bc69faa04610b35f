package host

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// filesWith lists the files in a directory that contain a text.
func filesWith(t *testing.T, dir, text string) (found []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		b, err := os.ReadFile(path)
		if bytes.Contains(b, []byte(text)) {
			found = append(found, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestImages_withSecretsAreEncrypted(t *testing.T) {
	h := newHost(t, withScripts)
	const text = "marker4711" // the test's language copies its program into the image
	m := program(t, text)
	for i, key := range []string{"first", "second"} {
		m.Env = NewEnvironment(map[string]string{"KEY": key}, true)
		state(t, h, m, text, "few")
		if manifest, err := h.Describe(t.Context(), m); err != nil || !bytes.Contains(manifest, []byte(`"tasks"`)) {
			t.Errorf("the manifest is %q, %v", manifest, err)
		}
		if images, err := h.compiler.cache.list(); err != nil || len(images) != i+1 {
			t.Errorf("%d environments have the images %v, %v", i+1, images, err)
		}
	}
	if found := filesWith(t, h.cfg.CacheDir, text); len(found) > 0 {
		t.Errorf("memory of the module is on disk in the clear: %v", found)
	}
	m.Env = NewEnvironment(map[string]string{"REGION": "eu"}, false)
	state(t, h, m, text, "few")
	if found := filesWith(t, h.cfg.CacheDir, text); len(found) != 1 {
		t.Errorf("without secrets, the memory is in %v", found)
	}
	if err := sweepCache(h.cfg.CacheDir); err != nil {
		t.Fatal(err)
	}
	if images, err := h.compiler.cache.list(); err != nil || len(images) != 1 {
		t.Errorf("the next process keeps %v, %v", images, err)
	}
}
