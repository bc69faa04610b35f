package resources

import (
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/store"
)

// Machine measures how busy the machine is. Outside of Linux it knows nothing.
type Machine struct {
	mu         sync.Mutex
	at         time.Time // of the last measurement
	busy, all  uint64    // processor time since the start of the machine, in ticks
	cpuPercent float64
}

// measureEvery is the shortest time over which the use of the processors is measured.
const measureEvery = time.Second

// Usage returns how busy the machine of a server is.
func (w *Machine) Usage(space store.Space, heap Heap) cluster.Usage {
	return cluster.Usage{CPUPercent: w.cpu(), MemoryBytes: usedMemory(), DiskFree: space.Free, DiskTotal: space.Total,
		HeapBytes: heap.Live, HeapLimit: heap.Limit}
}

// cpu returns the use of all processors since the last measurement, in percent.
func (w *Machine) cpu() float64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if now.Sub(w.at) < measureEvery {
		return w.cpuPercent
	}
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0
	}
	busy, all := cpuTicks(string(stat))
	if w.all > 0 && all > w.all {
		w.cpuPercent = float64(busy-w.busy) * 100 / float64(all-w.all)
	}
	w.at, w.busy, w.all = now, busy, all
	return w.cpuPercent
}

// cpuTicks reads the first line of /proc/stat: the times in the modes user, nice, system, idle,
// iowait, irq, softirq and steal.
func cpuTicks(stat string) (busy, all uint64) {
	line, _, _ := strings.Cut(stat, "\n")
	for i, text := range strings.Fields(line) {
		n, err := strconv.ParseUint(text, 10, 64)
		if err != nil || i > 8 { // the name of the line, or time of guests, which user contains
			continue
		}
		all += n
		if i != 4 && i != 5 {
			busy += n
		}
	}
	return busy, all
}

// usedMemory returns the memory that the kernel cannot give to new processes, in bytes.
func usedMemory() int64 {
	values := memoryInfo(os.DirFS("/"))
	return values["MemTotal:"] - values["MemAvailable:"]
}

// memoryInfo returns the sizes in /proc/meminfo, in bytes.
func memoryInfo(root fs.FS) map[string]int64 {
	info, _ := fs.ReadFile(root, "proc/meminfo") // only Linux has it
	values := map[string]int64{}
	for line := range strings.Lines(string(info)) {
		if f := strings.Fields(line); len(f) >= 2 {
			kib, _ := strconv.ParseInt(f[1], 10, 64)
			values[f[0]] = kib << 10
		}
	}
	return values
}

// TotalMemory returns the memory of the machine in bytes, or the lowest limit of this process's
// control groups. root is the root of the file system. Outside of Linux, the result is 0.
func TotalMemory(root fs.FS) int64 {
	total := memoryInfo(root)["MemTotal:"]
	groups, _ := fs.ReadFile(root, "proc/self/cgroup")
	for line := range strings.Lines(string(groups)) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controller, group, _ := strings.Cut(rest, ":")
		file, ok := map[string]string{"": "memory.max", "memory": "memory.limit_in_bytes"}[controller] // versions 2 and 1
		for ; ok; group, ok = path.Dir(group), len(group) > 1 {
			text, _ := fs.ReadFile(root, path.Join("sys/fs/cgroup", controller, group, file))
			if limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil {
				total = min(total, limit)
			}
		}
	}
	return total
}
