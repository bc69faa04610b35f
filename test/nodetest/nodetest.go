// Package nodetest runs whole nodes in a test's process: HTTP, Raft, the store, the leader and a
// worker are real. Sandboxes are real, too: the test binary starts itself as one.
//
//	n := nodetest.Start(t, "--concurrency", "2")
//	c := n.Client()
//
// To replace the sandboxes, the clocks or the free disk space, call New, change Parts, and call
// Start and WaitReady. With "--role server", no task runs. Server gives access to the state machine.
// UseScript runs Go functions in place of guests, and with Assign the test itself is the worker.
// A start takes time, so let tests use a Shared node if they can.
// Tests that kill a node need a process, which package testnode starts.
package nodetest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cmd/node/flags"
	"github.com/windrow-dev/windrow/node"
	"github.com/windrow-dev/windrow/queue"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/compiled"
)

// Node is a node in this process. It keeps its data directory and addresses when it starts again.
type Node struct {
	*node.Node // nil while it is stopped

	// Config and Parts take effect at the next Start.
	Config node.Config
	Parts  node.Parts

	t   testing.TB
	log lockedBuffer
}

// readyWithin limits the wait for a node. Only a test that fails waits so long.
const readyWithin = 2 * time.Minute

// New returns a node that has not started. args are options of windrowd. The node has a data
// directory and loopback addresses of its own, and small files. It stops at the end of the test,
// and prints its log if the test has failed.
func New(t testing.TB, args ...string) *Node {
	t.Helper()
	dir := t.TempDir()
	secret := filepath.Join(dir, "peer.secret")
	if err := os.WriteFile(secret, bytes.Repeat([]byte{'x'}, peer.MinSecret), 0o600); err != nil {
		t.Fatal(err)
	}
	n := &Node{t: t}
	t.Cleanup(n.cleanup)
	defaults := []string{
		"--data-dir", filepath.Join(dir, "data"), "--http-addr", testnode.FreeAddr(t), "--raft-addr", testnode.FreeAddr(t),
		"--peer-secret-file", secret, "--prepare-languages=false", "--allow-weak-sandbox", "--min-free-disk", "320MiB",
	}
	var err error
	if n.Config, err = flags.Parse(append(defaults, args...)...); err != nil {
		t.Fatal(err)
	}
	n.Config.Release = "dev"
	n.Parts = node.Parts{
		Network: patientTCP{}, Reserve: -1,
		SandboxProgram: sandboxProgram(t), ShareCode: compiled.Open(t).Share,
	}
	return n
}

// Start returns a new single node that is ready.
func Start(t testing.TB, args ...string) *Node {
	t.Helper()
	n := New(t, args...)
	n.Start()
	n.WaitReady()
	return n
}

// Start starts the node. It does not wait for a leader.
func (n *Node) Start() {
	n.t.Helper()
	var err error
	if n.Node, err = node.Start(context.Background(), n.Config, n.Parts, slog.New(slog.NewTextHandler(&n.log, nil))); err != nil {
		n.t.Fatalf("start the node: %v", err)
	}
}

// WaitReady waits until a server can accept work, and tokens if it needs them. A worker node is
// ready after Start.
func (n *Node) WaitReady() {
	n.t.Helper()
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for deadline := time.Now().Add(readyWithin); ; <-tick.C {
		err := n.ready()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			n.t.Fatalf("the node is not ready: %v", err)
		}
	}
}

func (n *Node) ready() error {
	s := n.Server()
	if s == nil {
		return nil
	}
	if _, ok := s.Document(command.KindToken, queue.DefaultNamespace, auth.AdminID, 0); !ok && s.Guarded {
		return errors.New("it does not have the administrator's token")
	}
	if v := s.Machine().Version(); v < state.Version {
		return fmt.Errorf("the state machine has version %d", v)
	}
	return s.Ready()
}

// Stop closes the node, as SIGTERM does with windrowd.
func (n *Node) Stop() {
	n.t.Helper()
	if n.Node == nil {
		return
	}
	if err := n.Close(); err != nil {
		n.t.Errorf("close the node: %v", err)
	}
	n.Node = nil
}

func (n *Node) cleanup() {
	n.Stop()
	if n.t.Failed() {
		n.t.Logf("log of the node at %s:\n%s", n.Config.HTTPAddr, n.Log())
	}
}

// URL returns the address of the HTTP API.
func (n *Node) URL() string {
	if n.Config.TLSCert != "" {
		return "https://" + n.Config.HTTPAddr
	}
	return "http://" + n.Config.HTTPAddr
}

// Token returns the administrator's token if this node has created it, or else an empty text.
func (n *Node) Token() string {
	text, _ := os.ReadFile(filepath.Join(n.Config.DataDir, auth.FileName))
	return strings.TrimSpace(string(text))
}

// Client returns a client of this node, with the administrator's token.
func (n *Node) Client() *windrow.Client {
	n.t.Helper()
	transport := &http.Transport{}
	n.t.Cleanup(transport.CloseIdleConnections)
	c, err := windrow.New(windrow.Config{Servers: []string{n.URL()}, Token: n.Token(), Transport: transport})
	if err != nil {
		n.t.Fatal(err)
	}
	return c
}

// Log returns what the node has logged.
func (n *Node) Log() string {
	n.log.mu.Lock()
	defer n.log.mu.Unlock()
	return n.log.text.String()
}

type lockedBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

// Write implements io.Writer.
func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

// patientTCP is the real network. After a node has stopped, a sandbox that another test starts can hold
// its port from fork until exec. So Listen waits for the port.
type patientTCP struct{ peer.TCP }

// Listen implements peer.Network.
func (p patientTCP) Listen(addr string) (net.Listener, error) {
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for deadline := time.Now().Add(readyWithin); ; <-tick.C {
		if ln, err := p.TCP.Listen(addr); !errors.Is(err, syscall.EADDRINUSE) || time.Now().After(deadline) {
			return ln, err
		}
	}
}
