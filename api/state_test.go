package api_test

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestState_isSetAndRead(t *testing.T) {
	t.Parallel()
	b := start(t)
	const path = "/v1/state/customer%2F42%20%C3%BC"
	b.do("GET", path, "").problem(404, wire.CodeNotFound)
	var e wire.StateEntry
	b.do("PUT", path, `{"value": {"a": [1, null]}, "ttl": "1h"}`).ok(200, &e)
	if e.Key != "customer/42 ü" || string(e.Value) != `{"a":[1,null]}` || e.Task != "" || e.Version == 0 {
		t.Errorf("%+v", e)
	}
	b.do("GET", path+"?task=etl.load", "").problem(404, wire.CodeNotFound)
	b.do("PUT", path+"?task=etl.load", `{"value": null, "if_version": 0}`).ok(200, &e)
	b.do("PUT", path+"?task=etl.load", `{"value": 1, "if_version": 0}`).problem(409, wire.CodeConflict)
	if e.Task != "etl.load" || string(e.Value) != "null" {
		t.Errorf("%+v", e)
	}
	b.do("DELETE", path, "").ok(204, nil)
	b.do("DELETE", path, "").ok(204, nil)
	b.do("GET", path, "").problem(404, wire.CodeNotFound)
	b.do("PUT", path, `{}`).problem(400, wire.CodeInvalidField)
	b.do("PUT", path, `{"value": "`+strings.Repeat("x", 64<<10)+`"}`).problem(400, wire.CodeInvalidField)
	b.do("PUT", path+"?task=9", `{"value": 1}`).problem(400, wire.CodeBadRequest)
	b.do("PUT", "/v1/state/"+strings.Repeat("x", 257), `{"value": 1}`).problem(400, wire.CodeBadRequest)
}

func TestStateTransaction_changesAllOrNone(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("POST", "/v1/state?task=etl.load",
		`{"changes": [{"key": "n", "add": 2}, {"key": "n", "add": 3}, {"key": "s", "value": "x"}, {"key": "n", "shared": true, "add": 1}]}`).ok(204, nil)
	b.do("POST", "/v1/state?task=etl.load", `{"changes": [{"key": "n", "delete": true}, {"key": "s", "add": 1}]}`).problem(409, wire.CodeNotNumber)
	var list wire.List[wire.StateEntry]
	b.do("GET", "/v1/state?limit=2", "").ok(200, &list)
	if len(list.Items) != 2 || list.Items[0].Task != "" || string(list.Items[1].Value) != "5" || list.NextCursor == "" {
		t.Errorf("%+v", list)
	}
	b.do("GET", "/v1/state?limit=2&cursor="+list.NextCursor, "").ok(200, &list)
	if len(list.Items) != 1 || list.Items[0].Key != "s" {
		t.Errorf("%+v", list)
	}
	b.do("GET", "/v1/state?task=etl.load&prefix=n", "").ok(200, &list)
	if len(list.Items) != 1 {
		t.Errorf("%+v", list)
	}
	for _, body := range []string{`{"changes": []}`, `{"changes": [{"key": ""}]}`, `{"changes": [{"key": "n", "add": 1, "delete": true}]}`,
		`{"changes": [{"key": "n", "add": 0.5}]}`} {
		b.do("POST", "/v1/state", body).problem(400, wire.CodeInvalidField)
	}
}
