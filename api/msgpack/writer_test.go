package msgpack

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

func TestAppend(t *testing.T) {
	for text, want := range map[string]string{
		`0`:                    "\x00",
		`127`:                  "\x7f",
		`128`:                  "\xcc\x80",
		`256`:                  "\xcd\x01\x00",
		`65536`:                "\xce\x00\x01\x00\x00",
		`4294967296`:           "\xcf\x00\x00\x00\x01\x00\x00\x00\x00",
		`18446744073709551615`: "\xcf\xff\xff\xff\xff\xff\xff\xff\xff",
		`18446744073709551616`: "\xcb\x43\xf0\x00\x00\x00\x00\x00\x00",
		`-1`:                   "\xff",
		`-33`:                  "\xd0\xdf",
		`-129`:                 "\xd1\xff\x7f",
		`-32769`:               "\xd2\xff\xff\x7f\xff",
		`-2147483649`:          "\xd3\xff\xff\xff\xff\x7f\xff\xff\xff",
		`1.5`:                  "\xcb\x3f\xf8\x00\x00\x00\x00\x00\x00",
		`1e400`:                "\xa51e400",
		`1e-400`:               "\xcb\x00\x00\x00\x00\x00\x00\x00\x00",
		` [ ] `:                "\x90",
		`{ }`:                  "\x80",
		`[[],{},[0]]`:          "\x93\x90\x80\x91\x00",
		`{"a":[1,"]",null],"b":{"c,":true,"d":false}}`: "\x82\xa1a\x93\x01\xa1]\xc0\xa1b\x82\xa2c,\xc3\xa1d\xc2",
		`"\"\\\u00e9\ud83d\ude00"`:                     "\xa8\"\\é😀",
		`"` + strings.Repeat("x", 32) + `"`:            "\xd9\x20" + strings.Repeat("x", 32),
		`"` + strings.Repeat("x", 256) + `"`:           "\xda\x01\x00" + strings.Repeat("x", 256),
		`[0` + strings.Repeat(",0", 15) + `]`:          "\xdc\x00\x10" + strings.Repeat("\x00", 16),
	} {
		if got, err := Append(nil, []byte(text)); err != nil || string(got) != want {
			t.Errorf("%.40s: got %q, %v, want %q", text, got, err, want)
		}
	}
	for _, text := range []string{`"a`, `tru`, `x`, `1.2.3`, `"\x"`, `"\`} {
		if got, err := Append(nil, []byte(text)); err == nil {
			t.Errorf("%s became %q", text, got)
		}
	}
}

// TestThereAndBack verifies that packed JSON is read back unchanged.
func TestThereAndBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text, err := json.Marshal(like(values().Draw(t, "value")))
		if err != nil {
			t.Fatal(err)
		}
		packed, err := Append([]byte{0xc0}, text)
		if err != nil || packed[0] != 0xc0 {
			t.Fatal(err)
		}
		got, err := read(string(packed[1:]))
		if err != nil {
			t.Fatal(err)
		}
		if a, b := parse(t, []byte(got)), parse(t, text); !reflect.DeepEqual(a, b) {
			t.Fatalf("got  %s\nwant %s", got, text)
		}
	})
}

// FuzzAppend verifies that invalid JSON never causes a panic, and that valid
// JSON is read back as one value.
func FuzzAppend(f *testing.F) {
	for _, s := range []string{`{"a":[1,2.5,"x\n"],"b":null}`, `]`, `[,]`, `{"a"`, `1e999`, `"\ud800"`} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var packed []byte
		var err error
		peakmem.Check(t, 1<<20+48*int64(len(text)), func() { packed, err = Append(nil, []byte(text)) })
		if !json.Valid([]byte(text)) {
			return
		}
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		got, err := read(string(packed))
		if err != nil && strings.Contains(err.Error(), "nested too deeply") {
			return
		}
		if err != nil || !json.Valid([]byte(got)) {
			t.Fatalf("%q became %q: %v", text, got, err)
		}
	})
}
