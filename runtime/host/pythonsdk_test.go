package host

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/runtime/source"
)

// TestPythonSDK_passesItsTestsInASandbox also tests the SDK on machines without
// Python.
func TestPythonSDK_passesItsTestsInASandbox(t *testing.T) {
	const sdk = "../../sdk/python/"
	files := map[string]string{"suite.py": "testdata/suite.py"}
	for _, folder := range []string{"tests", "testdata"} {
		err := fs.WalkDir(os.DirFS(sdk+folder), ".", func(name string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() && !strings.HasSuffix(name, ".pyc") {
				files[folder+"/"+name] = filepath.Join(sdk, folder, name)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	h := newLanguageHost(t)
	m := sourceModule(t, source.Manifest{Language: "python", Entry: "suite", OptionalPrograms: []string{"*"}}, files)
	if err := h.Compile(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	a := call(m, "suite", `{}`)
	a.OnHostCall = func(_ int32, _ []byte, reply func(int64, []byte)) { reply(0, []byte("{}")) } // there is no state
	o := run(t, h, a)
	var got struct {
		Ran      int
		Problems []string
	}
	if err := json.Unmarshal(o.Result, &got); err != nil {
		t.Fatalf("%v: %+v\n%s", err, o.Error, o.Log)
	}
	if len(got.Problems) > 0 || got.Ran < 30 {
		t.Errorf("%d tests ran, and %d failed:\n%s", got.Ran, len(got.Problems), strings.Join(got.Problems, "\n"))
	}
}
