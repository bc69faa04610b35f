package schema

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// listOf returns a list with n copies of an item.
func listOf(item string, n int) string { return "[" + strings.Repeat(item+",", n-1) + item + "]" }

// numbered returns n texts with a number each, separated by commas.
func numbered(format string, n int) string {
	list := make([]string, n)
	for i := range list {
		list[i] = fmt.Sprintf(format, i, i+1)
	}
	return strings.Join(list, ",")
}

// FuzzMemory checks that no schema and no value needs more than MaxMemory, besides the decoded value.
func FuzzMemory(f *testing.F) {
	strings900 := listOf(`{"type":"string"}`, 900)
	f.Add(`{"items":{"allOf":`+strings900+`}}`, listOf("0", 2000))
	f.Add(`{"not":{"items":{"anyOf":`+strings900+`}}}`, listOf("0", 2000))
	f.Add(`{"items":{"type":"string"}}`, listOf("0", 500_000))
	f.Add(`{"items":{"required":[`+numbered(`"%[1]d"`, 4000)+`]}}`, listOf("{}", 2000))
	f.Add(`{"allOf":`+listOf(`{"additionalProperties":false}`, 900)+`}`, "{"+numbered(`"%[1]d":0`, 5000)+"}")
	f.Add(`{"unevaluatedItems":false,"$ref":"#/$defs/d0","$defs":{`+numbered(`"d%d":{"$ref":"#/$defs/d%d"}`, 300)+`,"d300":{}}}`, listOf("0", 30_000))
	f.Add(`{"allOf":[`+numbered(`{"pattern":"%[1]d`+strings.Repeat("a{999}", 600)+`"}`, 15)+`]}`, `"a"`)
	f.Add(`{"format":"regex"}`, `"`+strings.Repeat("a{999}", 3000)+`"`)
	f.Add(strings.Repeat(`{"not":`, 8000)+"0"+strings.Repeat("}", 8000), "0")
	f.Add(strings.Repeat(`{"not":`, 190)+`{"allOf":`+listOf("0", 30_000)+strings.Repeat("}", 191), "0")
	f.Add(`{"properties":{"`+strings.Repeat("x", 30_000)+`":{"allOf":`+listOf("{}", 10_000)+`}}}`, "0")
	f.Fuzz(func(t *testing.T, schema, value string) {
		peakmem.Check(t, MaxMemory+queue.DecodedSize*int64(len(value)), func() {
			if s, err := Compile([]byte(schema)); err == nil {
				_ = s.Value("value", []byte(value))
			}
		})
	})
}

func TestCheck_largeValuesKeepTheirResult(t *testing.T) {
	const either = `{"anyOf":[{"items":{"type":"string"}},{"items":{"type":"integer"}}]}`
	for _, c := range []struct{ schema, value, asArgument, asValue string }{
		{`{"items":{"type":"string"}}`, listOf("0", 50_000), "input[0]: must be a string, not a number\nand many more", ""},
		{`{"items":{"type":"integer"}}`, strings.Replace(listOf("0", 50_000), "0]", "null]", 1), "input[49999]: must be a whole number, not null", ""},
		{`{"items":{"anyOf":[{"type":"string"},{"type":"null"}]}}`, listOf("null", 50_000), "<nil>", ""},
		{`{"allOf":[{"items":true}],"unevaluatedItems":false}`, listOf("0", 5000), "<nil>", ""},
		{`{"allOf":[{"contains":{"const":0}}],"unevaluatedItems":false}`, "[1," + listOf("0", 5000)[1:], "input[0]: is not allowed", ""},
		{either, listOf("0", 5000), "<nil>", ""},
		{either, listOf("0", 50_000), "<nil>", "input: " + tooExpensive},
	} {
		s, err := Compile([]byte(c.schema))
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(s.Check(&wire.Call{Input: json.RawMessage(c.value)})); got != c.asArgument {
			t.Errorf("%s, as an argument: %s, want %s", c.schema, got, c.asArgument)
		}
		if c.asValue == "" {
			c.asValue = c.asArgument
		}
		if got := fmt.Sprint(s.Value("input", []byte(c.value))); got != c.asValue {
			t.Errorf("%s, as a value: %s, want %s", c.schema, got, c.asValue)
		}
	}
}
