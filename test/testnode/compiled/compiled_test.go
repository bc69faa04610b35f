package compiled

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
)

func module(t *testing.T, size int) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "module")
	if err := os.WriteFile(file, make([]byte, size), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestShare_compilesLargeModulesOnce(t *testing.T) {
	const nodes = 4
	for size, want := range map[int]int32{minShared: 1, minShared - 1: nodes} {
		cache, file := Cache(t.TempDir()), module(t, size)
		var compilations atomic.Int32
		var all sync.WaitGroup
		for range nodes {
			dir := t.TempDir()
			code := filepath.Join(dir, "code")
			all.Go(func() {
				err := cache.Share(t.Context(), "name", file, dir, func() error {
					compilations.Add(1)
					return os.WriteFile(code, []byte("compiled"), 0o400)
				})
				if got, _ := os.ReadFile(code); err != nil || string(got) != "compiled" {
					t.Errorf("a node has %q, %v", got, err)
				}
			})
		}
		all.Wait()
		if got := compilations.Load(); got != want {
			t.Errorf("a module of %d bytes was compiled %d times, want %d", size, got, want)
		}
	}
}

func TestShare_keepsNoFailure(t *testing.T) {
	cache, file, refused := Cache(t.TempDir()), module(t, minShared), errors.New("refused")
	for range 2 {
		if err := cache.Share(t.Context(), "name", file, t.TempDir(), func() error { return refused }); !errors.Is(err, refused) {
			t.Errorf("got %v", err)
		}
	}
}
