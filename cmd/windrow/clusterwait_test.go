package main

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestClusterWait_namesTheServerThatIsNotReady(t *testing.T) {
	server := func(id string) wire.Node {
		return wire.Node{ID: id, Role: "all", State: "follower", Voter: true, Index: 9}
	}
	for want, change := range map[string]func(*wire.Cluster){
		"":                              func(*wire.Cluster) {},
		"no leader":                     func(c *wire.Cluster) { c.Leader = "" },
		"n2 does not answer":            func(c *wire.Cluster) { c.Nodes[1].State = "unreachable" },
		"n2 does not have all data yet": func(c *wire.Cluster) { c.Nodes[1].Index = 0 },
		"n1 does not have all data yet": func(c *wire.Cluster) { c.Nodes[0].Voter = false },
		"n1: another state":             func(c *wire.Cluster) { c.Nodes[0].Problem = "another state" },
	} {
		t.Run(want, func(t *testing.T) {
			c := &wire.Cluster{Leader: "n1", Index: 9, Node: "n1", Nodes: []wire.Node{server("n1"), server("n2"), {ID: "w1", Role: "worker", State: "unreachable"}}}
			change(c)
			clitest.Canned{"GET /v1/cluster": c}.Serve(t)
			code := cli.ExitFailed
			if want == "" {
				code = cli.ExitOK
			}
			invoke(t, "", "cluster", "status", "--wait", "--timeout", "300ms").Want(t, code).Says(t, want)
		})
	}
}

// TestClusterWait_saysWhyWithoutAnyAnswer waits for a server that accepts requests, but never answers.
func TestClusterWait_saysWhyWithoutAnyAnswer(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	defer server.Close()
	invoke(t, "", "cluster", "status", "--wait", "--server", server.URL, "--timeout", "100ms").Want(t, cli.ExitFailed).Says(t, "deadline exceeded")
}
