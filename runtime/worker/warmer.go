package worker

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/host"
)

// CodeCache keeps the compiled code and the images of a Host. See the methods of host.Host.
type CodeCache interface {
	Warm() (names []host.CodeName, version uint64)
	Prepare(ctx context.Context, m host.Module) error
}

var _ CodeCache = (*host.Host)(nil)

// warmUpAtOnce limits the modules that a new worker prepares concurrently. With only one, a slow module could use up all the time.
const warmUpAtOnce = 4

// warmer prepares modules before their tasks arrive. It is safe for concurrent use.
type warmer struct {
	cfg       *Config
	wantsList atomic.Bool
	list      chan *workerproto.WarmUp
	warmingUp atomic.Bool
	preparing sync.Map // the keys are the workerproto.Code of running calls of prepare
}

func newWarmer(cfg *Config) *warmer {
	w := &warmer{cfg: cfg, list: make(chan *workerproto.WarmUp, 1)}
	enabled := cfg.Cache != nil && cfg.WarmUp > 0
	w.wantsList.Store(enabled)
	w.warmingUp.Store(enabled)
	return w
}

// receive takes the leader's list of the modules in use. Only the first one counts.
func (w *warmer) receive(list *workerproto.WarmUp) {
	if w.wantsList.Swap(false) {
		w.list <- list
	}
}

// warmUp waits for that list and prepares its modules, for at most Config.WarmUp.
func (w *warmer) warmUp(ctx context.Context) {
	if !w.warmingUp.Load() {
		return
	}
	defer w.warmingUp.Store(false)
	start := time.Now()
	limited, cancel := context.WithTimeout(ctx, w.cfg.WarmUp)
	defer cancel()
	var modules []workerproto.ModuleInUse
	select {
	case list := <-w.list:
		modules = list.Modules
	case <-limited.Done():
		w.wantsList.Store(false)
	}
	var work sync.WaitGroup
	slots := make(chan struct{}, warmUpAtOnce)
	for _, m := range modules {
		slots <- struct{}{}
		work.Go(func() {
			w.load(limited, m)
			<-slots
		})
	}
	work.Wait()
	switch {
	case len(modules) == 0 || ctx.Err() != nil:
	case limited.Err() != nil:
		w.cfg.Logger.Warn("ran out of time to prepare the modules in use; their first tasks prepare the rest", "count", len(modules), "limit", w.cfg.WarmUp)
	default:
		w.cfg.Logger.Info("prepared the modules in use", "count", len(modules), "took", time.Since(start))
	}
}

// prepare prepares a module, unless another call is already doing that.
func (w *warmer) prepare(ctx context.Context, m workerproto.ModuleInUse) {
	if _, running := w.preparing.LoadOrStore(m.Code, true); !running {
		defer w.preparing.Delete(m.Code)
		w.load(ctx, m)
	}
}

// load fetches a module, and compiles or imports it. It only logs a failure, because the module's next task tries again.
func (w *warmer) load(ctx context.Context, use workerproto.ModuleInUse) {
	if w.cfg.Cache == nil || ctx.Err() != nil {
		return
	}
	var err error
	m, ok := w.cfg.Modules.Local(use.Code.Digest)
	if !ok {
		m, err = w.cfg.Modules.Fetch(ctx, use.Code.Digest)
	}
	if err == nil {
		m.Namespace, m.Name, m.SDK = use.Code.Namespace, use.Code.Module, use.SDK
		err = w.cfg.Cache.Prepare(ctx, m)
	}
	if err != nil && ctx.Err() == nil {
		w.cfg.Logger.Warn("failed to prepare a module in advance", "namespace", use.Code.Namespace, "module", use.Code.Module, "error", err)
	}
}

// changedSince returns the list of warm code and its version. The list is nil if it still has the given version.
func (w *warmer) changedSince(sent uint64) (warm *workerproto.WarmCode, version uint64) {
	if w.cfg.Cache == nil {
		return nil, sent
	}
	names, version := w.cfg.Cache.Warm()
	if version == sent {
		return nil, sent
	}
	warm = &workerproto.WarmCode{}
	for _, name := range names {
		warm.List = append(warm.List, workerproto.Code(name))
	}
	return warm, version
}
