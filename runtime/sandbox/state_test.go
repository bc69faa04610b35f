package sandbox

import (
	"errors"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
)

// TestStateChanges_areCombined checks that an attempt has one change for each key.
func TestStateChanges_areCombined(t *testing.T) {
	for name, c := range map[string]struct {
		changes []string
		want    string // list, or a part of the error
	}{
		"add twice":            {[]string{`{"key":"a","add":2}`, `{"key":"a","add":-5}`}, `[{"key":"a","add":-3}]`},
		"add to a number":      {[]string{`{"key":"a","value":7,"ttl":"1s"}`, `{"key":"a","add":1}`}, `[{"key":"a","value":8,"ttl":1000000000}]`},
		"add to a text":        {[]string{`{"key":"a","value":"x"}`, `{"key":"a","add":1}`}, "no whole number"},
		"add too much":         {[]string{`{"key":"a","add":9223372036854775807}`, `{"key":"a","add":1}`}, "64 bits"},
		"add after delete":     {[]string{`{"key":"a","delete":true}`, `{"key":"a","add":1}`}, `[{"key":"a","value":1}]`},
		"set after add":        {[]string{`{"key":"a","add":1}`, `{"key":"a","value":"<é>"}`}, `[{"key":"a","value":"<é>"}]`},
		"set what was read":    {[]string{`{"key":"read","value":1}`}, `[{"key":"read","value":1,"checked":true,"version":7}]`},
		"add to what was read": {[]string{`{"key":"read","add":1}`}, `[{"key":"read","add":1}]`},
		"shared keys": {[]string{`{"key":"read","shared":true,"value":1}`, `{"key":"read","delete":true}`},
			`[{"key":"read","shared":true,"value":1},{"key":"read","delete":true,"checked":true,"version":7}]`},
		"two operations": {[]string{`{"key":"a","value":1,"add":1}`}, "only one of"},
		"no key":         {[]string{`{"value":1}`}, "1 to 256 bytes"},
		"unknown member": {[]string{`{"key":"a","set":1}`}, "CHANGE accepts"},
	} {
		s := stateChanges{read: map[stateName]uint64{{Key: "read"}: 7}}
		var err error
		for _, text := range c.changes {
			err = errors.Join(err, s.change([]byte(text)))
		}
		if got := string(s.text()); err == nil && got != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %s, %v", name, got, err)
		}
		if n := len(s.text()); err == nil && n > s.size+2 {
			t.Errorf("%s: %d bytes are more than %d", name, n, s.size)
		}
	}
}

func TestStateChanges_areLimited(t *testing.T) {
	var s stateChanges
	large := `"` + strings.Repeat("x", queue.MaxInline-2) + `"`
	for _, key := range []string{"a", "b"} {
		for range 3 { // a replaced value needs no further room
			if err := s.change([]byte(`{"key":"` + key + `","value":` + large + `}`)); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := s.change([]byte(`{"key":"c","value":` + large + `}`)); !errors.Is(err, errStateSize) {
		t.Error(err)
	}
}
