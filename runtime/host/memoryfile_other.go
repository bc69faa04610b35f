//go:build unix && !linux

package host

import "os"

// newMemoryFile returns an empty file without a name, because this system has no files in memory.
func newMemoryFile() (*os.File, error) {
	f, err := os.CreateTemp("", "windrow-image-*")
	if err == nil {
		_ = os.Remove(f.Name()) // the open file remains usable
	}
	return f, err
}
