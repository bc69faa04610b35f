package compute

import (
	"strings"
	"testing"
)

// The results are compared with Node.js in test/nodejs.
func TestCall_rejectsUnboundedAndInvalidWork(t *testing.T) {
	for arg, want := range map[string]string{
		`{"function":"generateKey","algorithm":"rsa","length":65536}`:            "too large",
		`{"function":"pbkdf2","hash":"sha1","iterations":9000000,"length":1}`:    "iterations",
		`{"function":"pbkdf2","hash":"sha1","iterations":1,"length":1000000000}`: "up to 1024 bytes",
		`{"function":"hkdf","hash":"sha1","length":-1}`:                          "invalid argument",
		`{"function":"hmac","sizes":[1]}`:                                        "sizes",
		`{"function":"hmac","sizes":[-1]}`:                                       "sizes",
		`{"function":"zoneOffset","zone":"../../etc/passwd"}`:                    "not supported",
		`{"function":"sign"}`:                                                    "cannot read the key",
		"{}\n" + strings.Repeat("x", maxInput+1):                                 "limit",
	} {
		if _, err := Call([]byte(arg)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.80s: got %v, want %q", arg, err, want)
		}
	}
}
