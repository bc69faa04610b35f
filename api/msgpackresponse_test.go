package api_test

import (
	"encoding/json"
	"io"
	"reflect"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/api/msgpack"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// unpacked decodes the MessagePack of an answer.
func (a *answer) unpacked() any {
	a.t.Helper()
	text, err := io.ReadAll(msgpack.NewReader(strings.NewReader(a.body)))
	if err != nil {
		a.t.Fatalf("%v in %.80q", err, a.body)
	}
	return value(a.t, string(text))
}

func value(t testing.TB, text string) (v any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatalf("%v in %.80s", err, text)
	}
	return v
}

func TestPackedAnswers(t *testing.T) {
	t.Parallel()
	b := start(t)
	small := b.submit(`{"task":"etl.load","input":{"n":[1,-2.5,"ä\n"]},"labels":{"a":"1"}}`)
	large := b.submit(`{"task":"etl.load","input":"` + strings.Repeat("x", 100_000) + `"}`) // stored as a blob, which is streamed
	for _, path := range []string{"/v1/tasks/" + small.String(), "/v1/tasks/" + large.String(), "/v1/tasks", "/v1/modules/etl", "/v1/queues/default/dead"} {
		plain := b.do("GET", path, "")
		for _, accept := range []string{"application/msgpack", "application/vnd.msgpack", "application/json;q=0.5, application/x-msgpack"} {
			a := b.do("GET", path, "", "Accept: "+accept, "Accept-Encoding: identity")
			kind := a.header.Get("Content-Type")
			if a.status != 200 || !strings.Contains(accept, kind) || !strings.Contains(kind, "msgpack") || a.header.Get("Vary") == "" ||
				!reflect.DeepEqual(a.unpacked(), value(t, plain.body)) {
				t.Errorf("%s %s: %d %s %.200q", path, accept, a.status, kind, a.body)
			}
		}
		for _, accept := range []string{"", "*/*", "application/json", "application/json, application/msgpack;q=0.5", "application/msgpack;q=0"} {
			if a := b.do("GET", path, "", "Accept: "+accept); a.header.Get("Content-Type") != wire.TypeJSON {
				t.Errorf("%s: Accept: %s got %s", path, accept, a.header.Get("Content-Type"))
			}
		}
	}
	b.do("GET", "/v1/tasks/none", "", "Accept: application/msgpack").problem(404, "not_found")
	a := b.do("POST", "/v1/tasks", packedCall("\x91\x07"), msgpackType, "Accept: application/msgpack")
	if got, ok := a.unpacked().(map[string]any); a.status != 202 || !ok || got["task"] != "etl.load" {
		t.Errorf("%d %q", a.status, a.body)
	}
	if used := b.memory.Used(); used != 0 {
		t.Errorf("%d bytes of the budget are not given back", used)
	}
}
