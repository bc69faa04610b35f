package postgres

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/test/testservice"
)

// patience limits everything that a test waits for.
const patience = 20 * time.Second

// gateway serves a protocol on a port, so that drivers can connect as guests do.
type gateway struct {
	t        testing.TB
	to       connect.Target
	protocol *Protocol
	ln       net.Listener
	ctx      context.Context // of all attempts
	kill     func()          // ends ctx
	serving  sync.WaitGroup

	mu   sync.Mutex
	sent bytes.Buffer // to all guests
}

func newGateway(t testing.TB, to *connect.Target) *gateway {
	t.Helper()
	allow, err := egress.ParseAllow([]string{"127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, kill := context.WithCancel(context.Background())
	g := &gateway{
		t: t, ln: ln, to: *to, ctx: ctx, kill: kill,
		protocol: New(connect.Options{Guard: egress.Guard{Allow: allow}, Log: slog.New(slog.DiscardHandler)}),
	}
	g.serving.Go(g.accept)
	t.Cleanup(func() {
		_ = ln.Close()
		kill()
		g.serving.Wait()
		_ = g.protocol.Close()
		if to.Password != "" && bytes.Contains(g.sent.Bytes(), []byte(to.Password)) {
			t.Error("the password was sent to a guest")
		}
	})
	return g
}

// targetOf returns a connection to a server for tests, with one kept connection.
func targetOf(t testing.TB, s *testservice.Server) *connect.Target {
	t.Helper()
	ca, err := os.ReadFile(s.CAFile)
	if err != nil {
		t.Fatal(err)
	}
	quoted, _ := json.Marshal(string(ca))
	return &connect.Target{
		Namespace: "default", Name: "warehouse", Type: "postgres", Host: s.Host, Port: s.Port,
		Schema: s.Database, Login: s.Login, Password: s.Password,
		Extra: map[string]json.RawMessage{"tls": json.RawMessage(`"verify"`), "ca": quoted, "pool_size": json.RawMessage("1")},
	}
}

func (g *gateway) accept() {
	for {
		c, err := g.ln.Accept()
		if err != nil {
			return
		}
		g.serving.Go(func() {
			s, err := g.protocol.Open(g.ctx, &g.to)
			if err != nil {
				g.t.Error(err)
				return
			}
			_ = s.Serve(g.ctx, recorded{c, g})
		})
	}
}

// recorded notes what a guest receives.
type recorded struct {
	net.Conn
	g *gateway
}

func (r recorded) Write(p []byte) (int, error) {
	r.g.mu.Lock()
	if r.g.sent.Len() < 1<<20 {
		r.g.sent.Write(p)
	}
	r.g.mu.Unlock()
	return r.Conn.Write(p)
}

// connect connects like a driver in a guest.
func (g *gateway) connect(options string) (*pgconn.PgConn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	port := g.ln.Addr().(*net.TCPAddr).Port
	return pgconn.Connect(ctx, fmt.Sprintf("host=127.0.0.1 port=%d user=anyone password=anything %s", port, options))
}

func (g *gateway) mustConnect(options string) *pgconn.PgConn {
	g.t.Helper()
	c, err := g.connect(options)
	if err != nil {
		g.t.Fatal(err)
	}
	return c
}

// query returns the last value of a query as text, or the error.
func text(c *pgconn.PgConn, sql string) string {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	results, err := c.Exec(ctx, sql).ReadAll()
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	if err != nil {
		return err.Error()
	}
	value := ""
	for _, r := range results {
		for _, row := range r.Rows {
			value = string(row[len(row)-1])
		}
	}
	return value
}
