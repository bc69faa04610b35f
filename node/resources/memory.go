package resources

import (
	"fmt"
	"log/slog"
	"runtime/metrics"
	"sync"
	"time"
)

// minHeapLimit lies well above what an empty server needs, in bytes.
const minHeapLimit = 256 << 20

// HeapLimit returns the live heap, in bytes, from which a server refuses new work. total is the memory of its machine
// or container, and sandboxes the part that these can take. If total is unknown, there is no limit, and the result is 0.
//
// Only two fifths are for the state. The rest is for garbage, the database's mapped files, the work that accepted tasks
// start, and a snapshot from the leader, which is loaded beside the old state.
func HeapLimit(total, sandboxes int64) int64 {
	if total == 0 {
		return 0
	}
	own := max(total-sandboxes, total/4)
	return max(own/5*2, minHeapLimit)
}

// LiveHeap returns the bytes that were in use after the last garbage collection.
func LiveHeap() int64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

// Heap is the memory that a server's state takes, in bytes.
type Heap struct {
	Live  int64
	Limit int64 // see HeapLimit
}

// Low reports whether the server refuses new work from clients and schedules.
func (h Heap) Low() bool { return h.Limit > 0 && h.Live >= h.Limit }

// Exhausted reports whether it also lets running tasks wait before they start others. They get a reserve,
// because a backlog of such tasks could otherwise not drain.
func (h Heap) Exhausted() bool { return h.Limit > 0 && h.Live >= h.Limit+h.Limit/4 }

// Advice says why the server with an id refuses new work, and what helps. It is empty unless h is low.
func (h Heap) Advice(node string) string {
	if !h.Low() {
		return ""
	}
	return fmt.Sprintf("server %s holds %s in memory, and accepts new work up to %s: let waiting tasks finish, purge some, or give the servers more memory",
		node, MiB(h.Live), MiB(h.Limit))
}

// Memory caches the size of the heap, so that commands need not read it. It logs when the memory becomes low.
type Memory struct {
	log  *slog.Logger
	live func() int64

	mu   sync.Mutex
	at   time.Time // of the last check
	last Heap
}

// NewMemory watches the heap that live measures, usually LiveHeap.
func NewMemory(limit int64, live func() int64, log *slog.Logger) *Memory {
	return &Memory{log: log, live: live, last: Heap{Limit: limit}}
}

// Heap returns the size of the heap with its limit.
func (m *Memory) Heap() Heap {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	if now.Sub(m.at) < cacheAge {
		return m.last
	}
	was := m.last.Low()
	m.at = now
	m.last.Live = m.live()
	switch {
	case m.last.Low() && !was:
		m.log.Warn("low memory: rejecting new work", "used", MiB(m.last.Live), "limit", MiB(m.last.Limit))
	case was && !m.last.Low():
		m.log.Info("enough memory again: accepting new work", "used", MiB(m.last.Live))
	}
	return m.last
}
