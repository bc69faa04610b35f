package schema

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

const mail = `{"type":"object","required":["recipients"],"additionalProperties":false,"properties":{
	"recipients":{"type":"array","minItems":1,"items":{"$ref":"#/$defs/recipient"}},
	"how":{"anyOf":[{"$ref":"#/$defs/recipient"},{"type":"null"}]},
	"mode":{"enum":["fast","slow"]},"n":{"type":"integer","minimum":1,"maximum":9},
	"two words":{"type":"string","pattern":"^x"}},
	"$defs":{"recipient":{"type":"object","required":["email"],"properties":{"email":{"type":"string","format":"email"},"age":{"type":["integer","null"]}}}}}`

func call(t *testing.T, text string) *wire.Call {
	t.Helper()
	var c wire.Call
	if err := c.UnmarshalJSON([]byte(text)); err != nil {
		t.Fatal(err)
	}
	return &c
}

func TestCheck(t *testing.T) {
	s, err := Compile([]byte(mail))
	if err != nil {
		t.Fatal(err)
	}
	for given, want := range map[string]string{
		`{"input":{"recipients":[{"email":"a@b.c"}]}}`:                             ``,
		`{"kwargs":{"recipients":[{"email":"a@b.c","age":null}]}}`:                 ``,
		`{"args":[{"recipients":[{"email":"a@b.c"}]}]}`:                            ``,
		`{"args":[],"kwargs":{"recipients":[{"email":"a@b.c"}]}}`:                  ``,
		`{"input":{"recipients":[{"email":"a@b.c"},{"email":"x"}]}}`:               `input.recipients[1].email: is "x"; it must have the format email`,
		`{"input":{"recipients":[{"email":"a@b.c","age":"old"}]}}`:                 `input.recipients[0].age: must be null or a whole number, not a string`,
		`{"input":{"recipients":[{}]}}`:                                            `input.recipients[0].email: is required`,
		`{"input":{"recipients":[]}}`:                                              `input.recipients: has 0 elements; the minimum is 1`,
		`{"input":{"recipients":[{"email":"a@b.c"}],"how":{"email":1}}}`:           `input.how.email: must be a string, not a number`,
		`{"input":{"recipients":[{"email":"a@b.c"}],"how":1}}`:                     `input.how: must be an object, not a number; or must be null, not a number`,
		`{"input":{"recipients":[{"email":"a@b.c"}],"mode":"x"}}`:                  `input.mode: is "x"; it must be one of "fast", "slow"`,
		`{"input":{"recipients":[{"email":"a@b.c"}],"n":10,"z":1}}`:                "input.n: is 10; the maximum is 9\ninput.z: is not a known field",
		`{"input":{"recipients":[{"email":"a@b.c"}],"n":1.5}}`:                     `input.n: must be a whole number, not a number`,
		`{"input":{"recipients":[{"email":"a@b.c"}],"n":1e999999999}}`:             `input: has a number that is too large for 64-bit floats: use a string`,
		`{"input":{"recipients":[{"email":"a@b.c"}],"n":1e-999999999}}`:            `input: has a number that is too large for 64-bit floats: use a string`,
		`{"input":{"recipients":[{"email":"a@b.c"}],"two words":"y"}}`:             `input["two words"]: is "y"; it must match ^x`,
		`{"input":{"recipients":[{"email":"a@b.c"}],"z":1}}`:                       `input.z: is not a known field`,
		`{"args":[{"recipients":3}]}`:                                              `args[0].recipients: must be a list, not a number`,
		`{"kwargs":{}}`:                                                            `kwargs.recipients: is required`,
		`{}`:                                                                       `kwargs.recipients: is required`,
		`{"input":null}`:                                                           `input: must be an object, not null`,
		`{"args":[1,2]}`:                                                           `args: has 2 entries: this task accepts one, or kwargs, or an input`,
		`{"args":[1],"kwargs":{"n":1}}`:                                            `args: cannot be used together with kwargs: this task accepts only one of them`,
		`{"input":"` + strings.Repeat("x", MaxChecked) + `"}`:                      ``, // too large to be checked
		`{"input":{"recipients":[{"email":"a@b.c"}],"` + long(100) + `":{"x":1}}}`: `input["` + long(79) + `…]: is not a known field`,
	} {
		got := ""
		err := s.Check(call(t, given))
		if f, ok := errors.AsType[*wire.FieldError](err); err != nil && !ok {
			t.Errorf("%.200s: %v", given, err)
		} else if ok {
			got = f.Error()
		}
		if got != want {
			t.Errorf("%.200s:\n got %s\nwant %s", given, got, want)
		}
	}
}

func long(n int) string { return strings.Repeat("y", n) }

// TestCheck_wholeInput verifies the rule for functions that have one required
// parameter.
func TestCheck_wholeInput(t *testing.T) {
	for params, cases := range map[string]map[string]string{
		`{"type":"object","required":["order"],"additionalProperties":false,"x-windrow-args":["order","day"],"x-windrow-input":"order",
			"properties":{"order":{"type":"object","required":["lines"],"properties":{"lines":{"type":"array"}},"additionalProperties":false},"day":{"type":"string"}}}`: {
			`{"input":{"order":{"lines":[]},"day":"x"}}`: ``,
			`{"input":{"order":{"lines":1}}}`:            `input.order.lines: must be a list, not a number`,
			`{"input":{"lines":[]}}`:                     ``,
			`{"input":{"lines":1}}`:                      `input.lines: must be a list, not a number`,
			`{"input":{"lines":[],"order":1}}`:           `input.order: is not a known field`,
			`{"input":{}}`:                               `input.lines: is required`,
			`{"input":5}`:                                `input: must be an object, not a number`,
			`{"args":[{"lines":1,"other":1},2]}`:         "args[1]: must be a string, not a number\nargs[0].lines: must be a list, not a number\nargs[0].other: is not a known field",
			`{"kwargs":{"lines":[]}}`:                    "kwargs.lines: is not a known field\nkwargs.order: is required",
			`{}`:                                         `kwargs.order: is required`,
		},
		`{"type":"object","additionalProperties":false,"x-windrow-args":["n"],"x-windrow-input":"n","properties":{"n":{"type":"integer"}}}`: {
			`{"input":null}`: ``,
			`{"input":3}`:    ``,
			`{"input":{}}`:   ``,
			`{"input":"3"}`:  `input: must be a whole number, not a string`,
		},
		`{"type":"object","required":["n"],"x-windrow-check":false,"properties":{"n":{"type":"integer"}}}`: {
			`{"args":["x",2]}`: ``,
		},
		`{"type":"object","required":["n"],"x-windrow-args":["n"],"x-windrow-input":"n","properties":{"n":{"type":["integer","null"]}}}`: {
			`{"input":null}`:          ``,
			`{"input":{"n":1,"m":2}}`: ``,
			`{"input":{"m":2}}`:       `input: must be null or a whole number, not an object`,
		},
	} {
		s, err := Compile([]byte(params))
		if err != nil {
			t.Fatal(err)
		}
		for given, want := range cases {
			got := ""
			if err := s.Check(call(t, given)); err != nil {
				got = err.Error()
			}
			if got != want {
				t.Errorf("%s:\n got %s\nwant %s", given, got, want)
			}
		}
	}
}

func TestNamedArguments(t *testing.T) {
	s, err := Compile([]byte(`{"type":"object","required":["x"],"properties":{"x":{"type":"array","items":{"type":"integer"}},"y":{"type":"integer"}},"x-windrow-args":["x","y"]}`))
	if err != nil {
		t.Fatal(err)
	}
	for given, want := range map[string]string{
		`{"args":[[1],2]}`:                  ``,
		`{"args":[[1]],"kwargs":{"y":1}}`:   ``,
		`{"kwargs":{"x":[1]}}`:              ``,
		`{"args":[[1,"a"]]}`:                `args[0][1]: must be a whole number, not a string`,
		`{"args":[[1],2,3]}`:                `args: has 3 entries: this task accepts at most 2: x, y`,
		`{"args":[[1]],"kwargs":{"x":[1]}}`: `kwargs.x: is set twice, here and as args[0]`,
		`{"args":[[1]],"kwargs":{"y":"a"}}`: `kwargs.y: must be a whole number, not a string`,
	} {
		got := ""
		if err := s.Check(call(t, given)); err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", given, got, want)
		}
	}
}

// If a schema does not allow an object, a call without arguments passes null.
func TestOneValue(t *testing.T) {
	s, err := Compile([]byte(`{"type":["string","null"]}`))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Check(call(t, `{}`)); err != nil {
		t.Error(err)
	}
	if err := s.Check(call(t, `{"args":[1]}`)); err == nil {
		t.Error("a number was taken")
	}
}

func TestCompileRefuses(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret.json")
	if err := os.WriteFile(secret, []byte(`{"const":"s3cret"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	var doubled []string
	for i := range 40 {
		doubled = append(doubled, fmt.Sprintf(`"d%d":{"allOf":[{"$ref":"#/$defs/d%d"},{"$ref":"#/$defs/d%d"}]}`, i, i+1, i+1))
	}
	for name, c := range map[string]struct{ schema, want string }{
		"text":       {`nonsense`, "invalid character"},
		"a list":     {`[]`, "not valid"},
		"a type":     {`{"type":"strnig"}`, `params.type`},
		"within":     {`{"properties":{"a":{"minLength":-1}}}`, "params.properties.a.minLength"},
		"a file":     {`{"$ref":"file://` + secret + `"}`, "cannot be loaded"},
		"the net":    {`{"$ref":"http://127.0.0.1:1/x.json"}`, "cannot be loaded"},
		"a dialect":  {`{"$schema":"http://json-schema.org/draft-07/schema#"}`, "$schema is"},
		"deep":       {`{"properties":{"a":{"$schema":"http://127.0.0.1:1/meta","$id":"http://x/y"}}}`, "cannot be loaded"},
		"nowhere":    {`{"$ref":"#/$defs/none"}`, "not valid"},
		"a pattern":  {`{"pattern":"("}`, "not valid"},
		"a number":   {`{"minimum":1e999999999}`, "64-bit float"},
		"size":       {`{"title":"` + long(MaxSchema) + `"}`, "bytes"},
		"itself":     {`{"$ref":"#"}`, "endlessly"},
		"each other": {`{"$ref":"#/$defs/a","$defs":{"a":{"anyOf":[{"$ref":"#/$defs/b"}]},"b":{"not":{"$ref":"#/$defs/a"}}}}`, "endlessly"},
		"doubling":   {`{"$ref":"#/$defs/d0","$defs":{` + strings.Join(doubled, ",") + `,"d40":{"type":"string"}}}`, "more than 1000 times"},
		"by depth": {`{"$ref":"#/$defs/n","$defs":{"n":{"allOf":[{"additionalProperties":{"$ref":"#/$defs/n"}},{"additionalProperties":{"$ref":"#/$defs/n"}}]}}}`,
			"more than 1000 times"},
		"dynamic": {`{"$dynamicRef":"#x","$dynamicAnchor":"x"}`, "$dynamicRef"},
		"meta":    {`{"$ref":"https://json-schema.org/draft/2020-12/schema"}`, "$dynamicRef"},
	} {
		if _, err := Compile([]byte(c.schema)); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: got %v, want %s", name, err, c.want)
		}
	}
}

// TestCompileTakes checks that realistic schemas are not refused because of
// their cost.
func TestCompileTakes(t *testing.T) {
	var forms, fields []string
	for i := range 60 {
		forms = append(forms, fmt.Sprintf(`{"type":"object","required":["kind"],"properties":{"kind":{"const":"k%d"},"next":{"$ref":"#"}}}`, i))
		fields = append(fields, fmt.Sprintf(`"f%d":{"$ref":"#/$defs/leaf"}`, i))
	}
	for _, schema := range []string{
		`true`, `{}`, mail,
		`{"type":"object","properties":{"left":{"$ref":"#"},"right":{"$ref":"#"},"value":{"type":"number"}}}`,
		`{"type":"object","properties":{"children":{"type":"array","items":{"$ref":"#"}}}}`,
		`{"type":"object","properties":{"form":{"oneOf":[` + strings.ReplaceAll(strings.Join(forms, ","), `{"$ref":"#"}`, `{"type":"string"}`) + `]}}}`,
		`{"type":"object","properties":{` + strings.Join(fields, ",") + `},"$defs":{"leaf":{"type":"string"}}}`,
	} {
		if _, err := Compile([]byte(schema)); err != nil {
			t.Errorf("%.100s: %v", schema, err)
		}
	}
}

// FuzzCompile checks that no schema and no value crashes the node, and that
// errors name the invalid field.
func FuzzCompile(f *testing.F) {
	f.Add(mail, `{"recipients":[{"email":"x"}]}`)
	f.Add(`{"type":"array","prefixItems":[{"const":1}],"items":false,"contains":{"multipleOf":3}}`, `[1,2]`)
	f.Add(`{"$defs":{"a":{"$anchor":"a","if":{"type":"string"},"then":{"format":"uuid"}}},"patternProperties":{"^x":{"$ref":"#a"}}}`, `{"xy":"z"}`)
	f.Fuzz(func(t *testing.T, schema, value string) {
		s, err := Compile([]byte(schema))
		if err != nil || !json.Valid([]byte(value)) {
			return
		}
		err = s.Check(&wire.Call{Task: "m.t", Input: json.RawMessage(value)})
		if e, ok := errors.AsType[*wire.FieldError](err); err != nil && (!ok || !strings.HasPrefix(e.Field, "input") || e.Reason == "") {
			t.Fatalf("%v", err)
		}
	})
}

func BenchmarkCheck(b *testing.B) {
	s, err := Compile([]byte(mail))
	if err != nil {
		b.Fatal(err)
	}
	c := &wire.Call{Input: json.RawMessage(`{"recipients":[{"email":"a@b.c","age":3}],"mode":"fast","n":3}`)}
	for b.Loop() {
		if err := s.Check(c); err != nil {
			b.Fatal(err)
		}
	}
}

// Results of other tasks may contain additional fields. All other rules apply.
func TestLenient(t *testing.T) {
	strict, err := Compile([]byte(mail))
	if err != nil {
		t.Fatal(err)
	}
	s := strict.Lenient()
	const to = `"recipients":[{"email":"a@b.c"}]`
	for given, want := range map[string]string{
		`{` + to + `}`:                             ``,
		`{` + to + `,"z":1}`:                       ``,
		`{` + to + `,"z":1,"n":10}`:                `input.n: is 10; the maximum is 9`,
		`{"z":1}`:                                  `input.recipients: is required`,
		`{` + to + `,"how":{"email":"a@b.c"}}`:     ``,
		`{` + to + `,"how":{"email":1,"z":2}}`:     `input.how.email: must be a string, not a number`,
		`{` + to + `,"how":{"z":2},"two words":1}`: "input.how.email: is required\ninput[\"two words\"]: must be a string, not a number",
	} {
		err := s.Check(call(t, `{"input":`+given+`}`))
		if got := fmt.Sprint(err); got != want && (err != nil || want != "") {
			t.Errorf("%s: %s, want %s", given, got, want)
		}
	}
	forms, err := Compile([]byte(`{"anyOf":[{"type":"object","additionalProperties":false,"properties":{"a":{"type":"string"}}},{"type":"null"}]}`))
	if err != nil {
		t.Fatal(err)
	}
	if err := forms.Lenient().Check(call(t, `{"input":{"b":1}}`)); err != nil {
		t.Error(err)
	}
	if err := forms.Lenient().Check(call(t, `{"input":{"a":1,"b":1}}`)); err == nil {
		t.Error("a wrong field passed with an unknown one")
	}
	if strict.Check(call(t, `{"input":{`+to+`,"z":1}}`)) == nil {
		t.Error("the strict one has become lenient")
	}
}
