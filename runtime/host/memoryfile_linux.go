package host

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// newMemoryFile returns an empty file that is on no disk.
func newMemoryFile() (*os.File, error) {
	fd, err := unix.MemfdCreate("image", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create a file in memory: %w", err)
	}
	return os.NewFile(uintptr(fd), "image"), nil
}
