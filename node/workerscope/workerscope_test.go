package workerscope_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/blob"
	"github.com/windrow-dev/windrow/cluster/blob/transfer"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/lead/workerstream"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/peer/peertest"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/worker"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// rogue is a worker for the namespaces sales and hr that makes no checks of its own.
type rogue struct {
	t      *testing.T
	ca     *peertest.Authority
	node   *inprocess.Node // the server
	addr   string
	net    *peer.Net
	leader workerstream.Client
	blobs  transfer.Peers
}

func listen(ca *peertest.Authority, role string) (*peer.Net, error) {
	return peer.Listen(peer.Config{Addr: "127.0.0.1:0", NodeID: "w1", Role: peer.RoleWorker, TLS: ca.Issue("127.0.0.1", role),
		Log: slog.New(slog.DiscardHandler), Cluster: func() peer.ClusterID { return peer.ClusterID{} }})
}

func newRogue(t *testing.T) *rogue {
	t.Parallel()
	ca := peertest.NewAuthority(t)
	own := ca.Issue("127.0.0.1", "windrow://server")
	n := inprocess.New(t, "--role", "server", "--tls-cert", own.Cert, "--tls-key", own.Key, "--tls-ca", own.CA).UseScript(nil)
	n.Start()
	net, err := listen(ca, "windrow://worker/w1?namespaces=sales,hr")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = net.Close() })
	r := &rogue{t: t, ca: ca, node: n, addr: n.Server().Net.Addr().String(), net: net, blobs: transfer.Peers{Net: net}}
	r.leader.Dial = func(ctx context.Context) (workerstream.Stream, error) {
		return net.Dial(ctx, r.addr, workerstream.Kind)
	}
	return r
}

// submit stores a task with a payload. References are the blobs that its namespace uses.
func (r *rogue) submit(namespace string, number byte, p queue.Payload, references ...string) queue.ID {
	id := queue.ID{0, 0, 0, 0, 0, 1, 0x70, 0, 0x80, number, 15: namespace[0]}
	for _, c := range []command.Command{
		&command.PutDocument{Kind: command.KindModule, Namespace: namespace, Name: "m", Digest: "sha256:00", Body: []byte("{}"),
			Attributes: command.Attributes{Tasks: []string{"main"}}},
		&command.Submit{Namespace: namespace, Calls: command.Calls{Specs: []queue.Spec{queue.DefaultSpec(namespace, "m", "main")},
			List: []command.Call{{ID: id, Payload: p.Append(nil), Blobs: references}}}},
	} {
		if result, _, err := r.node.Server().Propose(r.t.Context(), c); err != nil || result.Code != command.OK {
			r.t.Fatalf("%T: %+v, %v", c, result, err)
		}
	}
	return id
}

// store stores a blob on the server.
func (r *rogue) store(text string) string {
	digest, _, err := r.node.Server().Put(r.t.Context(), strings.NewReader(text), "")
	if err != nil {
		r.t.Fatal(err)
	}
	return digest
}

func (r *rogue) canFetch(digest string) bool {
	in, err := r.blobs.Fetch(r.t.Context(), r.addr, digest)
	if err == nil {
		_, err = io.Copy(io.Discard, in)
		_ = in.Close()
	}
	if err != nil && !errors.Is(err, blob.ErrNotFound) {
		r.t.Fatal(err)
	}
	return err == nil
}

// greet returns the leader's answer to a hello. A server can be ready before it accepts workers.
func (r *rogue) greet(h *workerproto.Hello) (conn workerproto.Conn, err error) {
	testnode.Poll(r.t, "the leader", func() error {
		conn, err = r.leader.Connect(r.t.Context(), h)
		if err != nil && strings.Contains(err.Error(), workerproto.ErrNotLeader.Error()) {
			return err
		}
		return nil
	})
	return conn, err
}

// connect opens a session and sends its heartbeats. Without them, it gets no tasks after a second.
func (r *rogue) connect(labels ...string) workerproto.Conn {
	conn, err := r.greet(&workerproto.Hello{Worker: "w1", Namespaces: []string{"sales"}, Labels: labels})
	if err != nil {
		r.t.Fatal(err)
	}
	var beats sync.WaitGroup
	beats.Go(func() {
		tick := time.NewTicker(100 * time.Millisecond)
		defer tick.Stop()
		for conn.Heartbeat(r.t.Context(), workerproto.Heartbeat{Seq: math.MaxUint64}) == nil { // it acknowledges all pushes
			<-tick.C
		}
	})
	r.t.Cleanup(func() {
		conn.Close()
		beats.Wait()
	})
	return conn
}

func TestCertificate_withAMisspelledLimitIsRefused(t *testing.T) {
	if _, err := listen(peertest.NewAuthority(t), "windrow://worker/w1?namespace=sales"); err == nil {
		t.Error("it is accepted")
	}
}

func TestWorker_hasOnlyItsNameAndNamespaces(t *testing.T) {
	r := newRogue(t)
	for _, x := range []struct {
		hello   workerproto.Hello
		refused string
	}{
		{workerproto.Hello{Worker: "payroll-1", Namespaces: []string{"sales"}}, "is for worker"},
		{workerproto.Hello{Worker: "w1", Namespaces: []string{"sales", "payroll"}}, "only the namespaces"},
		{workerproto.Hello{Worker: "w1"}, "only the namespaces"},
		{workerproto.Hello{Worker: "w1", Namespaces: []string{"hr"}}, ""},
	} {
		conn, err := r.greet(&x.hello)
		if err == nil {
			conn.Close()
		}
		if (err == nil) != (x.refused == "") || err != nil && !strings.Contains(err.Error(), x.refused) {
			t.Errorf("%+v: %v", x.hello, err)
		}
	}
}

func TestHostCalls_areOnlyForTheAssignedWorker(t *testing.T) {
	r := newRogue(t)
	refusals := func(id queue.ID) (n int) {
		task, _ := r.node.Server().Machine().Task(id)
		for _, more := range []map[string]any{{"Op": abi.OpKept}, {"Op": abi.OpSecret}, {"Op": worker.OpRecordKey}, {"Op": abi.OpConnect, "grant": struct{}{}}} {
			more["ID"], more["Fence"] = id, task.Fence
			call, _ := json.Marshal(more)
			raw, err := r.net.Call(t.Context(), r.addr, "node.host_call", call)
			var reply capability.Reply
			if err != nil || json.Unmarshal(raw, &reply) != nil {
				t.Fatal(err)
			}
			if strings.Contains(string(reply.Data), "no longer has the task") {
				n++
			}
		}
		return n
	}
	for _, namespace := range []string{"sales", "payroll"} {
		id := r.submit(namespace, 1, queue.Payload{})
		assignment := r.node.Assign(t, id)
		if n := refusals(id); n != 4 {
			t.Errorf("%d of 4 calls for another worker's task in %s are refused", n, namespace)
		}
		assignment.Complete(queue.Outcome{OK: true})
	}

	conn := r.connect()
	if _, err := conn.Report(t.Context(), &workerproto.Report{Limit: workerproto.Limit{Seq: 1, Running: 1}}); err != nil {
		t.Fatal(err)
	}
	id := r.submit("sales", 2, queue.Payload{})
	if _, err := conn.Recv(t.Context()); err != nil {
		t.Fatal(err)
	}
	if n := refusals(id); n != 0 {
		t.Errorf("%d calls for its own task are refused", n)
	}
}

func TestWorker_cannotClaimTheAddressesOfOthers(t *testing.T) {
	r := newRogue(t)
	r.connect(server.FromLabel+"10.0.0.5", server.AddrLabel+"10.0.0.5:5432", server.HTTPLabel+"shop.example:443")
	var claimed []string
	for _, w := range r.node.Server().Workers() {
		claimed = append(claimed, server.ListenersOf(&w)...)
	}
	if !slices.Equal(claimed, []string{"127.0.0.1:5432", "127.0.0.1:443"}) {
		t.Errorf("the cluster takes %v for its own addresses", claimed)
	}
}

func TestWorker_cannotEndTheTasksOfOthers(t *testing.T) {
	r := newRogue(t)
	id := r.submit("payroll", 1, queue.Payload{})
	r.node.Assign(t, id)
	before, _ := r.node.Server().Machine().Task(id)
	_, err := r.connect().Report(t.Context(), &workerproto.Report{Results: []workerproto.Result{{ID: id, Fence: before.Fence, Outcome: queue.Outcome{OK: true}}}})
	if _, unfinished := r.node.Server().Machine().Task(id); err != nil || !unfinished {
		t.Errorf("the task is unfinished: %t; %v", unfinished, err)
	}
}

func TestWorker_readsOnlyTheBlobsOfItsNamespaces(t *testing.T) {
	t.Parallel()
	for name, report := range map[string]func(o *queue.Outcome, digest string){
		"result": func(o *queue.Outcome, digest string) { o.Blob = digest },
		"output": func(o *queue.Outcome, digest string) { o.Artifacts.Files = []queue.File{{Name: "a", Digest: digest}} },
		"stdout": func(o *queue.Outcome, digest string) { o.Artifacts.StdoutBlob = digest },
	} {
		t.Run(name, func(t *testing.T) { checkReportedBlobs(t, report) })
	}
}

func checkReportedBlobs(t *testing.T, addBlob func(o *queue.Outcome, digest string)) {
	r := newRogue(t)
	own, foreign, unused, assigned := r.store("own"), r.store("foreign"), r.store("unused"), r.store("assigned")
	r.submit("hr", 1, queue.Payload{}, own)
	r.submit("payroll", 1, queue.Payload{}, foreign, r.store("the same in both"))
	pushed := fmt.Sprintf("sha256:%x", sha256.Sum256([]byte("the same in both")))
	if err := r.blobs.Push(t.Context(), r.addr, pushed, 16, strings.NewReader("the same in both")); err != nil {
		t.Fatal(err)
	}
	results := map[queue.ID]string{}
	for i, digest := range []string{own, foreign, unused, pushed} {
		results[r.submit("sales", byte(i), queue.Payload{Blob: assigned})] = digest
	}
	conn := r.connect()
	if _, err := conn.Report(t.Context(), &workerproto.Report{Limit: workerproto.Limit{Seq: 1, Running: 10}}); err != nil {
		t.Fatal(err)
	}
	report := &workerproto.Report{}
	for len(report.Results) < len(results) {
		push, err := conn.Recv(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range push.Assignments {
			outcome := queue.Outcome{OK: true}
			addBlob(&outcome, results[a.ID])
			report.Results = append(report.Results, workerproto.Result{ID: a.ID, Fence: a.Fence, Outcome: outcome})
		}
	}
	if _, err := conn.Report(t.Context(), report); err != nil {
		t.Fatal(err)
	}
	for id, digest := range results {
		allowed := digest == own || digest == pushed
		task, _, err := r.node.Server().TaskState("sales", id)
		if err != nil || (task.State == queue.Success) != allowed || r.canFetch(digest) != allowed {
			t.Errorf("%s is allowed: %t. As a result: %s, %v. It can be fetched: %t", digest, allowed, task.State, err, r.canFetch(digest))
		}
	}
	if !r.canFetch(assigned) {
		t.Error("it cannot fetch the arguments of its tasks")
	}
}

func TestWorker_loadsAndStoresTheLargeValuesOfItsTasks(t *testing.T) {
	r := newRogue(t) // only for its server
	cert := r.ca.Issue("127.0.0.1", "windrow://worker/w2?namespaces=default")
	large := fmt.Sprintf("%q", strings.Repeat("x", 2*queue.MaxInline))
	inprocess.New(t, "--role", "worker", "--node-id", "w2", "--join", r.addr, "--tls-cert", cert.Cert, "--tls-key", cert.Key, "--tls-ca", cert.CA).
		UseScript(func(_ context.Context, a *host.Attempt) queue.Outcome {
			return queue.Outcome{OK: true, Result: fmt.Appendf(nil, "[%t,%s]", len(a.Input) >= len(large), large)}
		}).Start()
	pem, err := os.ReadFile(cert.CA)
	roots := x509.NewCertPool()
	if err != nil || !roots.AppendCertsFromPEM(pem) {
		t.Fatal(err)
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS13}}
	defer transport.CloseIdleConnections()
	c, err := windrow.New(windrow.Config{Servers: []string{r.node.URL()}, Token: r.node.Token, Transport: transport})
	if err == nil {
		_, _, err = c.Modules.Push(t.Context(), "m", bytes.NewReader(inprocess.Module(`"tasks":[{"name":"copy"}]`)))
	}
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute) // the task waits forever if the worker cannot join
	defer cancel()
	task, err := c.Tasks.SubmitWait(ctx, wire.Call{Task: "m.copy", Input: []byte(large)})
	if err != nil || string(task.Result) != "[true,"+large+"]" {
		t.Errorf("%.300v, %v", task, err)
	}
}
