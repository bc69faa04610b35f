//go:build !linux

package sandbox

import (
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// waitForChange waits while *word has the given value, for at most d. It can also
// return earlier.
func waitForChange(word *uint32, value uint32, d time.Duration) {
	const step = 10 * time.Millisecond
	for ; d > 0 && atomic.LoadUint32(word) == value; d -= step {
		time.Sleep(min(d, step)) //nolint:forbidigo // there is no futex here
	}
}

func change(word *uint32) { atomic.AddUint32(word, 1) }

// pollBriefly does not wait here, so the caller does.
func pollBriefly([]unix.PollFd, time.Duration) int { return 0 }
