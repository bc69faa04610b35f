package codec

import (
	"bytes"
	"errors"
	"reflect"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

type sample struct {
	Flag    bool
	Small   uint8
	Signed  int16
	Text    string
	ID      [3]byte
	Pair    [2]uint64
	Pointer *uint32
	Bytes   []byte
	Lists   [][]item
	Item    item
}

type item struct {
	Text string `codec:"unless=Code"`
	Code int64
	Seen bool `codec:"-"`
}

var errNegative = errors.New("negative")

func (x *item) FinishDecoding() error {
	if x.Code < 0 {
		return errNegative
	}
	x.Seen = true
	return nil
}

var examples = map[string]sample{
	"\x00":                             {},
	"\x03\x01\xff\x01":                 {Flag: true, Small: 255},
	"\x04\xff\xff\x03":                 {Signed: -1 << 15},
	"\x08\x02hi":                       {Text: "hi"},
	"\x10\x02\x00\x07":                 {ID: [3]byte{0, 7}},
	"\x20\x01\x05":                     {Pair: [2]uint64{5}},
	"\x20\x02\x00\x05":                 {Pair: [2]uint64{0, 5}},
	"\x40\x01\x00":                     {Pointer: new(uint32)},
	"\x80\x01\x01\x00":                 {Bytes: []byte{0}},
	"\x80\x04\x01\x01x":                {Item: item{Text: "x"}},
	"\x80\x02\x02\x00\x02\x00\x02\x02": {Lists: [][]item{nil, {{Seen: true}, {Code: 1, Seen: true}}}},
}

func TestEncode_hasTheDocumentedBytes(t *testing.T) {
	for want, v := range examples {
		if got := Append([]byte("before"), &v); string(got) != "before"+want {
			t.Errorf("%+v is encoded as %q, want %q", v, got, want)
		}
		v.Item.Seen = true
		if got, err := Decode[sample]([]byte(want)); err != nil || !reflect.DeepEqual(got, v) {
			t.Errorf("%q is decoded as %+v, %v; want %+v", want, got, err, v)
		}
		if HasField([]byte(want), 7) != (v.Bytes != nil) {
			t.Errorf("HasField is wrong for %+v", v)
		}
	}
}

func TestEncode_leavesOutEmptyAndSuppressedFields(t *testing.T) {
	got := Encode(&sample{Bytes: []byte{}, Lists: [][]item{}, Item: item{Text: "x", Code: 1, Seen: true}})
	if want := Encode(&sample{Item: item{Code: 1}}); !bytes.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDecode_refusesOtherBytes(t *testing.T) {
	for name, c := range map[string]struct {
		input string
		want  error
	}{
		"empty":             {"", errShort},
		"trailer":           {"\x00\x00", ErrDamaged},
		"padded varint":     {"\x02\x81\x00", errNotCanonical},
		"zero field":        {"\x02\x00", errNotCanonical},
		"padded id":         {"\x10\x02\x07\x00", errNotCanonical},
		"padded array":      {"\x20\x02\x07\x00", errNotCanonical},
		"suppressed field":  {"\x80\x04\x03\x01x\x02", errNotCanonical},
		"bool":              {"\x01\x02", errRange},
		"pointer":           {"\x40\x02\x00", errRange},
		"unsigned overflow": {"\x02\x80\x02", errRange},
		"signed overflow":   {"\x04\x80\x80\x04", errRange},
		"long text":         {"\x08\x03hi", errShort},
		"long list":         {"\x80\x02\xff\xff\xff\xff\xff\x01", errShort},
		"long array":        {"\x20\x03\x01\x01\x01", ErrUnknownField},
		"finisher":          {"\x80\x04\x02\x01", errNegative},
	} {
		if _, err := Decode[sample]([]byte(c.input)); !errors.Is(err, c.want) || !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestAddedField_isRefusedOnlyIfSet(t *testing.T) {
	type before struct{ A string }
	type after struct{ A, B string }
	if old, now := Encode(&[]before{{"a"}, {}}), Encode(&[]after{{A: "a"}, {}}); !bytes.Equal(old, now) {
		t.Errorf("%q has become %q", old, now)
	}
	if _, err := Decode[[]before](Encode(&[]after{{"a", "b"}})); !errors.Is(err, ErrUnknownField) {
		t.Errorf("got %v, want ErrUnknownField", err)
	}
}

func TestDecodeLimited_boundsMemory(t *testing.T) {
	input := Encode(new(make([]sample, 100_000)))
	peakmem.Check(t, 1<<20, func() {
		if _, err := DecodeLimited[[]sample](input, 1<<20); !errors.Is(err, errMemory) {
			t.Errorf("got %v, want %v", err, errMemory)
		}
	})
}

func TestEncode_panicsAtUnsupportedTypes(t *testing.T) {
	type tree struct{ Children []tree }
	type wrongTag struct {
		A bool `codec:"unless=B"`
	}
	for _, v := range []any{&tree{}, &wrongTag{}, &struct{ hidden bool }{true}, new(map[string]bool), new([]float64), new(int), new(any), new(*item)} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%T is accepted", v)
				}
			}()
			Encode(v)
		}()
	}
}

// FuzzDecode checks that each value has one encoding, and that memory grows only with the input.
func FuzzDecode(f *testing.F) {
	for input := range examples {
		f.Add([]byte(input))
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		peakmem.Check(t, 1<<20+64*int64(len(input)), func() {
			if v, err := Decode[sample](input); err == nil && !bytes.Equal(Encode(&v), input) {
				t.Fatalf("%x and %x are both %+v", input, Encode(&v), v)
			}
		})
	})
}
