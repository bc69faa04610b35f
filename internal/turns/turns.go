// Package turns limits how much work of one kind a node does for each namespace at once. So a namespace with much of it
// waits for itself, and does not block the others.
package turns

import (
	"context"
	"sync"
)

// Table is a semaphore for each namespace. It is safe for concurrent use.
type Table struct {
	each int

	mu    sync.Mutex
	lines map[string]*line
}

type line struct {
	taken chan struct{}
	users int // number of goroutines that have a turn or wait for one
}

// New returns a table in which each namespace has the given number of turns.
func New(each int) *Table { return &Table{each: each, lines: map[string]*line{}} }

// Take waits for a turn of a namespace. The caller must call release, unless it gets the error of ctx.
func (t *Table) Take(ctx context.Context, namespace string) (release func(), err error) {
	t.mu.Lock()
	l := t.lines[namespace]
	if l == nil {
		l = &line{taken: make(chan struct{}, t.each)}
		t.lines[namespace] = l
	}
	l.users++
	t.mu.Unlock()
	leave := func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		l.users--
		if l.users == 0 {
			delete(t.lines, namespace)
		}
	}
	select {
	case l.taken <- struct{}{}:
		return func() { <-l.taken; leave() }, nil
	case <-ctx.Done():
		leave()
		return nil, ctx.Err()
	}
}

// Do calls work during a turn of a namespace. If ctx ends before that, it returns its error.
func (t *Table) Do(ctx context.Context, namespace string, work func()) error {
	release, err := t.Take(ctx, namespace)
	if err != nil {
		return err
	}
	defer release()
	work()
	return nil
}

// Len returns the number of namespaces that have taken a turn.
func (t *Table) Len() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.lines)
}
