package peer_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/peer/peertest"
)

func secret(b byte) []byte { return bytes.Repeat([]byte{b}, peer.MinSecret) }

func secrets(list ...[]byte) func() [][]byte { return func() [][]byte { return list } }

func inCluster(b byte) func() peer.ClusterID {
	return func() peer.ClusterID { return peer.ClusterID{b} }
}

// briefly returns a context for calls that fail long before it ends.
func briefly(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func TestSecret_otherSecretIsRefused(t *testing.T) {
	a := mustListen(t, "a", peer.Config{Secrets: secrets(secret(1))})
	b := mustListen(t, "b", peer.Config{Secrets: secrets(secret(2))})
	echo(b)
	if _, err := a.Call(briefly(t), b.Addr().String(), "echo", nil); !errors.Is(err, peer.ErrOtherSecret) {
		t.Errorf("want peer.ErrOtherSecret, got %v", err)
	}
	if _, err := listen("c", peer.Config{Secrets: secrets([]byte("short"))}); err == nil {
		t.Error("a short secret was accepted")
	}
}

// TestSecret_canBeReplaced replaces the secret of two nodes, one after the other, while they call
// each other.
func TestSecret_canBeReplaced(t *testing.T) {
	var now [2]atomic.Pointer[[][]byte]
	set := func(i int, list ...[]byte) { now[i].Store(&list) }
	set(0, secret(1))
	set(1, secret(1))
	var nodes [2]*peer.Net
	for i := range nodes {
		nodes[i] = mustListen(t, string('a'+rune(i)), peer.Config{Secrets: func() [][]byte { return *now[i].Load() }})
		echo(nodes[i])
	}
	both := func(step string) {
		t.Helper()
		for i := range nodes {
			caller := mustListen(t, "c", peer.Config{Secrets: func() [][]byte { return *now[i].Load() }}) // has no open connection
			if _, err := caller.Call(briefly(t), nodes[1-i].Addr().String(), "echo", nil); err != nil {
				t.Errorf("%s: %v", step, err)
			}
		}
	}
	both("before")
	for i := range nodes {
		set(i, secret(2), secret(1))
		both("new secret added")
	}
	for i := range nodes {
		set(i, secret(2))
		both("old secret removed")
	}
	old := mustListen(t, "old", peer.Config{Secrets: secrets(secret(1))})
	if _, err := old.Call(briefly(t), nodes[0].Addr().String(), "echo", nil); !errors.Is(err, peer.ErrOtherSecret) {
		t.Errorf("with the old secret: %v", err)
	}
}

// TestSecret_listenerProvesItToo checks that an attacker who took the port of a
// stopped node receives no calls.
func TestSecret_listenerProvesItToo(t *testing.T) {
	for name, say := range map[string][]byte{"welcomes all": {0}, "asks and welcomes": append([]byte{3}, make([]byte, 32+1+32)...)} {
		t.Run(name, func(t *testing.T) {
			stranger := strangerAt(t, func(c net.Conn) {
				_, _ = c.Write(say)
				_, _ = io.Copy(io.Discard, c)
			})
			a := mustListen(t, "a", peer.Config{})
			if _, err := a.Call(briefly(t), stranger, "echo", nil); !errors.Is(err, peer.ErrOtherSecret) {
				t.Errorf("want peer.ErrOtherSecret, got %v", err)
			}
		})
	}
}

// TestSecret_cannotBeRelayed lets such an attacker forward the bytes of its
// caller to a real node, or back to the caller.
func TestSecret_cannotBeRelayed(t *testing.T) {
	a, b := mustListen(t, "a", peer.Config{}), mustListen(t, "b", peer.Config{})
	echo(a)
	echo(b)
	for name, target := range map[string]*peer.Net{"to another": b, "to itself": a} {
		t.Run(name, func(t *testing.T) {
			stranger := strangerAt(t, func(c net.Conn) {
				to, err := net.Dial("tcp", target.Addr().String())
				if err != nil {
					return
				}
				defer to.Close()
				done := make(chan struct{})
				go func() { defer close(done); _, _ = io.Copy(to, c); _ = to.Close() }()
				_, _ = io.Copy(c, to)
				_ = c.Close()
				<-done
			})
			if _, err := a.Call(briefly(t), stranger, "echo", nil); !errors.Is(err, peer.ErrOtherSecret) {
				t.Errorf("want peer.ErrOtherSecret, got %v", err)
			}
		})
	}
}

// strangerAt serves connections without knowing any secret.
func strangerAt(t *testing.T, serve func(net.Conn)) string {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	over, end := context.WithCancel(context.Background())
	go func() {
		defer close(done)
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			stop := context.AfterFunc(over, func() { _ = c.Close() })
			serve(c)
			stop()
			_ = c.Close()
		}
	}()
	t.Cleanup(func() { end(); _ = ln.Close(); <-done })
	return ln.Addr().String()
}

// greeting returns the start of a connection without a proof of the peer secret.
func greeting(kind byte, cluster peer.ClusterID) []byte {
	return append(append([]byte{kind, 1}, cluster[:]...), 1, 'x')
}

func answerTo(t *testing.T, addr string, greeting []byte) byte {
	t.Helper()
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	answer := make([]byte, 1)
	if _, err := c.Write(greeting); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(c, answer); err != nil {
		t.Fatal(err)
	}
	return answer[0]
}

func TestSecret_callersWithoutProofAreRefused(t *testing.T) {
	const otherProtocol = 2
	a := mustListen(t, "a", peer.Config{Cluster: inCluster(1)})
	for _, kind := range []byte("RP") {
		if got := answerTo(t, a.Addr().String(), greeting(kind, peer.ClusterID{1})); got != otherProtocol {
			t.Errorf("%c: a caller without a proof got answer %d", kind, got)
		}
	}
	b := mustListen(t, "b", peer.Config{})
	if conn, err := b.DialRaft(a.Addr().String(), time.Second); err == nil {
		_ = conn.Close()
		t.Error("a caller without a cluster spoke for Raft")
	}
}

func TestRoles_certificatesWithoutRoleAreRefused(t *testing.T) {
	ca := peertest.NewAuthority(t)
	files := ca.Issue("127.0.0.1", "spiffe://other")
	if _, err := listen("a", peer.Config{TLS: files, Role: peer.RoleWorker}); err == nil || !strings.Contains(err.Error(), "has no role") {
		t.Errorf("a node started without a role: %v", err)
	}
	cert, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	if err != nil {
		t.Fatal(err)
	}
	b := mustListen(t, "b", peer.Config{TLS: ca.Issue("127.0.0.1"), Cluster: inCluster(1)})
	conn, err := tls.Dial("tcp", b.Addr().String(), &tls.Config{Certificates: []tls.Certificate{cert}, InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	_, _ = conn.Write(greeting('P', peer.ClusterID{1})) // fails if the listener has closed the connection already
	if n, _ := conn.Read(make([]byte, 1)); n > 0 {
		t.Error("a caller without a role got an answer")
	}
}

func TestRoles_commonNameCountsOnlyWithoutURIs(t *testing.T) {
	ca := peertest.NewAuthority(t)
	for _, withURI := range []bool{false, true} {
		files := ca.IssueAs("127.0.0.1", func(c *x509.Certificate) {
			c.Subject.CommonName = "windrow://server"
			if !withURI {
				c.URIs = nil
			}
		}, "windrow://worker")
		n, err := listen("a", peer.Config{TLS: files})
		if (err != nil) != withURI {
			t.Errorf("with a worker's URI: %v, start as a server: %v", withURI, err)
		}
		if err == nil {
			_ = n.Close()
		}
	}
}

func TestAccess_newcomersGetOnlyWhatTheyNeed(t *testing.T) {
	b := mustListen(t, "b", peer.Config{Cluster: inCluster(1)})
	echo(b)
	b.HandleCall("join", func(context.Context, []byte) ([]byte, error) { return nil, nil })
	b.Serve(peer.ToServers, "join")
	var joined peer.ClusterID
	a := mustListen(t, "a", peer.Config{Cluster: func() peer.ClusterID { return joined }})
	addr := b.Addr().String()
	if _, err := a.Call(within(t), addr, "join", nil); err != nil {
		t.Error(err)
	}
	var refused *peer.Error
	if _, err := a.Call(within(t), addr, "echo", nil); !errors.As(err, &refused) || refused.Code != peer.CodeForbidden {
		t.Errorf("a node without a cluster was served: %v", err)
	}
	if s, err := a.Dial(within(t), addr, "echo"); err == nil {
		if _, err := s.Recv(); !errors.Is(err, io.EOF) {
			t.Errorf("a node without a cluster has a stream: %v", err)
		}
		_ = s.Close()
	}
	joined = peer.ClusterID{1}
	if _, err := a.Call(within(t), addr, "echo", nil); err != nil {
		t.Errorf("after joining: %v", err)
	}
}

func TestRoles_limitAccess(t *testing.T) {
	ca := peertest.NewAuthority(t)
	const server, worker = "windrow://server", "windrow://worker"
	for _, c := range []struct {
		name          string
		caller        []string
		serves, talks bool // serves: all calls; talks: Raft connections
	}{
		{"server", []string{server}, true, true},
		{"worker", []string{worker}, false, false},
		{"both roles", []string{worker, server}, true, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := mustListen(t, "b", peer.Config{TLS: ca.Issue("127.0.0.1", server), Cluster: inCluster(1)})
			echo(b)
			b.HandleCall("work", func(context.Context, []byte) ([]byte, error) { return nil, nil })
			b.Serve(peer.ToWorkers, "work")
			a := mustListen(t, "a", peer.Config{TLS: ca.Issue("127.0.0.1", c.caller...), Cluster: inCluster(1), Role: peer.RoleWorker})
			addr := b.Addr().String()
			if _, err := a.Call(within(t), addr, "work", nil); err != nil {
				t.Errorf("what workers may ask: %v", err)
			}
			if _, err := a.Call(within(t), addr, "echo", nil); (err == nil) != c.serves {
				t.Errorf("what servers may ask: %v", err)
			}
			go func() { // accepts the connection, if there is one
				if conn, err := b.Raft().Accept(); err == nil {
					_ = conn.Close()
				}
			}()
			conn, err := a.DialRaft(addr, time.Second)
			if (err == nil) != c.talks {
				t.Errorf("Raft: %v", err)
			}
			if err == nil {
				_ = conn.Close()
			}
		})
	}
}

func TestRoles_wrongCertificatesAreRefused(t *testing.T) {
	ca := peertest.NewAuthority(t)
	if _, err := listen("a", peer.Config{TLS: ca.Issue("127.0.0.1", "windrow://worker")}); err == nil || !strings.Contains(err.Error(), "--role worker") {
		t.Errorf("a server started with the certificate of a worker: %v", err)
	}
	if _, err := listen("a", peer.Config{TLS: ca.Issue("127.0.0.1", "windrow://king")}); err == nil {
		t.Error("an unknown role was accepted")
	}
	// A node must not call a worker that has taken over the address of a
	// server.
	w := mustListen(t, "w", peer.Config{TLS: ca.Issue("127.0.0.1", "windrow://worker"), Role: peer.RoleWorker})
	echo(w)
	a := mustListen(t, "a", peer.Config{TLS: ca.Issue("127.0.0.1", "windrow://server")})
	if _, err := a.Call(briefly(t), w.Addr().String(), "echo", nil); !errors.Is(err, peer.ErrUnreachable) {
		t.Errorf("asked a worker in place of a server: %v", err)
	}
	if _, err := a.Dial(briefly(t), w.Addr().String(), "echo"); !errors.Is(err, peer.ErrUnreachable) {
		t.Errorf("opened a stream to a worker in place of a server: %v", err)
	}
	a.ServedByWorkers("echo")
	if _, err := a.Dial(briefly(t), w.Addr().String(), "echo"); err != nil {
		t.Errorf("what workers serve: %v", err)
	}
}
