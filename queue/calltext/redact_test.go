package calltext

import (
	"encoding/json"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

func FuzzHide(f *testing.F) {
	f.Add(`{"a":[1,{"b":"c"}]}`, "a.1.b")
	f.Add(`[[[]]]`, "0.0")
	f.Add(`1e309`, "")
	f.Fuzz(func(t *testing.T, raw, path string) {
		if !json.Valid([]byte(raw)) {
			return
		}
		var got []byte
		peakmem.Check(t, 1<<20+100*int64(len(raw)+len(path)), func() { got = hide([]byte(raw), path, mask) })
		if !json.Valid(got) {
			t.Fatalf("%s without %s became %s", raw, path, got)
		}
	})
}
