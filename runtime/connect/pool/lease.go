package pool

import (
	"context"
	"time"

	"github.com/windrow-dev/windrow/runtime/connect"
)

// Lease is a connection that one attempt uses.
type Lease[C Conn] struct {
	Conn C

	pool     *Pool[C]
	group    *group[C]
	to       connect.Target
	kept     bool      // an earlier attempt has used the connection
	opened   time.Time // when the login began
	returned time.Time // when Keep had reset the connection
}

// Keep resets the connection and keeps it for the next attempt. It closes the connection
// if this fails, if the connection is old, or if pool_size is 0.
func (l *Lease[C]) Keep() error {
	if l.group.size == 0 || l.isOld() {
		l.Drop()
		return nil
	}
	// The attempt may have ended, so its context does not count.
	if err := l.reset(context.Background()); err != nil {
		l.Drop()
		return err
	}
	l.returned = time.Now()
	l.end(true)
	return nil
}

// Drop closes the connection.
func (l *Lease[C]) Drop() {
	_ = l.Conn.Close()
	l.end(false)
}

func (l *Lease[C]) isOld() bool { return time.Since(l.opened) > ageLimit }

func (l *Lease[C]) reset(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, resetLimit)
	defer cancel()
	return l.Conn.Reset(ctx)
}

// end lets the next caller of the group continue.
func (l *Lease[C]) end(keep bool) {
	p, g := l.pool, l.group
	defer p.tasks.Done()
	p.uses(userOf(&l.to), -1)
	p.mu.Lock()
	defer p.mu.Unlock()
	g.used--
	if keep {
		g.idle = append(g.idle, l)
	}
	if !p.has(g) {
		p.discard(g, func(*Lease[C]) bool { return true })
	}
	if g.size > 0 {
		<-g.turns
	}
}
