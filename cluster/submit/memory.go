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
	tenants map[string]int64 // bytes by tenant, without zeros
}

// Share returns the bytes that one tenant can have: three quarters of the budget.
func (b *MemoryBudget) Share() int64 { return b.max * 3 / 4 }

// TakeFor is Take for a tenant. Only its first request can exceed its share.
func (b *MemoryBudget) TakeFor(tenant string, n int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.tenants[tenant]+n > b.Share() && b.tenants[tenant] > 0 || !b.Take(n) {
		return false
	}
	if b.tenants == nil {
		b.tenants = map[string]int64{}
	}
	b.tenants[tenant] += n
	return true
}

// GiveFor returns n bytes that TakeFor has taken.
func (b *MemoryBudget) GiveFor(tenant string, n int64) {
	b.Give(n)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.tenants[tenant] -= n
	if b.tenants[tenant] == 0 {
		delete(b.tenants, tenant)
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
