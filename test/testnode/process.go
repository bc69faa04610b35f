package testnode

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
)

// Children returns the process ids of the node's sandboxes and compile
// children, even if the node has ended. It finds them by their last argument.
func (n *Node) Children() []int {
	n.t.Helper()
	sum := sha256.Sum256([]byte(filepath.Join(n.DataDir(), "compiled")))
	mark := append([]byte{0}, "windrow-sandbox-"+hex.EncodeToString(sum[:8])+"\x00"...)
	names, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		n.t.Fatal(err)
	}
	var pids []int
	for _, name := range names {
		line, err := os.ReadFile(name)
		if err != nil || !bytes.HasSuffix(line, mark) {
			continue
		}
		if pid, err := strconv.Atoi(filepath.Base(filepath.Dir(name))); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

// NoOrphans verifies that no sandboxes of stopped nodes are still running.
func NoOrphans(t testing.TB, nodes ...*Node) {
	t.Helper()
	for _, n := range nodes {
		Poll(t, "the sandboxes of a dead node to be gone", func() error {
			if left := n.Children(); len(left) > 0 {
				return fmt.Errorf("pids %v of %s are there", left, n.DataDir())
			}
			return nil
		})
	}
}

// Computes returns an error unless one of the node's sandboxes has used the
// given processor time.
func (n *Node) Computes(least time.Duration) error {
	n.t.Helper()
	peak := time.Duration(0)
	for _, pid := range n.Children() {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil {
			continue // the process has ended
		}
		f := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		if len(f) < 13 {
			return fmt.Errorf("no stat: %q", stat)
		}
		ticks, err := strconv.ParseInt(f[11], 10, 64) // user time in hundredths of a second
		if err != nil {
			return err
		}
		peak = max(peak, time.Duration(ticks)*10*time.Millisecond)
	}
	if peak < least {
		return fmt.Errorf("the busiest has used %v", peak)
	}
	return nil
}

// RSS returns the current and the peak memory of the node in bytes, without its
// sandboxes.
func (n *Node) RSS() (now, peak int64) {
	n.t.Helper()
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.Pid()))
	if err != nil {
		n.t.Fatal(err)
	}
	for line := range strings.Lines(string(b)) {
		f := strings.Fields(line)
		if len(f) < 2 {
			continue
		}
		kib, _ := strconv.ParseInt(f[1], 10, 64)
		switch f[0] {
		case "VmRSS:":
			now = kib << 10
		case "VmHWM:":
			peak = kib << 10
		}
	}
	return now, peak
}

// HasBlob returns an error unless the node's own folder contains the complete
// blob.
func (n *Node) HasBlob(digest string) error {
	n.t.Helper()
	name := strings.TrimPrefix(digest, "sha256:")
	path := filepath.Join(n.DataDir(), "blobs", name[:2], name)
	found, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) { // the blob may be compressed
		found, err = unzstd(path + ".zst")
	}
	if err != nil {
		return err
	}
	if sum := sha256.Sum256(found); hex.EncodeToString(sum[:]) != name {
		return fmt.Errorf("%s has %d bytes of %s", n.HTTPAddr, len(found), digest)
	}
	return nil
}

func unzstd(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	z, err := zstd.NewReader(f)
	if err != nil {
		return nil, err
	}
	defer z.Close()
	return io.ReadAll(z)
}
