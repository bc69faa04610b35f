package lead

import (
	"context"
	"log/slog"
	"sync"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/decide"
)

// assetNotifier wakes sensors that wait for an asset as soon as it has an event. It only
// knows the sensors that this leader has suspended. The others poll, and are known from
// then on.
type assetNotifier struct {
	cfg  *Config
	log  *slog.Logger
	wake chan struct{}

	mu      sync.Mutex
	waiting waitingSensors[workflow.AssetName, bool]
	updated []workflow.AssetName
}

func newAssetNotifier(cfg *Config, log *slog.Logger) *assetNotifier {
	return &assetNotifier{cfg: cfg, log: log, wake: make(chan struct{}, 1)}
}

// watch registers a task that will wait for an asset. Call it before the task waits: a
// signal that comes too early is stored for it.
func (h *assetNotifier) watch(name workflow.AssetName, task queue.ID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.waiting.add(name, task, true, func(id queue.ID) bool { _, ok := h.cfg.Machine.Task(id); return ok })
}

// applied receives the assets that had events. It does not block.
func (h *assetNotifier) applied(names []workflow.AssetName) {
	if len(names) == 0 {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, n := range names {
		if len(h.waiting.of[n]) > 0 {
			h.updated = append(h.updated, n)
		}
	}
	if len(h.updated) > 0 {
		poke(h.wake)
	}
}

func (h *assetNotifier) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-h.wake:
		}
		h.mu.Lock()
		tasks := map[workflow.AssetName]map[queue.ID]bool{}
		for _, n := range h.updated {
			if list := h.waiting.take(n); len(list) > 0 {
				tasks[n] = list
			}
		}
		h.updated = nil
		h.mu.Unlock()
		for name, list := range tasks {
			if err := h.notify(ctx, name, list); err != nil && ctx.Err() == nil {
				h.log.Warn("failed to notify sensors of an asset; they check it themselves", "asset", name.Name, "error", err)
			}
		}
	}
}

// notify sends the signal that ends the sensors of an asset.
func (h *assetNotifier) notify(ctx context.Context, name workflow.AssetName, tasks map[queue.ID]bool) error {
	events, err := h.cfg.Nodes.AssetEvents(name, 1)
	if err != nil || len(events) == 0 {
		return err
	}
	var cmds []command.Command
	for id := range tasks {
		if _, ok := h.cfg.Machine.Task(id); ok {
			cmds = append(cmds, &command.Answer{Namespace: name.Namespace, Run: id.Run(), Signal: decide.AssetSignal(name.Name), Result: decide.EventOf(&events[0])})
		}
	}
	_, err = submit.ProposeAll(ctx, h.cfg.Proposer, cmds)
	return err
}

// waitingSensors maps assets or workflows to the tasks that wait for them. Whenever their
// number has doubled, the ended tasks are removed, to limit the memory.
type waitingSensors[K comparable, V any] struct {
	of    map[K]map[queue.ID]V
	size  int
	prune int // size at which ended tasks are removed
}

// leastPrune is the smallest number of waiting tasks at which ended tasks are removed.
const leastPrune = 1000

func (w *waitingSensors[K, V]) add(key K, task queue.ID, v V, alive func(queue.ID) bool) {
	if w.of == nil {
		w.of, w.prune = map[K]map[queue.ID]V{}, leastPrune
	}
	if w.of[key] == nil {
		w.of[key] = map[queue.ID]V{}
	}
	before := len(w.of[key])
	w.of[key][task] = v
	w.size += len(w.of[key]) - before
	if w.size < w.prune {
		return
	}
	w.size = 0
	for k, tasks := range w.of {
		for id := range tasks {
			if !alive(id) && id != task { // the new task may not exist yet
				delete(tasks, id)
			}
		}
		w.size += len(tasks)
		if len(tasks) == 0 {
			delete(w.of, k)
		}
	}
	w.prune = max(leastPrune, 2*w.size)
}

// take removes and returns all tasks that wait for something.
func (w *waitingSensors[K, V]) take(key K) map[queue.ID]V {
	tasks := w.of[key]
	w.size -= len(tasks)
	delete(w.of, key)
	return tasks
}

// drop removes one task.
func (w *waitingSensors[K, V]) drop(key K, task queue.ID) {
	if _, ok := w.of[key][task]; !ok {
		return
	}
	w.size--
	delete(w.of[key], task)
	if len(w.of[key]) == 0 {
		delete(w.of, key)
	}
}
