package node_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/internal/egress/egresstest"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// reaches returns why a node's connection does not reach an address, or nothing.
func reaches(t *testing.T, n *inprocess.Node, address string) string {
	t.Helper()
	host, text, _ := net.SplitHostPort(address)
	port, _ := strconv.ParseUint(text, 10, 16)
	if _, err := n.Client().Connections.Put(t.Context(), "db", wire.ConnectionSettings{Type: "tcp", Host: host, Port: uint32(port)}); err != nil {
		return err.Error()
	}
	result, err := n.Client().Connections.Test(t.Context(), "db", "")
	if err != nil {
		t.Fatal(err)
	}
	return result.Error
}

func TestSingleNode_reachesItsMachineButNotItself(t *testing.T) {
	t.Parallel()
	database := httptest.NewServer(nil)
	defer database.Close()
	local := database.Listener.Addr().String()
	n := inprocess.New(t).UseScript(nil)
	n.Start()
	for _, address := range []string{local, strings.Replace(local, "127.0.0.1", "localhost", 1)} {
		if why := reaches(t, n, address); why != "" {
			t.Errorf("%s: %s", address, why)
		}
	}
	for _, own := range []string{n.HTTPAddr, n.RaftAddr} {
		for _, host := range []string{"127.0.0.1", "localhost", "127.0.0.2", "[::ffff:127.0.0.1]", "0.0.0.0"} {
			if why := reaches(t, n, strings.Replace(own, "127.0.0.1", host, 1)); !strings.Contains(why, "not allowed") {
				t.Errorf("its own port at %s: %q", host, why)
			}
		}
	}
	if why := reaches(t, n, "10.0.0.1:5432"); !strings.Contains(why, "--egress-allow") {
		t.Errorf("a private address: %q", why)
	}
	for _, flags := range [][]string{{"--egress-allow", "none"}, {"--advertise-http", "windrow.example:443"}} {
		n := inprocess.New(t, flags...).UseScript(nil)
		n.Start()
		if why := reaches(t, n, local); !strings.Contains(why, "--egress-allow") {
			t.Errorf("with %v: %q", flags, why)
		}
	}
}

func TestNode_trustsItsProxyOnlyOnRequest(t *testing.T) {
	t.Parallel()
	proxy := httptest.NewServer(http.NotFoundHandler())
	defer proxy.Close()
	for flags, trusted := range map[string]bool{"": true, "--insecure": false, "--insecure --egress-trust-proxy": true} {
		n := inprocess.New(t, strings.Fields(flags)...).UseScript(nil)
		n.Config.Proxy = egress.ProxyConfig{HTTPProxy: proxy.URL}
		n.Parts.Internet = egresstest.New(t).Network()
		n.Start()
		if _, err := n.Client().Connections.Put(t.Context(), "api", wire.ConnectionSettings{BaseURL: "http://unknown.example"}); err != nil {
			t.Fatal(err)
		}
		if got, err := n.Client().Connections.Test(t.Context(), "api", ""); err != nil || got.OK != trusted || strings.Contains(got.Error, "--egress-trust-proxy") == trusted {
			t.Errorf("with %q: %+v, %v", flags, got, err)
		}
	}
}

// pipeRequest is the request of a scripted guest for a stream.
type pipeRequest struct {
	data   string
	guest  net.Conn
	opened chan string // receives the reason of a refusal, or nothing
}

func (r *pipeRequest) Data() []byte                   { return []byte(r.data) }
func (r *pipeRequest) Refuse(_ int64, message string) { r.opened <- message }

func (r *pipeRequest) Accept(uint32) (end net.Conn) {
	r.guest, end = net.Pipe()
	r.opened <- ""
	return end
}

// visit returns the status line of the web server that its input names.
func visit(_ context.Context, a *host.Attempt) queue.Outcome {
	var call struct{ Input json.RawMessage }
	_ = json.Unmarshal(a.Input, &call)
	r := &pipeRequest{data: string(call.Input), opened: make(chan string, 1)}
	a.OnStream(r)
	text := <-r.opened
	if text == "" {
		defer r.guest.Close()
		_, _ = io.WriteString(r.guest, "GET / HTTP/1.0\r\n\r\n")
		text, _ = bufio.NewReader(r.guest).ReadString('\r')
	}
	return queue.Outcome{OK: true, Result: fmt.Appendf(nil, "%q", text)}
}

func TestWorkerNode_opensPublicStreamsItself(t *testing.T) {
	t.Parallel()
	internet := egresstest.New(t) // the server has none
	internet.Serve("shop.example", http.NotFoundHandler())
	server := inprocess.New(t, "--role", "server").UseScript(nil)
	server.Parts.Internet = egresstest.New(t).Network()
	server.Start()
	worker := inprocess.New(t, "--role", "worker", "--join", server.RaftAddr, "--egress-allow", "10.0.0.0/8").UseScript(visit)
	worker.Parts.Internet = internet.Network()
	worker.Start()
	c := server.Client()
	if _, _, err := c.Modules.Push(t.Context(), "web", bytes.NewReader(inprocess.Module(`"tasks":[{"name":"get","capabilities":["network:public"]}]`))); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Namespaces.Update(t.Context(), "default", wire.NamespaceSettings{Network: []string{"shop.example", "*.billing.example", "10.0.0.1"}}); err != nil {
		t.Fatal(err)
	}
	for host, want := range map[string]string{
		"shop.example":      "404 Not Found",
		"ＳＨＯＰ.example.":     "404 Not Found",
		"a.bİlling.example": "does not allow a.xn--billing-7he.example",
		"other.example":     "does not allow",
		"10.0.0.1":          "not a public address",
	} {
		got, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "web.get", Input: fmt.Appendf(nil, `{"host":%q,"port":80}`, host)})
		if err != nil || !strings.Contains(string(got.Result), want) {
			t.Errorf("%s: %+v, %v", host, got, err)
		}
	}
}
