package host

import (
	"testing"

	"github.com/windrow-dev/windrow/runtime/source"
)

// TestPythonImage_countsNoReferences checks that attempts do not write to objects only because they use them. Each
// written page must be copied back.
func TestPythonImage_countsNoReferences(t *testing.T) {
	h := newLanguageHost(t)
	m := sourceModule(t, source.Manifest{Language: "python", Entry: "counted"}, map[string]string{"counted.py": "testdata/counted.py"})
	if err := h.Compile(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if o := run(t, h, call(m, "drop", `{}`)); string(o.Result) != "[true,false,true]" {
			t.Errorf("got %s %+v", o.Result, o.Error)
		}
	}
}
