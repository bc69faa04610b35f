package clock

import (
	"time"

	"golang.org/x/sys/unix"
)

// System reads the boot-time clock, which keeps running while the system is
// suspended.
func System() Reading {
	return readBoth(func() int64 { return time.Now().UnixNano() }, readBoot)
}

func readBoot() int64 {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &ts); err != nil {
		panic("read the boot-time clock: " + err.Error()) // exists on every Linux since 2.6.39
	}
	return ts.Nano()
}

// synchronized reports whether a time service keeps the wall clock correct,
// according to the kernel. A date that was set by hand does not count.
func synchronized() bool {
	var t unix.Timex
	_, err := unix.Adjtimex(&t)
	return err == nil && t.Status&unix.STA_UNSYNC == 0
}
