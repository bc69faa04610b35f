package chaos

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// namespace separates the random requests from the counted tasks.
const namespace = "chaos"

// traffic sends random requests to random servers.
type traffic struct {
	t       testing.TB
	cluster *testnode.Cluster
	doc     *document
	*coverage
	http         *http.Client
	runWithFile  string // see startRunWithFile
	taskWithFile string // a task of fileTasks

	mu  sync.Mutex
	ids map[string][]string // newest ids by kind
}

func newTraffic(t testing.TB, c *testnode.Cluster) *traffic {
	t.Helper()
	doc := readDocument(t, c.Nodes[0])
	tr := &traffic{t: t, cluster: c, doc: doc, coverage: newCoverage(doc.operations()), ids: map[string][]string{},
		http: &http.Client{Timeout: 60 * time.Second, Transport: &http.Transport{MaxIdleConnsPerHost: 16}}}
	t.Cleanup(tr.http.CloseIdleConnections)
	if err := putBasics(c.Nodes[0]); err != nil {
		t.Fatal(err)
	}
	tr.runWithFile = startRunWithFile(t, c.Client().WithNamespace(filesNamespace))
	return tr
}

// The run that shares a file has a namespace of its own, in which no random request can end it.
const (
	filesNamespace = "files"
	sharedFile     = "/tmp/left"
)

// startRunWithFile starts a run that writes sharedFile and then waits. It returns the run's id.
func startRunWithFile(t testing.TB, c *windrow.Client) string {
	t.Helper()
	const definition = "{share_files: true, tasks: {write: {task: files.main}, pause: {signal: {name: go}, after: [write]}}}"
	testnode.Push(t, c, guests.Files)
	if _, err := c.Workflows.PutText(t.Context(), "share", []byte(definition), true, false); err != nil {
		t.Fatal(err)
	}
	run, err := c.Workflows.Start(t.Context(), "share", wire.WorkflowStart{})
	if err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "the shared file", func() error { return c.Runs.DownloadFile(t.Context(), run.ID, sharedFile, io.Discard) })
	return run.ID
}

// putBasics creates the modules and the workflow that other requests need.
func putBasics(n *testnode.Node) error {
	for _, name := range []string{guests.Echo, guests.Noop, guests.Sleep, guests.Fail, guests.Flaky, guests.Logger} {
		a := n.Do("PUT", "/v1/modules/"+name+"?namespace="+namespace, bytes.NewReader(guests.Wasm(name)), "Content-Type: application/wasm")
		if a.Status >= 300 {
			return fmt.Errorf("push %s: %d %s", name, a.Status, a.Body)
		}
	}
	a := n.Do("PUT", "/v1/workflows/n5?namespace="+namespace, strings.NewReader(lastingWorkflow), "Content-Type: application/json")
	if a.Status >= 300 {
		return fmt.Errorf("create a workflow: %d %s", a.Status, a.Body)
	}
	return nil
}

// run sends requests until the context ends. The same seed leads to the same
// requests, except for ids and dates.
func (tr *traffic) run(ctx context.Context, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 1))
	for ctx.Err() == nil && !tr.t.Failed() {
		op := tr.ops[r.IntN(len(tr.ops))]
		if r.Float64() >= share(op) {
			continue
		}
		s := []size{small, small, small, small, typical, typical, largest}[r.IntN(7)]
		tr.send(ctx, op, s, tr.request(ctx, r, op, s))
	}
}

// fillGaps sends the operations that have not succeeded yet, until they do. It runs
// when nothing else disturbs them: during the faults, other requests can end each
// backfill before one is paused.
func (tr *traffic) fillGaps(ctx context.Context, seed uint64) []gap {
	r := rand.New(rand.NewPCG(seed, 2))
	list := tr.gaps()
	for range 100 {
		if len(list) == 0 {
			break
		}
		tr.cluster.Leader().Do("POST", "/v1/namespaces/"+namespace+"/resume", nil) // a random request may have stopped it
		if err := putBasics(tr.cluster.Leader()); err != nil {                     // or deleted them
			tr.t.Log(err)
		}
		for _, g := range list {
			for _, op := range tr.ops {
				if kind := created[op.id]; kind != "" && strings.Contains(g.op.path, "/"+kind+"/") {
					tr.send(ctx, op, small, tr.request(ctx, r, op, small)) // something new to work on
				}
			}
			tr.send(ctx, g.op, g.size, tr.request(ctx, r, g.op, g.size))
		}
		list = tr.gaps()
	}
	return list
}

// share returns the probability of sending an operation after it was chosen. It
// is low for operations that delete or stop things, because other operations
// need them.
func share(op operation) float64 {
	switch {
	case strings.HasSuffix(op.path, "/stop"), strings.HasSuffix(op.path, "/delete"):
		return 0.1
	case strings.HasSuffix(op.path, "/cancel"), op.method == http.MethodGet, op.method == http.MethodDelete:
		return 0.3
	}
	return 1
}

// request returns a valid request for a random server.
func (tr *traffic) request(ctx context.Context, r *rand.Rand, op operation, s size) *http.Request {
	m := &maker{document: tr.doc, rand: r, size: s, left: maxBody}
	m.named = func(name string) any { return tr.named(r, op, name) }
	body, kind := tr.body(m, op, s)
	path, query, header := op.path, url.Values{"namespace": {namespace}}, http.Header{}
	params, _ := op.def["parameters"].([]any)
	for _, p := range params {
		p := m.follow(p)
		name, in := p["name"].(string), p["in"].(string)
		if name == "namespace" || name == "X-Windrow-Namespace" || in != "path" && r.IntN(5) > 0 {
			continue
		}
		value := text(m.value(name, p["schema"], 0))
		if name == "digest" {
			value = digest(body)
			if body == nil {
				value = digest(blob(m.rand, small))
			}
		}
		switch in {
		case "path":
			path = strings.ReplaceAll(path, "{"+name+"}", url.PathEscape(value))
		case "query":
			query.Set(name, value)
		default:
			header.Set(name, strings.Map(visible, value))
		}
	}
	if op.path == "/v1/runs/{id}/file" && r.IntN(2) == 0 {
		path = "/v1/runs/" + tr.runWithFile + "/file"
		query.Set("namespace", filesNamespace)
		query.Set("path", sharedFile)
	}
	if (op.path == "/v1/tasks/{id}/files/{name}" || op.path == "/v1/tasks/{id}/stdout") && r.IntN(2) == 0 {
		path = strings.NewReplacer("{id}", tr.taskWithFile, "{name}", outputName).Replace(op.path)
		query.Set("namespace", filesNamespace)
	}
	server := tr.cluster.Nodes[r.IntN(len(tr.cluster.Nodes))]
	req, err := http.NewRequestWithContext(ctx, op.method, server.URL()+path+"?"+query.Encode(), bytes.NewReader(body))
	if err != nil {
		tr.t.Fatal(err)
	}
	req.Header = header
	if kind != "" {
		req.Header.Set("Content-Type", kind)
	}
	return req
}

func (tr *traffic) body(m *maker, op operation, s size) (body []byte, kind string) {
	def, _ := op.def["requestBody"].(map[string]any)
	content, _ := def["content"].(map[string]any)
	if len(content) == 0 {
		return nil, ""
	}
	if ready, ok := prepared(m.rand, op.id, s); ok {
		return []byte(ready), "application/json"
	}
	types := slices.DeleteFunc(slices.Sorted(maps.Keys(content)), func(t string) bool { return strings.Contains(t, "msgpack") || strings.Contains(t, "yaml") })
	kind = types[m.rand.IntN(len(types))]
	media := content[kind].(map[string]any)
	switch {
	case kind == "application/wasm":
		return module(m.rand, s), kind
	case kind == wire.TypeForm:
		return randomForm(m, media["schema"].(map[string]any))
	case strings.Contains(op.path, "blobs"):
		return blob(m.rand, s), kind
	case media["x-line"] != nil:
		var lines []byte
		for range 1 + m.rand.IntN([]int{3, 100, 10_000}[s]) {
			if m.left <= 0 {
				break
			}
			line, _ := json.Marshal(m.value("", media["x-line"], 1))
			lines = append(append(lines, line...), '\n')
		}
		return lines, kind
	}
	body, _ = json.Marshal(m.value("", media["schema"], 0))
	return body, kind
}

// blob returns one of a few values, so that some requests read what others have
// written.
func blob(r *rand.Rand, s size) []byte {
	return bytes.Repeat([]byte{byte('a' + r.IntN(3))}, []int{10, 70_000, maxValue}[s])
}

// module returns a valid module. The largest size has an additional section
// that is ignored.
func module(r *rand.Rand, s size) []byte {
	wasm := guests.Wasm([]string{guests.Noop, guests.Counter}[r.IntN(2)])
	if s != largest {
		return wasm
	}
	const head = 1 + 4 // kind of the section, and its length in four bytes
	remaining := maxModule - len(wasm) - head
	length := []byte{byte(remaining) | 0x80, byte(remaining>>7) | 0x80, byte(remaining>>14) | 0x80, byte(remaining >> 21)}
	section := make([]byte, remaining) // an empty name, and zeros
	return slices.Concat(wasm, []byte{0}, length, section)
}

func (tr *traffic) send(ctx context.Context, op operation, s size, req *http.Request) {
	resp, err := tr.http.Do(req)
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		tr.note(op, s, 0, nil)              // the server is dead, or died before it responded
		<-time.After(50 * time.Millisecond) // a dead server refuses connections immediately
		return
	}
	defer resp.Body.Close()
	var answer []byte
	if resp.Header.Get("Content-Type") != "text/event-stream" { // an event stream never ends
		if answer, err = io.ReadAll(io.LimitReader(resp.Body, 8<<20)); err != nil {
			tr.note(op, s, 0, nil)
			return
		}
	}
	tr.note(op, s, resp.StatusCode, answer)
	if resp.StatusCode == http.StatusInternalServerError {
		tr.t.Errorf("%s %s was answered by 500: %.500s", req.Method, req.URL, answer)
	}
	if resp.StatusCode < 300 && req.Method == http.MethodPost {
		tr.remember(op, answer)
	}
}

// created maps operations to the kind of what they create.
var created = map[string]string{"post_tasks": "tasks", "post_tasks_batch": "tasks", "post_canvas": "canvases",
	"post_workflows_name_runs": "runs", "post_workflows_name_backfill": "backfills", "post_tokens": "tokens", "post_secrets-keys_rotate": "keys"}

// remember stores the ids in a response.
func (tr *traffic) remember(op operation, answer []byte) {
	var made struct {
		ID   string
		IDs  []string
		Keys []struct{ ID string } // the first one is in use
	}
	if json.Unmarshal(answer, &made) != nil {
		return
	}
	kind := created[op.id]
	if kind == "" {
		return
	}
	tr.mu.Lock()
	defer tr.mu.Unlock()
	list := append(tr.ids[kind], made.IDs[:min(len(made.IDs), 5)]...)
	if made.ID != "" {
		list = append(list, made.ID)
	}
	for i := 1; i < len(made.Keys); i++ {
		list = append(list, made.Keys[i].ID)
	}
	tr.ids[kind] = list[max(len(list)-100, 0):]
}

// named returns values that make sense on this cluster. They prevent requests
// from connecting to other machines or waiting for long.
func (tr *traffic) named(r *rand.Rand, op operation, name string) any {
	pick := func(list ...string) any { return list[r.IntN(len(list))] }
	switch name {
	case "wait":
		return pick("1ms", "500ms")
	case "follow":
		return "false"
	case "min_index":
		return "1"
	case "Idempotency-Key", "idempotency_key":
		return fmt.Sprintf("key%d", r.IntN(1000))
	case "Last-Event-ID", "after":
		return "1-0"
	case "id":
		return tr.id(r, op)
	case "node":
		if strings.HasSuffix(op.path, "/answer") {
			return pick("ask", "ask", "ask", "n0")
		}
		return pick("n0", "n1", "n2", "ask")
	case "task":
		return pick("echo.main", "noop.main", "sleep.main", "fail.main", "flaky.main", "logger.main")
	case "key":
		if strings.HasPrefix(op.path, "/v1/state") { // few, so that some requests find them
			return pick("n1", "n2")
		}
	case "url", "base_url":
		return "http://127.0.0.1:9/nowhere"
	case "raft_addr", "http_addr":
		return "127.0.0.1:1"
	case "to":
		return pick("n1", "n2", "n3")
	case "version":
		if strings.HasSuffix(op.path, "/rollback") {
			return 1
		}
		if strings.HasSuffix(op.path, "/retry") || strings.HasSuffix(op.path, "/clear") {
			return r.IntN(4) / 3 // mostly the current one
		}
	case "name":
		if strings.Contains(op.path, "/signals/") {
			return pick("go", "go", "n1")
		}
		if strings.Contains(op.path, "/modules/") {
			if op.method == http.MethodGet || strings.HasSuffix(op.path, "/rollback") {
				return pick("echo", "noop", "other")
			}
			return pick("other", "another")
		}
		if strings.Contains(op.path, "/namespaces/") {
			if op.method == http.MethodPost { // sometimes stop it
				return namespace
			}
			return pick("n1", "n2")
		}
		if op.path == "/v1/workflows/{name}" { // n5 remains; nothing runs n6, so that it can be deleted
			return pick("n1", "n2", "n3", "n4", "n6", "n6")
		}
		if op.path == "/v1/schedules/{name}" && op.method == http.MethodPut { // the workflow n5 needs that name for its schedule
			return pick("n1", "n2", "n3", "n4")
		}
		return pick("n1", "n2", "n3", "n4", "n5", "n5")
	}
	return nil
}

func (tr *traffic) id(r *rand.Rand, op operation) any {
	var kind string
	switch {
	case strings.Contains(op.path, "/cluster/nodes/"):
		return "x1"
	case strings.Contains(op.path, "/workers/"):
		return []string{"w1", "w2"}[r.IntN(2)]
	case strings.Contains(op.path, "/runs/"):
		kind = []string{"runs", "runs", "runs", "canvases"}[r.IntN(4)]
	case strings.Contains(op.path, "/backfills/"):
		kind = "backfills"
	case strings.Contains(op.path, "/tokens/"):
		kind = "tokens"
	case strings.Contains(op.path, "/secrets-keys/"):
		kind = "keys"
	default:
		kind = "tasks"
	}
	tr.mu.Lock()
	defer tr.mu.Unlock()
	if list := tr.ids[kind]; len(list) > 0 {
		if r.IntN(2) == 0 { // the newest one may still be running
			return list[len(list)-1]
		}
		return list[r.IntN(len(list))]
	}
	return "0196a4b0-0000-7000-8000-000000000000"
}

func text(v any) string {
	if s, ok := v.(string); ok {
		return s
	}
	b, _ := json.Marshal(v)
	return string(b)
}

func visible(r rune) rune {
	if r < ' ' || r > '~' {
		return '-'
	}
	return r
}

func digest(b []byte) string {
	sum := sha256.Sum256(b)
	return "sha256:" + hex.EncodeToString(sum[:])
}
