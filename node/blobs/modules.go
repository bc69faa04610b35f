package blobs

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/blob"
	"github.com/windrow-dev/windrow/runtime/builtin"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/upload"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Modules loads modules by digest, and caches their kind.
type Modules struct {
	blobs  *Store
	limits module.Limits
	mu     sync.Mutex
	known  map[string]*knownModule
	// loading has a channel for each module that is being loaded, which is closed afterwards.
	loading map[string]chan struct{}
}

// NewModules returns an empty cache of the modules in a store.
func NewModules(blobs *Store, limits module.Limits) *Modules {
	limits.ModuleBytes = math.MaxInt32 // the configured size limits uploads, and must not stop what was accepted
	return &Modules{blobs: blobs, limits: limits, known: map[string]*knownModule{}, loading: map[string]chan struct{}{}}
}

// knownModule is a loaded module with the time of its last use.
type knownModule struct {
	host.Module
	parts []wire.Blob
	used  time.Time
}

// Local implements worker.Modules.
func (m *Modules) Local(digest string) (host.Module, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	found := m.known[digest]
	if found == nil {
		return host.Module{}, false
	}
	found.used = time.Now()
	return found.Module, true
}

// Keep reports whether a blob is a module that was used recently, or a part of one. It removes
// other modules with this blob from the cache, because its file can be deleted.
func (m *Modules) Keep(digest string) (keep bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for key, found := range m.known {
		switch {
		case key != digest && !slices.ContainsFunc(found.parts, func(p wire.Blob) bool { return p.Digest == digest }):
		case time.Since(found.used) < KeepUnused:
			keep = true
		default:
			delete(m.known, key)
		}
	}
	return keep
}

// Fetch implements worker.Modules. Concurrent calls load a module only once: after a restart,
// hundreds of assignments can ask for it, and validating it takes up to seconds.
func (m *Modules) Fetch(ctx context.Context, digest string) (host.Module, error) {
	for {
		done, isFirst := m.startLoading(digest)
		if isFirst {
			break
		}
		select {
		case <-done:
		case <-ctx.Done():
			return host.Module{}, context.Cause(ctx)
		}
		if found, ok := m.Local(digest); ok {
			return found, nil
		}
	}
	defer m.endLoading(digest)
	return m.load(ctx, digest)
}

// startLoading reports whether the caller is to load a module. Otherwise, done is closed when another one has tried it.
func (m *Modules) startLoading(digest string) (done <-chan struct{}, isFirst bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if other, ok := m.loading[digest]; ok {
		return other, false
	}
	m.loading[digest] = make(chan struct{})
	return nil, true
}

func (m *Modules) endLoading(digest string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	close(m.loading[digest])
	delete(m.loading, digest)
}

// load reads and validates a module, and adds it to the cache.
func (m *Modules) load(ctx context.Context, digest string) (host.Module, error) {
	if err := m.storeBuiltin(ctx, digest); err != nil {
		return host.Module{}, err
	}
	code, err := m.read(ctx, digest)
	if errors.Is(err, blob.ErrDamaged) { // the file was moved away; load the blob from another server
		code, err = m.read(ctx, digest)
	}
	if err != nil {
		return host.Module{}, err
	}
	found, parts, err := upload.Load(ctx, touching{m.blobs}, digest, code, m.limits)
	if err != nil {
		return host.Module{}, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.known[digest] = &knownModule{found, parts, time.Now()}
	return found, nil
}

// Digests returns the digests of all blobs that a module consists of.
func (m *Modules) Digests(ctx context.Context, digest string) ([]string, error) {
	if _, ok := m.Local(digest); !ok {
		if _, err := m.Fetch(ctx, digest); err != nil {
			return nil, err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	digests := []string{digest}
	for _, part := range m.known[digest].parts { // it was just used, so Keep has not removed it
		digests = append(digests, part.Digest)
	}
	return digests, nil
}

// storeBuiltin stores the module with the shell, which is a part of this program.
func (m *Modules) storeBuiltin(ctx context.Context, digest string) error {
	if digest != builtin.BashDigest() || m.blobs.Local.Has(digest) {
		return nil
	}
	wasm, err := builtin.Bash()
	if err == nil {
		_, err = m.blobs.Local.Put(ctx, bytes.NewReader(wasm), digest, int64(len(wasm)))
	}
	return err
}

// read returns the verified bytes of a module.
func (m *Modules) read(ctx context.Context, digest string) ([]byte, error) {
	if _, err := (touching{m.blobs}).File(ctx, digest); err != nil {
		return nil, err
	}
	return m.blobs.Local.ReadAll(digest, int64(m.limits.ModuleBytes))
}

// touching is a store that prevents the deletion of the files that it returns, until Keep knows them.
type touching struct{ *Store }

// File implements upload.Blobs.
func (t touching) File(ctx context.Context, digest string) (string, error) {
	_ = t.Local.Touch(digest) // a missing file is fetched
	return t.Store.File(ctx, digest)
}

// Values implements worker.Blobs and worker.Files.
type Values struct{ Store *Store }

// Get implements worker.Blobs.
func (v Values) Get(ctx context.Context, digest string) ([]byte, error) {
	r, size, err := v.Open(ctx, digest)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	b := bytes.NewBuffer(make([]byte, 0, size))
	_, err = io.Copy(b, r)
	return b.Bytes(), err
}

// Put implements worker.Blobs.
func (v Values) Put(ctx context.Context, value []byte) (string, error) {
	digest, _, err := v.Store.Put(ctx, bytes.NewReader(value), "")
	return digest, err
}

// Open implements worker.Files.
func (v Values) Open(ctx context.Context, digest string) (io.ReadCloser, int64, error) {
	_ = v.Store.Local.Touch(digest) // it may be needed again soon
	return v.Store.Open(ctx, digest)
}

// Write implements worker.Files.
func (v Values) Write(ctx context.Context, content io.Reader) (string, error) {
	info, err := v.Store.Local.Put(ctx, content, "", v.Store.limit)
	return info.Digest, err
}

// Ensure implements worker.Files.
func (v Values) Ensure(ctx context.Context, digest string) error { return v.Store.Ensure(ctx, digest) }
