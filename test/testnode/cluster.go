package testnode

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
)

// Cluster consists of servers that form a cluster, and workers.
type Cluster struct {
	t       testing.TB
	Nodes   []*Node // the servers
	Workers []*Node
}

// NewCluster starts the given number of servers and waits until they have a
// leader.
func NewCluster(t testing.TB, size int, flags ...string) *Cluster {
	t.Helper()
	c := &Cluster{t: t}
	for range size {
		c.Nodes = append(c.Nodes, New(t))
	}
	c.Found(flags...)
	return c
}

// Of returns a cluster of servers that have not been started.
func Of(t testing.TB, nodes ...*Node) *Cluster { return &Cluster{t: t, Nodes: nodes} }

// Join adds a node that has not been started to the cluster as a worker.
func (c *Cluster) Join(w *Node) {
	c.t.Helper()
	id := fmt.Sprintf("w%d", len(c.Workers)+1)
	w.Flags = append([]string{"--role", "worker", "--node-id", id, "--join", c.join()}, w.Flags...)
	w.Token = c.Nodes[0].Token
	c.Workers = append(c.Workers, w)
	w.Start()
	c.WaitWorker(id)
}

// Found starts the servers of a new cluster, and waits until they are ready.
func (c *Cluster) Found(flags ...string) {
	c.t.Helper()
	c.Bootstrap(flags...)
	for _, n := range c.Nodes {
		n.WaitReady()
	}
}

// Bootstrap starts the servers of a new cluster without waiting for them.
func (c *Cluster) Bootstrap(flags ...string) {
	c.t.Helper()
	for i, n := range c.Nodes {
		membership := []string{"--node-id", fmt.Sprintf("n%d", i+1), "--bootstrap-expect", fmt.Sprint(len(c.Nodes)), "--join", c.join()}
		n.Flags = slices.Concat(membership, flags, n.Flags)
		n.Launch()
	}
}

// Start starts all servers and waits until they are ready.
func (c *Cluster) Start() {
	c.t.Helper()
	for _, n := range c.Nodes {
		n.Launch()
	}
	for _, n := range c.Nodes {
		n.WaitReady()
	}
}

// Kill kills all servers, one immediately after the other.
func (c *Cluster) Kill() {
	c.t.Helper()
	for _, n := range c.Nodes {
		n.Kill()
	}
}

func (c *Cluster) join() string {
	var addrs []string
	for _, n := range c.Nodes {
		addrs = append(addrs, n.RaftAddr)
	}
	return strings.Join(addrs, ",")
}

// AddWorker starts a worker and waits until it has a session.
func (c *Cluster) AddWorker(flags ...string) *Node {
	c.t.Helper()
	w := New(c.t, flags...)
	w.Run, w.DefaultTimeouts = c.Nodes[0].Run, c.Nodes[0].DefaultTimeouts
	c.Join(w)
	return w
}

// WaitWorker waits until a worker can receive tasks.
func (c *Cluster) WaitWorker(id string) {
	c.t.Helper()
	cl := c.Client()
	Poll(c.t, "a session of "+id, func() error {
		for w, err := range cl.Workers.List(context.Background()) {
			if err != nil {
				return err
			}
			if w.ID == id && w.State == "ready" {
				return nil
			}
		}
		return errors.New("it has none")
	})
}

// Client returns a client for all servers.
func (c *Cluster) Client() *windrow.Client {
	c.t.Helper()
	return c.ClientFrom(0)
}

// ClientFrom returns a client for all servers that tries the one with the given
// index first.
func (c *Cluster) ClientFrom(first int) *windrow.Client {
	c.t.Helper()
	var urls []string
	for i := range c.Nodes {
		urls = append(urls, c.Nodes[(first+i)%len(c.Nodes)].URL())
	}
	return c.Nodes[0].dial(windrow.Config{Servers: urls})
}

// Leader returns the current leader.
func (c *Cluster) Leader() *Node {
	c.t.Helper()
	var leader *Node
	Poll(c.t, "a leader", func() error {
		for _, asked := range c.Nodes {
			if !asked.Running() {
				continue
			}
			status, err := asked.Impatient().Cluster.Get(context.Background())
			if err != nil {
				continue
			}
			// Only believe the leader itself. Other nodes may not know yet that
			// it has changed.
			if n := c.node(status.Leader); n == asked {
				leader = n
				return nil
			}
		}
		return errors.New("none is known")
	})
	return leader
}

// HandOver transfers the leadership to another server. It repeats the request
// if that fails on a busy machine.
func (c *Cluster) HandOver() {
	c.t.Helper()
	before, cl := c.Leader(), c.Client()
	Poll(c.t, "another leader", func() error {
		if c.Leader() != before {
			return nil
		}
		if err := cl.Cluster.TransferLeader(context.Background(), ""); err != nil {
			return err
		}
		return errors.New("it leads still")
	})
}

// ID returns the id of a server.
func (c *Cluster) ID(n *Node) string {
	for i, x := range c.Nodes {
		if x == n {
			return fmt.Sprintf("n%d", i+1)
		}
	}
	return ""
}

func (c *Cluster) node(id string) *Node {
	for _, n := range c.Nodes {
		if c.ID(n) == id {
			return n
		}
	}
	return nil
}

// Follower returns a server that is not the leader.
func (c *Cluster) Follower() *Node {
	c.t.Helper()
	return c.Others(c.Leader())[0]
}

// Others returns all servers except one.
func (c *Cluster) Others(than *Node) []*Node {
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n *Node) bool { return n == than })
}

// WaitCaughtUp waits until a server has applied everything that the leader has.
func (c *Cluster) WaitCaughtUp(n *Node) {
	c.t.Helper()
	Poll(c.t, "a server to catch up", func() error {
		want, err := c.Leader().Impatient().Cluster.Get(context.Background())
		if err != nil {
			return err
		}
		have, err := n.Impatient().Cluster.Get(context.Background())
		if err != nil {
			return err
		}
		if have.Index < want.Index {
			return fmt.Errorf("it has %d of %d", have.Index, want.Index)
		}
		return nil
	})
}

// ShareToken gives the administrator's token, which the first leader has created, to the clients
// of all nodes.
func ShareToken(t testing.TB, nodes []*Node) {
	t.Helper()
	Poll(t, "the administrator's token", func() error {
		for _, n := range nodes {
			b, err := os.ReadFile(filepath.Join(n.DataDir(), "admin.token"))
			if err != nil {
				continue
			}
			for _, n := range nodes {
				n.Token = strings.TrimSpace(string(b))
			}
			return nil
		}
		return errors.New("no server has one")
	})
	for _, n := range nodes {
		Poll(t, "the token to have reached all", func() error {
			_, err := n.Impatient().Cluster.Get(context.Background())
			return err
		})
	}
}
