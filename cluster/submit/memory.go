package submit

import (
	"sync"
	"sync/atomic"
)

// MemoryBudget limits the memory of all large requests together.
type MemoryBudget struct {
	max  int64
	used atomic.Int64

	mu      sync.Mutex
	clients map[string]int64 // bytes by client, without zeros
}

// TakeFor is Take for a client. A client can have three quarters of the budget.
func (b *MemoryBudget) TakeFor(client string, n int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.clients[client]+n > b.max*3/4 && b.clients[client] > 0 || !b.Take(n) {
		return false
	}
	if b.clients == nil {
		b.clients = map[string]int64{}
	}
	b.clients[client] += n
	return true
}

// GiveFor returns n bytes that TakeFor has taken.
func (b *MemoryBudget) GiveFor(client string, n int64) {
	b.Give(n)
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.clients[client] -= n; b.clients[client] == 0 {
		delete(b.clients, client)
	}
}

// Take takes n bytes of the budget. It reports false if they are not left.
func (b *MemoryBudget) Take(n int64) bool {
	if b.used.Add(n) <= b.max {
		return true
	}
	b.used.Add(-n)
	return false
}

// Give returns n bytes that Take has taken.
func (b *MemoryBudget) Give(n int64) { b.used.Add(-n) }

// Used returns the number of bytes that are taken.
func (b *MemoryBudget) Used() int64 { return b.used.Load() }
