package testnode

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/test/guests"
)

// NewMeasured returns a node for a benchmark that has not been started. It runs the given windrowd,
// and logs only warnings. So WaitReady, which reads the log, does not work with it.
func NewMeasured(t testing.TB, program string, flags ...string) *Node {
	t.Helper()
	if !filepath.IsAbs(program) {
		t.Fatalf("the path %q is relative: pass the absolute path of windrowd", program)
	}
	n := New(t, append([]string{"--log-level", "warn"}, flags...)...)
	n.Program = program
	return n
}

// StartMeasured starts a node of NewMeasured, and warms up a sandbox with the guest noop.
func StartMeasured(t testing.TB, program string) *Node {
	t.Helper()
	n := NewMeasured(t, program)
	n.Launch()
	c := n.Client() // it retries until the node is ready
	Push(t, c, guests.Noop)
	for range 20 {
		if run, err := c.Runs.SubmitWait(t.Context(), canvas.S("noop.main")); err != nil || run.State != "success" {
			t.Fatalf("warm up: %+v, %v", run, err)
		}
	}
	return n
}

// Memory returns a field of the process's status in bytes, such as VmRSS or RssAnon.
func (n *Node) Memory(field string) int64 { return procBytes(n.Pid(), "status", field) }

// Footprint returns the memory of the node and of its sandboxes in bytes. Pages that
// several processes share count once. It includes the pages of mapped files.
func (n *Node) Footprint() (node, sandboxes int64) {
	for _, pid := range n.Children() {
		sandboxes += procBytes(pid, "smaps_rollup", "Pss")
	}
	return procBytes(n.Pid(), "smaps_rollup", "Pss"), sandboxes
}

// procBytes reads a size from a file of a process in /proc. It returns 0 if the process has ended.
func procBytes(pid int, file, field string) int64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, field+":"); ok {
			kib, _ := strconv.ParseInt(strings.Fields(rest)[0], 10, 64)
			return kib << 10
		}
	}
	return 0
}

// OpenFiles returns the number of the node's open files and sockets.
func (n *Node) OpenFiles() int {
	files, _ := os.ReadDir(fmt.Sprintf("/proc/%d/fd", n.Pid())) // a process that has ended has none
	return len(files)
}

// DiskUse returns the bytes that a folder in the node's data directory occupies, as du counts them.
func (n *Node) DiskUse(folder string) (size int64) {
	const blockSize = 512
	seen := map[uint64]bool{} // inodes, because compiled code has hard links
	_ = filepath.Walk(filepath.Join(n.DataDir(), folder), func(_ string, info fs.FileInfo, err error) error {
		if err != nil {
			return nil //nolint:nilerr // the node deletes files meanwhile
		}
		if stat, ok := info.Sys().(*syscall.Stat_t); ok && !seen[stat.Ino] {
			seen[stat.Ino] = true
			size += stat.Blocks * blockSize
		}
		return nil
	})
	return size
}
