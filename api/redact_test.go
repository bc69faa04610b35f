package api_test

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Readers see only the permitted part of the arguments. The task receives all
// of them.
func TestRedact(t *testing.T) {
	t.Parallel()
	b := start(t)
	for _, c := range []struct{ call, args, kwargs, input string }{
		{`{"task":"etl.load","args":["secret",{"k":["a","secret"]}],"kwargs":{"password":"secret","user":"u"},"redact":["args.0","args.1.k.1","kwargs.password",` +
			`"kwargs.none","args.7"]}`,
			`["***",{"k":["a","***"]}]`, `{"password":"***","user":"u"}`, ``},
		{`{"task":"etl.load","args":["secret"],"kwargs":{"a":"secret"},"redact":["args","kwargs"]}`, `["***"]`, `{"***":"***"}`, ``},
		{`{"task":"etl.load","input":{"token":"secret","n":12345678901234567890},"redact":["input.token"]}`, ``, ``, `{"n":12345678901234567890,"token":"***"}`},
		{`{"task":"etl.load","input":"secret","redact":["input"]}`, ``, ``, `"***"`},
		{`{"task":"etl.load","input":"secret` + strings.Repeat("x", queue.MaxInline) + `","redact":["input.a"]}`, ``, ``, `"***"`},
		{`{"task":"etl.load","args":["secret` + strings.Repeat("x", queue.MaxInline) + `"],"redact":["args.0"]}`, `["***"]`, `{}`, ``},
	} {
		id := b.submit(c.call)
		p := b.spy.proposed()[0].(*command.Submit).Calls.List[0].Payload
		if kept, err := queue.DecodePayload(p); err != nil || kept.Blob == "" && !strings.Contains(string(p), "secret") {
			t.Errorf("%.80s: the task is not given what was sent: %s %v", c.call, p, err)
		}
		a := b.do("GET", "/v1/tasks/"+id.String(), "")
		var shown wire.Task
		a.ok(200, &shown)
		if strings.Contains(a.body, "secret") || strings.Contains(a.body, "_digest") {
			t.Errorf("%.80s: shown %.300s", c.call, a.body)
		}
		if string(shown.Args) != c.args || string(shown.Kwargs) != c.kwargs || string(shown.Input) != c.input || len(shown.Redact) == 0 {
			t.Errorf("%.80s: shown args %s, kwargs %s, input %s, redact %v", c.call, shown.Args, shown.Kwargs, shown.Input, shown.Redact)
		}
	}
}

// TestShadowAndExpected checks that a task and the lists contain shadow and
// expected.
func TestShadowAndExpected(t *testing.T) {
	t.Parallel()
	b := start(t)
	id := b.submit(`{"task":"etl.load","shadow":"import of \"May\"","expected":["not_found"],"retry":{"max":1,"backoff":"1ms"}}`)
	b.fail(id, "other", "")
	b.fail(id, "not_found", "none")
	var list wire.List[wire.Task]
	b.do("GET", "/v1/tasks", "").ok(200, &list)
	got := b.task(id)
	if got.Shadow != `import of "May"` || list.Items[0].Shadow != got.Shadow || !got.Error.Expected || got.Attempts[0].Error.Expected ||
		!got.Attempts[1].Error.Expected {
		t.Errorf("shown %+v and %+v", got, list.Items[0])
	}
}

// The state machine receives the keys of debounce and throttle. Its refusals
// name the task that was accepted.
func TestPace(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.submit(`{"task":"etl.load","debounce":{"key":"d","wait":"5s","max_wait":"1m"}}`)
	b.submit(`{"task":"etl.load","throttle":{"key":"t","every":60}}`)
	proposed := b.spy.proposed()
	first, second := proposed[0].(*command.Submit).Calls.List[0], proposed[1].(*command.Submit).Calls.List[0]
	if first.Debounce != (command.Debounce{Key: "d", Wait: 5e9, MaxWait: 60e9}) || second.Throttle != (command.Throttle{Key: "t", Every: 60e9}) {
		t.Errorf("%+v, %+v", first, second)
	}
	for body, field := range map[string]string{
		`{"task":"etl.load","debounce":{"wait":1}}`:                                         "debounce.key",
		`{"task":"etl.load","debounce":{"key":"k"}}`:                                        "debounce.wait",
		`{"task":"etl.load","debounce":{"key":"k","wait":2,"max_wait":1}}`:                  "debounce.max_wait",
		`{"task":"etl.load","debounce":{"key":"k","every":1}}`:                              "debounce.every",
		`{"task":"etl.load","throttle":{"every":1,"key":""}}`:                               "throttle.key",
		`{"task":"etl.load","throttle":{"key":"k","every":0}}`:                              "throttle.every",
		`{"task":"etl.load","link":[{"task":"etl.main"}],"throttle":{"key":"k","every":1}}`: "debounce",
		`{"task":"etl.load","redact":["args.0","labels"]}`:                                  "redact[1]",
		`{"task":"etl.load","expected":[""]}`:                                               "expected",
		`{"task":"etl.load","shadow":"` + strings.Repeat("x", 257) + `"}`:                   "shadow",
	} {
		if p := b.do("POST", "/v1/tasks", body).problem(400, wire.CodeInvalidField); p.Field != field {
			t.Errorf("%.90s blames %q, want %q", body, p.Field, field)
		}
	}
	if p := b.do("POST", "/v1/tasks/batch", "["+strings.Repeat(`{"task":"etl.load"},`, 600)+`{"task":"etl.load","debounce":{"key":"k","wait":1}}]`).problem(400,
		wire.CodeInvalidField); p.Field != "debounce" {
		t.Errorf("a large batch: %+v", p)
	}
}
