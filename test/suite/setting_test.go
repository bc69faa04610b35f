package suite

import (
	"encoding/json"
	"strings"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (s *suite) variables() {
	t, ctx := s.T, bounded(s.T)
	key := "suite-" + strings.ToLower(windrow.NewIdempotencyKey())
	v := must[*wire.Variable](t)(s.c.Variables.Put(ctx, key, wire.VariableSettings{Value: json.RawMessage(`{"a":[1,null]}`), Description: "why"}))
	if string(v.Value) != `{"a":[1,null]}` || v.Key != key || v.Version != 1 || v.Description != "why" {
		t.Fatalf("made %+v", v)
	}
	must[*wire.Variable](t)(s.c.Variables.Put(ctx, key, wire.VariableSettings{Value: json.RawMessage(`7`)}))
	if v := must[*wire.Variable](t)(s.c.Variables.Get(ctx, key)); string(v.Value) != "7" || v.Version != 2 || v.Description != "" {
		t.Errorf("changed %+v", v)
	}
	found := false
	for _, v := range must[[]wire.Variable](t)(windrow.Collect(s.c.Variables.List(ctx), 0)) {
		found = found || v.Key == key
	}
	if !found {
		t.Error("the list lacks the variable")
	}
	if err := s.c.Variables.Delete(ctx, key); err != nil {
		t.Fatal(err)
	}
	_, err := s.c.Variables.Get(ctx, key)
	refused(t, err, 404, wire.CodeNotFound)
}

func (s *suite) connections() {
	t, ctx := s.T, bounded(s.T)
	name := "suite-" + strings.ToLower(windrow.NewIdempotencyKey())
	c := must[*wire.Connection](t)(s.c.Connections.Put(ctx, name, wire.ConnectionSettings{URI: "postgresql://etl@localhost:1/shop?sslmode=disable"}))
	if c.Type != wire.ConnectionPostgres || c.Host != "localhost" || c.Port != 1 || c.Schema != "shop" || c.Login != "etl" ||
		string(c.Extra["sslmode"]) != `"disable"` {
		t.Errorf("made %+v", c)
	}
	if result := must[*wire.ConnectionTest](t)(s.c.Connections.Test(ctx, name, "")); result.OK || result.Error == "" {
		t.Errorf("the test returned %+v", result)
	}
	if err := s.c.Connections.Delete(ctx, name); err != nil {
		t.Fatal(err)
	}
	_, err := s.c.Connections.Test(ctx, name, "")
	refused(t, err, 404, wire.CodeNotFound)
	_, err = s.c.Connections.Put(ctx, name, wire.ConnectionSettings{URI: "localhost"})
	refused(t, err, 400, wire.CodeInvalidField)
}
