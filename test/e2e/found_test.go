package e2e

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode"
)

// waitLog waits until the log of a node contains all words.
func waitLog(t *testing.T, n *testnode.Node, words ...string) {
	t.Helper()
	testnode.Poll(t, fmt.Sprintf("%q in the log", words), func() error {
		for _, w := range words {
			if !strings.Contains(n.Log(), w) {
				return errors.New(n.Log())
			}
		}
		return nil
	})
}

// byName returns an address with the name of this machine.
func byName(t *testing.T, addr string) string {
	t.Helper()
	_, port, err := net.SplitHostPort(addr)
	if err != nil {
		t.Fatal(err)
	}
	return "localhost:" + port
}

// TestCreateCluster_firstServerAlone starts a worker first, and then a server
// without --join. Two further servers join it, by DNS name and by HTTP URL.
func TestCreateCluster_firstServerAlone(t *testing.T) {
	t.Parallel()
	first, second, third, worker := testnode.New(t), testnode.New(t), testnode.New(t), testnode.New(t)
	worker.Flags = []string{"--role", "worker", "--node-id", "w1", "--join", byName(t, second.RaftAddr)}
	worker.Launch()
	waitLog(t, worker, "msg=\"waiting for the cluster\"", "refused")
	first.Flags = []string{"--node-id", "n1", "--bootstrap-expect", "3"}
	first.Launch()
	waitLog(t, first, "waiting for more servers to create a cluster", "expected=3")
	second.Flags = []string{"--node-id", "n2", "--join", byName(t, first.RaftAddr)}
	third.Flags = []string{"--node-id", "n3", "--join", first.URL()}
	second.Launch()
	third.Launch()
	c := testnode.Of(t, first, second, third)
	for _, n := range c.Nodes {
		n.WaitReady()
	}
	c.WaitWorker("w1")
	status, err := c.Client().Cluster.Get(context.Background())
	if err != nil || len(status.Nodes) != 3 {
		t.Fatalf("%+v, %v", status, err)
	}
}

// TestCreateCluster_logsWhyItCannot tests common mistakes of operators.
func TestCreateCluster_logsWhyItCannot(t *testing.T) {
	t.Parallel()
	running := testnode.Start(t, "--node-id", "n1")
	nobody := testnode.FreeAddr(t)
	for name, c := range map[string]struct {
		flags []string
		says  []string
	}{
		"HTTP port without http://": {[]string{"--join", running.HTTPAddr}, []string{"this is an HTTP address", "http://" + running.HTTPAddr}},
		"the same of a worker":      {[]string{"--role", "worker", "--join", running.HTTPAddr}, []string{"this is an HTTP address"}},
		"nobody there":              {[]string{"--bootstrap-expect", "3", "--join", nobody}, []string{"waiting for more servers", "refused"}},
		"a name without TLS":        {[]string{"--join", "n1.example:8090"}, []string{"waiting for a cluster", "--tls-cert"}},
	} {
		t.Run(name, func(t *testing.T) {
			n := testnode.New(t, c.flags...)
			n.Launch()
			waitLog(t, n, c.says...)
			if code := n.Stop(); code != 0 {
				t.Errorf("exit code %d", code)
			}
		})
	}
}
