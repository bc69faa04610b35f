package redis

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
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

// conn is a connection to a server that has accepted the credentials.
type conn struct {
	net.Conn
	database string // its number
	login    []byte // commands after connecting or a reset
	answers  string // of these commands
}

// open connects and logs in.
func open(ctx context.Context, guard *egress.Guard, to *connect.Target) (*conn, error) {
	database, err := databaseOf(to)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, loginLimit)
	defer cancel()
	plain, err := connect.Dial(ctx, guard, to, wire.DefaultPort(wire.ConnectionRedis))
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: plain, database: database}
	release := relay.Limit(ctx, plain)
	defer release()
	settings, err := to.TLS(plain.RemoteAddr())
	if err == nil && settings != nil {
		c.Conn = tls.Client(plain, settings)
	}
	if err == nil {
		err = c.logIn(to)
	}
	if err != nil {
		_ = plain.Close()
		return nil, err
	}
	return c, nil
}

// logIn sends the credentials and selects the database.
func (c *conn) logIn(to *connect.Target) error {
	commands := 1
	switch {
	case to.Login != "":
		c.login = appendCommand(c.login, "AUTH", to.Login, to.Password)
	case to.Password != "":
		c.login = appendCommand(c.login, "AUTH", to.Password)
	default:
		commands = 0
	}
	c.login = appendCommand(c.login, "SELECT", c.database)
	commands++
	if _, err := c.Write(c.login); err != nil {
		return err
	}
	in := bufio.NewReaderSize(c, maxLine) // the server sends nothing after the last answer
	for range commands {
		answer, err := readLine(in)
		if errors.Is(err, errMalformed) {
			return errNoRedis
		}
		if err != nil {
			return err
		}
		if string(answer) != "+OK" {
			return explain(to, string(answer))
		}
	}
	c.answers = strings.Repeat("+OK\r\n", commands)
	return nil
}

// explain returns the error for an answer to a login. It never contains the password.
func explain(to *connect.Target, answer string) error {
	refused := func(message string) error { return &connect.Error{Kind: connect.Refused, Message: message} }
	switch {
	case !strings.HasPrefix(answer, "-"):
		return errNoRedis
	case strings.HasPrefix(answer, "-WRONGPASS"), strings.HasPrefix(answer, "-ERR invalid password"):
		return refused("the server refused the user or the password: check the login and the password of the connection")
	case strings.HasPrefix(answer, "-NOAUTH"):
		return refused("the server needs a password: set that of the connection")
	case strings.Contains(answer, "without any password"):
		return refused("the server has no password: delete that of the connection")
	case to.Password != "" && strings.Contains(answer, to.Password):
		return refused("the server refused the login")
	}
	return refused("the server refused the login: " + strings.ToValidUTF8(answer[1:], "?"))
}

var errNoRedis = &connect.Error{Kind: connect.Unreachable,
	Message: "the system does not speak the Redis protocol: check the host and the port of the connection"}

// Alive implements pool.Conn.
func (c *conn) Alive() bool { return pool.Alive(c.Conn) }

// Reset implements pool.Conn. It needs Redis 6.2 or newer.
func (c *conn) Reset(ctx context.Context) error {
	release := relay.Limit(ctx, c.Conn)
	defer release()
	marker := rand.Text()
	b := append(appendCommand(nil, "RESET"), c.login...)
	b = appendCommand(appendCommand(b, "ECHO", marker), "HELLO", "2")
	if _, err := c.Write(appendCommand(b, "ECHO", marker)); err != nil {
		return err
	}
	// Before these answers are those that the task has not read.
	before, after, err := relay.SkipTo([]byte(marker), c)
	if err != nil {
		return err
	}
	if !bytes.HasSuffix(before, appendNumber([]byte("+RESET\r\n"+c.answers), '$', len(marker))) {
		return errNoReset
	}
	return readHello(io.MultiReader(bytes.NewReader(after), io.LimitReader(c, maxHeld)), marker)
}

var errNoReset = errors.New("the server did not reset the connection")

// readHello reads the answer to HELLO, up to a marker that must be the end of all answers.
func readHello(r io.Reader, marker string) error {
	in := bufio.NewReaderSize(r, maxLine)
	for {
		switch line, err := readLine(in); {
		case err != nil:
			return err
		case string(line) == "replica":
			return pool.ErrReadOnly
		case string(line) != marker:
		case in.Buffered() > 0:
			return errNoReset
		default:
			return nil
		}
	}
}

// version returns the name and the version of the server, or "" if the user may not know.
func (c *conn) version(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, loginLimit)
	defer cancel()
	release := relay.Limit(ctx, c.Conn)
	defer release()
	if _, err := c.Write(appendCommand(nil, "INFO", "server")); err != nil {
		return "", err
	}
	in := bufio.NewReaderSize(c, maxLine)
	if start, err := in.Peek(1); err != nil || start[0] != '$' {
		return "", err
	}
	info, err := readArg(in, maxHeld)
	version := ""
	for line := range strings.Lines(string(info)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		switch name {
		case "redis_version":
			version = "Redis " + value
		case "valkey_version":
			return "Valkey " + value, err
		}
	}
	return version, err
}
