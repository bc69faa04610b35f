//go:build !linux

package cluster

import "time"

var processStart = time.Now()

// readClocks reads the runtime's monotonic clock, which may stop while the
// system is suspended. The wall clock is then ahead, and T follows it once the
// servers agree.
func readClocks() ClockReading {
	now := time.Now()
	return ClockReading{Boot: int64(now.Sub(processStart)) + 1, Wall: now.UnixNano()}
}

// synchronized returns true, because the boot clock may stop while the system
// is suspended.
func synchronized() bool { return true }
