// Package lost is the part of the state machine that remembers workers which stopped sending heartbeats.
package lost

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

// Workers holds the workers that were lost.
type Workers struct {
	entry *entry.Entry
	known map[string]*worker
}

// New creates an empty list.
func New(e *entry.Entry) Workers { return Workers{e, map[string]*worker{}} }

// worker is a worker whose session ended because it sent no heartbeats. People can see it
// for a day, or until it returns.
type worker struct {
	worker             string
	queues, namespaces []string
	labels             []string
	running            uint32
	opened, lost       int64
}

const (
	// lostFor is the time in nanoseconds for which readers see a lost worker.
	lostFor = int64(24 * 3600e9)
	// maxLost limits the lost workers. A new one replaces the oldest, so that nothing has to
	// delete them at a certain time.
	maxLost = 100
)

// workerRecord is the stored form of a worker.
type workerRecord struct {
	Queues, Namespaces, Labels []string
	Running                    uint32
	Opened, Lost               int64
}

// Add remembers the worker of a session that ends.
func (x *Workers) Add(s *queue.WorkerView) {
	if _, known := x.known[s.Worker]; !known && len(x.known) >= maxLost {
		x.Forget(x.inOrder()[0].worker)
	}
	l := &worker{worker: s.Worker, queues: s.Queues, namespaces: s.Namespaces, labels: s.Labels, running: s.RequestedSlots, opened: s.OpenedAt, lost: x.entry.Now}
	x.known[s.Worker] = l
	record := workerRecord{Queues: l.queues, Namespaces: l.namespaces, Labels: l.labels, Running: l.running, Opened: l.opened, Lost: l.lost}
	x.entry.Put(keys.ByNames(keys.KindLostWorker, l.worker), codec.Encode(&record))
}

// Forget removes a worker, if it is in the list.
func (x *Workers) Forget(worker string) {
	if x.known[worker] != nil {
		delete(x.known, worker)
		x.entry.Delete(keys.ByNames(keys.KindLostWorker, worker))
	}
}

// Load restores a worker from its record.
func (x *Workers) Load(key, v []byte) error {
	names, _, ok := keys.Names(key, 1)
	if !ok {
		return fmt.Errorf("%w: key of a lost worker", codec.ErrDamaged)
	}
	record, err := codec.Decode[workerRecord](v)
	if err != nil {
		return err
	}
	x.known[names[0]] = &worker{
		worker: names[0], queues: record.Queues, namespaces: record.Namespaces, labels: record.Labels,
		running: record.Running, opened: record.Opened, lost: record.Lost,
	}
	return nil
}

// inOrder returns the lost workers, the first lost one first.
func (x *Workers) inOrder() []*worker {
	return slices.SortedFunc(maps.Values(x.known), func(a, b *worker) int {
		return cmp.Or(cmp.Compare(a.lost, b.lost), cmp.Compare(a.worker, b.worker))
	})
}

// WorkerReader has the methods that are safe for concurrent use.
type WorkerReader struct {
	mu *sync.RWMutex
	of *Workers
}

// NewReader creates a WorkerReader. Whoever changes of must hold mu.
func NewReader(mu *sync.RWMutex, of *Workers) WorkerReader { return WorkerReader{mu, of} }

// LostWorkers returns the workers that were lost during the last day and have not returned.
func (r WorkerReader) LostWorkers() []queue.WorkerView {
	r.mu.RLock()
	defer r.mu.RUnlock()
	var out []queue.WorkerView
	for _, l := range r.of.inOrder() {
		if entry.AddTime(l.lost, lostFor) > r.of.entry.Now {
			out = append(out, queue.WorkerView{Worker: l.worker, Queues: l.queues, Namespaces: l.namespaces, Labels: l.labels, RequestedSlots: l.running,
				OpenedAt: l.opened, LostAt: l.lost})
		}
	}
	return out
}
