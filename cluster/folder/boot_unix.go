//go:build unix && !darwin

package folder

import (
	"os"
	"strings"
)

// bootID returns the random id that the kernel chose at its start, or "".
func bootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(id))
}
