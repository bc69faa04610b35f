package api_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

const mailTasks = `[{"name":"free"},{"name":"send",
	"params":{"type":"object","required":["to"],
		"properties":{"to":{"type":"array","items":{"type":"object","properties":{"email":{"type":"string","format":"email"}}}}}},
	"defaults":{"queue":"mail","priority":7,"timeout":"20s","soft_timeout":"10s","retry":{"max":4},"pool":"smtp","pool_slots":2,"labels":{"a":"1","b":"2"},
		"rate_limit":"10/s","max_deliveries":2,"memory":"32MiB","ack":"early","result_ttl":"1h","ignore_result":true,
		"expires":"1d","concurrency_key":{"key":"k","limit":2}}}]`

func TestArgumentsAreChecked(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.offer("mail", mailTasks)
	b.do("PUT", "/v1/pools/smtp", `{"slots":2}`).ok(201, nil)
	b.do("POST", "/v1/tasks", `{"task":"mail.send","input":{"to":[{"email":"a@b.c"}]}}`).ok(202, nil)
	p := b.do("POST", "/v1/tasks", `{"task":"mail.send","input":{"to":[{"email":"a@b.c"},{"email":"nobody"}]}}`).problem(400, "invalid_field")
	if p.Field != "input.to[1].email" || !strings.Contains(p.Detail, "it must have the format email") {
		t.Errorf("%+v", p)
	}
	p = b.do("POST", "/v1/tasks", `{"task":"mail.send","version":1}`).problem(400, "invalid_field")
	if p.Field != "kwargs.to" || !strings.Contains(p.Detail, "is required") {
		t.Errorf("%+v", p)
	}
	// The error names the call, and the whole batch is refused.
	p = b.do("POST", "/v1/tasks/batch", `[{"task":"mail.free","input":1},{"task":"mail.send","args":[{"to":1}]}]`).problem(400, "invalid_field")
	if p.Line != 2 || p.Field != "args[0].to" {
		t.Errorf("%+v", p)
	}
	b.do("POST", "/v1/tasks", `{"task":"mail.free","input":{"to":1}}`).ok(202, nil)
	b.do("POST", "/v1/tasks", `{"task":"mail.send","input":{"to":[]},"args":[]}`).problem(400, "invalid_field")
	// Inputs above 64 KiB are checked, too.
	large := fmt.Sprintf(`{"task":"mail.send","input":{"to":[{"email":"a@b.c","x":"%s"},{"email":"x"}]}}`, strings.Repeat("y", 1<<20))
	if p := b.do("POST", "/v1/tasks", large).problem(400, "invalid_field"); p.Field != "input.to[1].email" {
		t.Errorf("%+v", p)
	}
	if b.memory.Used() != 0 {
		t.Error("memory of the check was not given back")
	}
}

func TestDefaultsApply(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.offer("mail", mailTasks)
	b.do("PUT", "/v1/pools/smtp", `{"slots":2}`).ok(201, nil)
	b.do("PUT", "/v1/pools/other", `{"slots":1}`).ok(201, nil)
	spec := func(call string) queue.Spec { return b.stored(b.submit(call)).Spec }
	s := spec(`{"task":"mail.send","input":{"to":[]}}`)
	if s.Queue != "mail" || s.Priority != 7 || s.Timeout != 20e9 || s.SoftTimeout != 10e9 || s.Retry.Max != 4 || s.Pool != "smtp" || s.PoolSlots != 2 ||
		s.Rate.N != 10 || s.MaxDeliveries != 2 || s.Memory != 32<<20 || !s.AckEarly || s.ResultTTL != 3600e9 || !s.IgnoreResult {
		t.Errorf("%+v", s)
	}
	s = spec(`{"task":"mail.send","input":{"to":[]},"queue":"slow","priority":0,"timeout":"5s","retry":{"max":0},"pool":"other","ack":"late"}`)
	if s.Queue != "slow" || s.Priority != 0 || s.Timeout != 5e9 || s.SoftTimeout != 0 || s.Retry.Max != 0 || s.Pool != "other" || s.PoolSlots != 1 || s.AckEarly {
		t.Errorf("%+v", s)
	}
	s = spec(`{"task":"mail.send","input":{"to":[]},"soft_timeout":"1m"}`)
	if s.SoftTimeout != 60e9 || s.Timeout <= 60e9 {
		t.Errorf("%+v", s)
	}
	s = spec(`{"task":"mail.send","input":{"to":[]},"ignore_result":false}`)
	if s.IgnoreResult {
		t.Error("false does not override the task's ignore_result")
	}
	s = spec(`{"task":"mail.free"}`)
	if s.Queue != "default" || s.Pool != "" {
		t.Errorf("%+v", s)
	}
	if d := b.stored(b.submit(`{"task":"mail.send","input":{"to":[]}}`)); string(d.Payload.Labels) != `{"a":"1","b":"2"}` || d.ConcurrencyKey != "k" ||
		d.ConcurrencyLimit != 2 {
		t.Errorf("%s %+v", d.Payload.Labels, d.View)
	}
}

// Another node can have accepted what this one would not, because it is newer or has higher limits.
func TestTaskDefaults_areNeverIgnored(t *testing.T) {
	t.Parallel()
	b := start(t)
	const module = `{"kind":"reactor","tasks":[{"name":"free"},
		{"name":"schema","params":{"type":"nonsense"}},
		{"name":"newer","defaults":{"ack":"early","new_option":1}},
		{"name":"long","defaults":{"ack":"early","timeout":"100h"}}]}`
	b.apply(&command.PutDocument{Kind: command.KindModule, Namespace: b.ns, Name: "mail", Digest: b.keepBlob(wasm("")),
		Body: []byte(module), Attributes: command.Attributes{Tasks: []string{"free", "long", "newer", "schema"}}})
	for task, field := range map[string]string{"schema": "task", "newer": "task", "long": "timeout"} {
		if p := b.do("POST", "/v1/tasks", `{"task":"mail.`+task+`"}`).problem(400, "invalid_field"); p.Field != field {
			t.Errorf("%s: %+v", task, p)
		}
	}
	if s := b.stored(b.submit(`{"task":"mail.long","timeout":"1h"}`)).Spec; !s.AckEarly {
		t.Errorf("the other defaults were lost: %+v", s)
	}

	b.submit(`{"task":"mail.free"}`)
	b.apply(&command.PutDocument{Kind: command.KindRoutes, Namespace: b.ns, Name: command.KindRoutes,
		Body: []byte(`{"routes":[{"match":"*","queue":"mail","new_option":1}]}`)})
	b.do("POST", "/v1/tasks", `{"task":"mail.free"}`).problem(400, "invalid_field")
}

// An upload with an invalid manifest creates no version.
func TestUploadIsRefused(t *testing.T) {
	t.Parallel()
	b := start(t)
	for _, c := range []struct {
		offered []wire.ModuleTask
		want    string
	}{
		{[]wire.ModuleTask{{Name: "send", Params: []byte(`{"type":"nonsense"}`)}}, "params.type"},
		{[]wire.ModuleTask{{Name: "send", Params: []byte(`{"$ref":"file:///etc/passwd"}`)}}, "cannot be loaded"},
		{[]wire.ModuleTask{{Name: "send", Defaults: []byte(`{"memory":"1TiB"}`)}}, "memory"},
		{slices.Repeat([]wire.ModuleTask{{Name: "send", Params: []byte(`{"title":"` + strings.Repeat("x", 60<<10) + `"}`)}}, 70), "in total"},
	} {
		for i := range c.offered {
			c.offered[i].Name += strconv.Itoa(i)
		}
		p := b.do("PUT", "/v1/modules/bad", string(inprocess.Module(`"tasks":`+string(windrow.JSON(c.offered)))), wasmType).problem(422, "invalid_module")
		if !strings.Contains(p.Detail, c.want) {
			t.Errorf("got %s, want %s", p.Detail, c.want)
		}
	}
	b.do("GET", "/v1/modules/bad", "").problem(404, "module_not_found")
}
