package callargs

import "testing"

func TestExampleInput(t *testing.T) {
	for schema, want := range map[string]string{
		`{"type":"object","properties":{"a":{"type":"string"}}}`: "",
		`{"required":["a","b"],"properties":{"a":{"type":["null","integer"],"minimum":3},"b":{"type":"string","enum":["x",` +
			`"y"]}}}`: `{"a": 3, "b": "x"}`,
		`{"$defs":{"O":{"type":"object","required":["d"],"properties":{"d":{"type":"string","format":"date"}}}},"required":["o"],` +
			`"properties":{"o":{"$ref":"#/$defs/O"}}}`: `{"o": {"d": "2027-01-31"}}`,
		`{"required":["a"],"properties":{"a":{"type":"array","items":{"anyOf":[{"type":"boolean"},` +
			`{"type":"null"}]}}}}`: `{"a": [true]}`,
		`{"$defs":{"T":{"type":"array","items":{"$ref":"#/$defs/T"}}},"required":["t"],` +
			`"properties":{"t":{"$ref":"#/$defs/T"}}}`: `{"t": [[[[null]]]]}`,
		`{"required":["a","name","order_id","to_email"],"properties":{"name":{}}}`: `{"a": 1, "name": "text", "order_id": 1, "to_email": "ada@example.com"}`,
		`true`: "",
		`{"required":["a"],"properties":{"a":{"type":"object","properties":{"unitPrice":{"type":"number"},"unit_price":{"type":"number"}},` +
			`"allOf":[{"anyOf":[{"required":["unitPrice"]},{"required":["unit_price"]}]}]}}}`: `{"a": {"unitPrice": 1}}`,
		`{"required":["a"],"properties":{"a":{"oneOf":[{"const":"x"},{"const":"y"}]}}}`: `{"a": "x"}`,
	} {
		if got := exampleInput([]byte(schema)); got != want {
			t.Errorf("%s: got %s, want %s", schema, got, want)
		}
	}
	if got, want := ExampleFlag("input", []byte(`{"required":["a"],"properties":{"a":{"examples":["it's"]}}}`)), ` --input '{"a": "it'\''s"}'`; got != want {
		t.Errorf("got %s", got)
	}
}
