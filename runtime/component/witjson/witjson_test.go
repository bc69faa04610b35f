package witjson

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/windrow-dev/windrow/queue/schema"
	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/runtime/component/wit"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// allocator is a guest that has only realloc. Its memory is dirty, like that of a real one.
type allocator struct{ memory []byte }

func (a *allocator) Memory() []byte { return a.memory }
func (*allocator) Charge(int64)     {}

func (a *allocator) Invoke(name string, stack []uint64) {
	if name == "realloc" {
		stack[0] = uint64(len(a.memory))
		a.memory = append(a.memory, bytes.Repeat([]byte{0xaa}, int(stack[3]+7)&^7)...)
	}
}

// pass stores the arguments of a call in a guest, and reads them again.
func pass(params *wit.Type, envelope string) (out string, err error) {
	export := &canon.Export{Type: wit.Func{Params: params}, Realloc: "realloc"}
	err = canon.NewInstance(&allocator{}).Call(export, func(v canon.Value) error {
		if err := DecodeCall([]byte(envelope), v); err != nil {
			return err
		}
		return Encode(v, func(piece []byte) { out += string(piece) })
	}, func(canon.Value) error { return nil })
	return out, err
}

// of returns a type whose fields are named a, b and so on.
func of(kind wit.Kind, types ...*wit.Type) *wit.Type {
	var fields []wit.Field
	for i, t := range types {
		fields = append(fields, wit.Field{Name: string(rune('a' + i)), Type: t})
	}
	return wit.New(kind, fields...)
}

func TestMapping(t *testing.T) {
	const refused = ""
	u8 := of(wit.U8)
	for typ, cases := range map[*wit.Type]map[string]string{
		of(wit.U64):                    {"18446744073709551615": "18446744073709551615", "18446744073709551616": refused, "9007199254740993.0": "9007199254740993"},
		of(wit.S8):                     {"-128": "-128", "128": refused, "1e2": "100", "1.5": refused, `"1"`: refused, "null": refused, "1e999999999": refused},
		of(wit.F32):                    {"0.1": "0.1", "16777217": "16777216.0", "-0": "-0.0", "1e39": refused, `"NaN"`: refused},
		of(wit.F64):                    {"3": "3.0", "1e20": "100000000000000000000.0", "1e21": "1e+21", "1e-7": "1e-7"},
		of(wit.Char):                   {`"\ud83c\udf81"`: `"🎁"`, `"ab"`: refused, `""`: refused},
		of(wit.String):                 {`"\\ud800\n\u0001"`: `"\\ud800\n\u0001"`, `"\ud800"`: refused, `"\udc00\ud800"`: refused},
		wit.ListOf(u8):                 {`"AP8="`: `"AP8="`, `"AP8"`: refused, `[1]`: refused},
		of(wit.Flags, nil, nil):        {`["b", "a"]`: `["a","b"]`, `["c"]`: refused},
		of(wit.Tuple, u8, u8):          {`[ 1 , 2 ]`: `[1,2]`, `[1]`: refused},
		of(wit.Variant, nil, u8):       {`"a"`: `"a"`, `{"b": 1}`: `{"b":1}`, `"b"`: refused, `{"a": null}`: refused, `{}`: refused},
		wit.OptionOf(wit.OptionOf(u8)): {`"none"`: `"none"`, `{"some": null}`: `{"some":null}`, "null": refused},

		wit.New(wit.Record, wit.Field{Name: "x-y", Type: wit.OptionOf(u8)}): {`{}`: `{"x_y":null}`, `{"x-y": 1}`: refused, `{"x_y": 1, "x_y": 2}`: refused},
	} {
		for in, want := range cases {
			got, err := pass(of(wit.Record, typ), `{"args": [`+in+`]}`)
			if (err != nil) != (want == refused) || err == nil && got != `{"a":`+want+`}` {
				t.Errorf("%s became %s, %v; want %q", in, got, err, want)
			}
		}
	}
}

func TestDecodeCall_bindsArguments(t *testing.T) {
	params := of(wit.Record, of(wit.U8), wit.OptionOf(of(wit.U8)))
	for call, want := range map[string]string{
		`{"args": [1], "kwargs": {"b": 2}}`: `{"a":1,"b":2}`,
		`{"input": {"a": 1}}`:               `{"a":1,"b":null}`,
		`{"input": 1}`:                      `{"a":1,"b":null}`,
		`{"args": [1], "kwargs": {"a": 2}}`: "kwargs.a: is set twice",
		`{"args": [1, 2, 3]}`:               "args: must be an array of at most 2 values",
		`{}`:                                "kwargs.a: is required",
	} {
		if got, err := pass(params, call); got != want && fmt.Sprint(err) != want {
			t.Errorf("%s: %s, %v", call, got, err)
		}
	}
}

// random returns a type, and one of its values in the form that Encode writes.
func random(r *rand.Rand, depth int) (*wit.Type, string) {
	if depth == 0 || r.IntN(4) == 0 {
		t := of(wit.String + wit.Kind(r.IntN(int(wit.Bool-wit.String)+1)))
		if !t.Kind.IsInteger() {
			return t, map[wit.Kind]string{wit.Bool: "true", wit.F32: "-1.1", wit.F64: "1e+300", wit.Char: `"é"`, wit.String: `"a,]\""`}[t.Kind]
		}
		lowest, highest := bounds(t)
		return t, fmt.Sprint([]any{lowest, highest, r.Uint64N(highest)}[r.IntN(3)])
	}
	a, x := random(r, depth-1)
	b, y := random(r, depth-1)
	switch r.IntN(5) {
	case 0:
		return wit.ListOf(of(wit.Tuple, a, b)), fmt.Sprintf("[[%s,%s],[%[1]s,%[2]s]]", x, y)
	case 1:
		return of(wit.Variant, a, nil, b), `{"c":` + y + `}`
	case 2:
		return wit.OptionOf(wit.ResultOf(a, b)), `{"ok":` + x + `}`
	}
	return of(wit.Record, a, b), `{"a":` + x + `,"b":` + y + `}`
}

func TestRandomValues_surviveAndMatchTheirSchema(t *testing.T) {
	for seed := range uint64(300) {
		typ, value := random(rand.New(rand.NewPCG(seed, 0)), 5)
		params, kwargs := of(wit.Record, typ), `{"a":`+value+`}`
		if got, err := pass(params, `{"kwargs":`+kwargs+`}`); got != kwargs {
			t.Fatalf("%s became %s, %v", kwargs, got, err)
		}
		text, _ := json.Marshal(ParamsSchema(params))
		compiled, err := schema.Compile(text)
		if err == nil {
			err = compiled.Check(&wire.Call{Kwargs: []byte(kwargs)})
		}
		if err != nil {
			t.Fatalf("%s: %v", kwargs, err)
		}
	}
}

func FuzzDecodeCall(f *testing.F) {
	for seed := range uint64(20) {
		_, value := random(rand.New(rand.NewPCG(seed, 0)), 3)
		f.Add(seed, `{"args":[`+value+`]}`)
	}
	f.Fuzz(func(t *testing.T, seed uint64, envelope string) {
		typ, _ := random(rand.New(rand.NewPCG(seed, 0)), 3)
		if once, err := pass(of(wit.Record, typ), envelope); err == nil {
			if twice, err := pass(of(wit.Record, typ), `{"kwargs":`+once+`}`); twice != once {
				t.Errorf("%s became %s, %v", once, twice, err)
			}
		}
	})
}
