package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/windrow-dev/windrow/runtime/connect/pool"
	"github.com/windrow-dev/windrow/runtime/connect/relay"
)

// closeLimit limits the time to say goodbye to a database.
const closeLimit = time.Second

// conn is a connection to a database, after the login.
type conn struct {
	net.Conn
	server   *pgconn.PgConn // only to cancel queries
	frontend *pgproto3.Frontend
	traffic  *traffic // of the attempt that uses it
}

// Read implements net.Conn. It also follows the traffic.
func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.traffic.received(p[:n])
	return n, err
}

// Alive implements pool.Conn.
func (c *conn) Alive() bool { return pool.Alive(c.Conn) }

// Close implements pool.Conn.
func (c *conn) Close() error {
	_ = c.SetDeadline(time.Now().Add(closeLimit))
	if goodbye, err := (&pgproto3.Terminate{}).Encode(nil); err == nil {
		_, _ = c.Write(goodbye)
	}
	return c.Conn.Close()
}

var errUnexpectedAnswer = errors.New("the database still answered the last task")

// Reset implements pool.Conn. It ends the transaction and deletes the state of the
// session. Each answer must be the expected one. The last one contains a random text, so
// that no answer to the task can be taken for it.
func (c *conn) Reset(ctx context.Context) error {
	defer relay.Limit(ctx, c.Conn)()
	nonce := rand.Text()
	steps := []struct{ query, tag string }{
		{"ROLLBACK", "ROLLBACK"},
		{"DISCARD ALL", "DISCARD ALL"},
		// DISCARD ALL keeps the seed. In older servers, it also forgets a role that the login has set.
		{fmt.Sprintf("RESET ROLE; SELECT pg_catalog.setseed(%.16f)", 2*mathrand.Float64()-1), "SELECT 1"},
		{"SELECT '" + nonce + "' || pg_catalog.current_setting('transaction_read_only')", "SELECT 1"},
	}
	if c.traffic.status == idle {
		steps = steps[1:] // the server would log a warning
	}
	for _, step := range steps {
		c.frontend.Send(&pgproto3.Query{String: step.query})
	}
	if err := c.frontend.Flush(); err != nil {
		return err
	}
	value := ""
	for _, step := range steps {
		tag, v, err := c.result()
		if err != nil {
			return fmt.Errorf("%s: %w", step.tag, err)
		}
		if tag != step.tag {
			return errUnexpectedAnswer
		}
		value = v
	}
	if value == nonce+"on" {
		return pool.ErrReadOnly
	}
	if value != nonce+"off" || c.frontend.ReadBufferLen() > 0 {
		return errUnexpectedAnswer
	}
	c.traffic = &traffic{status: idle, parameters: c.traffic.parameters}
	return nil
}

// result reads the answer to one query up to ReadyForQuery. It returns the tag of the
// command, and the last value.
func (c *conn) result() (tag, value string, err error) {
	var fault error
	for {
		m, err := c.frontend.Receive()
		if err != nil {
			return "", "", err
		}
		switch m := m.(type) {
		case *pgproto3.CommandComplete:
			tag = string(m.CommandTag)
		case *pgproto3.DataRow:
			if len(m.Values) > 0 {
				value = string(m.Values[len(m.Values)-1])
			}
		case *pgproto3.ParameterStatus:
			c.traffic.remember(m)
		case *pgproto3.ErrorResponse:
			fault = pgconn.ErrorResponseToPgError(m)
		case *pgproto3.ReadyForQuery:
			return tag, value, fault
		}
	}
}
