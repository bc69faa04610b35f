package wire

import (
	"fmt"
	"strings"
	"testing"
)

func TestDecode(t *testing.T) {
	var p PoolSettings
	if err := Decode([]byte(` {"slots": 3} `), &p); err != nil || p.Slots != 3 {
		t.Fatal(p, err)
	}
	for body, want := range map[string]string{
		``:                      "the body is not valid JSON",
		`{"slots":3} {}`:        "something follows the value",
		`{"slot":3}`:            `slot: unknown field; did you mean "slots"?`,
		`{"slots":-3}`:          `slots: must be a whole number of at least 0 and at most 4294967295, not -3`,
		`{"slots":"3"}`:         `slots: must be a whole number of at least 0, not a string`,
		`{"slots":[]}`:          `slots: must be a whole number of at least 0, not a list`,
		`[]`:                    "must be an object, not a list",
		`{"slots":99999999999}`: "slots: must be a whole number of at least 0",
		`{"slots":` + strings.Repeat("[", 300) + strings.Repeat("]", 300) + "}": "nesting deeper",
	} {
		if err := Decode([]byte(body), &p); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: got %v, want %s", body, err, want)
		}
	}
}

func TestDecode_rejectsRepeatedAndWronglyCasedKeys(t *testing.T) {
	for _, c := range []struct {
		into       any
		body, want string
	}{
		{&PoolSettings{}, `{"SLOTS":3,"slots":7}`, `SLOTS: unknown field; did you mean "slots"?`},
		{&PoolSettings{}, `{"slots":null,"slots":7}`, `slots: is set twice`},
		{&Call{}, `{"retry":{"max":1,"max":9}}`, `retry.max: is set twice`},
		{&Call{}, `{"retry":{"Max":1}}`, `retry.Max: unknown field; did you mean "max"?`},
		{&Call{}, `{"concurrency_key":{"key":"a","key":"b"}}`, `concurrency_key.key: is set twice`},
		{&Call{}, `{"labels":{"a":"1","a":"2"}}`, `labels.a: is set twice`},
		{&Call{}, `{"kwargs":{"a":1,"b":{"a":1},"\u0061":2}}`, `kwargs.a: is set twice`},
		{&Call{}, `{"args":[0,{"x":{"y":1,"y":1}}]}`, `args[1].x.y: is set twice`},
		{&Routes{}, `{"routes":[{"match":"*","Queue":"q"}]}`, `routes[0].Queue: unknown field; did you mean "queue"?`},
		{&ScheduleDefinition{}, `{"solar":{"event":"sunset","event":"sunrise"}}`, `solar.event: is set twice`},
		{&WorkflowDefinition{}, `{"groups":{"g":{},"g":{}}}`, `groups.g: is set twice`},
		{&ConnectionSettings{}, `{"extra":{"tls":"off","tls":"verify"}}`, `extra.tls: is set twice`},
	} {
		for _, decode := range []func([]byte, any) error{Decode, DecodeExtensible} {
			if err := decode([]byte(c.body), c.into); err == nil || err.Error() != c.want {
				t.Errorf("%s: got %v, want %s", c.body, err, c.want)
			}
		}
	}
}

func TestCheckJSON_acceptsDistinctKeys(t *testing.T) {
	// With this many keys, about ten pairs have the same hash.
	body := []byte(`{"a":{"a":1},"A":[{"a":1},{"a":1}]`)
	for i := range 300_000 {
		body = fmt.Appendf(body, `,"%d":0`, i)
	}
	if err := CheckJSON(append(body, '}')); err != nil {
		t.Fatal(err)
	}
}

func TestDecodeExtensible_skipsUnknownKeys(t *testing.T) {
	var task ModuleTask
	if err := DecodeExtensible([]byte(`{"later":[1],"name":"a"}`), &task); err != nil || task.Name != "a" {
		t.Fatal(task, err)
	}
}

func TestDecode_copiesRawValues(t *testing.T) {
	body := []byte(`{"value":null}`)
	var v VariableSettings
	err := Decode(body, &v)
	clear(body)
	if err != nil || string(v.Value) != "null" {
		t.Fatalf("%q, %v", v.Value, err)
	}
}
