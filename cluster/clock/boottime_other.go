//go:build !linux

package clock

import "time"

var processStart = time.Now()

// System reads the runtime's monotonic clock, which may stop while the
// system is suspended. The wall clock is then ahead, and T follows it once the
// servers agree.
func System() Reading {
	now := time.Now()
	return Reading{Boot: int64(now.Sub(processStart)) + 1, Wall: now.UnixNano()}
}

// synchronized returns true, because the boot clock may stop while the system
// is suspended.
func synchronized() bool { return true }
