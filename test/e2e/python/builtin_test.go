package python

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/windrow-dev/windrow/internal/mail/mailbox"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/source"
	"github.com/windrow-dev/windrow/test/testservice"
)

// dailyReport is a workflow without code.
const dailyReport = `{"tasks": {
	"rows": {"task": "windrow.sql", "kwargs": {"connection": "warehouse", "query": "SELECT item, sum(count) AS count FROM sales GROUP BY item ORDER BY item"}},
	"save": {"task": "windrow.s3_put", "kwargs": {"connection": "storage", "bucket": "reports", "key": "sales.csv", "value": "${tasks.rows.result}"}},
	"mail": {"task": "windrow.mail", "after": ["save"], "kwargs": {"connection": "post", "to": "ann@example.com", "subject": "${size(tasks.rows.result)} items",
		"text": "See the attachment.", "attachments": {"sales.csv": "${tasks.rows.result}"}}}}}`

// checkBuiltinTasks runs the built-in tasks against real services, from a namespace without
// modules.
func checkBuiltinTasks(t *testing.T, c *windrow.Client) {
	t.Helper()
	ctx := t.Context()
	put := func(name string, s wire.ConnectionSettings) {
		t.Helper()
		if _, err := c.Connections.Put(ctx, name, s); err != nil {
			t.Fatal(err)
		}
	}
	run := func(t *testing.T, task, kwargs, want string) {
		t.Helper()
		got, err := c.Tasks.SubmitWait(ctx, wire.Call{Task: "windrow." + task, Kwargs: json.RawMessage(kwargs)})
		if err != nil || got.Error != nil && !strings.Contains(got.Error.Type+": "+got.Error.Message, want) || got.Error == nil && string(got.Result) != want {
			t.Errorf("%s %s: %s, %+v, %v, want %s", task, kwargs, got.Result, got.Error, err, want)
		}
	}

	storage := testservice.S3(t)
	put("storage", wire.ConnectionSettings{Type: "aws", Login: storage.AccessKey, Password: &storage.SecretKey,
		Extra: map[string]json.RawMessage{"endpoint_url": fmt.Appendf(nil, "%q", storage.URL)}})
	post := mailbox.Start(t, mailbox.Options{})
	put("post", wire.ConnectionSettings{Type: "smtp", Host: "127.0.0.1", Port: uint32(post.Port),
		Extra: map[string]json.RawMessage{"tls": json.RawMessage(`"off"`), "from_email": json.RawMessage(`"windrow@example.com"`)}})
	var asked atomic.Int32
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/job" && asked.Add(1) < 3 {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"query": %q}`, r.URL.RawQuery)
	}))
	t.Cleanup(web.Close)
	put("api", wire.ConnectionSettings{Type: "http", BaseURL: web.URL})

	run(t, "http", `{"connection": "api", "path": "items", "params": {"name": "tea"}}`, `{"query":"name=tea"}`)
	run(t, "wait_for_http", `{"connection": "api", "path": "/job", "every": 0.01}`, `{"query":""}`)
	run(t, "s3_put", `{"connection": "storage", "bucket": "reports", "key": "a b.json", "value": {"n": 1}}`, `{"key":"a b.json","size":12}`)
	run(t, "s3_get", `{"connection": "storage", "bucket": "reports", "key": "a b.json"}`, `{"n":1}`)
	run(t, "wait_for_file", `{"connection": "storage", "bucket": "reports", "key": "a b.json"}`, `{"key":"a b.json"}`)
	run(t, "wait_for_file", `{"connection": "storage", "bucket": "reports", "key": "none", "every": 0.01, "timeout": 0.03}`, "timed_out: there was no file none")
	run(t, "sql", `{"connection": "api", "query": "SELECT 1"}`, "SQL needs postgres or mysql")
	run(t, "http", `{"connection": "missing"}`, "missing")
	run(t, "bash", `{"command": "echo Hello, $NAME; cat", "env": {"NAME": "Ada"}, "stdin": [1]}`, `"Hello, Ada\n[1]"`)
	run(t, "bash", `{"command": "curl -fsS 'http://api/items?name=tea' | jq -r .query"}`, `"name=tea"`)
	run(t, "bash", `{"command": "echo wrong >&2; exit 3"}`, "command_failed: exit code 3: wrong")
	run(t, "bash", `{"command": "echo a; echo b >&2; exit 3", "check": false}`, `{"exit_code":3,"output":"a\nb"}`)
	run(t, "bash", `{"command": "psql -c 'SELECT 1'"}`, "use the task windrow.sql")
	run(t, "bash", `{"command": "perl -e 1 | cat", "check": false}`, "command_not_found: perl")
	run(t, "bash", `{"command": "perl -e 1; echo $?", "optional_programs": ["perl"]}`, `"127"`)
	run(t, "bash", `{"command": "curl -s http://nowhere || true"}`, "no_connection: ")
	checkStarters(t, c)
	checkAttachments(t, c, post)

	for name, start := range map[string]func(testing.TB) *testservice.Server{"mysql": testservice.MariaDB, "postgres": testservice.Postgres} {
		t.Run(name, func(t *testing.T) {
			s := start(t)
			settings := wire.ConnectionSettings{Type: name, Host: s.Host, Port: uint32(s.Port), Login: s.Login, Password: &s.Password, Schema: s.Database}
			if s.CAFile != "" && name == "postgres" {
				authority, err := os.ReadFile(s.CAFile)
				if err != nil {
					t.Fatal(err)
				}
				settings.Extra = map[string]json.RawMessage{"tls": json.RawMessage(`"verify"`), "ca": fmt.Appendf(nil, "%q", authority)}
			}
			put("warehouse", settings)
			run(t, "sql", `{"connection": "warehouse", "query": "CREATE TABLE sales (item varchar(20), count decimal(9, 2))"}`, "0")
			run(t, "sql", `{"connection": "warehouse", "query": "INSERT INTO sales VALUES (%s, 1.5), ('tea', 2)", "parameters": ["cup"]}`, "2")
			run(t, "sql", `{"connection": "warehouse", "query": ["DELETE FROM sales", "SELECT nothing"]}`, "nothing")
			run(t, "sql", `{"connection": "warehouse", "query": "SELECT * FROM sales ORDER BY item"}`, `[{"item":"cup","count":1.5},{"item":"tea","count":2}]`)
			run(t, "wait_for_row",
				`{"connection": "warehouse", "query": "SELECT count(*) FROM sales WHERE item = %(item)s", "parameters": {"item": "jug"}, "every": 0.01, "timeout": 0.03}`, "timed_out")
			checkDailyReport(ctx, t, c, post)
			if name == "postgres" {
				run(t, "sql", `{"connection": "warehouse", "query": "SELECT repeat('x', 40000) AS x"}`, `[{"x":"`+strings.Repeat("x", 40000)+`"}]`)
				checkLostDatabase(t, c, s)
			}
		})
	}
}

// starters is a module that starts a built-in task.
const starters = `from windrow import external, task
from windrow._tasks import _children, _host

def read() -> str:
    return external("windrow.http").delay(connection="api", path="items").get()["query"]

@task
def without():
    return read()

@task(connections=["api"])
def having():
    return read()

def start() -> str:  # as delay() does in a Celery application
    return _children.start(external("windrow.http").s(connection="api", path="items"), _host.START).id

@task
def detached_without():
    return start()

@task(connections=["api"])
def detached_having():
    return start()
`

// checkStarters verifies that a task cannot use more connections by starting built-in tasks.
func checkStarters(t *testing.T, c *windrow.Client) {
	t.Helper()
	if _, err := source.Push(t, c, "starters", "starters.py", map[string]string{"starters.py": starters}); err != nil {
		t.Fatal(err)
	}
	got, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "starters.having"})
	if err != nil || got.Error != nil || string(got.Result) != `""` {
		t.Errorf("with the connection: %s, %+v, %v", got.Result, got.Error, err)
	}
	got, err = c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "starters.without"})
	if err != nil || got.Error == nil || !strings.Contains(got.Error.Message, "starters.without has started this one") {
		t.Errorf("without it: %s, %+v, %v", got.Result, got.Error, err)
	}
	for task, state := range map[string]string{"detached_having": "success", "detached_without": "failed"} {
		var id string
		if got, err = c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "starters." + task}); err != nil || json.Unmarshal(got.Result, &id) != nil {
			t.Fatalf("%s: %+v, %v", task, got, err)
		}
		if r, err := c.Runs.Wait(t.Context(), id); err != nil || r.State != state || r.Error != nil && !strings.Contains(r.Error.Message, "has started this one") {
			t.Errorf("the run of %s: %+v, %v", task, r, err)
		}
	}
}

// checkDailyReport runs a workflow without code, and reads its mail.
func checkDailyReport(ctx context.Context, t *testing.T, c *windrow.Client, post *mailbox.Server) {
	t.Helper()
	before := len(post.Mails())
	if _, err := c.Workflows.PutText(ctx, "daily", []byte(dailyReport), false, false); err != nil {
		t.Fatal(err)
	}
	started, err := c.Workflows.Start(ctx, "daily", wire.WorkflowStart{})
	if err != nil {
		t.Fatal(err)
	}
	r, err := c.Runs.Wait(ctx, started.ID)
	if err != nil || r.State != "success" {
		t.Fatalf("the run ended with %+v, %v", r, err)
	}
	mails := post.Mails()[before:]
	if len(mails) != 1 || mails[0].Header.Get("Subject") != "2 items" || !strings.Contains(mails[0].Text, base64.StdEncoding.EncodeToString([]byte("item,count\r\ncup,1."))) {
		t.Errorf("got the mails %+v", mails)
	}
}
