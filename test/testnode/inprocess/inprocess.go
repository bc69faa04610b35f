// Package inprocess runs the nodes of package testnode in the test's own process, where debuggers and
// coverage see them. HTTP, Raft, the store, the worker and the sandboxes are real. Such a node can be
// stopped and started again, but not killed or paused, and it has no environment of its own.
//
// End-to-end tests call Start or NewCluster, and see a node only from outside. Other tests call New,
// and can then replace its parts and read its state machine:
//
//	n := inprocess.New(t, "--concurrency", "2").UseScript(script)
//	n.Start()
//
// Starting a node takes time, so use a Shared one if you can.
//
// This is a separate package because the tests of a node's parts import testnode.
package inprocess

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cmd/node/flags"
	"github.com/windrow-dev/windrow/node"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/compiled"
)

// readyWithin limits the wait for a port or a task. Only a test that fails waits so long.
const readyWithin = 2 * time.Minute

// NewEndToEnd returns a node with the defaults of windrowd that has not been started.
func NewEndToEnd(t testing.TB, args ...string) *testnode.Node {
	t.Helper()
	// A test binary with cgo cannot create all layers of a sandbox.
	parts := testParts(t, testnode.Binary(t))
	n := testnode.New(t, args...)
	n.Run = func(ctx context.Context, args []string, log io.Writer) error {
		// The goroutines of parallel tests can keep those of Raft waiting for longer than a leader's lease.
		cfg, err := parseFlags(append([]string{"--raft-timeout-factor=8"}, args...))
		if err != nil {
			return err
		}
		return run(ctx, cfg, parts, log, func(*node.Node) {})
	}
	return n
}

// Start creates a node with NewEndToEnd, and starts it.
func Start(t testing.TB, args ...string) *testnode.Node {
	t.Helper()
	n := NewEndToEnd(t, args...)
	n.Start()
	return n
}

// NewCluster starts the given number of servers and waits until they have a leader. Its workers
// run in this process, too.
func NewCluster(t testing.TB, size int, args ...string) *testnode.Cluster {
	t.Helper()
	c := testnode.Of(t)
	for range size {
		c.Nodes = append(c.Nodes, NewEndToEnd(t))
	}
	c.Found(args...)
	return c
}

// Node is a testnode.Node whose parts a test can replace and inspect.
type Node struct {
	*testnode.Node

	// Config and Parts take effect at the next Start. Flags is only read by New.
	Config node.Config
	Parts  node.Parts

	t        testing.TB
	instance atomic.Pointer[node.Node]
}

// New returns a node that has not been started. args are flags of windrowd. The test binary starts
// itself as a sandbox, so windrowd need not be built.
func New(t testing.TB, args ...string) *Node {
	t.Helper()
	n := &Node{Node: testnode.New(t), Parts: testParts(t, sandboxProgram(t)), t: t}
	secret := filepath.Join(n.Dir, "peer.secret")
	if err := os.WriteFile(secret, bytes.Repeat([]byte{'x'}, peer.MinSecret), 0o600); err != nil {
		t.Fatal(err)
	}
	n.Flags = append([]string{"--peer-secret-file", secret, "--allow-weak-sandbox", "--min-free-disk", "320MiB"}, args...)
	var err error
	if n.Config, err = parseFlags(n.Args()); err != nil {
		t.Fatal(err)
	}
	if n.Config.TLSCert != "" {
		n.Scheme, n.CAFile = "https", n.Config.TLSCA
	}
	n.Run = func(ctx context.Context, _ []string, log io.Writer) error {
		return run(ctx, n.Config, n.Parts, log, n.instance.Store)
	}
	return n
}

// Start starts the node, and waits until it accepts work. It sets Token if the node has created the
// administrator's token.
func (n *Node) Start() {
	n.t.Helper()
	n.instance.Store(nil)
	n.Launch()
	testnode.Poll(n.t, "the node to be ready", func() error {
		if !n.Running() {
			n.t.Fatalf("the node ended instead of becoming ready:\n%s", n.Log())
		}
		return n.ready()
	})
	if token, err := os.ReadFile(filepath.Join(n.DataDir(), auth.FileName)); err == nil {
		n.Token = strings.TrimSpace(string(token))
	}
}

func (n *Node) ready() error {
	if n.Instance() == nil {
		return errors.New("it is starting")
	}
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

// Stop closes the node, and fails the test if that reports an error.
func (n *Node) Stop() {
	n.t.Helper()
	if n.Node.Stop() != 0 {
		n.t.Errorf("the node has failed, or could not be closed:\n%s", n.Log())
	}
}

// Instance returns the node that the last Start has assembled.
func (n *Node) Instance() *node.Node { return n.instance.Load() }

// Server gives access to the state machine. It returns nil for a worker node.
func (n *Node) Server() *server.Server { return n.Instance().Server() }

func testParts(t testing.TB, sandbox string) node.Parts {
	t.Helper()
	return node.Parts{Network: patientTCP{}, Reserve: -1, SandboxProgram: sandbox, ShareCode: compiled.Open(t).Share}
}

func parseFlags(args []string) (node.Config, error) {
	cfg, err := flags.Parse(append([]string{"--prepare-languages=false"}, args...)...)
	cfg.Release = "dev"
	return cfg, err
}

// run runs a node until ctx ends or the node fails.
func run(ctx context.Context, cfg node.Config, parts node.Parts, log io.Writer, started func(*node.Node)) error {
	var level slog.Level
	if err := level.UnmarshalText([]byte(cfg.LogLevel)); err != nil {
		return err
	}
	n, err := node.Start(ctx, cfg, parts, slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: level})))
	if err != nil {
		return err
	}
	started(n)
	return errors.Join(n.Wait(ctx), n.Close())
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
