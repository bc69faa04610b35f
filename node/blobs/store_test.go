package blobs

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/blob"
	"github.com/windrow-dev/windrow/runtime/module"
)

// alone implements blob.Peers without any peers.
type alone struct{}

func (alone) Others() []string { return nil }
func (alone) Voter() bool      { return true }
func (alone) Push(context.Context, string, string, int64, io.Reader) error {
	return errors.New("no such peer")
}
func (alone) Fetch(context.Context, string, string) (io.ReadCloser, error) {
	return nil, blob.ErrNotFound
}

// broken is a reader that returns an error.
type broken struct{ err error }

func (b broken) Read([]byte) (int, error) { return 0, b.err }

func TestBlobErrorsHaveTheirNames(t *testing.T) {
	local, err := blob.OpenStore(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	b := New(local, alone{}, 100, slog.New(slog.DiscardHandler))
	t.Cleanup(b.Close)
	absent := "sha256:" + strings.Repeat("0", 64)
	for name, tc := range map[string]struct {
		body io.Reader
		want error
	}{
		"another digest": {strings.NewReader("x"), endpoint.ErrDigest},
		"full disk":      {broken{syscall.ENOSPC}, endpoint.ErrDiskFull},
	} {
		if _, _, err := b.Put(t.Context(), tc.body, absent); !errors.Is(err, tc.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, _, err := b.Open(t.Context(), absent); !errors.Is(err, endpoint.ErrNotFound) {
		t.Errorf("an absent blob: %v", err)
	}
}

// A worker deletes a module that was not used for a while, and forgets it. It
// keeps one that is in use, however old the file is.
func TestUnusedModulesAreSwept(t *testing.T) {
	local, err := blob.OpenStore(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	b := New(local, alone{}, 100, slog.New(slog.DiscardHandler))
	t.Cleanup(b.Close)
	m := NewModules(b, module.Limits{ModuleBytes: 100})
	hourAgo := time.Now().Add(-KeepUnused)
	keep := func(name string, used time.Time) string {
		digest, _, err := b.Put(t.Context(), strings.NewReader(name), "")
		if err != nil {
			t.Fatal(err)
		}
		path, err := local.Path(digest)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, hourAgo, hourAgo); err != nil {
			t.Fatal(err)
		}
		if !used.IsZero() {
			m.known[digest] = &knownModule{used: used}
		}
		return digest
	}
	inUse, unused, value := keep("in use", time.Now()), keep("unused", hourAgo), keep("a value", time.Time{})
	read := keep("a value that is read", time.Time{})
	if _, err := (Values{b}).Get(t.Context(), read); err != nil {
		t.Fatal(err)
	}
	if _, _, err := local.Sweep(m.Keep, KeepUnused); err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		digest string
		stays  bool
	}{"in use": {inUse, true}, "unused": {unused, false}, "a value": {value, false}, "one that was read": {read, true}} {
		if got := local.Has(tc.digest); got != tc.stays {
			t.Errorf("%s is here: %v", name, got)
		}
	}
	if _, ok := m.Local(inUse); !ok {
		t.Error("a module in use was forgotten")
	}
	if _, ok := m.Local(unused); ok {
		t.Error("a module whose file is gone is still known")
	}
	if _, err := local.Path(unused); !errors.Is(err, blob.ErrNotFound) {
		t.Errorf("%v", err)
	}
}

// A new server must not wait for a blob whose task was deleted before the server existed.
func TestMissing_forgetsUnreferenced(t *testing.T) {
	local, err := blob.OpenStore(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	b := New(local, alone{}, 100, slog.New(slog.DiscardHandler))
	t.Cleanup(b.Close)
	b.Want("sha256:" + strings.Repeat("0", 64))
	if missing := b.Missing(func(string) bool { return false }); len(missing) > 0 || len(b.Wanted()) > 0 {
		t.Errorf("the server waits for %v, and wants %v", missing, b.Wanted())
	}
}
