package client_test

import (
	"io/fs"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestTypeScript runs the tests of the npm package with the Node.js of this machine. `make
// client` compiles it. The cases that all clients pass are in test/suite.
func TestTypeScript(t *testing.T) {
	node, err := exec.LookPath("node")
	if err != nil {
		t.Skip("needs Node.js: apt-get install nodejs")
	}
	if compiled, err := filepath.Glob("dist/index.js"); err != nil || compiled == nil {
		t.Skip("needs the compiled client: install npm, then run make client")
	}
	// Go repeats a test only if a file has changed that the test itself has seen.
	for _, folder := range []string{"dist", "test"} {
		if err := filepath.WalkDir(folder, func(_ string, _ fs.DirEntry, err error) error { return err }); err != nil {
			t.Fatal(err)
		}
	}
	files, err := filepath.Glob("test/*.test.js")
	if err != nil {
		t.Fatal(err)
	}
	c := exec.CommandContext(t.Context(), node, append([]string{"--test"}, files...)...)
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
