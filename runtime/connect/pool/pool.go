// Package pool keeps logged-in connections to external systems, so that an attempt
// does not wait for a login. Each connection of a namespace has its own limit.
//
// A kept connection must be like a new one, but no system can reset everything. So only
// the module that has used a connection gets it again, and only for a short time.
package pool

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/runtime/connect"
)

const (
	// waitLimit is the longest time that an attempt waits for a further connection. Such attempts can block each other. Others
	// wait until their deadline.
	waitLimit = 30 * time.Second
	// resetLimit is the longest time to reset a connection. Connections that take
	// longer are closed.
	resetLimit = 5 * time.Second
	// ageLimit is the age after which a connection is not used again. A new login can lead
	// to another server, have other settings, or be refused.
	ageLimit = time.Minute
	// checkAfter is the time without use after which a connection must answer before it is
	// used again. In a failover, a server can vanish or become read-only without closing it.
	checkAfter = time.Second
)

// Conn is a logged-in connection to a system.
type Conn interface {
	// Alive reports whether a kept connection can be used. It must not wait for the
	// system. The function Alive of this package is usually enough.
	Alive() bool
	// Reset deletes everything that an attempt has left on the connection, and waits for
	// the answer of the system. The connection is closed if Reset returns an error.
	Reset(ctx context.Context) error
	Close() error
}

// Pool keeps the connections of one protocol.
type Pool[C Conn] struct {
	login func(context.Context, *connect.Target) (C, error)

	mu     sync.Mutex
	groups map[id]*group[C]
	users  map[user]int // the number of connections that each uses
	closed bool

	stop  chan struct{}
	tasks sync.WaitGroup // goroutines, and connections in use
}

// id identifies a connection that users created.
type id struct{ namespace, name string }

// user is an attempt that uses a connection.
type user struct {
	id
	attempt string
}

// group has all connections with the same credentials and settings.
type group[C Conn] struct {
	to   connect.Target
	size int // 0 means that there is no limit, and no connection is kept
	// turns has an element for each caller that can use a connection. Others wait in order.
	turns   chan struct{}
	retired chan struct{} // closed when the pool no longer has the group

	// Pool.mu protects the following. Together, they do not exceed size.
	used int
	idle []*Lease[C] // the one that was used last is at the end
}

// ErrReadOnly is the error of Reset for a server that accepts no writes. During a failover, a login can
// reach such a server, and the next one the new primary.
var ErrReadOnly = errors.New("the server is read-only")

// ErrClosed reports that the pool is closed, because the node stops.
var ErrClosed = errors.New("the node is shutting down: try again")

// BusyError reports that all connections were in use for too long.
type BusyError struct {
	Name string
	Size int
	Own  bool // the attempt itself uses all
}

// Error implements error.
func (e *BusyError) Error() string {
	if e.Own {
		return fmt.Sprintf("the task uses all %d connections of %q itself: increase its pool_size, or open fewer at the same time", e.Size, e.Name)
	}
	return fmt.Sprintf("all %d connections of %q are in use: increase its pool_size, or run fewer of its tasks concurrently", e.Size, e.Name)
}

// New returns a pool that creates connections with login, which must limit its own time.
func New[C Conn](login func(context.Context, *connect.Target) (C, error)) *Pool[C] {
	p := &Pool[C]{login: login, groups: map[id]*group[C]{}, users: map[user]int{}, stop: make(chan struct{})}
	p.tasks.Go(p.closeIdle)
	return p
}

// Get returns a kept connection or a new one. It waits if pool_size connections are in
// use. If the attempt has one already, it returns a *BusyError if none becomes free in time. The caller must call Keep
// or Drop.
func (p *Pool[C]) Get(ctx context.Context, to *connect.Target) (lease *Lease[C], err error) {
	ctx, span := connect.StartSpan(ctx, to)
	defer func() {
		if lease != nil {
			span.Set(tracing.Bool(tracing.ConnectionKept, lease.kept))
		}
		span.EndWith(err)
	}()
	g, err := p.enter(ctx, to)
	if err != nil {
		return nil, err
	}
	l := &Lease[C]{pool: p, group: g, to: g.to}
	l.to.Attempt, l.to.Module, l.to.Parameters = to.Attempt, to.Module, to.Parameters
	p.uses(userOf(to), 1)
	l.kept = p.reuse(ctx, l)
	if l.kept {
		return l, nil
	}
	l.opened = time.Now()
	if l.Conn, err = p.login(ctx, &l.to); err != nil {
		l.end(false)
		return nil, err
	}
	return l, nil
}

// enter waits until the caller can use a connection, and returns its group.
func (p *Pool[C]) enter(ctx context.Context, to *connect.Target) (*group[C], error) {
	limit := time.NewTimer(waitLimit)
	defer limit.Stop()
	for replace := true; ctx.Err() == nil; replace = false {
		g, err := p.group(to, replace)
		if err != nil {
			return nil, err
		}
		if err := p.wait(ctx, g, to, limit.C); !errors.Is(err, errRetired) {
			return g, err
		}
	}
	return nil, ctx.Err()
}

// errRetired reports that the settings of a group have changed, or that it was unused.
var errRetired = errors.New("the group is retired")

// wait takes a turn in a group. limit signals the end of waitLimit.
func (p *Pool[C]) wait(ctx context.Context, g *group[C], to *connect.Target, limit <-chan time.Time) error {
	for waiting := g.size > 0; waiting; {
		select {
		case g.turns <- struct{}{}:
			waiting = false
		case <-g.retired:
			return errRetired
		case <-ctx.Done():
			return ctx.Err()
		case <-limit:
			if own := p.uses(userOf(to), 0); own > 0 {
				return &BusyError{Name: to.Name, Size: g.size, Own: own >= g.size}
			}
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.has(g) {
		return errRetired
	}
	g.used++
	p.tasks.Add(1)
	return nil
}

// reuse gives a lease a kept connection, and reports whether there was one.
func (p *Pool[C]) reuse(ctx context.Context, l *Lease[C]) bool {
	for {
		kept, fits := p.take(l)
		if kept == nil {
			return false
		}
		if fits && !kept.isOld() && kept.Conn.Alive() {
			if time.Since(kept.returned) < checkAfter || kept.reset(ctx) == nil {
				l.Conn, l.opened = kept.Conn, kept.opened
				return true
			}
			// The others probably lead to the same server, and each could take long to fail.
			p.mu.Lock()
			p.discard(l.group, func(*Lease[C]) bool { return true })
			p.mu.Unlock()
		}
		_ = kept.Conn.Close()
	}
}

// take removes an unused connection from the group of a lease: the newest one that fits the lease, or
// else the oldest one if a login would exceed the limit.
func (p *Pool[C]) take(l *Lease[C]) (kept *Lease[C], fits bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	g := l.group
	for i, kept := range slices.Backward(g.idle) {
		if kept.to.Module == l.to.Module && maps.Equal(kept.to.Parameters, l.to.Parameters) {
			g.idle = slices.Delete(g.idle, i, i+1)
			return kept, true
		}
	}
	if len(g.idle) > 0 && g.used+len(g.idle) > g.size {
		kept = g.idle[0]
		g.idle = slices.Delete(g.idle, 0, 1)
	}
	return kept, false
}

func userOf(to *connect.Target) user { return user{id{to.Namespace, to.Name}, to.Attempt} }

// uses changes the number of connections that an attempt uses, and returns it.
func (p *Pool[C]) uses(u user, change int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := p.users[u] + change
	if n == 0 {
		delete(p.users, u)
	} else {
		p.users[u] = n
	}
	return n
}

// group returns the connections to a target. If the settings of the target have changed
// and replace is true, a new group replaces the old one, whose connections are closed as
// soon as they are unused. A caller that waited in an old group does not replace the new
// one.
func (p *Pool[C]) group(to *connect.Target, replace bool) (*group[C], error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, ErrClosed
	}
	key := id{to.Namespace, to.Name}
	old := p.groups[key]
	if old != nil && (!replace || same(&old.to, to)) {
		return old, nil
	}
	size, err := Size(to)
	if err != nil {
		return nil, err
	}
	if old != nil {
		p.retire(old)
	}
	p.groups[key] = &group[C]{to: *to, size: size, turns: make(chan struct{}, size), retired: make(chan struct{})}
	return p.groups[key], nil
}

// has reports whether a group is not retired. The caller holds p.mu.
func (p *Pool[C]) has(g *group[C]) bool { return p.groups[id{g.to.Namespace, g.to.Name}] == g }

// retire forgets a group, and closes its unused connections. The caller holds p.mu.
func (p *Pool[C]) retire(g *group[C]) {
	delete(p.groups, id{g.to.Namespace, g.to.Name})
	close(g.retired)
	p.discard(g, func(*Lease[C]) bool { return true })
}

// discard closes some unused connections of a group in the background. The caller holds p.mu.
func (p *Pool[C]) discard(g *group[C], which func(*Lease[C]) bool) {
	g.idle = slices.DeleteFunc(g.idle, func(l *Lease[C]) bool {
		if !which(l) {
			return false
		}
		p.tasks.Go(func() { _ = l.Conn.Close() })
		return true
	})
}

// same compares everything that matters for a login. The version is not enough, because
// a secret that the connection refers to can change alone.
func same(a, b *connect.Target) bool {
	x, y := *a, *b
	x.Hide, y.Hide = nil, nil     // in any order
	x.Others, y.Others = nil, nil // they depend on the task
	x.Attempt = y.Attempt
	x.Module = y.Module
	x.Parameters = y.Parameters
	x.HostTLS = y.HostTLS
	return reflect.DeepEqual(x, y)
}

// Close closes all kept connections, and waits for those in use.
func (p *Pool[C]) Close() error {
	p.mu.Lock()
	if !p.closed {
		p.closed = true
		close(p.stop)
		for _, g := range p.groups {
			p.retire(g)
		}
	}
	p.mu.Unlock()
	p.tasks.Wait()
	return nil
}

const (
	defaultSize = 10
	maxSize     = 1000
)

// Size returns the maximum number of connections to a target from this node: the
// setting pool_size of the connection, or 10. With 0, there is no limit, and no connection is kept.
func Size(to *connect.Target) (int, error) {
	raw := strings.Trim(string(to.Extra["pool_size"]), `"`) // imported settings are often text
	if raw == "" || raw == "null" {
		return defaultSize, nil
	}
	n, err := strconv.Atoi(raw)
	if err != nil || n < 0 || n > maxSize {
		return 0, &connect.Error{Kind: connect.Denied, Message: fmt.Sprintf("the extra setting pool_size must be a number from 0 to %d", maxSize)}
	}
	return n, nil
}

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

// idleCheck is the time between two searches for old connections.
const idleCheck = 15 * time.Second

// closeIdle closes unused connections until the pool is closed.
func (p *Pool[C]) closeIdle() {
	ticker := time.NewTicker(idleCheck)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			p.closeUnused()
		case <-p.stop:
			return
		}
	}
}

// closeUnused closes unused connections that are old or dead, and forgets groups without
// connections.
func (p *Pool[C]) closeUnused() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, g := range p.groups {
		p.discard(g, func(l *Lease[C]) bool { return l.isOld() || !l.Conn.Alive() })
		if g.used+len(g.idle) == 0 {
			p.retire(g)
		}
	}
}

// Alive reports whether the other side has neither closed an unused connection nor sent
// anything.
func Alive(c net.Conn) bool {
	if t, ok := c.(*tls.Conn); ok {
		c = t.NetConn()
	}
	s, ok := c.(syscall.Conn)
	if !ok {
		return true
	}
	raw, err := s.SyscallConn()
	if err != nil {
		return false
	}
	alive := false
	err = raw.Read(func(fd uintptr) bool {
		_, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK|syscall.MSG_DONTWAIT)
		alive = err == syscall.EAGAIN
		return true
	})
	return err == nil && alive
}
