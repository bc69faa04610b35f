package e2e

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestStranger_cannotUseRaftPort connects to the Raft port with the protocol
// from before the peer secret.
func TestStranger_cannotUseRaftPort(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t, "--auth", "token", "--role", "server")
	for _, kind := range []byte("RP") {
		c, err := net.Dial("tcp", n.RaftAddr)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := c.Write(append(append([]byte{kind, 1}, make([]byte, 16)...), 1, 'x')); err != nil {
			t.Fatal(err)
		}
		answer := make([]byte, 1)
		if _, err := io.ReadFull(c, answer); err != nil || answer[0] == 0 {
			t.Errorf("%c: a stranger got answer %v: %v", kind, answer, err)
		}
	}
	testnode.Poll(t, "the administrator's token", func() error { // it is written just after the node is ready
		_, err := os.Stat(filepath.Join(n.DataDir(), "admin.token"))
		return err
	})
}

// TestStranger_otherSecretCannotJoin also verifies that the log explains how to
// fix it.
func TestStranger_otherSecretCannotJoin(t *testing.T) {
	t.Parallel()
	n := testnode.Start(t, "--role", "server")
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(strings.Repeat("x", 40)), 0o600); err != nil {
		t.Fatal(err)
	}
	other := testnode.New(t, "--role", "server", "--join", n.RaftAddr, "--peer-secret-file", secret)
	other.Launch()
	for _, x := range []*testnode.Node{n, other} {
		testnode.Poll(t, "a word about the secret", func() error {
			if !strings.Contains(x.Log(), "--peer-secret-file") {
				return errors.New(x.Log())
			}
			return nil
		})
	}
}

// TestStranger_workerCertificateCannotJoinAsServer also verifies that a real
// worker can join.
func TestStranger_workerCertificateCannotJoinAsServer(t *testing.T) {
	t.Parallel()
	ca := testnode.NewAuthority(t)
	n := testnode.New(t, "--role", "server", "--node-id", "n1")
	ca.Secure(n, "127.0.0.1", "windrow://server")
	c := testnode.Of(t, n)
	c.Start()
	w := testnode.New(t)
	ca.Secure(w, "127.0.0.1", "windrow://worker")
	c.Join(w)
	rogue := testnode.New(t, "--role", "server", "--node-id", "rogue", "--join", n.RaftAddr)
	ca.Secure(rogue, "127.0.0.1", "windrow://worker")
	rogue.Launch()
	testnode.Poll(t, "the refusal", func() error {
		if !strings.Contains(rogue.Log(), "windrow://server") {
			return errors.New(rogue.Log())
		}
		return nil
	})
	status, err := n.Client().Cluster.Get(context.Background())
	if err != nil || len(status.Nodes) != 1 {
		t.Errorf("the cluster has %+v: %v", status.Nodes, err)
	}
}
