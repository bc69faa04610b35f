package main

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
)

// wasmFile writes a guest to a file with its name.
func wasmFile(t *testing.T, name string) string {
	t.Helper()
	return writeText(t, name+".wasm", string(guests.Wasm(name)))
}

func writeText(t *testing.T, name, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestTaskRunPrintsTheResult(t *testing.T) {
	useGuests(t, "echo")
	file := writeText(t, "in.json", `{"from": "file"}`)
	for _, c := range []struct {
		name, stdin string
		args        []string
		want        string
	}{
		{"input", "", []string{"--input", `{"a": [1, 2]}`}, `{"a":[1,2]}`},
		{"the whole name", "", []string{"--input", "null"}, "null"},
		{"input of a file", "", []string{"--input", "@" + file}, `{"from":"file"}`},
		{"input of stdin", "[7]", []string{"--input", "-"}, "[7]"},
		{"arguments", "", []string{"--arg", "1", "--arg", "b", "--kwarg", "z=true", "--kwarg", "a=null"}, `{"args":[1,"b"],"kwargs":{"z":true,"a":null}}`},
		{"nothing", "", nil, `{"args":[],"kwargs":{}}`},
		{"raw", "", []string{"--raw", "plain text"}, `"plain text"`},
		{"raw of stdin", "one\ntwo", []string{"--raw", "-"}, `"one\ntwo"`},
		{"raw both ways", "", []string{"--raw", "plain <text>", "-r"}, "plain <text>"},
		{"any bytes both ways", "\x00\xff\n", []string{"--raw", "-", "--stdout", "base64"}, `"AP8K"`},
		{"characters of HTML", "", []string{"--input", `"<&>"`}, `"<&>"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := invoke(t, c.stdin, append([]string{"task", "run", "echo"}, c.args...)...).Want(t, cli.ExitOK)
			if o.Stdout != c.want+"\n" || o.Stderr != "" {
				t.Errorf("stdout %q, stderr %q, want %q", o.Stdout, o.Stderr, c.want)
			}
		})
	}
}

func TestTaskRunOfJSON(t *testing.T) {
	useGuests(t, "echo")
	o := invoke(t, "", "task", "run", "echo.main", "--input", "5", "-o", "json").Want(t, cli.ExitOK)
	var task wire.Task
	if err := json.Unmarshal([]byte(o.Stdout), &task); err != nil || task.State != wire.StateSuccess || string(task.Result) != "5" {
		t.Errorf("got %s, %v", o.Stdout, err)
	}
}

func TestTaskRunThatFails(t *testing.T) {
	useGuests(t, "fail", "sleep")
	o := invoke(t, "", "task", "run", "fail", "--input", "3", "--logs").Want(t, cli.ExitFailed)
	o.Says(t, "fail: as asked\n", "failed (exit_code): the task exited with code 3", "windrow task logs ")
	if o.Stdout != "" {
		t.Errorf("stdout %q", o.Stdout)
	}
	o = invoke(t, "", "task", "run", "fail", "-o", "json").Want(t, cli.ExitFailed)
	if !strings.Contains(o.Stdout, `"type":"exit_code"`) {
		t.Errorf("stdout %q", o.Stdout)
	}
	invoke(t, "", "task", "run", "sleep", "--countdown", "1h", "--option", "expires=10ms").Want(t, cli.ExitFailed).Says(t, "revoked (expired)")
}

func TestTaskRunInterrupted(t *testing.T) {
	server, err := url.Parse(useGuests(t, "sleep").URL())
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	proxy := httptest.NewServer(&httputil.ReverseProxy{ErrorLog: slog.NewLogLogger(slog.DiscardHandler, 0), Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(server)
		if r.In.Method == http.MethodGet {
			cancel()
		}
	}})
	defer proxy.Close()
	t.Setenv("WINDROW_SERVER", proxy.URL)
	o := invokeWith(ctx, "", "task", "run", "sleep", "--input", "60000").Want(t, cli.ExitInterrupted)
	o.Says(t, "interrupted", "The task continues", "windrow task wait ", "windrow task revoke --terminate ")
	_, id, _ := strings.Cut(o.Stderr, "--terminate ")
	invoke(t, "", "task", "revoke", "--terminate", strings.Trim(strings.Fields(id)[0], "`.")).Want(t, cli.ExitOK)
}

func TestTaskSubmitAndWait(t *testing.T) {
	useGuests(t, "echo")
	id := strings.TrimSpace(invoke(t, "", "task", "submit", "echo", "--input", "[1]").Want(t, cli.ExitOK).Stdout)
	if len(id) != 36 {
		t.Fatalf("submit printed %q", id)
	}
	if o := invoke(t, "", "task", "wait", id).Want(t, cli.ExitOK); o.Stdout != "[1]\n" {
		t.Errorf("wait printed %q", o.Stdout)
	}
	if o := invoke(t, "", "task", "show", id, "--wait", "1m", "-o", "json").Want(t, cli.ExitOK); !strings.Contains(o.Stdout, `"result":[1]`) {
		t.Errorf("get printed %q", o.Stdout)
	}
}

func TestBatch(t *testing.T) {
	useGuests(t, "echo")
	calls := "{\"task\": \"echo.main\", \"input\": 1}\n\n{\"task\": \"echo.main\", \"input\": 2}\n"
	o := invoke(t, calls, "task", "submit", "--batch", "-").Want(t, cli.ExitOK)
	ids := strings.Fields(o.Stdout)
	if len(ids) != 2 {
		t.Fatalf("printed %q", o.Stdout)
	}
	if got := invoke(t, "", "task", "wait", ids[1]).Want(t, cli.ExitOK).Stdout; got != "2\n" {
		t.Errorf("the second task gave %q", got)
	}
	file := writeText(t, "calls.ndjson", calls)
	first := invoke(t, "", "task", "submit", "--batch", file, "--idempotency-key", "k", "-o", "json").Want(t, cli.ExitOK)
	if again := invoke(t, "", "task", "submit", "--batch", file, "--idempotency-key", "k", "-o", "json").Want(t, cli.ExitOK); again.Stdout != first.Stdout {
		t.Errorf("the same key gave %s and %s", first.Stdout, again.Stdout)
	}
	for name, c := range map[string]struct{ text, says string }{
		"wrong field": {"{\"task\": \"echo.main\"}\n{\"task\": \"echo.main\", \"prio\": 1}\n", "line 2"},
		"no JSON":     {"task\n", "line 1"},
		"empty":       {"\n\n", "has no calls"},
	} {
		t.Run(name, func(t *testing.T) {
			invoke(t, c.text, "task", "submit", "--batch", "-").Want(t, cli.ExitUsage).Says(t, c.says)
		})
	}
	invoke(t, "{\"task\": \"none.main\"}\n", "task", "submit", "--batch", "-").Want(t, cli.ExitNotFound).Says(t, "module_not_found")
}

func TestModulePushAndDownload(t *testing.T) {
	useGuests(t)
	file := wasmFile(t, "logger")
	invoke(t, "", "push", file).Want(t, cli.ExitOK)
	if o := invoke(t, "", "push", file).Want(t, cli.ExitOK); !strings.Contains(o.Stdout, "unchanged") {
		t.Errorf("printed %q", o.Stdout)
	}
	o := invoke(t, string(guests.Wasm("echo")), "push", "--name", "logger", "-", "-o", "json").Want(t, cli.ExitOK)
	if !strings.Contains(o.Stdout, `"version":2`) {
		t.Errorf("printed %q", o.Stdout)
	}
	out := filepath.Join(t.TempDir(), "out.wasm")
	invoke(t, "", "module", "download", "logger", "--version", "1", "--file", out).Want(t, cli.ExitOK)
	if b, err := os.ReadFile(out); err != nil || string(b) != string(guests.Wasm("logger")) {
		t.Errorf("downloaded %d bytes, %v", len(b), err)
	}
	if o := invoke(t, "", "module", "download", "logger", "--file", "-").Want(t, cli.ExitOK); o.Stdout != string(guests.Wasm("echo")) {
		t.Error("the newest version has other bytes")
	}
	invoke(t, "", "module", "download", "none", "--file", out).Want(t, cli.ExitNotFound)
	if entries, err := os.ReadDir(filepath.Dir(out)); err != nil || len(entries) != 1 {
		t.Errorf("a download that failed left %v, %v", entries, err)
	}
	invoke(t, "text", "push", "--name", "bad", "-").Want(t, cli.ExitRefused).Says(t, "invalid_module", "wasip1")
}

func TestModuleInspect(t *testing.T) {
	t.Setenv("WINDROW_SERVER", closedAddr) // a local file needs no server
	o := invoke(t, "", "module", "inspect", wasmFile(t, "echo")).Want(t, cli.ExitOK)
	for _, part := range []string{"command", "wasi_snapshot_preview1.fd_read", "_start"} {
		if !strings.Contains(o.Stdout, part) {
			t.Errorf("stdout lacks %q:\n%s", part, o.Stdout)
		}
	}
	o = invoke(t, string(guests.Wasm("echo")), "module", "inspect", "-", "-o", "json").Want(t, cli.ExitOK)
	if !json.Valid([]byte(o.Stdout)) || !strings.Contains(o.Stdout, `"kind":"command"`) {
		t.Errorf("printed %s", o.Stdout)
	}
	bad := writeText(t, "bad.wasm", "#!/bin/sh\n")
	invoke(t, "", "module", "inspect", bad).Want(t, cli.ExitRefused).Says(t, "not_wasm", "wasip1")
	invoke(t, "", "module", "inspect", "./none.wasm").Want(t, cli.ExitUsage)
	useGuests(t, "echo")
	if o := invoke(t, "", "module", "inspect", "echo").Want(t, cli.ExitOK); !strings.Contains(o.Stdout, "_start") {
		t.Errorf("printed %s", o.Stdout)
	}
}

// closedAddr is an address without a server. The system never gives this port to one.
const closedAddr = "http://127.0.0.1:4"

func TestUnreachable(t *testing.T) {
	o := invoke(t, "", "cluster", "status", "--server", closedAddr, "--retry-for", "0s").Want(t, cli.ExitUnreachable)
	o.Says(t, "cannot reach http://127.0.0.1:", "connection refused", "windrowd")
	hung := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, _, err := w.(http.Hijacker).Hijack()
		if err == nil {
			conn.Close()
		}
	}))
	defer hung.Close()
	o = invoke(t, "", "task", "submit", "a.b", "--server", hung.URL, "--retry-for", "0s").Want(t, cli.ExitUnreachable)
	o.Says(t, "may have been carried out", "--idempotency-key ")
}

func TestExitCodesOfRefusals(t *testing.T) {
	for _, c := range []struct {
		status, want int
		code         string
	}{
		{400, cli.ExitRefused, wire.CodeInvalidField}, {401, cli.ExitRefused, wire.CodeUnauthorized}, {403, cli.ExitRefused, wire.CodeForbiddenOrigin},
		{404, cli.ExitNotFound, wire.CodeNotFound}, {409, cli.ExitRefused, wire.CodeConflict}, {413, cli.ExitRefused, wire.CodeTooLarge},
		{422, cli.ExitRefused, wire.CodeInvalidModule}, {429, cli.ExitRefused, "rate"}, {500, cli.ExitRefused, wire.CodeInternal},
		{503, cli.ExitUnreachable, wire.CodeNoLeader}, {507, cli.ExitRefused, wire.CodeDiskFull},
	} {
		t.Run(c.code, func(t *testing.T) {
			clitest.Canned{"GET /v1/cluster": &wire.Problem{Status: c.status, Code: c.code, Title: "A title", Detail: "what to do", Incident: "abc"}}.Serve(t)
			invoke(t, "", "cluster", "status", "--retry-for", "0s").Want(t, c.want).Says(t, "A title ("+c.code+")", "  what to do", "Incident abc")
		})
	}
}

func TestUsage(t *testing.T) {
	t.Setenv("WINDROW_SERVER", closedAddr) // an invalid call must not be sent
	file := writeText(t, "some.txt", "text")
	for _, c := range []struct {
		says string
		args []string
	}{
		{"usage: windrow task run MODULE.TASK", []string{"task", "run"}},
		{`unexpected argument "b"`, []string{"task", "run", "a", "b"}},
		{"unknown flag", []string{"task", "run", "a", "--nope"}},
		{"-o yaml", []string{"task", "list", "-o", "yaml"}},
		{"--arg number 2: \"[hello\" is not valid JSON", []string{"task", "run", "a", "--arg", "1", "--arg", "[hello"}},
		{"use NAME=VALUE", []string{"task", "run", "a", "--kwarg", "x"}},
		{"x is set twice", []string{"task", "run", "a", "--kwarg", "x=1", "--kwarg", "x=2"}},
		{"--input", []string{"task", "run", "a", "--input", "{"}},
		{"--input", []string{"task", "run", "a", "--input", "@/does/not/exist"}},
		{"cannot be used together", []string{"task", "run", "a", "--input", "1", "--arg", "1"}},
		{"priority", []string{"task", "run", "a", "--priority", "12"}},
		{"--countdown", []string{"task", "run", "a", "--countdown", "soon"}},
		{"--option eta", []string{"task", "run", "a", "--option", "eta=tomorrow"}},
		{"did you mean expires?", []string{"task", "run", "a", "--option", "expire=1h"}},
		{"--memory", []string{"task", "run", "a", "--memory", "lots"}},
		{"--option rate_limit", []string{"task", "run", "a", "--option", "rate_limit=10"}},
		{"also set retry.max", []string{"task", "run", "a", "--option", "retry.backoff=1s"}},
		{"jitter", []string{"task", "run", "a", "--retry", "1", "--option", "retry.jitter=some"}},
		{"also set concurrency_key.key", []string{"task", "run", "a", "--option", "concurrency_key.limit=2"}},
		{"ack", []string{"task", "run", "a", "--option", "ack=never"}},
		{"or --batch", []string{"task", "submit"}},
		{"cannot be used together", []string{"task", "submit", "a", "--batch", "f"}},
		{"--queue and --batch", []string{"task", "submit", "--batch", "f", "--queue", "q"}},
		{"--batch", []string{"task", "submit", "--batch", "/does/not/exist"}},
		{"--state done", []string{"task", "list", "--state", "done"}},
		{"--since", []string{"task", "list", "--since", "yesterday"}},
		{"--limit -1", []string{"task", "list", "--limit", "-1"}},
		{"--wait", []string{"task", "show", clitest.IDA, "--wait", "long"}},
		{"no such file", []string{"push", "/does/not/exist.wasm"}},
		{"not a valid module name", []string{"push", "Name With Spaces.py", "--name", "A b"}},
		{"has no file name", []string{"push", "-"}},
		{"nothing to set", []string{"queue", "set", "q"}},
		{"--rate-limit", []string{"queue", "set", "q", "--rate-limit", "fast"}},
		{"--slots", []string{"queue", "pool", "set", "p"}},
		{"--http-addr", []string{"cluster", "join", "n"}},
		{"http://HOST:PORT", []string{"cluster", "status", "--server", "ftp://x"}},
		{"cannot be used together", []string{"cluster", "status", "--token", "a", "--token-file", file}},
		{"--token-file", []string{"cluster", "status", "--token-file", "/does/not/exist"}},
		{"certificate", []string{"cluster", "status", "--tls-ca", file}},
	} {
		t.Run(strings.Join(c.args, " "), func(t *testing.T) {
			o := invoke(t, "", c.args...).Want(t, cli.ExitUsage)
			o.Says(t, c.says, "--help`.")
			if o.Stdout != "" {
				t.Errorf("stdout %q", o.Stdout)
			}
		})
	}
}

func TestEnvironment(t *testing.T) {
	var got http.Header
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got = r.Header
		_, _ = w.Write([]byte("{}")) // fails only if the client is gone
	}))
	defer s.Close()
	t.Setenv("WINDROW_SERVER", closedAddr+", "+s.URL)
	t.Setenv("WINDROW_NAMESPACE", "team")
	t.Setenv("WINDROW_TOKEN", "secret")
	invoke(t, "", "cluster", "status").Want(t, cli.ExitOK)
	if got.Get(wire.HeaderNamespace) != "team" || got.Get("Authorization") != "Bearer secret" {
		t.Errorf("got %v", got)
	}
	invoke(t, "", "cluster", "status", "--server", s.URL, "--namespace", "other", "--token-file", writeText(t, "token", "from-file\n")).Want(t, cli.ExitOK)
	if got.Get(wire.HeaderNamespace) != "other" || got.Get("Authorization") != "Bearer from-file" {
		t.Errorf("flags do not win: %v", got)
	}
}

func TestFollowedLogEndsWithTheTask(t *testing.T) {
	useGuests(t, "logger")
	id := strings.TrimSpace(invoke(t, "", "task", "submit", "logger", "--countdown", "50ms").Want(t, cli.ExitOK).Stdout)
	if o := invoke(t, "", "task", "logs", "-f", id).Want(t, cli.ExitOK); o.Stdout != "line 1\nline 2\nline 3\n" {
		t.Errorf("printed %q", o.Stdout)
	}
}

func TestReplayDead(t *testing.T) {
	n := useGuests(t, "fail")
	text := strings.TrimSpace(invoke(t, "", "task", "submit", "fail", "--queue", "idle", "--option", "max_deliveries=1").Want(t, cli.ExitOK).Stdout)
	id, err := queue.ParseID(text)
	if err != nil {
		t.Fatal(err)
	}
	n.Assign(t, id).Lose()
	if o := invoke(t, "", "task", "list", "--dead", "--queue", "idle").Want(t, cli.ExitOK); !strings.Contains(o.Stdout, text) {
		t.Errorf("printed %s", o.Stdout)
	}
	invoke(t, "", "task", "retry", "--queue", "idle", "--error-type", "worker_lost").Want(t, cli.ExitOK)
	if o := invoke(t, "", "task", "list", "--dead", "--queue", "idle").Want(t, cli.ExitOK); strings.Contains(o.Stdout, text) {
		t.Errorf("still dead: %s", o.Stdout)
	}
}

func TestCompletion(t *testing.T) {
	n := useGuests(t, "echo", "fail")
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"task", "run", "ec"}, "echo.main"},
		{[]string{"module", "show", ""}, "fail"},
		{[]string{"task", "list", "--state", "fa"}, "failure"},
		{[]string{"cluster", "transfer", ""}, n.Server().ID + "\tleader"},
		{[]string{"run", "mark", "any", "any", "s"}, "success"},
	} {
		o := invoke(t, "", append([]string{"__complete"}, c.args...)...).Want(t, cli.ExitOK)
		if !strings.Contains("\n"+o.Stdout, "\n"+c.want+"\n") || strings.Contains(o.Stdout, "fail\n") != (c.args[1] == "show") {
			t.Errorf("%v offers %q", c.args, o.Stdout)
		}
	}
	t.Setenv("WINDROW_SERVER", closedAddr)
	if o := invoke(t, "", "__complete", "task", "run", "").Want(t, cli.ExitOK); o.Stdout != ":4\n" {
		t.Errorf("without a server: %q", o.Stdout)
	}
}

func TestVersion(t *testing.T) {
	if o := invoke(t, "", "version").Want(t, cli.ExitOK); !strings.HasPrefix(o.Stdout, "windrow ") {
		t.Errorf("printed %q", o.Stdout)
	}
	if o := invoke(t, "", "version", "-o", "json").Want(t, cli.ExitOK); !json.Valid([]byte(o.Stdout)) {
		t.Errorf("printed %q", o.Stdout)
	}
}
