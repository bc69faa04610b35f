package e2e

import (
	"bufio"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// TestStop_nobodyReadsTheLog ends the program that reads the node's log. The
// node must continue and still shut down cleanly.
func TestStop_nobodyReadsTheLog(t *testing.T) {
	checkout.NeedsMake(t)
	log, out, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(testnode.Binary(t), "--data-dir", t.TempDir(), "--http-addr", testnode.FreeAddr(t), "--raft-addr", testnode.FreeAddr(t), "--prepare-languages=false")
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	_ = out.Close()
	lines := bufio.NewScanner(log)
	for lines.Scan() && !strings.Contains(lines.Text(), "msg=ready") {
		t.Log(lines.Text())
	}
	_ = log.Close()
	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil { // the node logs that it is stopping
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Errorf("it ended by %v", err)
	}
}
