package postgres

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/windrow-dev/windrow/test/testservice"
)

// BenchmarkQuery compares one query on an open connection with one for which a new guest
// connects first.
func BenchmarkQuery(b *testing.B) {
	server := testservice.Postgres(b)
	to := targetOf(b, server)
	to.Extra["pool_size"] = json.RawMessage("2")
	g := newGateway(b, to)
	run := func(b *testing.B, c *pgconn.PgConn) {
		b.Helper()
		if got := text(c, "SELECT 1"); got != "1" {
			b.Fatal(got)
		}
	}
	b.Run("direct", func(b *testing.B) {
		c, err := g.protocol.connect(b.Context(), to)
		if err != nil {
			b.Fatal(err)
		}
		defer func() { _ = c.Close() }()
		for b.Loop() {
			_, _ = c.Write([]byte("Q\x00\x00\x00\x0dSELECT 1\x00"))
			if _, value, err := c.result(); value != "1" || err != nil {
				b.Fatal(value, err)
			}
		}
	})
	b.Run("open", func(b *testing.B) {
		c := g.mustConnect("sslmode=disable")
		for b.Loop() {
			run(b, c)
		}
		_ = c.Close(context.Background())
	})
	b.Run("connect", func(b *testing.B) {
		for b.Loop() {
			c := g.mustConnect("sslmode=disable")
			run(b, c)
			_ = c.Close(context.Background())
		}
	})
	b.Run("log in", func(b *testing.B) {
		for b.Loop() {
			c, err := g.protocol.connect(b.Context(), to)
			if err != nil {
				b.Fatal(err)
			}
			_ = c.Close()
		}
	})
}
