package postgres

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testservice"
)

// running returns how many sessions run a query with a mark. It asks on a connection of
// its own.
func running(t *testing.T, server *testservice.Server, mark string) string {
	t.Helper()
	c := newGateway(t, targetOf(t, server)).mustConnect("")
	defer func() { _ = c.Close(context.Background()) }()
	return text(c, "SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND pid <> pg_backend_pid() AND query LIKE '%"+mark+"%'")
}

// waitFor waits until a number of sessions run a query with a mark.
func waitFor(t *testing.T, server *testservice.Server, mark, count string) {
	t.Helper()
	testnode.Poll(t, mark, func() error {
		if got := running(t, server, mark); got != count {
			return errors.New(got + " run")
		}
		return nil
	})
}

func testCancel(t *testing.T, server *testservice.Server) {
	to := targetOf(t, server)
	to.Extra["pool_size"] = json.RawMessage("2")
	g := newGateway(t, to)
	mine, other := g.mustConnect(""), g.mustConnect("")
	ended := make(chan string, 2)
	go func() { ended <- text(mine, "SELECT pg_sleep(60) /* mine */") }()
	go func() { ended <- text(other, "SELECT pg_sleep(60) /* other */") }()
	waitFor(t, server, "mine", "1")
	waitFor(t, server, "other", "1")
	if err := mine.CancelRequest(t.Context()); err != nil {
		t.Error(err)
	}
	if code := <-ended; code != "57014" {
		t.Errorf("the query ended with %s", code)
	}
	if running(t, server, "other") != "1" {
		t.Error("the query of another task was canceled, too")
	}
	_ = mine.Close(t.Context())
	next := g.mustConnect("") // has the connection of the first
	go func() { ended <- text(next, "SELECT pg_sleep(60) /* next */") }()
	waitFor(t, server, "next", "1")
	_ = mine.CancelRequest(t.Context())
	if running(t, server, "next") != "1" {
		t.Error("an ended attempt canceled the query of the next")
	}
	g.kill()
	<-ended
	<-ended
}

// testKill verifies that the query of a killed task does not run on.
func testKill(t *testing.T, server *testservice.Server) {
	g := newGateway(t, targetOf(t, server))
	c := g.mustConnect("")
	ended := make(chan string)
	go func() { ended <- text(c, "SELECT pg_sleep(60) /* killed */") }()
	waitFor(t, server, "killed", "1")
	g.kill()
	<-ended
	waitFor(t, server, "killed", "0")
}

// testLostServer verifies that a task gets an error quickly when the database dies, and a
// connection as soon as it is back.
func testLostServer(t *testing.T, server *testservice.Server) {
	g := newGateway(t, targetOf(t, server))
	c := g.mustConnect("")
	ended := make(chan string)
	go func() { ended <- text(c, "SELECT pg_sleep(60) /* lost */") }()
	waitFor(t, server, "lost", "1")
	server.Stop()
	if got := <-ended; got == "" {
		t.Error("the query has no error")
	}
	if _, err := g.connect(""); codeOf(err) != codeUnreachable || !strings.Contains(err.Error(), "connection warehouse: the system refused") {
		t.Errorf("got %v", err)
	}
	server.Start()
	c = g.mustConnect("")
	if got := text(c, "SELECT 'back'"); got != "back" {
		t.Errorf("got %q", got)
	}
	_ = c.Close(t.Context())
}

// slowWriter is a connection on which each write of a login lasts until its answer was
// read, and somebody reads on.
type slowWriter struct {
	net.Conn
	answered bool // the bytes read last were the end of an answer
	loggedIn atomic.Bool
	readsOn  chan struct{}
}

func (s *slowWriter) Read(p []byte) (int, error) {
	if s.answered {
		s.answered = false
		s.readsOn <- struct{}{}
	}
	n, err := s.Conn.Read(p)
	ready := bytes.HasSuffix(p[:n], []byte("Z\x00\x00\x00\x05I"))
	s.answered = ready || n > 8 && p[0] == 'R' && p[8] < 12 // it asks for a proof
	s.loggedIn.Store(ready)
	return n, err
}

func (s *slowWriter) Write(p []byte) (int, error) {
	if s.loggedIn.Load() {
		return s.Conn.Write(p)
	}
	n, err := s.Conn.Write(p)
	<-s.readsOn
	return n, err
}

// testSlowLogin verifies that no answer is lost on a connection whose login was slow, so
// that the client of the login has started to read in the background.
func testSlowLogin(t *testing.T, server *testservice.Server) {
	to := targetOf(t, server)
	p := newGateway(t, to).protocol
	first, err := connect.Dial(t.Context(), &p.Guard, to, wire.DefaultPort(wire.ConnectionPostgres))
	if err != nil {
		t.Fatal(err)
	}
	config, err := p.config(to, first, connect.TLSVerify, true)
	if err != nil {
		t.Fatal(err)
	}
	config.AfterNetConnect = func(_ context.Context, _ *pgconn.Config, c net.Conn) (net.Conn, error) {
		return &slowWriter{Conn: c, readsOn: make(chan struct{}, 10)}, nil
	}
	client, err := pgconn.ConnectConfig(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	c, err := takeOver(t.Context(), client)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	c.Conn = c.Conn.(*slowWriter).Conn
	c.frontend = pgproto3.NewFrontend(c.Conn, c.Conn)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := c.Reset(ctx); err != nil {
		t.Error(err)
	}
}

func testRefusals(t *testing.T, server *testservice.Server) {
	for name, test := range map[string]struct {
		change     func(*connect.Target)
		code, text string
	}{
		"password": {func(to *connect.Target) { to.Password = "wrong-password" }, "28P01", "the database refused the login"},
		"database": {func(to *connect.Target) { to.Schema = "sales" }, "3D000", `database "sales" does not exist`},
		"no TLS":   {func(to *connect.Target) { to.Extra["tls"] = json.RawMessage(`"off"`) }, "28000", "no encryption"},
		"ca":       {func(to *connect.Target) { delete(to.Extra, "ca") }, codeUnreachable, "certificate"},
		"address":  {func(to *connect.Target) { to.Host = "127.0.0.2" }, codeUnreachable, "not allowed"},
		"size":     {func(to *connect.Target) { to.Extra["pool_size"] = json.RawMessage("-1") }, codeUnreachable, "pool_size"},
	} {
		to := targetOf(t, server)
		test.change(to)
		_, err := newGateway(t, to).connect("")
		if codeOf(err) != test.code || !strings.Contains(err.Error(), test.text) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestLogin_hidesPasswordFromServer verifies that a server cannot ask for the password, for
// example after a task has changed its pg_hba.conf.
func TestLogin_hidesPasswordFromServer(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = ln.Close() }()
	heard := make(chan string, 1)
	go func() {
		c, err := ln.Accept()
		if err != nil {
			return
		}
		defer func() { _ = c.Close() }()
		_ = c.SetDeadline(time.Now().Add(patience))
		b := pgproto3.NewBackend(c, c)
		_, _ = b.ReceiveStartupMessage()
		_ = send(c, &pgproto3.AuthenticationCleartextPassword{})
		said, _ := io.ReadAll(c)
		heard <- string(said)
	}()
	address := ln.Addr().(*net.TCPAddr)
	g := newGateway(t, &connect.Target{Name: "hostile", Host: "127.0.0.1", Port: address.Port, Login: "etl", Password: "top-secret"})
	if _, err := g.connect(""); err == nil || !strings.Contains(err.Error(), "in clear text") {
		t.Errorf("got %v", err)
	}
	if said := <-heard; strings.Contains(said, "top-secret") {
		t.Error("the server was told the password")
	}
}

// TestLogin_limitsMemory verifies that a server cannot fill the memory of a node.
func TestLogin_limitsMemory(t *testing.T) {
	for name, answer := range map[string]func(io.Writer){
		"a notice of 256 MiB": func(w io.Writer) { _, _ = w.Write([]byte{'N', 0x10, 0, 0, 0}) },
		"endless parameters": func(w io.Writer) {
			for i := 0; send(w, &pgproto3.ParameterStatus{Name: strconv.Itoa(i), Value: strings.Repeat("x", 1000)}) == nil; i++ {
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			ln, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = ln.Close() }()
			left := make(chan error, 1)
			go func() {
				c, err := ln.Accept()
				if err != nil {
					return
				}
				defer func() { _ = c.Close() }()
				_, _ = pgproto3.NewBackend(c, c).ReceiveStartupMessage()
				_ = send(c, &pgproto3.AuthenticationOk{})
				answer(c)
				_, err = io.Copy(io.Discard, c)
				left <- err
			}()
			g := newGateway(t, &connect.Target{Name: "hostile", Host: "127.0.0.1", Port: ln.Addr().(*net.TCPAddr).Port, Login: "etl"})
			if _, err := g.connect(""); err == nil || strings.Contains(err.Error(), "in time") {
				t.Errorf("the host has waited for the server: %v", err)
			}
			<-left //nolint:errcheck // the host has ended the connection
		})
	}
}
