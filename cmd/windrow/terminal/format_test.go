package terminal

import (
	"testing"
	"time"
)

func TestSpan(t *testing.T) {
	now := time.Unix(1e9, 0)
	for d, want := range map[time.Duration]string{
		0: "0ns", 999: "999ns", 53 * time.Microsecond: "53µs", 999 * time.Millisecond: "999ms", time.Second: "1s",
		1250 * time.Millisecond: "1.2s", 59 * time.Second: "59s", time.Minute: "1m", 75 * time.Second: "1m15s",
		26 * time.Hour: "1d2h", 48 * time.Hour: "2d",
	} {
		if got := Span(d); got != want {
			t.Errorf("%d: %s, want %s", d, got, want)
		}
	}
	for d, want := range map[time.Duration]string{time.Hour: "in 1h", -6300 * time.Millisecond: "6s ago", -999 * time.Millisecond: "now"} {
		if got := Ago(now, now.Add(d)); got != want {
			t.Errorf("%s after now: %s, want %s", d, got, want)
		}
	}
	for n, want := range map[int64]string{0: "0 B", 1023: "1023 B", 1024: "1.0 KiB", 5 << 20: "5.0 MiB", 3 << 40: "3.0 TiB"} {
		if got := Size(n); got != want {
			t.Errorf("%d: %s, want %s", n, got, want)
		}
	}
}
