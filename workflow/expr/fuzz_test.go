package expr

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"math"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"github.com/windrow-dev/windrow/internal/peakmem"
	"pgregory.net/rapid"
)

// FuzzExpr checks that no expression crashes the process, takes long, or
// returns invalid JSON.
func FuzzExpr(f *testing.F) {
	page, err := os.ReadFile("../../docs/reference/expressions.md")
	if err != nil {
		f.Fatal(err)
	}
	for _, block := range fence.FindAllStringSubmatch(string(page), -1) {
		for line := range strings.Lines(block[2]) {
			text, _, _ := strings.Cut(line, " // ")
			f.Add(strings.TrimSpace(text))
		}
	}
	for _, step := range []string{".map(x, {x: x})", ".map(x, {x: {x: x}})", ".transformList(i, x, {x: x})"} { // each doubles a type
		f.Add("size([1]" + strings.Repeat(step, 30) + ")")
	}
	f.Add("[" + repeated(`''.matches(r'^\pL{900}$')`, 300) + "]")
	f.Add("optional.of(1)" + strings.Repeat(".optMap(x, {x: x})", 30))
	f.Add("cel.bind(x, 1, " + strings.Repeat("cel.bind(x, {x: x}, ", 30) + "x" + strings.Repeat(")", 31))
	f.Fuzz(func(t *testing.T, text string) {
		var e *Expr
		var err error
		peakmem.Check(t, parseBudget(len(text)), func() { e, err = ParseExpr(text, Scope{Mapped: true}) })
		if err != nil {
			if !IsFault(err) {
				t.Fatalf("%q: no fault: %v", text, err)
			}
			return
		}
		try(t, text, e.Eval)
	})
}

// FuzzTemplate does the same for templates.
func FuzzTemplate(f *testing.F) {
	for _, text := range []string{`"${params.n}"`, `{"a":["$${b} ${tasks.a.result}","x"]}`, `"${'}'}${r'\\'}"`, `"${"`, `{"$${":1e9}`, `"\u0024{1}"`,
		`[[],{}," "]`} {
		f.Add([]byte(text))
	}
	f.Add([]byte("[" + repeated(`"${''.matches(r'^\\pL{900}$')}"`, 100) + "]"))
	f.Add([]byte(`{"` + strings.Repeat("k", 1<<20) + `":[` + repeated(`"${1}"`, 900) + "," + repeated("0", 100_000) + "]}"))
	f.Fuzz(func(t *testing.T, text []byte) {
		var e *Template
		var err error
		peakmem.Check(t, parseBudget(len(text)), func() { e, err = ParseTemplate(text, Scope{Mapped: true}) })
		if err != nil {
			if !IsFault(err) {
				t.Fatalf("%q: no fault: %v", text, err)
			}
			return
		}
		try(t, string(text), e.Eval)
	})
}

// parseBudget returns the memory for parsing a text.
func parseBudget(size int) int64 { return 2*maxSize + 16*int64(size) }

func try(t *testing.T, text string, eval func(context.Context, *Values) ([]byte, error)) {
	start := time.Now()
	var got []byte
	var err error
	peakmem.Check(t, 4*MaxResult, func() { got, err = eval(t.Context(), given().At([]byte(`{"id":7}`), 0)) })
	if took := time.Since(start); took > 20*time.Second {
		t.Errorf("%q took %s", text, took)
	}
	if err != nil && !IsFault(err) {
		t.Errorf("%q: no fault: %v", text, err)
	}
	if err == nil && !json.Valid(got) {
		t.Errorf("%q gives %q, which is no JSON", text, got)
	}
}

// TestEval_returnsJSONUnchanged checks that an expression returns any JSON unchanged, whether
// the value is passed on or decoded and encoded again.
func TestEval_returnsJSONUnchanged(t *testing.T) {
	whole, err := ParseExpr(`params.v`, Scope{})
	if err != nil {
		t.Fatal(err)
	}
	parts, err := ParseExpr(`params.v.map(x, x) + [{"k": params.v}]`, Scope{})
	if err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, func(t *rapid.T) {
		list := rapid.SliceOf(anyJSON(3)).Draw(t, "list")
		raw, err := json.Marshal(list)
		if err != nil {
			t.Fatal(err)
		}
		v := Values{Params: []byte(`{"v":` + string(raw) + `}`)}
		got, err := whole.Eval(context.Background(), &v)
		if err != nil || string(got) != string(raw) {
			t.Fatalf("%s became %s, %v", raw, got, err)
		}
		got, err = parts.Eval(context.Background(), &v)
		want, _ := json.Marshal(append(list, map[string]any{"k": list}))
		var a, b any
		if err != nil || json.Unmarshal(got, &a) != nil || json.Unmarshal(want, &b) != nil || !reflect.DeepEqual(a, b) {
			t.Fatalf("%s became %s, %v", want, got, err)
		}
	})
}

func anyJSON(depth int) *rapid.Generator[any] {
	plain := []*rapid.Generator[any]{
		rapid.Just[any](nil), rapid.Bool().AsAny(), rapid.String().AsAny(), rapid.Int64().AsAny(),
		rapid.Uint64().AsAny(), rapid.Float64().AsAny(),
	}
	if depth > 0 {
		plain = append(plain, rapid.SliceOf(anyJSON(depth-1)).AsAny(), rapid.MapOf(rapid.String(), anyJSON(depth-1)).AsAny())
	}
	return rapid.OneOf(plain...)
}

// TestEval_calculatesMixedNumbersAsDoubles checks that numbers of different types are calculated as doubles.
func TestEval_calculatesMixedNumbersAsDoubles(t *testing.T) {
	operations := map[string]func(a, b float64) float64{
		"+": func(a, b float64) float64 { return a + b }, "-": func(a, b float64) float64 { return a - b },
		"*": func(a, b float64) float64 { return a * b }, "/": func(a, b float64) float64 { return a / b },
	}
	for sign, calculate := range operations {
		e, err := ParseExpr("[params.a "+sign+" params.b, params.b "+sign+" params.a]", Scope{})
		if err != nil {
			t.Fatal(err)
		}
		rapid.Check(t, func(t *rapid.T) {
			a, b := rapid.IntRange(1, 1<<30).Draw(t, "a"), rapid.Float64Range(0.1, 1e9).Draw(t, "b")+0.25
			if b == math.Trunc(b) {
				b += 0.5
			}
			params, _ := json.Marshal(map[string]any{"a": a, "b": b})
			got, err := e.Eval(context.Background(), &Values{Params: params})
			var both []float64
			if err != nil || json.Unmarshal(got, &both) != nil || both[0] != calculate(float64(a), b) || both[1] != calculate(b, float64(a)) {
				t.Fatalf("%d %s %g: %s, %v", a, sign, b, got, err)
			}
		})
	}
}

// FuzzValue checks that valid JSON is decoded as by the standard library, and
// that invalid JSON does no harm.
func FuzzValue(f *testing.F) {
	for _, text := range []string{`{"a":[1,"\\\"",{"b":null}], "c" : "}"}`, `[`, `{"a"`, `"\`, ` [ ] `, `{"a":1,"a":2}`, `[1 2]`, `{,}`} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var b bytes.Buffer
		var err error
		peakmem.Check(t, parseBudget(len(text)), func() { b.Reset(); err = write(&b, opened(value(text)), 0) })
		if !json.Valid(text) {
			return
		}
		var got, want any
		if json.Unmarshal(text, &want) != nil || errors.Is(err, errNested) {
			return // a number or a nesting depth that one of them does not support
		}
		if err != nil || json.Unmarshal(b.Bytes(), &got) != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q became %q, %v", text, b.Bytes(), err)
		}
	})
}

// opened returns a value with all its parts decoded.
func opened(v ref.Val) ref.Val {
	switch v := v.(type) {
	case *list:
		var parts []ref.Val
		for it := v.Iterator(); it.HasNext() == types.True; {
			parts = append(parts, opened(it.Next()))
		}
		return types.NewRefValList(types.DefaultTypeAdapter, parts)
	case *object:
		parts := map[string]any{}
		for it := v.Iterator(); it.HasNext() == types.True; {
			key := it.Next()
			parts[string(as[types.String](key))] = opened(v.Get(key))
		}
		return types.NewStringInterfaceMap(types.DefaultTypeAdapter, parts)
	}
	return v
}
