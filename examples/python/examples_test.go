// Package python tests the examples in Python.
package python

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestExamples runs the unit tests of all examples, as their READMEs show.
func TestExamples(t *testing.T) {
	python, err := exec.LookPath("python3")
	if err == nil {
		err = exec.Command(python, "-c", "import sys; sys.exit(sys.version_info < (3, 10))").Run()
	}
	if err != nil {
		t.Skip("needs Python 3.10: apt-get install python3")
	}
	sdk, err := filepath.Abs("../../sdk/python")
	if err != nil {
		t.Fatal(err)
	}
	tests, err := filepath.Glob("*/test_*.py")
	if err != nil || len(tests) == 0 {
		t.Fatalf("found %v, %v", tests, err)
	}
	for _, file := range tests {
		t.Run(filepath.Dir(file), func(t *testing.T) {
			t.Parallel()
			cmd := exec.Command(python, "-B", "-m", "unittest")
			cmd.Dir = filepath.Dir(file)
			cmd.Env = append(os.Environ(), "PYTHONPATH="+sdk)
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}
