package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

func TestDev_startsANodeAndStopsIt(t *testing.T) {
	checkout.OnlyFull(t)
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "echo.wasm"), guests.Wasm(guests.Echo), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(testnode.Binary(t), filepath.Join(dir, "windrowd")); err != nil {
		t.Fatal(err)
	}
	server, raft := "http://"+testnode.FreeAddr(t), testnode.FreeAddr(t)
	for _, version := range []string{"is version 1", "is still version 1"} {
		dev := exec.CommandContext(t.Context(), testnode.CommandLine(t), "dev", "echo.wasm", "--once", "--task", "main", "--input", "4711", "--server", server)
		dev.Dir, dev.Env = dir, append(testnode.Env(t), "PATH="+dir, "WINDROW_RAFT_ADDR="+raft)
		out, err := dev.CombinedOutput()
		for _, want := range []string{"started a node", "also listens on " + raft, version, "4711"} {
			if err != nil || !strings.Contains(string(out), want) {
				t.Fatalf("want %q: %v\n%s", want, err, out)
			}
		}
	}
}
