package wire

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
)

const wholeCall = `{"task":"etl.load","args":[1,"two",{"three":3}],"kwargs":{"a":null},"argv":["-c",""],"queue":"q","priority":0,` +
	`"countdown":"10s","eta":"2026-01-31T08:30:00.000000000Z","expires":"1h","timeout":"1m","soft_timeout":"30s","cpu_timeout":"10s",` +
	`"memory":67108864,"retry":{"max":3,"backoff":"0s","factor":1.5,"max_backoff":"1m","jitter":"none","on":["trap"],"not_on":["x"]},` +
	`"ack":"early","max_deliveries":5,"id":"own","idempotency_key":"i","unique_key":"u","concurrency_key":{"key":"k","limit":4},` +
	`"fairness_key":"f","debounce":{"key":"d","wait":"5s","max_wait":"1m"},"throttle":{"key":"t","every":"1m"},"rate_limit":"10/s","pool":"p","pool_slots":2,"link":[{"task":"a.b"}],` +
	`"link_error":[{"task":"c.d","args":[]}],` +
	`"ignore_result":true,"result_ttl":"48h","immutable":true,"version":7,"labels":{"env":"prod"},"headers":{"h":[1]},` +
	`"shadow":"shown","redact":["args.0"],"expected":["not_found"],"stdin":"raw","output":"text"}`

func TestCallRoundTrip(t *testing.T) {
	var c Call
	if err := json.Unmarshal([]byte(wholeCall), &c); err != nil {
		t.Fatal(err)
	}
	out, err := json.Marshal(c)
	if err != nil || string(out) != wholeCall {
		t.Fatalf("%v\ngot  %s\nwant %s", err, out, wholeCall)
	}
}

func TestCall_secondNamesOfFields(t *testing.T) {
	var c Call
	if err := json.Unmarshal([]byte(`{"task":"a.b","display_name":"shown","expected_errors":["not_found"]}`), &c); err != nil ||
		c.Shadow != "shown" || !slices.Equal(c.Expected, []string{"not_found"}) {
		t.Errorf("%+v, %v", c, err)
	}
	if err := json.Unmarshal([]byte(`{"task":"a.b","display_name":null,"expected_errors":null}`), &c); err != nil {
		t.Error(err)
	}
	if err := json.Unmarshal([]byte(`{"task":"a.b","shadow":"x","display_name":"y"}`), &c); err == nil {
		t.Error("both names are accepted together")
	}
}

func TestOptions_haveAScope(t *testing.T) {
	for _, f := range Options(ScopeNone) {
		if f.Scope == ScopeNone && !slices.Contains([]string{"task", "args", "kwargs", "input"}, f.Key) {
			t.Errorf(`Call.%s needs the tag scope:"task" or scope:"call"`, f.Name)
		}
	}
}

func TestOptions_distinguishUnsetFromZero(t *testing.T) {
	for _, f := range slices.Concat(Options(ScopeGroup), FieldsOf(reflect.TypeFor[WorkflowGroup]())) {
		switch kind := f.Type.Kind(); {
		case f.Excluded, kind == reflect.Pointer, kind == reflect.String, kind == reflect.Map:
		case kind != reflect.Slice:
			t.Errorf("%s must be a pointer, so that its zero value can override a default", f.Name)
		case f.Scope != ScopeNone && !strings.HasSuffix(f.Tag.Get("json"), ",omitzero"):
			t.Errorf("%s needs omitzero, so that an empty list can override a default", f.Name)
		}
	}
}

func TestFill_keepsWhatTheCallSets(t *testing.T) {
	for _, c := range []struct{ call, defaults, want string }{
		{`{}`, `{"priority":7,"ignore_result":true,"unique_key":"u"}`, `{"priority":7,"ignore_result":true}`},
		{`{"priority":0,"ignore_result":false}`, `{"priority":7,"ignore_result":true}`, `{"priority":0,"ignore_result":false}`},
		{`{"retry":0,"expected":[]}`, `{"retry":3,"expected":["x"]}`, `{"retry":{"max":0},"expected":[]}`},
		{`{"timeout":5}`, `{"timeout":20,"soft_timeout":10}`, `{"timeout":"5s"}`},
		{`{"soft_timeout":30}`, `{"timeout":20,"soft_timeout":10}`, `{"soft_timeout":"30s"}`},
		{`{"pool":"a"}`, `{"pool":"b","pool_slots":2}`, `{"pool":"a"}`},
		{`{"input":1}`, `{"stdin":"raw"}`, `{"input":1}`},
		{`{"redact":["a"]}`, `{"redact":["b"]}`, `{"redact":["a","b"]}`},
		{`{"labels":{"a":"1"}}`, `{"labels":{"a":"2","b":"2"}}`, `{"labels":{"a":"1","b":"2"}}`},
	} {
		var call, defaults Call
		if err := errors.Join(Decode([]byte(c.call), &call), Decode([]byte(c.defaults), &defaults)); err != nil {
			t.Fatal(err)
		}
		call.Fill(&defaults)
		if got, _ := json.Marshal(call); string(got) != c.want {
			t.Errorf("%s with the defaults %s: got %s, want %s", c.call, c.defaults, got, c.want)
		}
	}
}

func TestCallNulls(t *testing.T) {
	var c Call
	if err := DecodeNoCopy([]byte(`{"task":"a.b","args":null,"priority":null,"retry":{"max":null},"input":null}`), &c); err != nil {
		t.Fatal(err)
	}
	if c.Args != nil || c.Priority != nil || string(c.Input) != "null" {
		t.Fatalf("%+v", c)
	}
}

func TestCallRefusals(t *testing.T) {
	for body, want := range map[string]string{
		`[]`:                                    `must be a call such as {"task": "MODULE.TASK", "args": []}, not a list`,
		`{"tsk":"a.b"}`:                         `tsk: unknown field; did you mean "task"?`,
		`{"Max-Deliveries":1}`:                  `Max-Deliveries: unknown field; did you mean "max_deliveries"?`,
		`{"zzzzzzzzzzzz":1}`:                    `zzzzzzzzzzzz: unknown field; use one of task, args`,
		`{"task":1}`:                            `task: must be a string, not a number`,
		`{"task":"a.b","task":"a.b"}`:           `task: is set twice`,
		`{"args":{}}`:                           `args: must be a list, not an object`,
		`{"kwargs":[]}`:                         `kwargs: must be an object, not a list`,
		`{"priority":10}`:                       `priority: must be a whole number from 0 to 9, not 10`,
		`{"priority":"9"}`:                      `priority: must be a whole number, not a string`,
		`{"priority":1e309}`:                    `priority: must be a whole number from 0 to 9, not 1e309`,
		`{"priority":1.5}`:                      `priority: must be a whole number from 0 to 9, not 1.5`,
		`{"timeout":"-1s"}`:                     `timeout: "-1s" is negative: a duration must be at least 0`,
		`{"timeout":-1}`:                        `timeout: -1 is negative: a duration must be at least 0`,
		`{"timeout":1e309}`:                     `timeout: "1e309" is longer than 100 years, the longest duration`,
		`{"timeout":"NaN"}`:                     `timeout: "NaN" is not a valid duration: use a number with a unit`,
		`{"timeout":true}`:                      `timeout: must be a duration such as "30s", or a number of seconds, not true or false`,
		`{"retry":{"backof":1}}`:                `retry.backof: unknown field; did you mean "backoff"?`,
		`{"retry":{"factor":0.5}}`:              `retry.factor: must be a number from 1 to 1000, not 0.5`,
		`{"retry":{"on":["a",1]}}`:              `retry.on[1]: must be a string, not a number`,
		`{"retry":{"max":-1}}`:                  `retry.max: must be a whole number from 0 to 1000000, not -1`,
		`{"ack":"never"}`:                       `ack: must be "late" or "early", not "never"`,
		`{"output":"xml"}`:                      `output: must be "auto", "json", "text", "base64" or "file", not "xml"`,
		`{"rate_limit":10}`:                     `rate_limit: must be a rate such as "10/s", not a number`,
		`{"concurrency_key":{"key":"k","l":1}}`: `concurrency_key.l: unknown field`,
		`{"concurrency_key":[]}`:                `concurrency_key: must be a string, or {"key": …, "limit": …}, not a list`,
		`{"link":[{"task":"a.b"},{"tusk":1}]}`:  `link[1].tusk: unknown field; did you mean "task"?`,
		`{"labels":{"a":1}}`:                    `labels.a: must be a string, not a number`,
		`{"memory":"64mb"}`:                     `memory: "64mb" is not a valid size: use`,
		`{"eta":"tomorrow"}`:                    `eta: "tomorrow" is not a valid time: use RFC 3339`,
		`{"expires":"later"}`:                   `expires: "later" is not a duration such as "10m" or a time`,
		`{"version":0}`:                         `version: must be a whole number from 1 to`,
	} {
		var c Call
		err := DecodeNoCopy([]byte(body), &c)
		var f *FieldError
		if !errors.As(err, &f) || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s:\ngot  %v\nwant %s", body, err, want)
		}
	}
}

func TestCallSyntax(t *testing.T) {
	deep := `{"task":"a.b","input":` + strings.Repeat("[", 100_000) + strings.Repeat("]", 100_000) + "}"
	for body, want := range map[string]string{
		``:                            "the body is not valid JSON",
		`{`:                           "it ends where a name in quotes should follow at byte 2",
		`{"task":"a.b"`:               "it ends where ',' or '}' should follow at byte 14",
		`{"task":"a.b",}`:             "want a name in quotes at byte 15",
		`{"task":"a.b"} x`:            "something follows the value at byte 16",
		`{"args":[1,]}`:               "a comma before the end of a list at byte 12",
		`{"args":[01]}`:               "want ',' or ']' at byte 11",
		`{"args":[1.]}`:               "want a digit after the point",
		`{"args":[+1]}`:               "want a value",
		`{"args":[NaN]}`:              "want a value",
		`{"args":["` + "\x01" + `"]}`: "a control character in a string",
		`{"args":["\x"]}`:             "an unknown escape",
		`{"args":["\u12g4"]}`:         "without four hexadecimal digits",
		"{\"args\":[\"\xff\"]}":       "a byte that is not valid UTF-8 at byte 11",
		`{"args":["a`:                 "a string that does not end",
		`{"args":[tru]}`:              "want true",
		`{'task':'a.b'}`:              "want a name in quotes",
		deep:                          "nesting deeper than 200 levels",
	} {
		var c Call
		err := DecodeNoCopy([]byte(body), &c)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60s: got %v, want %s", body, err, want)
		}
	}
}

// FuzzCall compares the decoder with encoding/json. Accepted text must be valid
// JSON, and an encoded call must be decoded to the same call.
func FuzzCall(f *testing.F) {
	for _, s := range []string{wholeCall, `{"task":"a.b"}`, `{"task":"a.b","input":null}`, `{"args":[1e309]}`,
		`{"link":[{"link":[{}]}]}`, `{"labels":{"\u0041":"\ud800"}}`, `{"timeout":"-1s"}`, `{"expires":0}`, `[`} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		var c Call
		if err := DecodeNoCopy(body, &c); err != nil {
			return
		}
		if !json.Valid(body) {
			t.Fatalf("accepted what is not JSON: %q", body)
		}
		out, err := json.Marshal(c)
		if err != nil {
			t.Fatalf("%q: %v", body, err)
		}
		var again Call
		if err := DecodeNoCopy(out, &again); err != nil {
			t.Fatalf("%q was written as %q: %v", body, out, err)
		}
		twice, _ := json.Marshal(again)
		if string(out) != string(twice) {
			t.Fatalf("%q was written as %q, then %q", body, out, twice)
		}
	})
}

func BenchmarkDecodeCall(b *testing.B) {
	body := []byte(`{"task":"etl.load","args":[1,"two",{"three":3}],"queue":"fast","priority":7,"timeout":"30s"}`)
	b.ReportAllocs()
	b.SetBytes(int64(len(body)))
	for b.Loop() {
		var c Call
		if err := DecodeNoCopy(body, &c); err != nil {
			b.Fatal(err)
		}
	}
}
