package sandbox

import (
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Operations of the futex system call, for memory that no other process shares.
const (
	futexWait = 0 | 128
	futexWake = 1 | 128
)

// waitForChange waits in the kernel while *word has the given value, for at most d.
// It can also return earlier.
func waitForChange(word *uint32, value uint32, d time.Duration) {
	ts := unix.NsecToTimespec(int64(d))
	_, _, _ = unix.Syscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(word)), futexWait, uintptr(value), uintptr(unsafe.Pointer(&ts)), 0, 0)
}

// change increments *word and wakes the thread that waits for it.
func change(word *uint32) {
	atomic.AddUint32(word, 1)
	_, _, _ = unix.Syscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(word)), futexWake, 1, 0, 0, 0)
}

// pollBriefly waits until a descriptor is ready, at most for the shorter of d and briefWait. It
// returns the number of those that are, and can also return 0 earlier. Go does not notice this
// wait. Otherwise it would pass the processor to another thread, and check it every 20 µs.
func pollBriefly(list []unix.PollFd, d time.Duration) int {
	ts := unix.NsecToTimespec(int64(min(d, briefWait)))
	n, _, errno := unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(unsafe.SliceData(list))), uintptr(len(list)), uintptr(unsafe.Pointer(&ts)), 0, 0, 0)
	if errno != 0 {
		return 0
	}
	return int(n)
}
