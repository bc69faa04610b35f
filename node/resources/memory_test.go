package resources

import (
	"testing"
	"testing/fstest"
)

func TestTotalMemory(t *testing.T) {
	for _, c := range []struct {
		name, groups, file, limit string
		want                      int64
	}{
		{"no limit", "0::/a.slice/b.service\n", "a.slice/b.service/memory.max", "max\n", 8 << 30},
		{"a limit of systemd", "0::/a.slice/b.service\n", "a.slice/memory.max", "1073741824\n", 1 << 30},
		{"a container", "0::/\n", "memory.max", "1073741824\n", 1 << 30},
		{"a container with version 1", "5:cpu:/x\n4:memory:/docker/1\n", "memory/memory.limit_in_bytes", "1073741824\n", 1 << 30},
		{"no limit with version 1", "4:memory:/\n", "memory/memory.limit_in_bytes", "9223372036854771712\n", 8 << 30},
	} {
		root := fstest.MapFS{
			"proc/meminfo":            {Data: []byte("MemTotal:        8388608 kB\n")},
			"proc/self/cgroup":        {Data: []byte(c.groups)},
			"sys/fs/cgroup/" + c.file: {Data: []byte(c.limit)},
		}
		if got := TotalMemory(root); got != c.want {
			t.Errorf("%s: got %d", c.name, got)
		}
	}
}
