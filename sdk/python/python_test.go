package python_test

import (
	"io/fs"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestPython runs the tests of the Python package with the Python of this
// machine.
func TestPython(t *testing.T) {
	python, err := exec.LookPath("python3")
	if err != nil || exec.Command(python, "-c", "import sys; sys.exit(sys.version_info < (3, 10))").Run() != nil {
		t.Skip("needs Python 3.10: apt-get install python3")
	}
	// Go repeats a test only if a file has changed that the test itself has seen.
	if err := filepath.WalkDir(".", func(_ string, _ fs.DirEntry, err error) error { return err }); err != nil {
		t.Fatal(err)
	}
	c := exec.Command(python, "-B", "-m", "unittest", "discover", "-t", ".", "-s", "tests")
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
