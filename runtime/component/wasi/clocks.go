package wasi

import (
	"math"

	"github.com/windrow-dev/windrow/runtime/component/canon"
)

// Datetime is a time since 1970.
type Datetime struct {
	Seconds     uint64
	Nanoseconds uint32
}

// datetimeOf converts a number of nanoseconds.
func datetimeOf(n uint64) Datetime { return Datetime{n / 1e9, uint32(n % 1e9)} }

// deadline is a time of the monotonic clock.
type deadline uint64

const never deadline = math.MaxUint64

func (d deadline) ready(w *waitSet) bool {
	if d == never {
		return false
	}
	w.until = min(w.until, d)
	return w.now() >= d
}

// after returns the time after a number of nanoseconds, or never.
func (h *Host) after(duration canon.Option[uint64]) deadline {
	if !duration.IsSome || duration.Value > math.MaxInt64 {
		return never
	}
	return deadline(h.system.MonotonicClock()) + deadline(duration.Value)
}

func (h *Host) addClocks(all canon.Functions) {
	all.Add("wasi:clocks/", canon.Functions{
		"wall-clock#now":                     func() Datetime { return datetimeOf(uint64(h.system.WallClock())) },
		"wall-clock#resolution":              func() Datetime { return datetimeOf(1000) },
		"monotonic-clock#now":                func() uint64 { return uint64(h.system.MonotonicClock()) },
		"monotonic-clock#resolution":         func() uint64 { return 1 },
		"monotonic-clock#subscribe-instant":  func(when deadline) *pollable { return &pollable{event: when} },
		"monotonic-clock#subscribe-duration": func(duration uint64) *pollable { return &pollable{event: h.after(canon.Some(duration))} },
	})
}
