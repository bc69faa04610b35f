package host

import (
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
)

func TestImages_leastRecentlyUsedAreDeletedFirst(t *testing.T) {
	h := newHost(t, withScripts)
	state(t, h, program(t, "one"), "one", "few") // its sandbox continues to use the image
	images := h.compiler.images
	images.mu.Lock()
	found, err := images.list()
	if err != nil || len(found) != 1 {
		t.Fatal(found, err)
	}
	images.max = found[0].size * 5 / 2
	images.mu.Unlock()
	for _, text := range []string{"two", "six"} {
		if err := h.Compile(t.Context(), program(t, text)); err != nil {
			t.Fatal(err)
		}
	}
	for text, want := range map[string]bool{"one": true, "two": false, "six": true} {
		_, err := os.Stat(filepath.Join(h.cfg.CacheDir, "program-"+text+revision, imageFile))
		if exists := err == nil; exists != want {
			t.Errorf("the image of %s exists: %t", text, exists)
		}
	}
	state(t, h, program(t, "two"), "two", "few")
}

func TestImages_needDiskSpace(t *testing.T) {
	full := errors.New("disk full")
	var low atomic.Bool
	h := newHost(t, withScripts, func(c *Config) {
		c.CheckDisk = func() error {
			if low.Load() {
				return full
			}
			return nil
		}
	})
	state(t, h, program(t, "one"), "one", "few")
	low.Store(true)
	state(t, h, program(t, "one"), "one", "few") // it has an image
	if err := h.Compile(t.Context(), program(t, "two")); !errors.Is(err, full) {
		t.Errorf("import with a full disk: %v", err)
	}
	low.Store(false)
	state(t, h, program(t, "two"), "two", "few")
}
