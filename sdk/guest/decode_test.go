package guest

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/guest/schema"
)

type plainInput struct {
	ID     string `json:"id"`
	Count  int8   `json:"count,omitempty"`
	Size   uint16
	Share  float32 `json:"share"`
	Active bool    `json:"active"`
	Hidden int     `json:"-"`
}

// FuzzDecode compares the decoder with encoding/json.
func FuzzDecode(f *testing.F) {
	for _, s := range []string{
		`{"id":"a","count":-5,"Size":7,"share":1.5e3,"active":true}`, ` { "id" : "\u00fc" , "count" : 1 } `, `{"ID":"other case"}`,
		`{"count":128}`, `{"count":1.0}`, `{"Size":-1}`, `{"share":1e99}`, `{"id":null,"id":"x","id":null}`, `{"active":"true"}`, `{"x":1}`,
		`{"-":3}`, `{}`, `[]`, `null`, `7`, ` 7 `, `"text"`, `"\n"`, `true`, `-0`, `1e2`,
	} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if !json.Valid(text) {
			return
		}
		for _, v := range []any{plainInput{}, int(0), uint8(0), 0.0, "", false, json.Number(""), time.Duration(0), time.Time{}, []int(nil), struct{ At time.Time }{}} {
			got, want := reflect.New(reflect.TypeOf(v)), reflect.New(reflect.TypeOf(v))
			err := newDecoder(got.Type().Elem(), nil).decode(text, got.Elem())
			wantErr := json.Unmarshal(text, want.Interface())
			if !reflect.DeepEqual(err, wantErr) || !reflect.DeepEqual(got.Interface(), want.Interface()) {
				t.Errorf("%s as %T: %+v, %v instead of %+v, %v", text, v, got.Elem(), err, want.Elem(), wantErr)
			}
		}
	})
}

type directInput struct {
	Name  string  `json:"name" windrow:"arg=0"`
	Count int64   `json:"count,omitempty" windrow:"arg=1"`
	Share float64 `json:"share,omitempty"`
	Last  bool
}

// FuzzDecodeCall compares the decoding without a check to the one with a check.
func FuzzDecodeCall(f *testing.F) {
	for _, s := range []string{
		`{"args":["a",1]}`, `{"args":["a"],"kwargs":{"Last":true}}`, `{"args":["a",1,true]}`, `{"args":["a"],"kwargs":{"name":"b","Last":true}}`,
		`{"kwargs":{"name":"a","Last":false,"share":1.5}}`, `{"kwargs":{"name":null,"Last":false}}`, `{"kwargs":{"Name":"a","Last":false}}`,
		`{"kwargs":{"name":"a","Last":false,"more":1}}`, `{"args":[1.0]}`, `{"input":{"name":"a","Last":true}}`, `{"args":[]}`, `{}`,
	} {
		f.Add([]byte(s))
	}
	task := Handle("direct", func(*Context, directInput) (None, error) { return None{}, nil })
	tasks = tasks[:len(tasks)-1]
	s, err := task.schema()
	if err != nil || task.decoder().direct == nil {
		f.Fatalf("no direct decoding: %v", err)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if !json.Valid(text) {
			return
		}
		c, err := readCall(text)
		if err != nil {
			return
		}
		var got, want directInput
		if !task.decoder().decodeCall(c, reflect.ValueOf(&got).Elem()) {
			return
		}
		if err := task.check(c, s, reflect.ValueOf(&want).Elem()); err != nil || got != want {
			t.Errorf("%s: %+v instead of %+v, %v", text, got, want, err)
		}
	})
}

// TestDirectRules lists inputs that must be checked before they are decoded.
func TestDirectRules(t *testing.T) {
	for _, in := range []any{
		struct {
			N int `windrow:"min=1"`
		}{}, struct {
			N int `windrow:"default=3"`
		}{}, struct{ N uint8 }{}, struct{ N []int }{}, "", []string{},
	} {
		kind := reflect.TypeOf(in)
		s, err := schema.Of(kind, schema.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if newDecoder(kind, s).direct != nil {
			t.Errorf("%s would be decoded without a check", kind)
		}
	}
}
