package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
)

// TestPanic_isolatesTheEntry verifies that a command that makes the state
// machine panic only fails itself, even if the servers are killed repeatedly.
func TestPanic_isolatesTheEntry(t *testing.T) {
	t.Parallel()
	for name, size := range map[string]int{"one": 1, "three": 3} {
		t.Run(name, func(t *testing.T) {
			c := testnode.Of(t)
			for range size {
				n := testnode.New(t)
				n.Env = []string{"WINDROW_TEST_PANIC_AT=panic"}
				c.Nodes = append(c.Nodes, n)
			}
			if size == 1 {
				c.Nodes[0].Flags = []string{"--node-id", "n1"}
				c.Start()
			} else {
				c.Found()
			}
			put := func(key string) error {
				_, err := c.Client().Variables.Put(context.Background(), key, wire.VariableSettings{Value: []byte(`"` + key + `"`)})
				return err
			}
			must := func(key string) {
				t.Helper()
				if err := put(key); err != nil {
					t.Fatalf("put %s: %v", key, err)
				}
			}
			must("before")
			var refusal *windrow.APIError
			if err := put("panic"); !errors.As(err, &refusal) || refusal.Code != "internal" || refusal.Incident == "" {
				t.Fatalf("the command that panics came to %v", err)
			}
			must("after")
			wantIsolated(t, c)
			c.Kill()
			c.Start()
			must("later")
			wantIsolated(t, c)
			for _, key := range []string{"before", "after", "later"} {
				if _, err := c.Client().Variables.Get(context.Background(), key); err != nil {
					t.Errorf("variable %s: %v", key, err)
				}
			}
		})
	}
}

// wantIsolated verifies that every server reports one isolated entry.
func wantIsolated(t *testing.T, c *testnode.Cluster) {
	t.Helper()
	for _, n := range c.Nodes {
		c.WaitCaughtUp(n)
		s, err := n.Impatient().Cluster.Get(context.Background())
		if err != nil {
			t.Fatal(err)
		}
		if l := s.IsolatedEntries; len(l) != 1 || !strings.Contains(l[0].Panic, "a fault for a test") {
			t.Fatalf("%s tells of %+v", c.ID(n), l)
		}
		if _, err := os.Stat(s.IsolatedEntries[0].File); err != nil {
			t.Error(err)
		}
	}
}

// TestChecksums_serverThatDiffersRebuildsItself tests a follower and a leader.
func TestChecksums_serverThatDiffersRebuildsItself(t *testing.T) {
	t.Parallel()
	c := testnode.Of(t)
	for i := range 3 {
		n := testnode.New(t)
		if i == 0 {
			n.Env = []string{"WINDROW_TEST_IGNORE=odd"}
		}
		c.Nodes = append(c.Nodes, n)
	}
	c.Found()
	odd := c.Nodes[0]
	for _, leads := range []bool{false, true} {
		to := "n2"
		if leads {
			to = "n1"
		}
		testnode.Poll(t, to+" to lead", func() error {
			if err := c.Client().Cluster.TransferLeader(context.Background(), to); err != nil {
				return err
			}
			if c.ID(c.Leader()) != to {
				return errors.New("another leads")
			}
			return nil
		})
		value := fmt.Sprintf(`"leads %v"`, leads)
		if _, err := c.ClientFrom(1).Variables.Put(context.Background(), "odd", wire.VariableSettings{Value: []byte(value)}); err != nil {
			t.Fatal(err)
		}
		testnode.Poll(t, "the server that differs to have the value", func() error {
			v, err := odd.Impatient().Variables.Get(context.Background(), "odd")
			if err != nil {
				return err
			}
			if string(v.Value) != value {
				return fmt.Errorf("it has %s", v.Value)
			}
			return nil
		})
		testnode.Poll(t, "the server to log that it rebuilt its state", func() error {
			if !strings.Contains(odd.Log(), "rebuilt the state") {
				return errors.New("it did not")
			}
			return nil
		})
	}
}
