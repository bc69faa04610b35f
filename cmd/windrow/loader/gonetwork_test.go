package loader

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestWarnOfDialers(t *testing.T) {
	for code, want := range map[string]bool{
		`net.DialTimeout("tcp", address, limit)`:          true,
		`&http.Transport{}`:                               true,
		`new(http.Transport)`:                             true,
		`var transport http.Transport`:                    true,
		`&net.Resolver{}`:                                 true,
		`http.DefaultTransport.(*http.Transport).Clone()`: true,
		`http.DefaultTransport.RoundTrip(r)`:              false,
		`var transport *http.Transport`:                   false,
	} {
		dependency := goPackage{ImportPath: "example.com/client", Dir: t.TempDir(), GoFiles: []string{"a.go"}}
		if err := os.WriteFile(filepath.Join(dependency.Dir, "a.go"), []byte(code), 0o600); err != nil {
			t.Fatal(err)
		}
		var warning strings.Builder
		goPackages{{ImportPath: guestPackage}, dependency}.warnOfDialers(&warning)
		if got := strings.Contains(warning.String(), dependency.ImportPath); got != want {
			t.Errorf("%s: warns: %v, want %v", code, got, want)
		}
	}
}
