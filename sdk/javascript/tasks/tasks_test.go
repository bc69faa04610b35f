package tasks_test

import (
	"io/fs"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestJavaScript runs the tests of the npm package with the Node.js of this machine.
func TestJavaScript(t *testing.T) {
	node, err := exec.LookPath("node")
	if err != nil || exec.Command(node, "-e", "process.exit(parseInt(process.versions.node) < 20 ? 1 : 0)").Run() != nil {
		t.Skip("needs Node.js 20 or newer")
	}
	// Go repeats a test only if a file has changed that the test itself has seen.
	if err := filepath.WalkDir("windrow", func(_ string, _ fs.DirEntry, err error) error { return err }); err != nil {
		t.Fatal(err)
	}
	c := exec.Command(node, "--test")
	c.Dir = "windrow"
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
