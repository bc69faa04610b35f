package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/lead/workerstream"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/peer/peertest"
	"github.com/windrow-dev/windrow/internal/node/nodetest"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/worker"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// TestWorkerCertificate_limitsNameAndNamespaces acts as a worker that makes no checks of its own.
func TestWorkerCertificate_limitsNameAndNamespaces(t *testing.T) {
	t.Parallel()
	ca := peertest.NewAuthority(t)
	own := ca.Issue("127.0.0.1", "windrow://server")
	n := nodetest.New(t, "--role", "server", "--tls-cert", own.Cert, "--tls-key", own.Key, "--tls-ca", own.CA)
	n.Start()
	n.WaitReady()
	addr := n.Server().Net.Addr().String()
	listen := func(role string) (*peer.Net, error) {
		return peer.Listen(peer.Config{Addr: "127.0.0.1:0", NodeID: "w1", Role: peer.RoleWorker, TLS: ca.Issue("127.0.0.1", role),
			Log: slog.New(slog.DiscardHandler), Cluster: func() peer.ClusterID { return peer.ClusterID{} }})
	}
	if _, err := listen("windrow://worker/w1?namespace=sales"); err == nil {
		t.Error("a misspelled limit is accepted")
	}
	rogue, err := listen("windrow://worker/w1?namespaces=sales,hr")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = rogue.Close() }()

	leader := workerstream.Client{Dial: func(ctx context.Context) (workerstream.Stream, error) {
		return rogue.Dial(ctx, addr, workerstream.Kind)
	}}
	for _, x := range []struct {
		hello   workerproto.Hello
		refused string
	}{
		{workerproto.Hello{Worker: "payroll-1", Namespaces: []string{"sales"}}, "is for worker"},
		{workerproto.Hello{Worker: "w1", Namespaces: []string{"sales", "payroll"}}, "only the namespaces"},
		{workerproto.Hello{Worker: "w1"}, "only the namespaces"},
		{workerproto.Hello{Worker: "w1", Namespaces: []string{"hr"}}, ""},
	} {
		conn, err := leader.Connect(t.Context(), &x.hello)
		if err == nil {
			conn.Close()
		}
		if (err == nil) != (x.refused == "") || err != nil && !strings.Contains(err.Error(), x.refused) {
			t.Errorf("%+v: %v", x.hello, err)
		}
	}

	for namespace, allowed := range map[string]bool{"sales": true, "payroll": false} {
		id := queue.ID{0, 0, 0, 0, 0, 1, 0x70, 0, 0x80, 15: namespace[0]}
		for _, c := range []command.Command{
			&command.PutDocument{Kind: command.KindModule, Namespace: namespace, Name: "m", Digest: "sha256:00", Body: []byte("{}"),
				Attributes: command.Attributes{Tasks: []string{"main"}}},
			&command.Submit{Namespace: namespace, Calls: command.Calls{Specs: []queue.Spec{queue.DefaultSpec(namespace, "m", "main")},
				List: []command.Call{{ID: id, Payload: []byte{1, 0}}}}},
		} {
			if r, _, err := n.Server().Propose(t.Context(), c); err != nil || r.Code != command.OK {
				t.Fatalf("%T: %+v, %v", c, r, err)
			}
		}
		assignment := n.Assign(t, id)
		task, _ := n.Server().Machine().Task(id)
		call, _ := json.Marshal(&worker.HostCall{ID: id, Fence: task.Fence, Op: abi.OpKept})
		_, err := rogue.Call(t.Context(), addr, "node.question", call)
		if e, refused := errors.AsType[*peer.Error](err); allowed && err != nil || !allowed && (!refused || e.Code != peer.CodeForbidden) {
			t.Errorf("a host call for a task of %s: %v", namespace, err)
		}
		assignment.Complete(queue.Outcome{OK: true})
	}
}
