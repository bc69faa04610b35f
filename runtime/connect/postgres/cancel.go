package postgres

import (
	"context"
	"crypto/rand"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/windrow-dev/windrow/runtime/connect"
)

const cancelLimit = 5 * time.Second

// cancelKey is what a guest needs to cancel a query of its own. The process is that of the real
// server, because listeners compare it with the senders of notifications. The secret is not.
type cancelKey struct {
	namespace string
	process   uint32
	secret    [4]byte
}

// user is the attempt that uses a connection.
type user struct {
	mu   sync.Mutex
	conn *conn // nil after the attempt
}

// register returns a key with which the attempt can cancel its queries.
func (p *Protocol) register(to *connect.Target, c *conn) cancelKey {
	key := cancelKey{namespace: to.Namespace, process: c.server.PID()}
	_, _ = rand.Read(key.secret[:]) // never fails
	p.mu.Lock()
	defer p.mu.Unlock()
	p.users[key] = &user{conn: c}
	return key
}

// unregister makes a key invalid. It waits for requests that use it, because they must not
// reach the next user of the connection.
func (p *Protocol) unregister(key cancelKey) {
	p.mu.Lock()
	u := p.users[key]
	delete(p.users, key)
	p.mu.Unlock()
	u.mu.Lock()
	defer u.mu.Unlock()
	u.conn = nil
}

// cancel carries out the request of a guest. Like PostgreSQL, it does not report whether
// there was anything to cancel.
func (p *Protocol) cancel(to *connect.Target, m *pgproto3.CancelRequest) {
	key := cancelKey{namespace: to.Namespace, process: m.ProcessID}
	if copy(key.secret[:], m.SecretKey) != len(m.SecretKey) {
		return
	}
	p.mu.Lock()
	u := p.users[key]
	p.mu.Unlock()
	if u == nil {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.conn != nil {
		u.conn.cancel()
	}
}

// cancel asks the server to cancel the running query.
func (c *conn) cancel() {
	ctx, stop := context.WithTimeout(context.Background(), cancelLimit)
	defer stop()
	_ = c.server.CancelRequest(ctx)
}
