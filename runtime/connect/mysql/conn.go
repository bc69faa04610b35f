package mysql

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
	"github.com/windrow-dev/windrow/runtime/connect/relay"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const (
	// loginLimit is the longest time of a login.
	loginLimit = 10 * time.Second
)

// conn is a connection to a server. The host logs in when it knows the driver's options.
type conn struct {
	net.Conn
	guard    *egress.Guard
	to       *connect.Target
	tls      *tls.Config // nil for none
	verified bool        // TLS proves who the server is
	server   *greeting
	login    *options // nil before the login
	identity identity // after the login
	place    place
	status   uint16 // flags of the session, from which drivers learn how to commit and to quote
}

// open connects to a server and reads its greeting.
func open(ctx context.Context, guard *egress.Guard, to *connect.Target) (*conn, error) {
	ctx, cancel := context.WithTimeout(ctx, loginLimit)
	defer cancel()
	plain, err := connect.Dial(ctx, guard, to, wire.DefaultPort(wire.ConnectionMySQL))
	if err != nil {
		return nil, err
	}
	release := relay.Limit(ctx, plain)
	defer release()
	c := &conn{Conn: plain, guard: guard, to: to}
	if err := c.greet(); err != nil {
		_ = plain.Close()
		return nil, err
	}
	return c, nil
}

// greet reads the greeting, and decides about TLS. A server never says that it insists on TLS, so allow is the same as prefer.
func (c *conn) greet() error {
	mode, err := c.to.TLSMode(c.RemoteAddr())
	if err != nil {
		return err
	}
	packet, _, err := readPacket(c)
	if err != nil {
		return err
	}
	if c.server, err = parseGreeting(packet); err != nil {
		return err
	}
	if mode != connect.TLSOff && (!mode.IsOptional() || c.server.capabilities&clientSSL != 0) {
		c.tls, err = c.to.TLSConfig(mode)
		c.verified = mode.Verifies()
	}
	return err
}

// ready logs in, unless the connection is logged in with the same options.
func (c *conn) ready(ctx context.Context, want options) error {
	if c.login != nil && *c.login == want {
		return nil
	}
	if c.login != nil {
		_ = c.Close()
		c.login = nil
		other, err := open(ctx, c.guard, c.to)
		if err != nil {
			return err
		}
		*c = *other
	}
	ctx, cancel := context.WithTimeout(ctx, loginLimit)
	defer cancel()
	release := relay.Limit(ctx, c.Conn)
	defer release()
	if err := c.logIn(want); err != nil {
		return err
	}
	var err error
	c.identity, c.place, err = c.identify(nil)
	if err == nil {
		c.login = &want
	}
	return err
}

// Alive implements pool.Conn.
func (c *conn) Alive() bool { return pool.Alive(c.Conn) }

// Reset implements pool.Conn.
func (c *conn) Reset(ctx context.Context) error {
	if c.login == nil {
		return errors.New("the driver did not log in")
	}
	release := relay.Limit(ctx, c.Conn)
	defer release()
	now, _, err := c.identify(c.restore())
	if ctx.Err() != nil {
		c.kill()
	}
	if err == nil && now != c.identity {
		err = errors.New("the session is not as after its login")
	}
	return err
}

// restore returns the commands that bring the session back to the state after the login.
func (c *conn) restore() []byte {
	single := byte(1)
	if c.login.capabilities&clientMultiStatements != 0 {
		single = 0
	}
	b := appendPacket(nil, 0, query("SET @used = 1")...) // shows whether the server can reset
	b = appendPacket(b, 0, comResetConnection)
	// A reset keeps the following.
	b = appendPacket(b, 0, comSetOption, single, 0)
	b = appendPacket(b, 0, query(fmt.Sprintf("SET NAMES '%s' COLLATE '%s'", c.identity[0], c.identity[1]))...)
	if c.login.database != "" {
		b = appendPacket(b, 0, append([]byte{comInitDB}, c.login.database...)...)
	}
	return appendPacket(b, 0, query("SET @used = IF("+unlikeNew+", 1, @used)")...)
}

// unlikeNew is true for a session that must not be kept. A reset does not stop the profiler, and does
// not run init_connect. After a failover, a new login can reach a server that accepts writes.
const unlikeNew = "@@profiling OR @@init_connect <> '' OR @@read_only OR @@innodb_read_only"

// identity is what a session must be for each task: a row of the server.
type identity [7]string

// place says which session of which server it is.
type place struct{ host, thread string }

// whoami asks for the identity and the place. MariaDB and MySQL 8 have roles, and each reads
// one of the comments.
const whoami = "SELECT '%s' AS marker, @@character_set_client, @@collation_connection, CURRENT_USER(), DATABASE(), @used, " +
	"CONCAT('' /*M! , CURRENT_ROLE() */ /*!80000 , CURRENT_ROLE() */), CRC32(CONCAT(@@sql_mode, @@wait_timeout)), @@hostname, CONNECTION_ID()"

// identify sends commands, and then asks for the identity. It ignores all answers before
// that, also those that the last task has not read.
func (c *conn) identify(commands []byte) (id identity, at place, err error) {
	marker := rand.Text()
	if _, err := c.Write(appendPacket(commands, 0, query(fmt.Sprintf(whoami, marker))...)); err != nil {
		return id, at, err
	}
	_, rest, err := relay.SkipTo([]byte(marker), c)
	if err != nil {
		return id, at, err
	}
	r := io.MultiReader(bytes.NewReader(rest), c)
	for _, column := range []*string{&id[0], &id[1], &id[2], &id[3], &id[4], &id[5], &id[6], &at.host, &at.thread} {
		if *column, err = readColumn(r); err != nil {
			return id, at, err
		}
	}
	end, _, err := readPacket(r)
	if err != nil {
		return id, at, err
	}
	if end[0] != answerEOF || len(end) < 5 {
		return id, at, errMalformed
	}
	c.status = binary.LittleEndian.Uint16(end[3:]) & sessionStatus
	return id, at, nil
}

// readColumn reads a short text of a row, or "" for NULL.
func readColumn(r io.Reader) (string, error) {
	var size [1]byte
	if _, err := io.ReadFull(r, size[:]); err != nil || size[0] == null {
		return "", err
	}
	if size[0] > null {
		return "", errMalformed
	}
	text := make([]byte, size[0])
	_, err := io.ReadFull(r, text)
	return string(text), err
}

// killLimit is the longest time to end a query.
const killLimit = 5 * time.Second

// kill ends the running query and its session. A server does not notice that its client has
// left until the query ends, which would keep its locks.
func (c *conn) kill() {
	ctx, cancel := context.WithTimeout(context.Background(), killLimit)
	defer cancel()
	other, err := open(ctx, c.guard, c.to)
	if err != nil {
		return
	}
	defer func() { _ = other.Close() }()
	err = other.ready(ctx, options{charset: c.login.charset})
	// An address can have several servers.
	if err != nil || other.place.host != c.place.host {
		return
	}
	_, _, _ = other.identify(appendPacket(nil, 0, query("KILL "+c.place.thread)...))
}
