package host

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// ColdAfter is the time after which the preparation of a module counts as a cold start. Opening cached code is quicker.
	ColdAfter = 200 * time.Millisecond
	// keepPrepared is the time for which a module stays open if its attempts have left before it was ready. Otherwise two
	// hosts that are slow to open it could pass an attempt back and forth.
	keepPrepared = time.Minute
	// maxWarm limits the length of the list of warm code.
	maxWarm = 1024
)

// CodeName names the code of an attempt for other nodes. It leaves out the environment, whose digest is confidential.
type CodeName struct {
	Namespace, Module string
	Digest            string // of the module
	Saved             string // Code.ID if the attempt resumes a durable function
}

func (m *Module) codeName() CodeName {
	name := CodeName{Namespace: m.Namespace, Module: m.Name, Digest: m.Digest}
	if m.saved != nil {
		name.Saved = m.saved.ID
	}
	return name
}

// warmList lists the code that this process has prepared. An entry goes stale if the cache deletes its files, or if
// the module's environment changes. The next cold start removes it. The zero value is ready, and safe for concurrent use.
type warmList struct {
	mu      sync.Mutex
	names   []CodeName // newest first; replaced with each change, because readers keep it
	version uint64     // number of changes
}

// add records a prepared module. A script is then also warm for the durable functions that start on its code.
func (w *warmList) add(m *Module, code *Code) {
	name := m.codeName()
	w.addName(name)
	if code != nil {
		name.Saved = code.ID
		w.addName(name)
	}
}

func (w *warmList) addName(name CodeName) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.Contains(w.names, name) {
		w.names = append([]CodeName{name}, w.names[:min(len(w.names), maxWarm-1)]...)
		w.version++
	}
}

func (w *warmList) remove(name CodeName) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if at := slices.Index(w.names, name); at >= 0 {
		w.names = slices.Concat(w.names[:at], w.names[at+1:])
		w.version++
	}
}

// Warm lists the code on which attempts can start without compiling or importing, newest first. Do not change
// the list. version starts at 0, and increases whenever the list changes.
func (h *Host) Warm() (names []CodeName, version uint64) {
	h.warm.mu.Lock()
	defer h.warm.mu.Unlock()
	return h.warm.names, h.warm.version
}

// Prepare works like Compile, but needs no Module.Env. If the import depends on that, Prepare
// compiles only the language runtime, the libraries and the packages. An attempt may have
// brought the environment in the meantime, so Prepare then waits for the imports that have started.
func (h *Host) Prepare(ctx context.Context, m Module) error {
	if !m.NeedsEnv {
		return h.Compile(ctx, m)
	}
	if err := h.compiler.prepareDependencies(ctx, m); err != nil {
		return err
	}
	return h.compiler.awaitRunning(ctx)
}

// reportColdStarts calls OnCold for the jobs whose module is taking long to prepare.
func (l *loop) reportColdStarts() {
	for _, m := range l.waitingModules {
		if m.state == stateCompiling && time.Duration(l.now-m.compileStart) >= ColdAfter {
			l.h.warm.remove(m.codeName())
			m.setCold(true)
		}
	}
}

// setCold notifies the waiting jobs for which that is news.
func (m *module) setCold(cold bool) {
	for _, j := range m.waiting {
		if j.cold != cold && j.a.OnCold != nil {
			j.cold = cold
			j.a.OnCold(j.a.Module.codeName(), cold)
		}
	}
}

// unusedEvent closes a module after keepPrepared, unless it has attempts or sandboxes by then.
type unusedEvent struct{ m *module }

func (e unusedEvent) apply(l *loop) {
	if l.modules[e.m.key()] == e.m {
		l.forget(e.m)
	}
}
