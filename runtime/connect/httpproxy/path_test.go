package httpproxy

import (
	"net/http"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

func TestBelow_refusesHiddenDots(t *testing.T) {
	for _, path := range []string{"/..;/admin", "/..;x=y/admin", "/%252e%252e/admin", "/%25252e%25252e/admin", "/a/%2e%2e;/b",
		"/.;/x", "/a%255c..%255cb", "/..%00/admin", "/..%20/admin", "/.../admin", "/..%09;x/admin", "/%c0%ae%c0%ae/admin",
		"/a%c0%af..%c0%afadmin", "/%25zz/%252e%252e/%252e%252e/admin", "/%25u002e%25U002E/admin", "/%" + strings.Repeat("25", 30_000) + "2e"} {
		if u, err := Below("https://x.example/v1", path); err == nil {
			t.Errorf("%s leads to %s", path, u)
		}
	}
	for _, path := range []string{"/..foo", "/a..b", "/100%25", "/a;b=..", "/v1.2/x", "/a%20..b", "/.well-known/x", "/%C3%A0"} {
		if _, err := Below("https://x.example/v1", path); err != nil {
			t.Errorf("%s: %v", path, err)
		}
	}
}

// FuzzBelow verifies that no path leads to another host or out of the
// connection's URL.
func FuzzBelow(f *testing.F) {
	for _, s := range []string{"/a?b", "//evil/", "/%2e%2e/", "@evil", ":80/", "?x", "/a/..;/b", "%"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, path string) {
		peakmem.Check(t, 1<<20+64*int64(len(path)), func() {
			u, err := Below("https://example.com/v1", path)
			if err != nil {
				return
			}
			r, err := http.NewRequest("GET", u.String(), nil)
			if err != nil {
				t.Fatalf("%q makes %q: %v", path, u, err)
			}
			clean := r.URL.JoinPath() // resolves dot segments like a server
			if r.URL.Host != "example.com" || clean.Path != "/v1" && !strings.HasPrefix(clean.Path, "/v1/") {
				t.Fatalf("%q leads to %s", path, r.URL)
			}
		})
	})
}
