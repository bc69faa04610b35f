// Package inprocess starts the nodes of package testnode in the test's own process. Debuggers and
// coverage see them there. Such a node can be stopped and started again, but not killed or paused, and
// it has no environment of its own.
//
// It is a package of its own, because the tests of a node's parts import testnode.
package inprocess

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"testing"

	"github.com/windrow-dev/windrow/cmd/node/flags"
	"github.com/windrow-dev/windrow/node"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/compiled"
)

// New returns a node that has not been started.
func New(t testing.TB, args ...string) *testnode.Node {
	t.Helper()
	parts := node.Parts{
		SandboxProgram: testnode.Binary(t), // a test binary with cgo cannot create all layers of a sandbox
		ShareCode:      compiled.Open(t).Share,
		Reserve:        -1,
		// The goroutines of parallel tests can keep those of Raft waiting for longer than a leader's lease.
		TimeoutFactor: 8,
	}
	n := testnode.New(t, args...)
	n.Run = func(ctx context.Context, args []string, log io.Writer) error { return run(ctx, args, parts, log) }
	return n
}

// Start creates and starts a node.
func Start(t testing.TB, args ...string) *testnode.Node {
	t.Helper()
	n := New(t, args...)
	n.Start()
	return n
}

// NewCluster starts the given number of servers and waits until they have a leader. Its workers
// run in this process, too.
func NewCluster(t testing.TB, size int, args ...string) *testnode.Cluster {
	t.Helper()
	c := testnode.Of(t)
	for range size {
		c.Nodes = append(c.Nodes, New(t))
	}
	c.Found(args...)
	return c
}

func run(ctx context.Context, args []string, parts node.Parts, log io.Writer) error {
	cfg, err := flags.Parse(append([]string{"--prepare-languages=false"}, args...)...)
	if err != nil {
		return err
	}
	cfg.Release = "dev"
	var level slog.Level
	if err := level.UnmarshalText([]byte(cfg.LogLevel)); err != nil {
		return err
	}
	n, err := node.Start(ctx, cfg, parts, slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: level})))
	if err != nil {
		return err
	}
	return errors.Join(n.Wait(ctx), n.Close())
}
