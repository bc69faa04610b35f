package project

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project/projecttest"
)

func TestNarrowResultNote_namesTheFirstCall(t *testing.T) {
	for line, want := range map[string]string{
		"a.argsort() * n": "argsort", "np.bincount(a)**2": "bincount", "np.unique(a, return_counts=True)": "return_counts",
		"np.where(a > f(b))[0]": "np.where", "np.random.poisson(9, 3)": "random.poisson",
		"np.where(f(a), 1, 2)": "", "np.arange(9).sum()": "", "rng.poisson(9)": "", "draw_histogram(a)": "",
	} {
		dir := projecttest.Write(t, map[string]string{"job.py": "import numpy as np\n" + line + "\n"})
		got := narrowResultNote(map[string]string{"job.py": filepath.Join(dir, "job.py")})
		if (got == "") != (want == "") || got != "" && !strings.HasPrefix(got, "job.py:2: numpy's positions and counts, as from "+want+",") {
			t.Errorf("%s: got %q", line, got)
		}
	}
}

func TestInstall_warnsOfNarrowResultsOnlyWithNumpy(t *testing.T) {
	withEachInstaller(t, func(t *testing.T, s *shop) {
		save(t, s.dir, "rank.py", []byte("order = scores.argsort()\n"))
		s.publish("numpy-2.6", linux)
		s.ship("numpy-2.6")
		s.publish("tea-1", pure)
		s.expect("tea 1 pure", "tea")
		s.expectNotes()
		for range 2 { // also from the cache
			s.expect("numpy 2.6 wheelhouse*", "numpy")
			s.expectNotes("rank.py:1: numpy's positions and counts")
		}
	})
}
