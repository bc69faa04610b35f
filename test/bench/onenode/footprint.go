//go:build linux

package onenode

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
)

// Footprint returns the memory of the node and its sandboxes in bytes. Pages that
// several processes share count once. It includes the pages of mapped files.
func (n *Node) Footprint() (node, sandboxes float64) {
	for _, dir := range processes() {
		id, _ := strconv.Atoi(filepath.Base(dir))
		switch pss := Number(dir+"/smaps_rollup", "Pss:") * 1024; {
		case id == n.cmd.Process.Pid:
			node += pss
		case n.started(id):
			sandboxes += pss
		}
	}
	return node, sandboxes
}

// started reports whether the node or one of its children has started a process.
func (n *Node) started(id int) bool {
	for id > 1 {
		if id = int(Number(fmt.Sprintf("/proc/%d/status", id), "PPid:")); id == n.cmd.Process.Pid {
			return true
		}
	}
	return false
}

func processes() []string {
	dirs, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	return dirs
}

// Files returns the size in bytes that the node's data uses on disk.
func (n *Node) Files() (size float64) {
	_ = filepath.WalkDir(n.dir, func(_ string, e os.DirEntry, err error) error {
		if err != nil {
			return nil //nolint:nilerr // the node has just deleted it
		}
		if info, err := e.Info(); err == nil && info.Mode().IsRegular() {
			size += float64(info.Size())
		}
		return nil
	})
	return size
}
