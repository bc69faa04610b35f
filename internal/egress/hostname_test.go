package egress

import (
	"strings"
	"testing"
	"unicode"
)

var canonicalHosts = map[string]string{
	"API.Example.com.":  "api.example.com",
	"my_db":             "my_db",
	"bücher.example":    "xn--bcher-kva.example",
	"a.bİlling.example": "a.xn--billing-7he.example",
	"shop。example。":     "shop.example",
	"１０.０.０.１":          "10.0.0.1",
	"[::FFFF:10.0.0.1]": "10.0.0.1",
	"a／b.example":       "",
	"a.example..":       "",
	"":                  "",
}

func TestCanonicalHost_hasOneSpelling(t *testing.T) {
	for host, want := range canonicalHosts {
		if got, err := CanonicalHost(host); got != want || (err != nil) != (want == "") {
			t.Errorf("CanonicalHost(%q) = %q, %v; want %q", host, got, err, want)
		}
	}
}

// FuzzCanonicalHost checks that no later conversion can change a canonical name.
func FuzzCanonicalHost(f *testing.F) {
	for host := range canonicalHosts {
		f.Add(host)
	}
	f.Fuzz(func(t *testing.T, host string) {
		once, err := CanonicalHost(host)
		if err != nil {
			return
		}
		twice, err := CanonicalHost(once)
		if twice != once || strings.ContainsFunc(once, func(r rune) bool { return r > unicode.MaxASCII }) {
			t.Errorf("%q becomes %q, and then %q (%v)", host, once, twice, err)
		}
	})
}
