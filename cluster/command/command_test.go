package command

import (
	"bytes"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

// blanks returns an empty command of every type.
func blanks() []Command {
	var all []Command
	for v := 1; v < len(verbs); v++ {
		all = append(all, verbs[v].blank())
	}
	return all
}

// TestVerbs_areCompleteAndOrdered checks the table of commands. Commands are
// added at its end, so later ones cannot be older.
func TestVerbs_areCompleteAndOrdered(t *testing.T) {
	if len(verbByType) != len(verbs)-1 {
		t.Error("verbs.go lists a command twice")
	}
	since := uint32(FirstVersion)
	for _, c := range blanks() {
		if now := Since(c); now < since {
			t.Errorf("verbs.go: %T is supported since version %d, but older commands since version %d: use the value of state.Version", c, now, since)
		} else {
			since = now
		}
	}
}

// TestCommands_surviveEncoding encodes and decodes random commands of every verb.
func TestCommands_surviveEncoding(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		for _, c := range blanks() {
			v := reflect.ValueOf(c).Elem()
			fill(t, v)
			raw := Encode(c)
			got, err := Decode(raw)
			if err != nil {
				t.Fatalf("%T: %v", c, err)
			}
			if !bytes.Equal(raw, Encode(got)) {
				t.Fatalf("%T: %+v became %+v", c, c, got)
			}
			normal(v)
			normal(reflect.ValueOf(got).Elem())
			for i := range v.NumField() {
				if want, got := v.Field(i).Interface(), reflect.ValueOf(got).Elem().Field(i).Interface(); !reflect.DeepEqual(want, got) {
					t.Fatalf("%T: %s was %+v and is decoded as %+v", c, v.Type().Field(i).Name, want, got)
				}
			}
		}
	})
}

// fill sets all fields to random values.
func fill(t *rapid.T, v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			fill(t, v.Field(i))
		}
		mend(v.Addr().Interface())
	case reflect.Pointer:
		if rapid.Bool().Draw(t, "set") {
			v.Set(reflect.New(v.Type().Elem()))
			fill(t, v.Elem())
		}
	case reflect.Interface: // a command inside another
		v.Set(reflect.ValueOf(&RevokeToken{}))
		fill(t, v.Elem().Elem())
	case reflect.Slice:
		n := rapid.IntRange(0, 3).Draw(t, "len")
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			fill(t, v.Index(i))
		}
	case reflect.Array:
		for i := range v.Len() {
			fill(t, v.Index(i))
		}
	case reflect.String:
		v.SetString(rapid.StringN(0, 8, 16).Draw(t, "string"))
	case reflect.Bool:
		v.SetBool(rapid.Bool().Draw(t, "bool"))
	case reflect.Int64, reflect.Int32:
		n := rapid.Int64().Draw(t, "int")
		if v.Kind() == reflect.Int32 {
			n = int64(int32(n))
		}
		v.SetInt(n)
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		n := rapid.Uint64().Draw(t, "uint")
		v.SetUint(n >> (64 - 8*v.Type().Size()))
	default:
		t.Fatalf("a field of kind %s needs a filler", v.Kind())
	}
}

// mend makes a random struct valid.
func mend(v any) {
	switch v := v.(type) {
	case *queue.Error:
		if v.Reason.Code == "" {
			v.Reason.Details = ""
		} else {
			v.Message = v.Reason.String()
		}
	case *queue.Outcome:
		v.OK = v.Error == nil
	case *Calls:
		v.Specs = append(v.Specs, queue.Spec{})
		for i := range v.List {
			v.List[i].Spec %= uint32(len(v.Specs))
		}
	case *GraphPart:
		v.Specs = append(v.Specs, queue.Spec{})
		for i := range v.Nodes {
			v.Nodes[i].Call.Spec %= uint32(len(v.Specs))
		}
	}
}

// normal replaces empty slices by nil, because the encoding does not
// distinguish them.
func normal(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			normal(v.Field(i))
		}
	case reflect.Pointer:
		if !v.IsNil() {
			normal(v.Elem())
		}
	case reflect.Slice:
		if v.Len() == 0 {
			v.SetZero()
		}
		for i := range v.Len() {
			normal(v.Index(i))
		}
	}
}

func FuzzDecodeBatch(f *testing.F) {
	submit := &Submit{Namespace: "n", Calls: Calls{
		Specs: []queue.Spec{queue.DefaultSpec("n", "m", "t")}, List: []Call{{Payload: []byte("p"), UniqueKey: "u"}}}}
	complete := &Complete{Results: []TaskResult{{Outcome: queue.Outcome{OK: true, Result: []byte("1")}}}}
	f.Add(EncodeBatch(5, Encode(submit), Encode(complete)))
	for _, c := range blanks() {
		f.Add(EncodeBatch(1, Encode(c)))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		batch, err := DecodeBatch(raw)
		if err != nil {
			return
		}
		var encoded [][]byte
		for _, c := range batch.Commands {
			encoded = append(encoded, Encode(c))
		}
		again := EncodeBatch(batch.T, encoded...)
		if !bytes.Equal(again, raw) {
			t.Fatalf("%x and %x are the same entry", raw, again)
		}
	})
}

func FuzzDecodeResult(f *testing.F) {
	f.Add(codec.Encode(&Result{Code: CodeDuplicate, IDs: []queue.ID{{1}}, Refused: []uint32{1}}))
	f.Fuzz(func(t *testing.T, raw []byte) {
		r, err := codec.Decode[Result](raw)
		if err != nil {
			return
		}
		if again, err := codec.Decode[Result](codec.Encode(&r)); err != nil || !reflect.DeepEqual(r, again) {
			t.Fatalf("%+v became %+v, %v", r, again, err)
		}
	})
}

func TestDecode_refusesInvalidCommands(t *testing.T) {
	for name, raw := range map[string][]byte{
		"nested twice": Encode(&Authorized{Command: blankAuthorized()}),
		"empty":        {}, "unknown verb": {200, 0}, "verb only": {1}, "cut short": Encode(&Revoke{Namespace: "n"})[:3],
		"trailer":           append(Encode(&Continue{}), 0),
		"call without spec": Encode(&Submit{Calls: Calls{List: []Call{{}}}}),
		"node without spec": Encode(&PutDocument{Graph: &GraphPart{Nodes: []GraphNode{{}}}}),
		"large record":      Encode(&SaveRecord{Record: queue.OpaqueRecord{Data: make([]byte, queue.MaxInlineRecord+1)}}),
		"unknown limits":    Encode(&PutDocument{Kind: KindNamespace, Body: []byte{0x40, 1}}),
	} {
		if _, err := Decode(raw); err == nil {
			t.Errorf("%s was accepted", name)
		}
	}
}
