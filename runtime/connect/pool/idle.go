package pool

import (
	"crypto/tls"
	"net"
	"syscall"
	"time"
)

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
