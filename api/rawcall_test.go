package api_test

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// direct submits a body as the input of the task in the query.
func (b *bench) direct(query, body string, headers ...string) (queue.ID, queue.Payload) {
	b.t.Helper()
	var s wire.Submitted
	b.do("POST", "/v1/tasks?"+query, body, headers...).ok(202, &s)
	id, err := queue.ParseID(s.ID)
	if err != nil {
		b.t.Fatal(err)
	}
	return id, b.stored(id).Payload
}

func TestInputByContentType(t *testing.T) {
	t.Parallel()
	b := start(t)
	bytes := "\x00\xff\"\n" + strings.Repeat("\x01\x02\x03\x04", 5000)
	encoded := `"` + base64.StdEncoding.EncodeToString([]byte(bytes)) + `"`
	for _, tc := range []struct {
		contentType, body, input string
		raw, bytes               bool
	}{
		{"application/json", ` {"a": 1} `, `{"a": 1}`, false, false},
		{"application/json; charset=utf-8", `"x"`, `"x"`, false, false},
		{"Application/MsgPack", "\x92\x01\xc4\x02\x00\xff", `[1,"AP8="]`, false, false},
		{"application/octet-stream", bytes, encoded, false, true},
		{"image/png", bytes, encoded, false, true},
		{"application/x-www-form-urlencoded", "a=1", `"YT0x"`, false, true}, // the default of curl
		{"text/plain; charset=utf-8", "a \"b\"\\\n\x00é", `"a \"b\"\\\u000a\u0000é"`, true, false},
		{"text/csv", strings.Repeat("ä,ö\n", 10_000), `"` + strings.Repeat(`ä,ö\u000a`, 10_000) + `"`, true, false},
	} {
		id, p := b.direct("task=etl.load", tc.body, "Content-Type: "+tc.contentType)
		input := string(p.Input)
		if p.Blob != "" {
			input = b.do("GET", "/v1/blobs/"+p.Blob, "").ok(200, nil).body
		}
		if input != tc.input || p.Raw != tc.raw || p.Bytes != tc.bytes {
			t.Errorf("%s: got %.60s raw %v bytes %v, want %.60s", tc.contentType, input, p.Raw, p.Bytes, tc.input)
		}
		if task := b.task(id); string(task.Input) != strings.TrimSpace(tc.input) {
			t.Errorf("%s: shown as %.60s", tc.contentType, task.Input)
		}
	}
	if _, p := b.direct("task=etl.load", "", "Content-Type: "); p.Input != nil || p.Args != nil {
		t.Errorf("no body is %s", p.Input)
	}
	if _, p := b.direct("task=etl.load", "", "Content-Type: image/png"); string(p.Input) != `""` || !p.Bytes {
		t.Errorf("an empty file is %s", p.Input)
	}
	if _, p := b.direct("task=etl.load&stdin=json", "\x00", "Content-Type: image/png"); string(p.Input) != `"AA=="` || p.Bytes {
		t.Errorf("%+v", p)
	}
}

func TestOptionsInTheQuery(t *testing.T) {
	t.Parallel()
	b := start(t)
	q := url.Values{"task": {"etl.load"}, "queue": {"7"}, "priority": {"9"}, "timeout": {"30s"}, "countdown": {"1.5"}, "expires": {"90"}, "retry.max": {"3"},
		"retry.backoff": {"2s"}, "retry.on": {"timeout", "5"}, "labels.customer": {"4711"}, "labels.a.b": {"c"}, "concurrency_key.key": {"1"},
		"concurrency_key.limit": {"2"},
		"unique_key":            {"17"}, "fairness_key": {"true"}, "redact": {"input"}, "headers": {`{"x":1}`}, "memory": {"32MiB"}, "ignore_result": {""},
		"rate_limit": {"10/s"}, "namespace": {b.ns}}
	id, p := b.direct(q.Encode(), "x", "Content-Type: image/png")
	v := b.stored(id)
	s := &v.Spec
	if s.Queue != "7" || s.Priority != 9 || s.Timeout != 30e9 || s.Retry.Max != 3 || s.Retry.Backoff != 2e9 || fmt.Sprint(s.Retry.On) != "[timeout 5]" ||
		!s.IgnoreResult ||
		s.Memory != 32<<20 || s.Rate.N != 10 || v.UniqueKey != "17" || v.FairnessKey != "true" || v.ConcurrencyKey != "1" || v.ConcurrencyLimit != 2 ||
		string(p.Labels) != `{"a.b":"c","customer":"4711"}` || string(p.Redact) != `["input"]` || string(p.Headers) != `{"x":1}` {
		t.Errorf("%+v\n%s %s %s", v, p.Labels, p.Redact, p.Headers)
	}
	if _, p := b.direct(`task=etl.load&args=[1,"a"]`, "", "Content-Type: "); string(p.Args) != `[1,"a"]` {
		t.Errorf("%s", p.Args)
	}
	if r, _ := b.direct(`task=etl.load&link=[{"task":"etl.main"}]`, "x", "Content-Type: text/plain"); r.Ordinal() != 1 {
		t.Error("a callback was lost")
	}
}

func TestDirectRefused(t *testing.T) {
	t.Parallel()
	b := start(t, limit(submit.Limits{Value: 100 << 10}))
	png := "Content-Type: image/png"
	for _, tc := range []struct{ query, body, header, code, says string }{
		{"task=etl.load&quue=x", "x", png, "invalid_field", `queue`},
		{"task=etl.load&queue=x&queue=y", "x", png, "invalid_field", "given twice"},
		{"task=etl.load&retry=3&retry.max=3", "x", png, "invalid_field", "given twice"},
		{"task=etl.load&priority=high", "x", png, "invalid_field", "must be a whole number"},
		{"task=etl.load&input=1", "x", png, "invalid_field", "use one of them"},
		{"task=etl.load&args=[1]", "x", png, "invalid_field", "together with args"},
		{"task=", "x", png, "invalid_field", "required"},
		{"task=nope", "x", png, "invalid_field", "MODULE.TASK"},
		{"task=etl.load", "1,\"queue\":\"x\"", "Content-Type: application/json", "invalid_json", ""},
		{"task=etl.load", "\xff", "Content-Type: text/plain", "bad_request", "application/octet-stream"},
		{"task=etl.load", "x", "Content-Type: multipart/form-data; boundary=x", "unsupported_media_type", "--data-binary"},
		{"task=etl.load", strings.Repeat("x", 80<<10), png, "too_large", ""},
		{"task=etl.load", "x", png + "\nOrigin: http://evil.example", "forbidden_origin", ""},
	} {
		r := b.do("POST", "/v1/tasks?"+tc.query, tc.body, strings.Split(tc.header, "\n")...)
		var p wire.Problem
		if r.status < 400 {
			t.Errorf("%s: %d", tc.query, r.status)
			continue
		}
		p = r.problem(r.status, tc.code)
		if !strings.Contains(p.Detail, tc.says) {
			t.Errorf("%s: %s", tc.query, p.Detail)
		}
	}
	for _, input := range []string{`"a"`, `"AP8"`, `"AA==AA=="`, `"A\n"`, `1`} {
		b.do("POST", "/v1/tasks", `{"task":"etl.load","stdin":"base64","input":`+input+`}`).problem(400, "invalid_field")
	}
	b.do("POST", "/v1/tasks", `{"task":"etl.load","stdin":"base64","input":"\/+8="}`).ok(202, nil)
	if used := b.memory.Used(); used != 0 {
		t.Errorf("%d bytes of the budget are not given back", used)
	}
}

// An idempotency key covers the task, its options and its body. The order of
// the options does not matter.
func TestDirectTwice(t *testing.T) {
	t.Parallel()
	b := start(t)
	key, png := "Idempotency-Key: k", "Content-Type: image/png"
	first, _ := b.direct("task=etl.load&queue=q", "x", png, key)
	if again, _ := b.direct("queue=q&task=etl.load&consistency=stale", "x", png, key); again != first {
		t.Error("the repeat made a task")
	}
	b.do("POST", "/v1/tasks?task=etl.main&queue=q", "x", png, key).problem(409, "idempotency_conflict")
	b.do("POST", "/v1/tasks?task=etl.load&queue=q", "y", png, key).problem(409, "idempotency_conflict")
}
