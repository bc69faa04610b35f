package e2e

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/windrow-dev/windrow/cluster/state"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// contract is the OpenAPI description of a real node, with the data for valid
// requests.
type contract struct {
	t    *testing.T
	node *testnode.Node
	doc  map[string]any
	http *http.Client
	rand *rand.Rand

	// compiled contains schemas by their text. They allow no additional
	// properties, so that the test finds undocumented fields.
	compiled map[string]*jsonschema.Schema

	id      string   // id of the node
	ids     []string // ids of existing tasks
	waiting []string // ids of tasks that wait for their time
	failed  []string // ids of failed tasks
	token   string   // id of a token
	runs    []string // ids of existing runs
	flows   flows
	good    map[string]int // number of successful responses by operation
	sent    int
}

// refuser is a loader that refuses to load anything.
type refuser struct{}

func (refuser) Load(url string) (any, error) { return nil, fmt.Errorf("%s is not opened", url) }

// operation is an operation in the OpenAPI description.
type operation struct {
	id, method, path string
	def              map[string]any
}

// TestContract sends valid and invalid requests for every operation in a node's
// own OpenAPI description. Every status, content type, field and problem code
// in a response must be documented. No status may be 5xx, and invalid requests
// must be refused.
func TestContract(t *testing.T) {
	t.Parallel()
	c := newContract(t)
	ops := c.operations()
	const rounds = 12
	for round := range rounds {
		for _, op := range ops {
			c.valid(op, round)
		}
	}
	for _, op := range ops { // every change of the API changes all random requests, so an operation can be unlucky
		for round := 0; round < 10*rounds && c.good[op.id] == 0 && !lonely[op.id]; round++ {
			c.valid(op, round%rounds)
		}
	}
	for _, op := range ops {
		c.invalid(op)
	}
	c.events()
	for _, op := range ops {
		if c.good[op.id] == 0 && !lonely[op.id] {
			t.Errorf("%s never answered 2xx: create what it needs in newContract", op.id)
		}
	}
	c.elsewhere()
	t.Logf("%d requests to %d operations", c.sent, len(ops))
}

// lonely lists operations that cannot succeed on a single node, need a provider for the sign-in, or
// would replace what the others need. A run's file needs a task in Python: TestPython downloads one.
// So do records: see TestRecords in cmd/windrow. TestCallFiles downloads outputs.
var lonely = map[string]bool{"post_signin": true, "post_signin_device": true, "get_signin": true, "get_signin_callback": true,
	"post_signin_confirm": true, "post_restore": true, "post_cluster_join": true, "post_cluster_transfer": true, "delete_cluster_nodes_id": true,
	"get_runs_id_file": true, "get_tasks_id_files_name": true, "get_tasks_id_stack": true, "get_tasks_id_record": true, "get_tasks_id_record_digest": true}

func newContract(t *testing.T) *contract {
	t.Helper()
	n := inprocess.Start(t, "--secrets-key-file", hookKey(t))
	client := n.Client()
	testnode.Push(t, client, guests.Echo, guests.Sleep, guests.Fail)
	c := &contract{t: t, node: n, http: &http.Client{Timeout: 20 * time.Second}, rand: rand.New(rand.NewPCG(1, 2)),
		compiled: map[string]*jsonschema.Schema{}, good: map[string]int{}}
	t.Cleanup(c.http.CloseIdleConnections)
	cluster, err := client.Cluster.Get(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	c.id = cluster.Node
	for _, call := range []wire.Call{{Task: "echo.main", Input: json.RawMessage(`{"a":[1]}`), Labels: map[string]string{"a": "b"}}, {Task: "echo.main", Args: json.RawMessage(`[1]`)}} {
		task, err := client.Tasks.SubmitWait(context.Background(), call)
		if err != nil {
			t.Fatal(err)
		}
		c.ids = append(c.ids, task.ID)
	}
	for range 12 {
		task, err := client.Tasks.SubmitWait(context.Background(), wire.Call{Task: "fail.main"})
		if err != nil {
			t.Fatal(err)
		}
		c.failed = append(c.failed, task.ID)
	}
	token, err := client.Tokens.Create(context.Background(), wire.TokenSettings{Token: windrow.NewToken(), Name: "ann", Role: "viewer", Namespaces: []string{"default"}})
	if err != nil {
		t.Fatal(err)
	}
	c.token = token.ID
	later := wire.Call{Task: "echo.main", Countdown: windrow.After(time.Hour)}
	controlled := later
	controlled.Queue = "controlled" // no random request purges this queue
	for range 2 {
		run, err := client.Runs.Submit(context.Background(), wire.Canvas{Call: &controlled})
		if err != nil {
			t.Fatal(err)
		}
		c.runs = append(c.runs, run.ID)
	}
	waiting, err := client.Tasks.SubmitBatch(context.Background(), slices.Repeat([]wire.Call{later}, 12))
	if err != nil {
		t.Fatal(err)
	}
	c.waiting = waiting
	c.startFlows(client)
	n.Do("PUT", "/v1/schedules/nightly", strings.NewReader(`{"every":"1s","task":"echo.main","input":1}`), "Content-Type: application/json")
	n.Do("PUT", "/v1/webhooks/hook", strings.NewReader(`{"url":"https://example.com/windrow","events":["task.failure"]}`), "Content-Type: application/json")
	n.Do("PUT", "/v1/state/kept", strings.NewReader(`{"value":1}`), "Content-Type: application/json")
	n.Do("PUT", "/v1/pools/database", strings.NewReader(`{"slots":3}`), "Content-Type: application/json")
	resp, err := c.http.Get(n.URL() + "/openapi.json")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	doc, err := jsonschema.UnmarshalJSON(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	c.doc = doc.(map[string]any)
	for _, s := range c.doc["components"].(map[string]any)["schemas"].(map[string]any) {
		if s := s.(map[string]any); s["properties"] != nil && s["additionalProperties"] == nil {
			s["additionalProperties"] = false
		}
	}
	return c
}

func (c *contract) operations() []operation {
	var ops []operation
	for path, item := range c.doc["paths"].(map[string]any) {
		for method, def := range item.(map[string]any) {
			ops = append(ops, operation{def.(map[string]any)["operationId"].(string), strings.ToUpper(method), path, def.(map[string]any)})
		}
	}
	// Reads come first, then writes, then deletions.
	order := []string{"GET", "PUT", "POST", "DELETE"}
	slices.SortFunc(ops, func(a, b operation) int {
		if d := slices.Index(order, a.method) - slices.Index(order, b.method); d != 0 {
			return d
		}
		return strings.Compare(a.path, b.path)
	})
	return ops
}

// follow resolves references within the document.
func (c *contract) follow(v any) map[string]any {
	s, _ := v.(map[string]any)
	for s["$ref"] != nil {
		var at any = c.doc
		for token := range strings.SplitSeq(strings.TrimPrefix(s["$ref"].(string), "#/"), "/") {
			at = at.(map[string]any)[token]
		}
		s = at.(map[string]any)
	}
	return s
}

// check compiles a schema from anywhere in the document.
func (c *contract) check(schema any) *jsonschema.Schema {
	c.t.Helper()
	text, err := json.Marshal(schema)
	if err != nil {
		c.t.Fatal(err)
	}
	if s := c.compiled[string(text)]; s != nil {
		return s
	}
	// Each schema becomes a separate document with the same components.
	name := fmt.Sprintf("mem:///%d.json", len(c.compiled))
	compiler := jsonschema.NewCompiler()
	compiler.UseLoader(refuser{})
	compiler.AssertFormat()
	if err := compiler.AddResource(name, map[string]any{"components": c.doc["components"], "x-check": schema}); err != nil {
		c.t.Fatal(err)
	}
	s, err := compiler.Compile(name + "#/x-check")
	if err != nil {
		c.t.Fatalf("%s: %v", text, err)
	}
	c.compiled[string(text)] = s
	return s
}

func (c *contract) number(s map[string]any) any {
	lowest, highest := number(s["minimum"], 0), number(s["maximum"], 1000)
	pick := []int{lowest, highest, lowest + c.rand.IntN(max(min(highest-lowest, 100), 1))}
	return json.Number(strconv.Itoa(pick[c.rand.IntN(len(pick))]))
}

func (c *contract) object(op operation, s map[string]any, depth int) any {
	out := map[string]any{}
	required, _ := s["required"].([]any)
	properties, _ := s["properties"].(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		// Only a few optional fields at a time, so that most combinations make
		// sense.
		if slices.Contains(required, any(name)) || depth < 2 && c.rand.IntN(6) == 0 {
			out[name] = c.value(op, name, properties[name], depth+1)
		}
	}
	if more, ok := s["additionalProperties"].(map[string]any); ok {
		out["key"] = c.value(op, "", more, depth+1)
	}
	return out
}

// request returns a valid request. In the first round, it is as simple as
// possible.
func (c *contract) request(op operation, round int) *request {
	r := &request{path: url.Values{}, query: url.Values{}, header: http.Header{}}
	params, _ := op.def["parameters"].([]any)
	for _, p := range params {
		p := c.follow(p)
		name, in := p["name"].(string), p["in"].(string)
		if in != "path" && (round == 0 || c.rand.IntN(4) > 0) {
			continue
		}
		c.set(r, in, name, plain(c.value(op, name, p["schema"], 0)))
	}
	content := c.content(op)
	if len(content) == 0 {
		return r
	}
	types := slices.DeleteFunc(slices.Sorted(maps.Keys(content)), func(s string) bool {
		isSource := s == wire.TypePython || s == wire.TypeJavaScript            // its runtime would take seconds to compile
		return strings.Contains(s, "msgpack") || s == wire.TypeForm || isSource // this test only creates JSON
	})
	r.contentType = types[round%len(types)]
	media := content[r.contentType].(map[string]any)
	switch {
	case r.contentType == "application/wasm" && strings.Contains(op.path, "modules"):
		r.body = guests.Wasm([]string{guests.Noop, guests.Counter}[c.rand.IntN(2)])
	case strings.Contains(op.path, "blobs"):
		r.body = []byte(strconv.Itoa(c.rand.Int()))
		if round == 0 {
			r.body = []byte("kept")
		}
		r.path.Set("digest", digest(r.body))
	case op.id == "post_canvas" && round%2 == 1: // a run that continues while it is paused and resumed
		r.body = []byte(`{"chain":[{"task":"sleep.main","input":2000},{"task":"echo.main"}]}`)
	case op.id == "post_restore_check" && round == 0: // few random backups can be restored
		r.body = fmt.Appendf(nil, `{"backup":{"created_at":"2026-12-24T03:00:00Z","node":"n1","state_machine_version":%d},"replace":true}`, state.Version)
	case media["x-line"] != nil:
		for range 1 + c.rand.IntN(3) {
			r.body = append(append(r.body, encode(c.value(op, "", media["x-line"], 0))...), '\n')
		}
	case round < 2 && media["example"] != nil && !strings.Contains(op.path, "join"): // except examples with addresses, to which the node would connect
		r.body = encode(media["example"])
	default:
		r.body = encode(c.value(op, "", media["schema"], 0))
	}
	return r
}

// send sends a request, compares the response with the document, and returns
// the status.
func (c *contract) send(op operation, r *request) int {
	c.t.Helper()
	path := op.path
	for name := range r.path {
		path = strings.ReplaceAll(path, "{"+name+"}", url.PathEscape(r.path.Get(name)))
	}
	if len(r.query) > 0 {
		path += "?" + r.query.Encode()
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, op.method, c.node.URL()+path, bytes.NewReader(r.body))
	if err != nil {
		c.t.Fatal(err)
	}
	req.Header = r.header.Clone()
	if r.contentType != "" {
		req.Header.Set("Content-Type", r.contentType)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		c.t.Fatalf("%s %s: %v", op.method, path, err)
	}
	defer resp.Body.Close()
	c.sent++
	told := fmt.Sprintf("%s %s %v %.300q", op.method, path, r.header, r.body)
	if err := c.checkResponse(op, resp); err != nil {
		c.t.Errorf("%s: answered %d: %v", told, resp.StatusCode, err)
	}
	if resp.StatusCode < 300 {
		c.good[op.id]++
	}
	return resp.StatusCode
}

// checkResponse returns an error if a response differs from the document.
func (c *contract) checkResponse(op operation, resp *http.Response) error {
	if resp.StatusCode >= 500 {
		b, _ := io.ReadAll(resp.Body)
		return fmt.Errorf("a server error: %s", b)
	}
	def := c.follow(op.def["responses"].(map[string]any)[strconv.Itoa(resp.StatusCode)])
	if def == nil {
		b, _ := io.ReadAll(resp.Body)
		return fmt.Errorf("the status is not documented: %.300s", b)
	}
	if _, err := strconv.ParseUint(resp.Header.Get("X-Windrow-Index"), 10, 64); err != nil {
		return fmt.Errorf("X-Windrow-Index: %w", err)
	}
	content, _ := def["content"].(map[string]any)
	given := resp.Header.Get("Content-Type")
	if len(content) == 0 {
		b, err := io.ReadAll(resp.Body)
		if err == nil && len(b) > 0 {
			err = fmt.Errorf("a body where none is documented: %.300s", b)
		}
		return err
	}
	media, ok := content[given].(map[string]any)
	if !ok {
		return fmt.Errorf("the content type %q is not documented", given)
	}
	kind, _, err := mime.ParseMediaType(given)
	if err != nil || kind != "application/json" && kind != "application/problem+json" {
		return err
	}
	v, err := jsonschema.UnmarshalJSON(resp.Body)
	if err != nil {
		return err
	}
	if err := c.check(media["schema"]).Validate(v); err != nil {
		return fmt.Errorf("%.500s: %w", encode(v), err)
	}
	at, ok := v.(map[string]any)
	switch {
	case !ok || at["id"] == nil:
	case op.id == "post_tasks" && len(c.ids) < 50:
		c.ids = append(c.ids, at["id"].(string))
	case op.id == "post_canvas" && len(c.runs) < 50:
		c.runs = append(c.runs, at["id"].(string))
	}
	return nil
}

func (c *contract) valid(op operation, round int) {
	c.t.Helper()
	c.send(op, c.request(op, round))
}

// events compares an event stream with the document.
func (c *contract) events() {
	c.t.Helper()
	req, err := http.NewRequest("GET", c.node.URL()+"/v1/events?after=1-0", nil)
	if err != nil {
		c.t.Fatal(err)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		c.t.Fatal(err)
	}
	defer resp.Body.Close()
	media := c.doc
	for _, key := range []string{"paths", "/v1/events", "get", "responses", "200", "content", "text/event-stream"} {
		media = media[key].(map[string]any)
	}
	lines := bufio.NewScanner(resp.Body)
	for seen := 0; seen < 20 && lines.Scan(); {
		data, ok := strings.CutPrefix(lines.Text(), "data: ")
		if !ok || strings.HasPrefix(data, `{"after"`) {
			continue
		}
		v, err := jsonschema.UnmarshalJSON(strings.NewReader(data))
		if err == nil {
			err = c.check(media["x-event-data"]).Validate(v)
		}
		if err != nil {
			c.t.Errorf("event %s: %v", data, err)
		}
		seen++
	}
	if err := lines.Err(); err != nil {
		c.t.Error(err)
	}
}

// elsewhere sends requests that match no operation.
func (c *contract) elsewhere() {
	c.t.Helper()
	for _, ask := range []struct {
		method, path string
		status       int
		code         string
	}{{"GET", "/v1/nothing", 404, "no_route"}, {"PATCH", "/v1/tasks", 405, "method_not_allowed"}, {"TRACE", "/v1/tasks", 405, "method_not_allowed"}} {
		a := c.node.Do(ask.method, ask.path, nil)
		v, err := jsonschema.UnmarshalJSON(bytes.NewReader(a.Body))
		if err == nil {
			err = c.check(map[string]any{"$ref": "#/components/schemas/Problem"}).Validate(v)
		}
		if a.Status != ask.status || a.Problem.Code != ask.code || err != nil {
			c.t.Errorf("%s %s: %d %s, %v", ask.method, ask.path, a.Status, a.Body, err)
		}
	}
	for path, item := range c.doc["paths"].(map[string]any) {
		get, _ := item.(map[string]any)["get"].(map[string]any)
		if get == nil || strings.Contains(path, "{") || path == "/v1/events" || lonely[get["operationId"].(string)] {
			continue
		}
		if a := c.node.Do("HEAD", path, nil); a.Status != 200 || len(a.Body) > 0 {
			c.t.Errorf("HEAD %s: %d %.100s", path, a.Status, a.Body)
		}
	}
}
