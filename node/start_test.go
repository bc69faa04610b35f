package node

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/node/doctor"
	"github.com/windrow-dev/windrow/node/workernode"
)

// TestStart_answersCallersBeforeItHasACluster makes every call after each step of
// a server's start. Nodes that started earlier do the same.
func TestStart_answersCallersBeforeItHasACluster(t *testing.T) {
	cfg := Config{DataDir: t.TempDir(), HTTPAddr: "127.0.0.1:0", RaftAddr: "127.0.0.1:0", Role: RoleServer, Auth: "off", AllowWeakSandbox: true}
	secret := bytes.Repeat([]byte{'x'}, peer.MinSecret)
	cfg.PeerSecretFile = filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(cfg.PeerSecretFile, secret, 0o600); err != nil {
		t.Fatal(err)
	}
	n := newNode(cfg, Parts{}, slog.New(slog.DiscardHandler))
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})
	caller, err := peer.Listen(
		peer.Config{Addr: "127.0.0.1:0", NodeID: "w", Secrets: func() [][]byte { return [][]byte{secret} }, Log: n.log, Cluster: func() peer.ClusterID { return peer.ClusterID{} }})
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
		for _, method := range []string{workernode.CallServers, callObserved, doctor.CallExamine, "node.host_call", "node.restore", "node.key_file", "node.secrets_key"} {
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
