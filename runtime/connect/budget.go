package connect

import (
	"context"
	"fmt"
	"io"
	"net"
	"sync"
	"time"
)

// Budget divides something that a node has little of, such as memory. A namespace can hold
// three times as much as is left: three quarters if it is alone, and less with others. So
// one namespace never takes everything.
type Budget struct {
	max int64

	mu    sync.Mutex
	used  int64
	held  map[string]int64 // by namespace, without zeros
	freed chan struct{}    // closed when something is freed; nil if nobody waits
}

// unitsPerFree is the number of units that a namespace can hold for each one that is left.
const unitsPerFree = 3

// NewBudget returns a budget of some units, such as bytes.
func NewBudget(limit int64) *Budget { return &Budget{max: limit, held: map[string]int64{}} }

// Take takes n units for a namespace. It returns false if it cannot have so many now.
func (b *Budget) Take(namespace string, n int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.take(namespace, n)
}

func (b *Budget) take(namespace string, n int64) bool {
	if b.held[namespace]+n > unitsPerFree*(b.max-b.used-n) {
		return false
	}
	b.used += n
	b.held[namespace] += n
	return true
}

// Give returns n units that a namespace has taken.
func (b *Budget) Give(namespace string, n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used -= n
	b.held[namespace] -= n
	if b.held[namespace] == 0 {
		delete(b.held, namespace)
	}
	if b.freed != nil {
		close(b.freed)
		b.freed = nil
	}
}

// wait takes n units as soon as the namespace can have them. It returns false if ctx ends
// before that.
func (b *Budget) wait(ctx context.Context, namespace string, n int64) bool {
	for {
		b.mu.Lock()
		taken := b.take(namespace, n)
		if !taken && b.freed == nil {
			b.freed = make(chan struct{})
		}
		freed := b.freed
		b.mu.Unlock()
		if taken {
			return true
		}
		select {
		case <-freed:
		case <-ctx.Done():
			return false
		}
	}
}

const (
	// SmallBody is the size of bodies that need no budget, in bytes. Each stream and each
	// host call has only one at a time.
	SmallBody = 64 << 10
	// budgetWait is the longest time that a large body waits for memory.
	budgetWait = 30 * time.Second
)

// ErrBusy reports that the large bodies of a namespace use too much memory.
var ErrBusy = &Error{Unreachable, "the node has no memory left for large bodies of this namespace: try again later, or run fewer of its tasks concurrently"}

// ReadAll reads a body with up to limit bytes for a namespace. A large one waits until the
// budget has room for it. The caller must call free when it no longer needs the body.
func (b *Budget) ReadAll(ctx context.Context, namespace string, r io.Reader, limit int64) (body []byte, free func(), err error) {
	free = func() {}
	small := min(limit, SmallBody)
	body, err = io.ReadAll(io.LimitReader(r, small))
	if err != nil || int64(len(body)) < small || limit == small {
		return body, free, err
	}
	ctx, cancel := context.WithTimeout(ctx, budgetWait)
	defer cancel()
	if !b.wait(ctx, namespace, limit) {
		return nil, free, ErrBusy
	}
	free = sync.OnceFunc(func() { b.Give(namespace, limit) })
	rest, err := io.ReadAll(io.LimitReader(r, limit-small))
	return append(body, rest...), free, err
}

// Limit limits the open sessions of a node, because each one needs open files and memory.
type Limit struct{ open *Budget }

// NewLimit returns a limit for a number of sessions, which namespaces share.
func NewLimit(limit int) *Limit { return &Limit{NewBudget(int64(limit))} }

// Open opens a session for a namespace with a function, unless there are too many. The
// session counts until its Serve has returned.
func (l *Limit) Open(namespace string, open func() (Session, error)) (Session, error) {
	if !l.open.Take(namespace, 1) {
		return nil, &Error{Unreachable,
			fmt.Sprintf("namespace %s has too many open connections on this node: try again later, or run fewer of its tasks concurrently", namespace)}
	}
	s, err := open()
	if err != nil {
		l.open.Give(namespace, 1)
		return nil, err
	}
	return &limited{s, l, namespace}, nil
}

// limited is a session that counts for a limit.
type limited struct {
	Session
	limit     *Limit
	namespace string
}

func (s *limited) unwrap() Session { return s.Session }

func (s *limited) Serve(ctx context.Context, guest net.Conn) error {
	defer s.limit.open.Give(s.namespace, 1)
	return s.Session.Serve(ctx, guest)
}
