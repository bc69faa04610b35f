package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// windrowd runs windrowd with the options of a stopped node and further ones, and returns
// its output.
func windrowd(t *testing.T, n *testnode.Node, more ...string) (string, error) {
	t.Helper()
	args := append([]string{"--data-dir", n.DataDir(), "--http-addr", n.HTTPAddr, "--raft-addr", n.RaftAddr}, n.Flags...)
	out, err := exec.CommandContext(t.Context(), testnode.Binary(t), append(args, more...)...).CombinedOutput()
	return string(out), err
}

// TestRecover_oneServerContinues loses two of three servers, or the addresses of all. One
// server continues with everything that was acknowledged, and the others join it.
func TestRecover_oneServerContinues(t *testing.T) {
	t.Parallel()
	for name, moved := range map[string]bool{"two disks lost": false, "all addresses changed": true} {
		t.Run(name, func(t *testing.T) {
			c := testnode.NewCluster(t, 3)
			testnode.Push(t, c.Client(), guests.Echo)
			load := testnode.NewLoad(t, 4, 300, c.ClientFrom)
			load.Start()
			load.Wait()
			for _, n := range c.Nodes {
				c.WaitCaughtUp(n)
			}
			if out, err := windrowd(t, c.Nodes[0], "--recover"); err == nil || !strings.Contains(out, "in use") {
				t.Errorf("a running server: %s, %v", out, err)
			}
			c.Kill()
			var addrs []string
			for _, n := range c.Nodes {
				if moved {
					n.RaftAddr = testnode.FreeAddr(t)
				}
				addrs = append(addrs, n.RaftAddr)
			}
			for i, n := range c.Nodes {
				n.Flags = []string{"--node-id", fmt.Sprintf("n%d", i+1), "--bootstrap-expect", "3", "--join", strings.Join(addrs, ",")}
			}
			last := c.Nodes[1]
			if out, err := windrowd(t, last, "--recover"); err != nil || !strings.Contains(out, "--recover=n2") || strings.Contains(out, "index 0.") {
				t.Fatalf("%s, %v", out, err)
			}
			if out, err := windrowd(t, c.Nodes[0], "--recover=n2"); err == nil || !strings.Contains(out, "this is server n1") {
				t.Errorf("the wrong server: %s, %v", out, err)
			}
			if out, err := windrowd(t, last, "--recover=n2"); err != nil {
				t.Fatalf("%s, %v", out, err)
			}
			last.Start()
			for _, n := range c.Others(last) {
				if err := os.RemoveAll(n.DataDir()); err != nil {
					t.Fatal(err)
				}
				n.Start()
			}
			testnode.Poll(t, "three voters", func() error {
				status, err := last.Impatient().Cluster.Get(t.Context())
				if err != nil {
					return err
				}
				for _, n := range status.Nodes {
					if !n.Voter {
						return fmt.Errorf("%+v", n)
					}
				}
				if len(status.Nodes) != 3 {
					return errors.New("a server is missing")
				}
				return nil
			})
			load.Check(c.ClientFrom(0), c.ClientFrom(1), c.ClientFrom(2))
		})
	}
}
