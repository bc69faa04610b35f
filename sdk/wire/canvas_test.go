package wire

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
)

const wholeCanvas = `{"chain":[{"task":"a.b","args":[1],"link":[{"task":"l.k"}],"labels":{"x":"y"}},` +
	`{"group":[{"task":"a.c"},{"chord":{"header":[{"task":"a.d"}],"body":{"chain":[{"task":"a.e"}]}}}]},` +
	`{"map":{"task":{"task":"a.m"},"items":[1,null,{"k":[]}]}},{"starmap":{"task":{"task":"a.s"},"items":[[1,2]]},"link_error":[{"task":"a.f","immutable":true}]},` +
	`{"chunks":{"task":{"task":"a.k"},"items":[],"size":10}},{"group":[]}],"link":[{"chain":[{"task":"l.c"}]}],"labels":{"run":"1"}}`

func TestCanvasRoundTrip(t *testing.T) {
	var c Canvas
	if err := json.Unmarshal([]byte(wholeCanvas), &c); err != nil {
		t.Fatal(err)
	}
	out, err := json.Marshal(c)
	if err != nil || string(out) != wholeCanvas {
		t.Fatalf("%v\ngot  %s\nwant %s", err, out, wholeCanvas)
	}
	if len(c.Chain) != 6 || c.Chain[1].Group[1].Chord.Body.Chain[0].Call.Task != "a.e" || c.Chain[4].Chunks.Size != 10 || c.Link[0].Chain == nil {
		t.Errorf("%+v", c)
	}
}

func TestCanvasNulls(t *testing.T) {
	var c Canvas
	if err := DecodeNoCopy([]byte(`{"chain":null,"task":"a.b","input":null,"link":null}`), &c); err != nil || c.Call == nil || string(c.Call.Input) != "null" {
		t.Fatal(c, err)
	}
}

func TestCanvasRefusals(t *testing.T) {
	for body, want := range map[string]string{
		`[]`:                                                     `must be a canvas: a call such as`,
		`{"chian":[]}`:                                           `chian: unknown field; did you mean "chain"?`,
		`{"chain":{}}`:                                           `chain: must be a list of calls and canvases, not an object`,
		`{"chain":[{"task":"a.b"},1]}`:                           `chain[1]: must be a canvas`,
		`{"chain":[{"group":[{"tsk":1}]}]}`:                      `chain[0].group[0].tsk: unknown field; did you mean "task"?`,
		`{"chain":[],"group":[]}`:                                `group: cannot be used together with chain: use one of them`,
		`{"chain":[],"task":"a.b"}`:                              `task: is only for calls`,
		`{"group":[],"priority":3}`:                              `priority: is only for calls`,
		`{"group":[],"group":[]}`:                                `group: is set twice`,
		`{"group":null,"group":null}`:                            `group: is set twice`,
		`{"chord":{"header":[]}}`:                                `chord.body: required: set {"header": [C, …], "body": C}`,
		`{"chord":{"header":[],"bdy":1}}`:                        `chord.bdy: unknown field; did you mean "body"?`,
		`{"chord":[]}`:                                           `chord: must be {"header": [C, …], "body": C}, not a list`,
		`{"map":{"task":{"task":"a.b"}}}`:                        `map.items: required`,
		`{"map":{"items":[]}}`:                                   `map.task: required`,
		`{"map":{"task":{"chain":[]},"items":[]}}`:               `map.task.chain: unknown field`,
		`{"map":{"task":{"task":"a.b"},"items":[],"size":2}}`:    `map.size: unknown field`,
		`{"chunks":{"task":{"task":"a.b"},"items":[],"size":0}}`: `chunks.size: must be a whole number from 1`,
		`{"chunks":{"task":{"task":"a.b"},"items":[]}}`:          `chunks.size: required`,
		`{"group":[{},{"tsk":1}]}`:                               `group[0].task: required`,
		`{"chain":[],"link":[{"group":[{"tsk":1}]}]}`:            `link[0].group[0].tsk: unknown field`,
		`{"group":[{"group":[` + strings.Repeat(`{"group":[]},`, MaxCanvas-2) + `{"group":[]}]},{"group":[]}]}`: `group[1]: has more than 250000 calls and canvases`,
		`{"map":{"task":{"task":"a.b"},"items":[` + strings.Repeat("0,", MaxCanvas) + `0]}}`:                    `map.items: has more than 250000 calls and canvases`,
		`{"group":[` + strings.Repeat(`{"task":"a"},`, MaxCanvas) + `{}]}`:                                      `group: has more than 250000 entries`,
	} {
		var c Canvas
		err := DecodeNoCopy([]byte(body), &c)
		var f *FieldError
		if !errors.As(err, &f) || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%.80s:\ngot  %v\nwant %s", body, err, want)
		}
	}
	deep := strings.Repeat(`{"chain":[`, 150) + strings.Repeat("]}", 150)
	if err := DecodeNoCopy([]byte(deep), new(Canvas)); err == nil || !strings.Contains(err.Error(), "nesting deeper") {
		t.Error(err)
	}
}

func FuzzCanvas(f *testing.F) {
	for _, s := range []string{wholeCanvas, wholeCall, `{"chain":null}`, `{}`, `{"map":{"task":{},"items":[]}}`, `{"link":[{"link":[{}]}]}`} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		var c Canvas
		if DecodeNoCopy(b, &c) != nil {
			return
		}
		if !json.Valid(b) {
			t.Fatalf("took what is no JSON: %q", b)
		}
		out, err := json.Marshal(c)
		if err != nil {
			t.Fatal(err)
		}
		var again Canvas
		if err := DecodeNoCopy(out, &again); err != nil {
			t.Fatalf("%q was written as %q: %v", b, out, err)
		}
		if second, err := json.Marshal(again); err != nil || string(second) != string(out) {
			t.Fatalf("%q, then %q: %v", out, second, err)
		}
	})
}
