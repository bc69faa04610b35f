package streams

import "sync"

// slots limits the open streams of a node. A tenant can have three quarters of those that the
// others leave, so that several greedy ones still leave some.
type slots struct {
	limit int

	mu    sync.Mutex
	total int
	open  map[string]int // by tenant, without zeros
}

func (s *slots) take(tenant string) (release func(), ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open[tenant] >= 3*(s.limit-s.total) {
		return nil, false
	}
	s.open[tenant]++
	s.total++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.total--
		s.open[tenant]--
		if s.open[tenant] == 0 {
			delete(s.open, tenant)
		}
	}, true
}
