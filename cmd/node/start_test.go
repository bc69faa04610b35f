package main

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/spf13/pflag"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cmd/node/workernode"
)

// TestStart_answersCallersBeforeItHasACluster makes every call after each step of
// a server's start. Nodes that started earlier do the same.
func TestStart_answersCallersBeforeItHasACluster(t *testing.T) {
	flags := flagSet()
	flags.SetOutput(io.Discard)
	args := []string{"--data-dir", t.TempDir(), "--http-addr", "127.0.0.1:0", "--raft-addr", "127.0.0.1:0", "--role", roleServer, "--prepare-languages=false", "--allow-weak-sandbox"}
	if err := flags.Parse(args); err != nil && !errors.Is(err, pflag.ErrHelp) {
		t.Fatal(err)
	}
	cfg, err := load(flags)
	if err != nil {
		t.Fatal(err)
	}
	secret := bytes.Repeat([]byte{'x'}, peer.MinSecret)
	cfg.PeerSecretFile = filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(cfg.PeerSecretFile, secret, 0o600); err != nil {
		t.Fatal(err)
	}
	n := newNode(cfg, slog.New(slog.DiscardHandler))
	t.Cleanup(func() {
		if err := n.close(); err != nil {
			t.Error(err)
		}
	})
	caller, err := peer.Listen(peer.Config{Addr: "127.0.0.1:0", NodeID: "w", Secrets: func() [][]byte { return [][]byte{secret} }, Log: n.log, Cluster: func() peer.ClusterID { return peer.ClusterID{} }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = caller.Close() })
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	answered := false
	for _, step := range n.steps() {
		if err := step(ctx); err != nil {
			t.Fatal(err)
		}
		if n.net == nil {
			continue
		}
		for _, method := range []string{workernode.CallServers, callObserved, callHostCall, callExamine, callRestore, callKeyFile, callSecretsKey} {
			_, err := caller.Call(ctx, n.net.Addr().String(), method, []byte("{}"))
			var answer *peer.Error
			switch {
			case err == nil:
				answered = true
			case !errors.As(err, &answer):
				t.Fatalf("%s: %v", method, err)
			}
		}
	}
	if !answered {
		t.Error("the server never answered")
	}
}
