package api_test

import (
	"bytes"
	"encoding/json"
	"net"
	"net/url"
	"strings"
	"testing"

	"github.com/valyala/fasthttp"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/peakmem"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/schema"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/hostile"
)

// direct calls the handler without a socket.
type direct struct {
	handler fasthttp.RequestHandler
	ns      string
	t       testing.TB
	conn    net.Conn
}

// accept accepts all commands that can be encoded and decoded.
func (d *direct) accept(c command.Command) error {
	b := command.Encode(c)
	again, err := command.Decode(bytes.Clone(b))
	if err != nil {
		d.t.Fatalf("%T does not survive its encoding: %v", c, err)
	}
	if !bytes.Equal(command.Encode(again), b) {
		d.t.Fatalf("%T changes in its encoding", c)
	}
	return nil
}

func newDirect(f *testing.F) *direct {
	d := &direct{}
	return d.open(f, proposeTo(d.accept))
}

func (d *direct) open(f testing.TB, change func(*api.Config)) *direct {
	b := newBench(f, &shared, limit(submit.Limits{Value: 1 << 20}), change, new(members).replace,
		func(c *api.Config) { c.Limits.Batch = 1 << 20 })
	conn, other := net.Pipe()
	f.Cleanup(func() { conn.Close(); other.Close() })
	d.handler, d.ns, d.conn = b.srv.App().Server().Handler, b.ns, conn
	return d
}

// ask sends a request and checks the answer. There must be no server error, and
// every error must be a problem that tells the client what to do. The request must stay
// within its budget of memory.
func (d *direct) ask(t *testing.T, method, uri string, body []byte, headers ...string) (resp *fasthttp.Response) {
	t.Helper()
	size := int64(queue.DecodedSize)
	if method == "PUT" && strings.HasPrefix(uri, "/v1/workflows/") {
		size = submit.DefinitionSize
	}
	peakmem.Check(t, schema.MaxMemory+size*int64(len(body)), func() { resp = d.send(t, method, uri, body, headers) })
	return resp
}

func (d *direct) send(t *testing.T, method, uri string, body []byte, headers []string) *fasthttp.Response {
	t.Helper()
	d.t = t
	var c fasthttp.RequestCtx
	c.Init2(d.conn, nil, true)
	c.Request.Header.SetMethod(method)
	c.Request.SetRequestURI(uri)
	c.Request.Header.SetHost("127.0.0.1")
	c.Request.Header.SetContentType("application/json")
	c.Request.Header.Set(wire.HeaderNamespace, d.ns)
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		c.Request.Header.Set(name, value)
	}
	if len(body) > 0 {
		c.Request.SetBodyStream(bytes.NewReader(body), len(body))
	}
	d.handler(&c)
	resp := &c.Response
	if len(resp.Header.Peek(wire.HeaderIndex)) == 0 {
		t.Fatalf("%s %q: no index", method, uri)
	}
	if resp.StatusCode() < 400 {
		return resp
	}
	var p wire.Problem
	if err := json.Unmarshal(resp.Body(), &p); err != nil || p.Status != resp.StatusCode() || p.Code == "" || p.Detail == "" || p.Status >= 500 {
		t.Fatalf("%s %q %q: %d %s %v", method, uri, body, resp.StatusCode(), resp.Body(), err)
	}
	return resp
}

func FuzzTask(f *testing.F) {
	for _, s := range []string{usualCall, `{"task":"etl.load","input":null,"expires":"1h","retry":{"factor":1.5}}`, `{"task":"a.b","timeout":"-1s"}`,
		`{"task":"a.b","labels":{"\u0000":"x"}}`, `{"task":"a.b","eta":"2026-01-01T00:00:00Z","countdown":1e309}`, `{"task":"a.b","stdin":"raw","input":"x"}`,
		`{"task":"a.b","concurrency_key":{"key":"k","limit":2},"rate_limit":"1/s"}`, `[`, `{"task":"a.b","memory":"64MiB"}`} {
		f.Add([]byte(s))
	}
	d := newDirect(f)
	f.Fuzz(func(t *testing.T, body []byte) {
		resp := d.ask(t, "POST", "/v1/tasks", body)
		if resp.StatusCode() < 300 && !json.Valid(body) {
			t.Fatalf("accepted what is not JSON: %q", body)
		}
		if !json.Valid(resp.Body()) {
			t.Fatalf("%q was answered with %q", body, resp.Body())
		}
	})
}

func FuzzBatch(f *testing.F) {
	for _, s := range []string{usualCall + "\n" + usualCall, "[" + usualCall + "," + usualCall + "]", "[]", "", "[{},]", "{}\n\n{}", usualCall + "\x00"} {
		f.Add([]byte(s))
	}
	d := newDirect(f)
	f.Fuzz(func(t *testing.T, body []byte) {
		d.ask(t, "POST", "/v1/tasks/batch", body)
	})
}

// FuzzPacked sends MessagePack to the routes that accept calls.
func FuzzPacked(f *testing.F) {
	for _, s := range []string{packedCall("\x92\x01\xc4\x01a"), "\x92" + packedCall("\x90") + packedCall("\x90"), pairs("chain", "\x91"+packedCall("\x90"))} {
		f.Add([]byte(s))
	}
	d := newDirect(f)
	f.Fuzz(func(t *testing.T, body []byte) {
		for _, uri := range []string{"/v1/tasks", "/v1/tasks/batch", "/v1/canvas"} {
			d.ask(t, "POST", uri, body, msgpackType)
		}
	})
}

// FuzzDirect puts the task and its options into the query, with a body of any
// type.
func FuzzDirect(f *testing.F) {
	for _, s := range [][3]string{{"queue=q&retry.max=3&labels.a=b", "image/png", "\x00\xff"}, {"retry=1&retry.max=2&link=[]", "text/plain", "é"},
		{"concurrency_key={&redact=a&redact=b", "application/json", "1,2"}, {"args=[1]&headers.a.b=1&.=&eta..=1", "", ""},
		{"stdin=json&output=base64&timeout=1e9", "a/b;c", "x"}} {
		f.Add(s[0], s[1], []byte(s[2]))
	}
	d := newDirect(f)
	f.Fuzz(func(t *testing.T, query, contentType string, body []byte) {
		if strings.Contains(query, "wait") || strings.Contains(query, "min") || strings.ContainsAny(contentType, "\r\n") {
			return
		}
		d.ask(t, "POST", "/v1/tasks?task=etl.load&"+url.PathEscape(query), body, "Content-Type: "+contentType)
		d.ask(t, "POST", "/v1/tasks?task=etl.load&"+query, body, "Content-Type: "+contentType)
	})
}

func FuzzCanvasBody(f *testing.F) {
	for _, s := range []string{usualCall, `{"chain":[` + usualCall + `,{"group":[{"task":"etl.main"}]}],"link":[{"task":"a.b"}]}`,
		`{"chord":{"header":[{"task":"a.b"}],"body":{"task":"a.b","args":[]}}}`,
		`{"map":{"task":{"task":"a.b"},"items":[1,{"a":[]}]}}`, `{"chunks":{"task":{"task":"a.b"},"items":[[1]],"size":1},"labels":{"a":"b"}}`, `{"chain":[]}`} {
		f.Add([]byte(s))
	}
	d := newDirect(f)
	f.Fuzz(func(t *testing.T, body []byte) {
		resp := d.ask(t, "POST", "/v1/canvas", body)
		if resp.StatusCode() < 300 && !json.Valid(body) || !json.Valid(resp.Body()) {
			t.Fatalf("%q was answered with %q", body, resp.Body())
		}
	})
}

func FuzzScheduleBody(f *testing.F) {
	for _, s := range []string{`{"every":"15m","task":"etl.load","args":[1]}`,
		`{"cron":"0 9 * * mon-fri","timezone":"Europe/Berlin","jitter":"1m","canvas":{"chain":[{"task":"etl.main"}]},"labels":{"a":"b"}}`,
		`{"at":["2027-01-01T00:00:00Z"],"task":"etl.main","overlap":"skip","misfire":"once","misfire_grace":1}`,
		`{"solar":{"event":"sunset","latitude":1,"longitude":2},"task":"etl.main","start":"2026-01-01T00:00:00Z","catchup":true}`} {
		f.Add([]byte(s))
	}
	d := newDirect(f)
	f.Fuzz(func(t *testing.T, body []byte) {
		for _, q := range []string{"", "?dry_run=true"} {
			resp := d.ask(t, "PUT", "/v1/schedules/s"+q, body)
			if !json.Valid(resp.Body()) || resp.StatusCode() < 300 && !json.Valid(body) {
				t.Fatalf("%q was answered with %q", body, resp.Body())
			}
		}
	})
}

func FuzzWorkflowBody(f *testing.F) {
	f.Add([]byte(`{"params":{"properties":{"n":{"default":1}}},"defaults":{"queue":"q"},"tasks":{"a":{"task":"etl.load","input":"${params.n}"}}}`))
	f.Add([]byte("tasks:\n  a: &a {task: etl.load}\n  b: *a\n"))
	d := newDirect(f)
	f.Fuzz(func(t *testing.T, body []byte) {
		for _, kind := range []string{wire.TypeJSON, wire.TypeYAML} {
			d.ask(t, "PUT", "/v1/workflows/w?dry_run=true", body, "Content-Type: "+kind)
		}
	})
}

func TestHostileRequests_stayWithinTheirBudget(t *testing.T) {
	d := new(direct).open(t, func(*api.Config) {})
	for _, r := range hostile.Requests("etl.load") {
		t.Run(r.Name, func(t *testing.T) {
			resp := d.ask(t, r.Method, r.Path, []byte(r.Body), "Content-Type: "+r.Type)
			t.Logf("%d %.200s", resp.StatusCode(), resp.Body())
			if accepted := resp.StatusCode() < 300; accepted != strings.HasSuffix(r.Name, "defined") {
				t.Errorf("status %d", resp.StatusCode())
			}
		})
	}
}

// FuzzSmall sends bodies to all other routes that accept one.
func FuzzSmall(f *testing.F) {
	for _, s := range []string{`{"terminate":true}`, `{"paused":true,"rate_limit":"1/s"}`, `{"slots":3}`,
		`{"ids":["01890a5d-ac96-774b-bcce-b302099a8057"],"limit":3}`,
		`{"id":"n","raft_addr":"a","http_addr":"b"}`, `{"to":"n"}`, `{`, `null`, `[]`} {
		f.Add([]byte(s), "gzip")
	}
	d := newDirect(f)
	f.Fuzz(func(t *testing.T, body []byte, encoding string) {
		for _, r := range []string{"POST /v1/tasks/01890a5d-ac96-774b-bcce-b302099a8057/revoke", "PUT /v1/queues/q", "PUT /v1/pools/p",
			"POST /v1/queues/q/dead/replay", "POST /v1/cluster/join", "POST /v1/cluster/transfer", "POST /v1/queues/q/purge",
			"POST /v1/runs/01890a5d-ac96-774b-bcce-b30200000000/cancel"} {
			method, uri, _ := strings.Cut(r, " ")
			d.ask(t, method, uri, body)
			d.ask(t, method, uri, body, "Content-Encoding: "+encoding)
		}
		d.ask(t, "PUT", "/v1/modules/m", body, "Content-Type: application/wasm", "Content-Encoding: "+encoding)
	})
}

// FuzzURI sends paths and query strings.
func FuzzURI(f *testing.F) {
	for _, s := range []string{"/v1/tasks?limit=1&cursor=AAAA&state=success,failure&since=1h", "/v1/tasks/01890a5d-ac96-774b-bcce-b302099a8057?wait=0",
		"/v1/modules/a/wasm?version=1", "/v1/blobs/sha256%3Aab", "/v1/queues/%2e%2e/dead", "/v1/tasks?namespace=%00", "//", "/v1/pools/x?min_index=1",
		"/v1/runs?kind=chain&state=running&cursor=AAAA", "/v1/runs/01890a5d-ac96-774b-bcce-b30200000000/tasks?cursor=MQ"} {
		f.Add(s)
	}
	d := newDirect(f)
	f.Fuzz(func(t *testing.T, uri string) {
		// The node would wait for an index or a task that never comes.
		if !strings.HasPrefix(uri, "/") || strings.Contains(uri, "wait") || strings.Contains(uri, "min") || strings.Contains(uri, "readyz") {
			return
		}
		d.ask(t, "GET", uri, nil)
		d.ask(t, "DELETE", uri, nil)
	})
}
