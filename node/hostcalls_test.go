package node_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/worker"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// puppets is a script whose attempts do nothing until they are killed. The test makes their host calls.
type puppets chan *host.Attempt

func (p puppets) run(ctx context.Context, a *host.Attempt) queue.Outcome {
	p <- a
	<-ctx.Done()
	return queue.Outcome{}
}

// start starts a task that may use the connection api, and returns its attempt.
func (p puppets) start(t *testing.T, c *windrow.Client) *host.Attempt {
	t.Helper()
	module := inprocess.Module(`"tasks":[{"name":"main","capabilities":["connection:api","secret:token","api:tasks","variables"]}]`)
	if _, _, err := c.Modules.Push(t.Context(), "puppet", bytes.NewReader(module)); err != nil {
		t.Fatal(err)
	}
	id := got(c.Tasks.Submit(t.Context(), wire.Call{Task: "puppet.main"})).ID
	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context())
		got(c.Tasks.Revoke(ctx, id, true))
		got(c.Tasks.Wait(ctx, id))
	})
	return <-p
}

// hostCall starts a host call. The channel receives its answer or its error.
func hostCall(a *host.Attempt, op int32, data string) <-chan string {
	answer := make(chan string, 1)
	a.OnHostCall(op, []byte(data), func(_ int64, data []byte) { answer <- string(data) })
	return answer
}

func startWorker(t *testing.T, of *inprocess.Node, id string, script inprocess.Script, flags ...string) *inprocess.Node {
	t.Helper()
	w := inprocess.New(t, append(flags, "--role", "worker", "--node-id", id, "--join", of.RaftAddr)...).UseScript(script)
	w.Start()
	testnode.Of(t, of.Node).WaitWorker(id)
	return w
}

// tokenChecker returns the URL of a service that answers with the length of the bearer token.
func tokenChecker(t *testing.T) string {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "token of %d", len(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")))
	}))
	t.Cleanup(s.Close)
	return s.URL
}

func wantIn(t *testing.T, text, want string) {
	t.Helper()
	if !strings.Contains(text, want) {
		t.Errorf("got %.2000q, want %q in it", text, want)
	}
}

const getAPI = `{"connection":"api","method":"GET","path":"/"}`

func TestWorker_opensConnectionsItself(t *testing.T) {
	t.Parallel()
	ctx, service, p := t.Context(), tokenChecker(t), make(puppets, 8)
	s := inprocess.New(t, "--role", "server", "--egress-allow", "none").UseScript(nil)
	s.Start()
	w := startWorker(t, s, "w1", p.run, "--egress-allow", "127.0.0.1", "--queues", "default")
	c := s.Client()
	set := func(url, token string, modules ...string) {
		got(c.Connections.Put(ctx, "api", wire.ConnectionSettings{BaseURL: url, Token: &token, Modules: modules}))
	}
	set(service, "first-secret")
	a := p.start(t, c)
	stream := &pipeRequest{data: `{"host":"api","port":80}`, opened: make(chan string, 1)}
	a.OnStream(stream)
	if why := <-stream.opened; why != "" {
		t.Fatal(why)
	}

	s.Stop()
	waiting := hostCall(a, abi.OpHTTP, getAPI)
	got(io.WriteString(stream.guest, "GET / HTTP/1.1\r\nHost: api\r\nConnection: close\r\n\r\n"))
	wantIn(t, string(got(io.ReadAll(stream.guest))), "token of 12")
	s.Start()
	wantIn(t, <-waiting, "token of 12")

	for _, op := range []int32{abi.OpConnect, worker.OpTestConnection} {
		if answer := <-hostCall(a, op, stream.data); strings.Contains(answer, "first-secret") {
			t.Errorf("the guest has received %s", answer)
		}
	}
	set(service, "another-secret")
	wantIn(t, <-hostCall(a, abi.OpHTTP, getAPI), "token of 14")
	set(service, "another-secret", "other")
	wantIn(t, <-hostCall(a, abi.OpHTTP, getAPI), "module puppet is not allowed")

	late := startWorker(t, s, "w2", nil, "--queues", "far")
	for _, addr := range []string{late.HTTPAddr, late.RaftAddr, w.HTTPAddr, w.RaftAddr, s.HTTPAddr, s.RaftAddr} {
		set("http://"+addr, "another-secret")
		wantIn(t, <-hostCall(a, abi.OpHTTP, getAPI), "address of the system is not allowed")
	}
}

func TestConnectionTest_runsOnAWorkerOfTheQueue(t *testing.T) {
	t.Parallel()
	s := inprocess.New(t, "--role", "server").UseScript(nil)
	s.Start()
	startWorker(t, s, "w1", nil, "--queues", "near", "--egress-allow", "127.0.0.1")
	startWorker(t, s, "w2", nil, "--queues", "far")
	c := s.Client()
	got(c.Connections.Put(t.Context(), "api", wire.ConnectionSettings{BaseURL: tokenChecker(t), Modules: []string{"other"}}))
	for name, want := range map[string]string{"": "true w1", "near": "true w1", "far": "false w2 address not allowed", "none": "no worker serves queue none"} {
		r := got(c.Connections.Test(t.Context(), "api", name))
		wantIn(t, fmt.Sprintln(r.OK, r.Worker, r.Error), want)
	}
	if _, err := c.Tasks.Submit(t.Context(), wire.Call{Task: submit.ConnectionTest, Input: []byte(`"api"`)}); codeOf(err) != wire.CodeForbidden {
		t.Errorf("a direct call: %v", err)
	}
}

func TestHostCalls_delayedDuplicatesChangeNothing(t *testing.T) {
	t.Parallel()
	p := make(puppets, 8)
	n := inprocess.New(t).UseScript(p.run)
	n.Start()
	a := p.start(t, n.Client())
	task, _ := n.Server().Machine().Task(a.ID)
	const increment = "POST /v1/state?task=windrow.results\n" + `{"changes":[{"key":"n","add":1}]}`
	for i, x := range []struct {
		write, read int32
		calls       []string
		query, want string
	}{
		{abi.OpKeep, abi.OpKept, []string{"1", "2"}, "", "2"},
		{abi.OpSetVariable, abi.OpVariable, []string{`{"name":"v","value":1}`, `{"name":"v"}`, `{"name":"v","value":2}`}, "v", "2"},
		{abi.OpAPI, abi.OpAPI, []string{increment, increment}, "GET /v1/state/n?task=windrow.results", `"value":2`},
	} {
		for _, calls := range [][]string{x.calls, x.calls[:len(x.calls)-1]} {
			for j, data := range calls {
				raw := got(json.Marshal(map[string]any{"ID": a.ID, "Fence": task.Fence, "Op": x.write, "Data": []byte(data), "key": fmt.Sprint(i, j)}))
				wantIn(t, string(got(n.Server().Net.Call(t.Context(), n.RaftAddr, "node.host_call", raw))), `"code":0`)
			}
			wantIn(t, <-hostCall(a, x.read, x.query), x.want)
		}
	}
}
