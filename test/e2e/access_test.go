package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// secretText is in every value, description and input of the foreign namespace. No token of
// another namespace may ever receive it.
const secretText = "giraffe"

// roleRights lists what each role may do, as docs/guides/security.md does.
var roleRights = map[string]string{
	"viewer":          "read",
	"submitter":       "read submit",
	"developer":       "read submit configure upload",
	"operator":        "read submit configure operate",
	"namespace_admin": "read submit configure upload operate connections manage records",
	"metrics":         "metrics",
	"cluster_admin":   "read submit configure upload operate connections manage records cluster metrics",
}

// filtered lists the operations that belong to no namespace, but show a token of one
// namespace what concerns it.
var filtered = []string{"get_cluster", "get_namespaces", "get_workers_id", "get_tokens", "post_tokens", "delete_tokens_id", "get_audit", "get_whoami"}

// accessTest sends requests for every operation with tokens of all roles.
type accessTest struct {
	t      *testing.T
	node   *testnode.Node
	ops    []operation
	tokens map[string]string // by role; those that can be are limited to the namespace "mine"
	// own, foreign and missing have the names and ids of objects in "mine", in "theirs" and
	// of objects that do not exist.
	own, foreign, missing accessObjects
	sent                  int
}

// accessObjects has a name for all named objects, and the other ids by parameter or path.
type accessObjects struct {
	name                                     string
	task, run, backfill, token, blob, result string
}

// TestAccess tries every operation in the API description with every role, in its own and in
// a foreign namespace. A foreign object must look exactly like one that does not exist.
func TestAccess(t *testing.T) {
	t.Parallel()
	a := newAccessTest(t)
	for _, op := range a.ops { // reads come first, then changes
		right := rightOf(op)
		for _, role := range []string{"viewer", "submitter", "developer", "operator", "namespace_admin", "metrics", "cluster_admin"} {
			a.checkRole(op, role, right)
			if role != "metrics" && role != "cluster_admin" {
				a.checkNamespace(op, role)
				a.checkObjects(op, role)
			}
		}
	}
	a.checkFilters()
	a.checkStreams()
	t.Logf("%d requests to %d operations", a.sent, len(a.ops))
}

func newAccessTest(t *testing.T) *accessTest {
	t.Helper()
	n := inprocess.Start(t, "--auth", "token", "--secrets-key-file", hookKey(t))
	testnode.ShareToken(t, []*testnode.Node{n})
	a := &accessTest{t: t, node: n, tokens: map[string]string{}, missing: accessObjects{name: "nobody", task: "01a20fe4-12b2-7d1b-8009-0f2af43be450", run: "01a20fe4-12b2-7d1b-8009-0f2a00000000",
		backfill: "01a20fe4-12b2-7d1b-8009-0f2af43be451", token: "0123456789abcdef", blob: digest([]byte("missing")), result: digest([]byte("missing, too"))}}
	a.own, a.foreign = a.fill("mine", "own", "plain"), a.fill("theirs", "zebra", secretText)
	for role := range roleRights {
		a.tokens[role] = a.createToken("role-"+role, role, "mine").text
	}
	answer := n.Do("GET", "/openapi.json", nil)
	c := &contract{t: t}
	if err := json.Unmarshal(answer.Body, &c.doc); err != nil {
		t.Fatal(err)
	}
	a.ops = slices.DeleteFunc(c.operations(), func(op operation) bool { return op.def["security"] != nil }) // open to everybody
	return a
}

type createdToken struct{ id, text string }

func (a *accessTest) createToken(name, role, namespace string) createdToken {
	a.t.Helper()
	s := wire.TokenSettings{Token: windrow.NewToken(), Name: name, Role: role}
	if role != "metrics" && role != "cluster_admin" {
		s.Namespaces = []string{namespace}
	}
	k, err := a.node.Client().Tokens.Create(context.Background(), s)
	if err != nil {
		a.t.Fatal(err)
	}
	return createdToken{k.ID, s.Token}
}

// fill creates one object of each kind in a namespace.
func (a *accessTest) fill(namespace, name, text string) accessObjects {
	a.t.Helper()
	c := a.node.Client().WithNamespace(namespace)
	testnode.Push(a.t, c, guests.Echo, guests.Fail)
	put := func(method, path, body string) (id string) {
		a.t.Helper()
		r := a.node.Do(method, path, strings.NewReader(body), "Content-Type: application/json", "X-Windrow-Namespace: "+namespace)
		if r.Status >= 300 {
			a.t.Fatalf("%s %s: %d %s", method, path, r.Status, r.Body)
		}
		var out struct{ ID string }
		_ = json.Unmarshal(r.Body, &out) // some responses have no id
		return out.ID
	}
	if _, _, err := c.Modules.Push(context.Background(), name, bytes.NewReader(guests.Wasm(guests.Counter))); err != nil {
		a.t.Fatal(err)
	}
	call := fmt.Sprintf(`{"task":"echo.main","input":{"text":%q},"queue":%q,"labels":{"team":%q}}`, text, name, text)
	large := fmt.Sprintf(`{"task":"echo.main","input":%q}`, text+strings.Repeat(" ", 100<<10))
	o := accessObjects{name: name, task: put("POST", "/v1/tasks?wait=30s", call), blob: digest([]byte(text))}
	put("PUT", "/v1/blobs/"+url.PathEscape(o.blob), text)
	o.result = digest([]byte(`"` + text + strings.Repeat(" ", 100<<10) + `"`))
	put("POST", "/v1/tasks?wait=30s", large)
	put("POST", "/v1/tasks", `{"task":"fail.main","input":"`+text+`"}`)
	put("PUT", "/v1/workflows/"+name, `{"description":"`+text+`","schedule":"@daily","tasks":{"ask":{"approve":{"subject":"`+text+`"}},"load":{"task":"echo.main","input":"`+text+`"}}}`)
	put("PUT", "/v1/schedules/"+name+"2", `{"cron":"@daily","task":"echo.main","input":"`+text+`"}`)
	put("PUT", "/v1/pools/"+name, `{"slots":3}`)
	put("PUT", "/v1/assets/"+name, `{"description":"`+text+`"}`)
	put("PUT", "/v1/variables/"+name, `{"value":"`+text+`"}`)
	put("PUT", "/v1/secrets/"+name, `{"value":"`+text+`","description":"`+text+`"}`)
	put("PUT", "/v1/connections/"+name, `{"type":"http","base_url":"https://`+text+`.example.com"}`)
	put("PUT", "/v1/webhooks/"+name, `{"url":"https://`+text+`.example.com","active":false,"events":["task.failure"]}`)
	put("PUT", "/v1/state/"+name, `{"value":"`+text+`"}`)
	put("PUT", "/v1/namespaces/"+namespace, `{"description":"`+text+`"}`)
	o.run = put("POST", "/v1/workflows/"+name+"/runs", `{}`)
	past := time.Now().AddDate(0, 0, -9).UTC()
	o.backfill = put("POST", "/v1/workflows/"+name+"/backfill", string(encode(map[string]any{"start": past, "end": past.AddDate(0, 0, 2), "max_active_runs": 1})))
	o.token = a.createToken(text, "viewer", namespace).id
	return o
}

var neededRight = regexp.MustCompile(`Needs the right (\w+)\.$`)

func rightOf(op operation) string {
	about, _ := op.def["description"].(string)
	if m := neededRight.FindStringSubmatch(about); m != nil {
		return m[1]
	}
	return "none"
}

// path fills the parameters of an operation's path.
func (o *accessObjects) path(op operation) string {
	id := map[string]string{"tasks": o.task, "runs": o.run, "backfills": o.backfill, "tokens": o.token,
		"cluster": o.name, "workers": o.name, "secrets-keys": o.name}[strings.Split(op.path+"/", "/")[2]]
	blob := o.blob
	return strings.NewReplacer("{id}", id, "{digest}", url.PathEscape(blob), "{node}", "ask", "{name}", o.name, "{key}", o.name).Replace(op.path)
}

func hasNamespace(op operation) bool {
	list, _ := op.def["parameters"].([]any)
	return slices.ContainsFunc(list, func(p any) bool { return p.(map[string]any)["$ref"] == "#/components/parameters/namespace" })
}

// body returns the example of an operation's body.
func bodyOf(op operation) (body, contentType string) {
	request, _ := op.def["requestBody"].(map[string]any)
	content, _ := request["content"].(map[string]any)
	for _, kind := range []string{"application/json", "application/wasm"} {
		if media, ok := content[kind].(map[string]any); ok {
			if media["example"] == nil {
				return "{}", kind
			}
			return string(encode(media["example"])), kind
		}
	}
	return "", ""
}

// response is what a client sees.
type response struct {
	status int
	body   string
}

func (a *accessTest) do(op operation, role, path string) response {
	a.t.Helper()
	body, kind := bodyOf(op)
	if op.method == "POST" && op.path == "/v1/state" { // other keys need a second right
		body = `{"changes": [{"key": "count", "add": 1}]}`
		route, query, _ := strings.Cut(path, "?")
		path = strings.TrimSuffix(route+"?task=windrow.results&"+query, "&")
	}
	headers := []string{"Authorization: Bearer " + a.tokens[role]}
	if kind != "" {
		headers = append(headers, "Content-Type: "+kind)
	}
	a.sent++
	if op.id == "get_events" {
		return a.openStream(role, path)
	}
	r := a.node.Do(op.method, path, strings.NewReader(strings.ReplaceAll(body, `"sales"`, `"mine"`)), headers...)
	if bytes.Contains(r.Body, []byte(secretText)) && role != "cluster_admin" {
		a.t.Errorf("%s %s shows a %s of another namespace: %.500s", op.method, path, role, r.Body)
	}
	return response{r.Status, string(r.Body)}
}

// openStream returns only the status of a stream, because it does not end. checkStreams reads one.
func (a *accessTest) openStream(role, path string) response {
	a.t.Helper()
	resp := a.get(a.t.Context(), role, path)
	defer resp.Body.Close()
	if resp.StatusCode == 200 {
		return response{200, ""}
	}
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		a.t.Fatal(err)
	}
	return response{resp.StatusCode, string(body)}
}

func (a *accessTest) get(ctx context.Context, role, path string) *http.Response {
	a.t.Helper()
	req, err := http.NewRequestWithContext(ctx, "GET", a.node.URL()+path, nil)
	if err != nil {
		a.t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+a.tokens[role])
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		a.t.Fatal(err)
	}
	return resp
}

// checkRole checks that exactly the roles with the right can use an operation.
func (a *accessTest) checkRole(op operation, role, right string) {
	a.t.Helper()
	allowed := slices.Contains(strings.Fields(roleRights[role]), right)
	whole := !hasNamespace(op) && !strings.HasPrefix(op.path, "/v1/namespaces/{name}") && !slices.Contains(filtered, op.id)
	if role == "cluster_admin" && whole && op.method != "GET" {
		return // the test needs the cluster as it is
	}
	path := a.own.path(op)
	if strings.HasPrefix(op.path, "/v1/namespaces/{name}") {
		path = strings.Replace(op.path, "{name}", "mine", 1)
	} else if role == "cluster_admin" && hasNamespace(op) {
		path += "?namespace=mine"
	}
	r := a.do(op, role, path)
	if whole && role != "cluster_admin" && role != "metrics" {
		allowed = false
	}
	if r.status == 401 || allowed != (r.status != 403) {
		a.t.Errorf("%s %s answers a %s %d %.300s", op.method, path, role, r.status, r.body)
	}
}

// checkNamespace checks that a token gets the same answer for a foreign namespace and for
// one that does not exist.
func (a *accessTest) checkNamespace(op operation, role string) {
	a.t.Helper()
	var answers []response
	for _, namespace := range []string{"theirs", "nowhere"} {
		path := a.foreign.path(op)
		switch {
		case strings.HasPrefix(op.path, "/v1/namespaces/{name}"):
			path = strings.Replace(op.path, "{name}", namespace, 1)
		case hasNamespace(op):
			path += "?namespace=" + namespace
		default:
			return
		}
		r := a.do(op, role, path)
		if r.status != 403 {
			a.t.Errorf("%s %s answers a %s %d %.300s", op.method, path, role, r.status, r.body)
		}
		answers = append(answers, response{r.status, strings.ReplaceAll(r.body, namespace, "X")})
	}
	if answers[0] != answers[1] {
		a.t.Errorf("%s %s tells a %s whether a namespace exists: %v", op.method, op.path, role, answers)
	}
}

// checkObjects checks that a token gets the same answer for a foreign object and for one
// that does not exist.
func (a *accessTest) checkObjects(op operation, role string) {
	a.t.Helper()
	if !strings.Contains(op.path, "{") || strings.HasPrefix(op.path, "/v1/namespaces/") {
		return
	}
	foreign, missing := a.do(op, role, a.foreign.path(op)), a.do(op, role, a.missing.path(op))
	hidden := func(r response, o *accessObjects) response {
		if r.status < 300 { // it has created the object, or there is always one
			r.body = ""
		}
		for _, text := range []string{o.task, o.run, o.backfill, o.token, o.blob, o.result, o.name} {
			r.body = strings.ReplaceAll(r.body, text, "X")
		}
		return r
	}
	if f, m := hidden(foreign, &a.foreign), hidden(missing, &a.missing); f != m {
		a.t.Errorf("%s %s tells a %s whether a foreign object exists:\n%+v\n%+v", op.method, op.path, role, f, m)
	}
}

// checkFilters passes foreign ids, names and cursors in the query.
func (a *accessTest) checkFilters() {
	a.t.Helper()
	for _, op := range a.ops {
		if op.method != "GET" || strings.Contains(op.path, "{") || !hasNamespace(op) || op.id == "get_events" {
			continue
		}
		for _, o := range []string{"task=" + a.foreign.task, "task=echo", "queue=" + a.foreign.name, "q=" + secretText,
			"q=" + a.foreign.task[:8], "label=team%3D" + secretText, "error=" + secretText, "cursor=" + a.foreignCursor(op)} {
			if r := a.do(op, "namespace_admin", op.path+"?"+o); r.status >= 500 {
				a.t.Errorf("%s?%s: %d %s", op.path, o, r.status, r.body)
			}
		}
	}
	for _, path := range []string{"/v1/blobs/" + url.PathEscape(a.foreign.result), "/v1/blobs/" + url.PathEscape(a.foreign.blob)} {
		if r := a.do(operation{id: "get_blobs_digest", method: "GET"}, "namespace_admin", path); r.status != 404 {
			a.t.Errorf("%s: %d", path, r.status)
		}
	}
}

// foreignCursor returns the cursor of the second page in the foreign namespace.
func (a *accessTest) foreignCursor(op operation) string {
	var page struct {
		NextCursor string `json:"next_cursor"`
	}
	_ = json.Unmarshal(a.node.Do("GET", op.path+"?namespace=theirs&limit=1", nil).Body, &page) // some are no lists
	return page.NextCursor
}

// checkStreams reads all events of the node's history with a token of one namespace.
func (a *accessTest) checkStreams() {
	a.t.Helper()
	for _, query := range []string{"", "&task=" + a.foreign.task, "&run=" + a.foreign.run, "&queue=" + a.foreign.name, "&summary=100ms"} {
		ctx, cancel := context.WithCancel(a.t.Context())
		resp := a.get(ctx, "viewer", "/v1/events?after=1-0"+query)
		time.AfterFunc(time.Second, cancel) // the history arrives at once
		text, _ := io.ReadAll(resp.Body)    // ends with an error
		_ = resp.Body.Close()
		for _, foreign := range []string{secretText, `"theirs"`, a.foreign.task, a.foreign.run} {
			if resp.StatusCode != 200 || bytes.Contains(text, []byte(foreign)) {
				a.t.Errorf("events%s: %d, with %s: %.500s", query, resp.StatusCode, foreign, text)
			}
		}
		if query == "" && !bytes.Contains(text, []byte(wire.EventReset)) && !bytes.Contains(text, []byte(a.own.run)) {
			a.t.Errorf("events of the own namespace are missing: %.500s", text)
		}
	}
}
