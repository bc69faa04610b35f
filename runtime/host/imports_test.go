package host

import (
	"fmt"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

func FuzzAddImports(f *testing.F) {
	var names strings.Builder
	for i := range 10_000 {
		fmt.Fprintf(&names, "n%d,", i)
	}
	f.Add("from a.b import c as d, e\nimport f\nAPPS = ['g.h']\n")
	f.Add("from " + strings.Repeat("a", 20_000) + " import " + names.String())
	f.Fuzz(func(t *testing.T, text string) {
		peakmem.Check(t, 32<<20, func() { addImports(map[string]bool{}, text[:min(len(text), maxSource)]) })
	})
}
