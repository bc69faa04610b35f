package host

import (
	"testing"

	"github.com/windrow-dev/windrow/runtime/source"
)

// TestPythonFiles checks os.dup, which numpy.save needs, and os.devnull. It also imports pydoc.
func TestPythonFiles(t *testing.T) {
	h := newLanguageHost(t)
	m := sourceModule(t, source.Manifest{Language: "python", Entry: "files"}, map[string]string{"files.py": "testdata/files.py"})
	if err := h.Compile(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	for task, want := range map[string]string{"copy": `[5,"2345","Bad file descriptor",true]`, "discard": `[4,"",0]`} {
		if o := run(t, h, call(m, task, `{}`)); string(o.Result) != want {
			t.Errorf("%s: got %s %+v", task, o.Result, o.Error)
		}
	}
}
