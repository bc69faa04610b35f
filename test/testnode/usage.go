package testnode

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// Usage is what some processes and their descendants use together.
type Usage struct {
	CPU    time.Duration // since their start, including descendants that have ended
	Memory int64         // in bytes; pages that several processes share count once
}

// UsageOf measures processes with all their descendants. It needs Linux.
func UsageOf(pids ...int) Usage {
	children, cpu := map[int][]int{}, map[int]time.Duration{}
	files, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is valid
	for _, file := range files {
		stat, err := os.ReadFile(file)
		if err != nil {
			continue // the process has ended
		}
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
		parent, _ := strconv.Atoi(fields[1])
		children[parent] = append(children[parent], pid)
		for _, field := range fields[11:15] { // utime, stime, cutime and cstime, in hundredths of a second
			ticks, _ := strconv.ParseInt(field, 10, 64)
			cpu[pid] += time.Duration(ticks) * 10 * time.Millisecond
		}
	}
	var total Usage
	var add func(pids []int)
	add = func(pids []int) {
		for _, pid := range pids {
			total.CPU += cpu[pid]
			total.Memory += procBytes(pid, "smaps_rollup", "Pss")
			add(children[pid])
		}
	}
	add(pids)
	return total
}

// SandboxMemory returns the memory in bytes that each of the node's sandboxes shares with no other process. Only root can read it.
func (n *Node) SandboxMemory() (sizes []int64) {
	for _, pid := range n.Children() {
		sizes = append(sizes, procBytes(pid, "smaps_rollup", "Private_Dirty")+procBytes(pid, "smaps_rollup", "Private_Clean"))
	}
	return sizes
}
