package replica

import (
	"errors"
	"sync"
)

// ErrBusy reports that too many large values are in memory. The caller should
// retry after a moment.
var ErrBusy = errors.New("too many large values are in memory")

// maxLoaded is the limit in bytes for large values that a node holds in memory
// to assemble arguments.
const maxLoaded = 256 << 20

// budget counts the bytes in memory. Callers never wait for it, because they
// may already hold a part of it.
type budget struct {
	mu   sync.Mutex
	used int64
}

func (b *budget) take(n int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.used+n > maxLoaded {
		return false
	}
	b.used += n
	return true
}

func (b *budget) give(n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used -= n
}
