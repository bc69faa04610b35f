package e2e

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// wrongs contains values of every type. Those that a schema does not allow must
// be refused.
var wrongs = []any{true, json.Number("-1"), json.Number("1.5"), json.Number("1e30"), "§ no", map[string]any{}, map[string]any{"§": json.Number("1")}, []any{}, []any{map[string]any{}},
	[]any{json.Number("1")}, strings.Repeat("x", 2000), nil}

// invalid sends requests with one mistake each.
func (c *contract) invalid(op operation) {
	c.t.Helper()
	refused := func(what string, r *request) {
		c.t.Helper()
		if status := c.send(op, r); status < 400 {
			c.t.Errorf("%s: %s was answered by %d: %v %.300q", op.id, what, status, r.query, r.body)
		}
	}
	params, _ := op.def["parameters"].([]any)
	for _, p := range params {
		p := c.follow(p)
		for _, bad := range []any{"§ no", "-1", "1.5", "99999999999999999999", strings.Repeat("x", 2000)} {
			if c.allows(p["schema"], bad.(string)) {
				continue
			}
			r := c.request(op, 0)
			c.set(r, p["in"].(string), p["name"].(string), bad.(string))
			refused(p["name"].(string), r)
		}
	}
	if len(c.content(op)) == 0 {
		return
	}
	r := c.request(op, 0)
	r.contentType = "text/plain"
	refused("a text", r)
	media, ok := c.content(op)["application/json"].(map[string]any)
	if !ok || c.content(op)["application/wasm"] != nil {
		r := c.request(op, 0)
		r.body = []byte("nonsense")
		refused("nonsense", r)
		return
	}
	for _, body := range c.broken(op, media) {
		if v, err := jsonschema.UnmarshalJSON(bytes.NewReader(body)); err == nil && c.check(media["schema"]).Validate(v) == nil {
			continue // any JSON value is valid
		}
		r := c.request(op, 0)
		r.contentType, r.body = "application/json", body
		refused("the body", r)
	}
}

// allows reports whether a parameter can have the given value.
func (c *contract) allows(schema any, text string) bool {
	var v any = text
	if c.follow(schema)["type"] == "integer" {
		v = json.Number(text)
	}
	return c.check(schema).Validate(v) == nil
}

// broken returns bodies that the document does not allow.
func (c *contract) broken(op operation, media map[string]any) [][]byte {
	bodies := [][]byte{[]byte("{"), []byte("nonsense"), []byte(`{"a":1}x`), []byte(`"text"`), []byte("\xff")}
	s := c.follow(media["schema"])
	wrap := func(v map[string]any) any { return v }
	if s["type"] == "array" {
		s = c.follow(s["items"])
		wrap = func(v map[string]any) any { return []any{v} }
	}
	base := func() map[string]any {
		out := map[string]any{}
		required, _ := s["required"].([]any)
		for _, name := range required {
			out[name.(string)] = c.value(op, name.(string), s["properties"].(map[string]any)[name.(string)], 1)
		}
		return out
	}
	with := base()
	with["no_such_field"] = true
	bodies = append(bodies, encode(wrap(with)))
	properties, _ := s["properties"].(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		without := base()
		if _, ok := without[name]; ok {
			delete(without, name)
			bodies = append(bodies, encode(wrap(without)))
		}
		for _, v := range wrongs {
			if c.check(properties[name]).Validate(v) != nil {
				with := base()
				with[name] = v
				bodies = append(bodies, encode(wrap(with)))
			}
		}
	}
	return bodies
}
