package placement_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/peer/peertest"
	"github.com/windrow-dev/windrow/node"
	"github.com/windrow-dev/windrow/node/placement"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// forbidden fails the test if its node runs any code.
type forbidden struct {
	node.Sandboxes
	t *testing.T
}

func (f forbidden) Compile(ctx context.Context, m host.Module) error {
	f.t.Errorf("the wrong node has imported %s/%s", m.Namespace, m.Name)
	return f.Sandboxes.Compile(ctx, m)
}

func (f forbidden) Describe(ctx context.Context, m host.Module) ([]byte, error) {
	f.t.Errorf("the wrong node has described %s/%s", m.Namespace, m.Name)
	return f.Sandboxes.Describe(ctx, m)
}

func (f forbidden) Submit(a *host.Attempt, done func(host.Result)) {
	f.t.Errorf("the wrong node has run %s/%s", a.Module.Namespace, a.Module.Name)
	f.Sandboxes.Submit(a, done)
}

// picky cannot import the module with the name "broken".
type picky struct{ node.Sandboxes }

func (picky) Compile(_ context.Context, m host.Module) error {
	if m.Name == "broken" {
		return host.ModuleFault("SyntaxError in line 1")
	}
	return nil
}

// waitingFunction waits with a record that needs several frames. Its stack shows the size of that record as a line.
func waitingFunction(_ context.Context, a *host.Attempt) queue.Outcome {
	if a.Inspect {
		return queue.Outcome{OK: true, Result: fmt.Appendf(nil, `[{"file":"job.py","line":%d}]`, len(a.Record))}
	}
	return queue.Outcome{OK: true, Defer: &queue.Deferral{Signals: []string{"go"}}, Record: &queue.OpaqueRecord{Data: make([]byte, peer.MaxFrame)}}
}

func TestRouter_runsCodeOnlyWhereItsNamespaceIsServed(t *testing.T) {
	for _, flag := range []string{"--role=server", "--namespaces=default"} {
		t.Run(flag, func(t *testing.T) {
			t.Parallel()
			ctx, ca := t.Context(), peertest.NewAuthority(t)
			newNode := func(role string, flags ...string) *inprocess.Node {
				files := ca.Issue("127.0.0.1", role)
				flags = append(flags, "--auth=token", "--tls-cert", files.Cert, "--tls-key", files.Key, "--tls-ca", files.CA)
				return inprocess.New(t, flags...).UseScript(waitingFunction)
			}
			server := newNode("windrow://server", flag)
			server.Parts.Sandboxes = forbidden{server.Parts.Sandboxes, t}
			server.Start()
			join := func(w *inprocess.Node) {
				w.Start()
				testnode.Poll(t, "the worker", func() error {
					if server.Server().AddrOf(w.Config.NodeID) == "" {
						return os.ErrNotExist
					}
					return nil
				})
			}
			stranger := newNode("windrow://worker/a?namespaces=others", "--role=worker", "--node-id=a", "--join", server.RaftAddr)
			stranger.Parts.Sandboxes = forbidden{stranger.Parts.Sandboxes, t}
			join(stranger)

			c := clientOf(t, server).WithNamespace("team")
			push := func(name string) error {
				_, _, err := c.Modules.Push(ctx, name, bytes.NewReader(inprocess.Module(`"tasks":[{"name":"wait"}]`)))
				return err
			}
			wantError(t, push("job"), "no worker serves it")
			_, err := server.Server().Net.DialForNamespace(ctx, stranger.RaftAddr, placement.Kind, "team")
			wantError(t, err, "does not allow namespace team")

			worker := newNode("windrow://worker/b?namespaces=team", "--role=worker", "--node-id=b", "--join", server.RaftAddr)
			worker.Parts.Sandboxes = picky{worker.Parts.Sandboxes}
			join(worker)
			wantError(t, push("broken"), "SyntaxError in line 1")
			if err := push("job"); err != nil {
				t.Fatal(err)
			}
			if _, err := c.Tasks.Submit(ctx, wire.Call{ID: "order", Task: "job.wait"}); err != nil {
				t.Fatal(err)
			}
			var stack *wire.Stack
			testnode.Poll(t, "the stack", func() (err error) {
				stack, err = c.Tasks.Stack(ctx, "order")
				return err
			})
			if size := stack.Frames[0].Line; size != peer.MaxFrame {
				t.Errorf("the copy has received %d bytes of its record, want %d", size, peer.MaxFrame)
			}
		})
	}
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func clientOf(t *testing.T, n *inprocess.Node) *windrow.Client {
	authority, err := os.ReadFile(n.Config.TLSCA)
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	t.Cleanup(transport.CloseIdleConnections)
	c, err := windrow.New(windrow.Config{Servers: []string{n.URL()}, Token: n.Token, Transport: transport, RetryFor: -1})
	if err != nil {
		t.Fatal(err)
	}
	return c
}
