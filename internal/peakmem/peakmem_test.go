package peakmem

import (
	"runtime"
	"testing"
)

// recorder notes a failure instead of reporting it.
type recorder struct {
	testing.TB
	failed bool
}

func (r *recorder) Errorf(string, ...any) { r.failed = true }

func TestCheck_countsOnlyWhatIsInUseAtOnce(t *testing.T) {
	for _, kept := range []int{1, 1024} {
		r := &recorder{TB: t}
		Check(r, 32<<20, func() {
			pieces := make([][]byte, kept)
			for i := range 1024 {
				pieces[i%kept] = make([]byte, 64<<10)
			}
			runtime.GC() // on a busy machine, no other collection may end in time
			runtime.KeepAlive(pieces)
		})
		if r.failed != (kept > 1) {
			t.Errorf("%d pieces of 64 KiB at once: failed is %v", kept, r.failed)
		}
	}
}
