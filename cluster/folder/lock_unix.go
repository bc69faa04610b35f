//go:build unix

package folder

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// tryLock returns false if another process holds the lock.
func tryLock(f *os.File) (bool, error) {
	err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) {
		return false, nil
	}
	return err == nil, err
}

// unlock releases the lock at once. Closing the file would not: a child process shares it between fork and exec.
func unlock(f *os.File) error { return unix.Flock(int(f.Fd()), unix.LOCK_UN) }

// identifyLock returns the id of a locked file, or "". The kernel cannot reuse its inode while the file is open.
func identifyLock(f *os.File) string {
	boot := bootID()
	var file unix.Stat_t
	if boot == "" || unix.Fstat(int(f.Fd()), &file) != nil {
		return ""
	}
	return fmt.Sprintf("%s/%d/%d", boot, file.Dev, file.Ino)
}
