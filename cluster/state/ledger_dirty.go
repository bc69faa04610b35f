package state

import (
	"cmp"
	"maps"
	"slices"

	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// dirty records what the next call of WriteChanges must write. A record that
// changes ten times in between is written once.
type dirty struct {
	machine         bool
	tasks           []*task
	runs            []*run
	left            int // tasks and runs that the last call of WriteSomeChanges left; 0 if it was the last part
	sessions        map[*session]bool
	runQueues       map[*runQueue]bool
	pasts           map[*pastRunStates]bool
	schedules       map[*schedule]bool
	queues          map[*match.ReadyQueue]bool
	flows           map[*match.Flow]bool
	namespaces      map[*match.Namespace]bool
	limiters        map[*limit.Limiter]bool
	deletes         [][]byte
	droppedFlows    []*match.Flow
	droppedLimiters []*limit.Limiter
	droppedQueues   [][]byte // keys of queues and namespaces
}

func newDirty() dirty {
	return dirty{
		sessions: map[*session]bool{}, runQueues: map[*runQueue]bool{}, pasts: map[*pastRunStates]bool{}, schedules: map[*schedule]bool{},
		queues: map[*match.ReadyQueue]bool{}, flows: map[*match.Flow]bool{},
		namespaces: map[*match.Namespace]bool{}, limiters: map[*limit.Limiter]bool{},
	}
}

func (d *dirty) task(t *task) {
	if t.flags&flagDirty == 0 {
		t.flags |= flagDirty
		d.tasks = append(d.tasks, t)
	}
}

func (d *dirty) run(r *run) {
	if !r.dirty {
		r.dirty = true
		d.runs = append(d.runs, r)
	}
}

func (d *dirty) dropLimiter(l *limit.Limiter) {
	delete(d.limiters, l)
	d.droppedLimiters = append(d.droppedLimiters, l)
}

// ItemChanged implements match.Changes. It marks the task that embeds the item.
func (lg *ledger) ItemChanged(i *match.Item) {
	lg.dirty.task(taskOf(i))
}

func taskOf(i *match.Item) *task {
	return i.Owner.(*task) //nolint:forcetypeassert // the index holds nothing else
}

// FlowChanged implements match.Changes.
func (lg *ledger) FlowChanged(f *match.Flow) { lg.dirty.flows[f] = true }

// FlowDropped implements match.Changes.
func (lg *ledger) FlowDropped(f *match.Flow) {
	delete(lg.dirty.flows, f)
	lg.dirty.droppedFlows = append(lg.dirty.droppedFlows, f)
}

// ReadyQueueChanged implements match.Changes.
func (lg *ledger) ReadyQueueChanged(l *match.ReadyQueue) { lg.dirty.queues[l] = true }

// ReadyQueueDropped implements match.Changes.
func (lg *ledger) ReadyQueueDropped(l *match.ReadyQueue) {
	delete(lg.dirty.queues, l)
	lg.dirty.droppedQueues = append(lg.dirty.droppedQueues, keys.Queue(l.Namespace.Name, l.Name))
}

// NamespaceDropped implements match.Changes.
func (lg *ledger) NamespaceDropped(n *match.Namespace) {
	delete(lg.dirty.namespaces, n)
	lg.dirty.droppedQueues = append(lg.dirty.droppedQueues, keys.Queue(n.Name, ""))
}

// NamespaceChanged implements match.Changes.
func (lg *ledger) NamespaceChanged(n *match.Namespace) { lg.dirty.namespaces[n] = true }

// LimiterChanged implements match.Changes.
func (lg *ledger) LimiterChanged(l *limit.Limiter) { lg.dirty.limiters[l] = true }

func sortedKeys[K comparable](set map[K]bool, compare func(a, b K) int) []K {
	return slices.SortedFunc(maps.Keys(set), compare)
}

func compareReadyQueues(a, b *match.ReadyQueue) int {
	return cmp.Or(cmp.Compare(a.Namespace.Name, b.Namespace.Name), cmp.Compare(a.Name, b.Name))
}

func compareFlows(a, b *match.Flow) int {
	return cmp.Or(compareReadyQueues(a.ReadyQueue, b.ReadyQueue), cmp.Compare(a.Key, b.Key))
}

func compareNames(a, b limit.Name) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
}

// largest holds the highest number of elements of each map since it was
// created.
type largest struct {
	tasks, specs, unique, debounced, dead, runs, reopened, awaiting, deciding, held, heldBy int
}
