package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/api/nodes"
	"github.com/windrow-dev/windrow/cluster/blob"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/builtin"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/upload"
	"github.com/windrow-dev/windrow/runtime/worker"
)

// handBack is the time after which the host hands back waiting tasks, if the running
// ones have not ended by then.
const handBack = 10 * time.Millisecond

// modules loads modules by digest, and caches their kind.
type modules struct {
	blobs  blobs
	limits module.Limits
	mu     sync.Mutex
	known  map[string]*knownModule
}

// knownModule is a loaded module with the time of its last use.
type knownModule struct {
	host.Module
	used time.Time
}

// Local implements worker.Modules.
func (m *modules) Local(digest string) (host.Module, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	found := m.known[digest]
	if found == nil {
		return host.Module{}, false
	}
	found.used = time.Now()
	return found.Module, true
}

// keep reports whether a module was used recently. If not, it removes the module from
// the cache, because its file will be deleted.
func (m *modules) keep(digest string, age time.Duration) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if found := m.known[digest]; found != nil && time.Since(found.used) < age {
		return true
	}
	delete(m.known, digest)
	return false
}

// Fetch implements worker.Modules.
func (m *modules) Fetch(ctx context.Context, digest string) (host.Module, error) {
	if err := m.storeBuiltin(ctx, digest); err != nil {
		return host.Module{}, err
	}
	path, code, err := m.read(ctx, digest)
	if errors.Is(err, blob.ErrDamaged) { // the file was moved away; load the blob from another server
		path, code, err = m.read(ctx, digest)
	}
	if err != nil {
		return host.Module{}, err
	}
	found, err := upload.Read(code, m.limits)
	if err != nil {
		return host.Module{}, err
	}
	found.Digest, found.Path = digest, path
	m.mu.Lock()
	defer m.mu.Unlock()
	m.known[digest] = &knownModule{found, time.Now()}
	return found, nil
}

// storeBuiltin stores the module with the shell, which is a part of this program.
func (m *modules) storeBuiltin(ctx context.Context, digest string) error {
	if digest != builtin.BashDigest() || m.blobs.Local.Has(digest) {
		return nil
	}
	wasm, err := builtin.Bash()
	if err == nil {
		_, err = m.blobs.Local.Put(ctx, bytes.NewReader(wasm), digest, int64(len(wasm)))
	}
	return err
}

// read returns the path of a module's file, and its verified bytes.
func (m *modules) read(ctx context.Context, digest string) (string, []byte, error) {
	_ = m.blobs.Local.Touch(digest) // prevent its deletion
	path, err := m.blobs.File(ctx, digest)
	if err != nil {
		return "", nil, err
	}
	code, err := m.blobs.Local.ReadAll(digest, int64(m.limits.ModuleBytes))
	return path, code, err
}

// values implements worker.Blobs.
type values struct{ blobs blobs }

// Get implements worker.Blobs.
func (v values) Get(ctx context.Context, digest string) ([]byte, error) {
	_ = v.blobs.Local.Touch(digest) // it may be needed again soon
	r, size, err := v.blobs.Open(ctx, digest)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	b := bytes.NewBuffer(make([]byte, 0, size))
	_, err = io.Copy(b, r)
	return b.Bytes(), err
}

// Put implements worker.Blobs.
func (v values) Put(ctx context.Context, value []byte) (string, error) {
	digest, _, err := v.blobs.Put(ctx, bytes.NewReader(value), "")
	return digest, err
}

// openWorker starts this node's worker, unless the node is a server only.
func (n *node) openWorker(ctx context.Context) error {
	if n.cfg.Role == roleServer {
		return nil
	}
	var leader workerproto.Connector = leaderConnector{n}
	if n.servers != nil {
		leader = n.servers
	}
	most := n.cfg.mostConcurrency()
	labels := []string{fmt.Sprintf("%s%d-%d", nodes.ConcurrencyLabel, n.cfg.Concurrency, most), addrLabel + n.raftAddr()}
	if n.cfg.Role == roleWorker {
		labels = append(labels, httpLabel+n.httpAddr())
	}
	labels = append(labels, n.missingLabel()...)
	w := worker.New(worker.Config{
		Name: n.folder.NodeID(), Incarnation: uint64(time.Now().UnixNano()), Queues: n.cfg.Queues, Namespaces: n.cfg.Namespaces, Labels: append(labels, n.cfg.Labels...),
		Concurrency: n.cfg.Concurrency, Most: most, Leader: leader, Host: n.host,
		Modules: n.modules, Blobs: values{n.blobs}, HostCalls: hostCalls{n}, Streams: streamOpener{n}, Logs: n.live, MaxLog: n.cfg.MaxLog, MaxResult: n.cfg.MaxValue, Logger: n.log, Tracer: n.tracer,
	})
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	n.run(func() {
		defer close(done)
		if err := w.Run(ctx); err != nil && ctx.Err() == nil && !errors.Is(err, context.Canceled) {
			n.fail(err)
		}
	})
	n.onCloseWithin("worker", func(ctx context.Context) error {
		defer func() { cancel(); <-done }()
		ctx, stop := context.WithTimeout(ctx, drainWithin)
		defer stop()
		return w.Drain(ctx)
	})
	return nil
}
