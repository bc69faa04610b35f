package e2e

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
	"github.com/windrow-dev/windrow/test/testservice"
)

// Guests in C: the example of docs/reference/abi.md, and one that performs any operations.
const (
	pingGuest   = "../../runtime/host/testdata/ping.wasm"
	streamGuest = "../../runtime/host/testdata/stream.wasm"
)

// pongServer responds to commands like Redis, until it receives one in vain.
func pongServer(t *testing.T) (addr *net.TCPAddr, asked <-chan string) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = ln.Close() })
	commands := make(chan string, 10)
	go func() {
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				for lines := bufio.NewScanner(c); lines.Scan(); {
					commands <- lines.Text()
					if lines.Text() == "PING" {
						_, _ = io.WriteString(c, "+PONG\r\n")
					}
				}
			}()
		}
	}()
	return ln.Addr().(*net.TCPAddr), commands
}

// TestStreams lets a task use a connection of the type tcp, on a worker and on a server.
// If the worker's server is lost, the task continues. If the system never
// answers, the task ends at its deadline.
func TestStreams(t *testing.T) {
	t.Parallel()
	addr, asked := pongServer(t)
	for _, onWorker := range []bool{true, false} {
		t.Run(fmt.Sprintf("worker=%v", onWorker), func(t *testing.T) {
			role := map[bool]string{true: "server", false: "all"}[onWorker]
			cluster := testnode.NewCluster(t, 1, "--role", role, "--secrets-key-file", hookKey(t), "--egress-allow", "127.0.0.1")
			if onWorker {
				cluster.AddWorker("--egress-allow", "127.0.0.1")
			}
			c, ctx := cluster.Client(), t.Context()
			if _, err := c.Connections.Put(ctx, "cache", wire.ConnectionSettings{Type: "tcp", Host: "127.0.0.1", Port: uint32(addr.Port)}); err != nil {
				t.Fatal(err)
			}
			for name, file := range map[string]string{"redis": pingGuest, "any": streamGuest} {
				if _, _, err := c.Modules.PushFile(ctx, name, file); err != nil {
					t.Fatal(err)
				}
			}
			for range 3 {
				got, err := c.Tasks.SubmitWait(ctx, wire.Call{Task: "redis.ping"})
				if err != nil || string(got.Result) != `"+PONG"` {
					t.Fatalf("%+v %v", got, err)
				}
				<-asked
			}
			// CONNECT; SEND "WAIT\n"; RECEIVE without a limit
			const wait = "0d00000010000000" + "7b22686f7374223a226361636865227d" + "0e00000009000000" + "01000000574149540a" + "0f0000000c000000" + "0100000064000000ffffffff"
			forever := wire.Call{Task: "any.script", Input: json.RawMessage(`"` + wait + `"`)}
			if !onWorker {
				forever.Timeout = windrow.After(time.Second)
				if got, err := c.Tasks.SubmitWait(ctx, forever); err != nil || got.Error == nil || got.Error.Type != "timeout" {
					t.Errorf("after its deadline: %+v %v", got, err)
				}
				return
			}
			sent, err := c.Tasks.Submit(ctx, forever)
			if err != nil {
				t.Fatal(err)
			}
			if got := <-asked; got != "WAIT" {
				t.Fatalf("received %q", got)
			}
			cluster.Kill()
			cluster.Start()
			cluster.WaitWorker("w1")
			testnode.Poll(t, "the first delivery to continue", func() error {
				if got, err := c.Tasks.Get(ctx, sent.ID); err != nil || got.State != "started" || got.Delivery > 1 || len(asked) > 0 {
					return fmt.Errorf("%+v: %w", got, err)
				}
				return nil
			})
			if _, err := c.Tasks.Revoke(ctx, sent.ID, true); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestStreams_containNoSecrets lets a guest search its whole memory for the password of its
// connection.
func TestStreams_containNoSecrets(t *testing.T) {
	t.Parallel()
	s := testservice.Redis(t)
	cluster := inprocess.NewCluster(t, 1, "--secrets-key-file", hookKey(t), "--egress-allow", "127.0.0.1")
	c, ctx := cluster.Client(), t.Context()
	settings := wire.ConnectionSettings{Type: "redis", Host: s.Host, Port: uint32(s.Port), Login: s.Login, Password: &s.Password}
	if _, err := c.Connections.Put(ctx, "cache", settings); err != nil {
		t.Fatal(err)
	}
	if _, _, err := c.Modules.PushFile(ctx, "any", streamGuest); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{"+PONG": "true", s.Password: "false", s.Login: "false"} {
		reverse := []byte(text)
		slices.Reverse(reverse)
		got, err := c.Tasks.SubmitWait(ctx, wire.Call{Task: "any.search", Input: fmt.Appendf(nil, "%q", reverse)})
		if err != nil || string(got.Result) != want {
			t.Errorf("the memory contains %q: %s %+v %v, want %s", text, got.Result, got.Error, err, want)
		}
	}
}
