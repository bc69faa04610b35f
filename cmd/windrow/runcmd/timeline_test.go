package runcmd

import (
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestTimeline_keepsStepsFromBeforeARetryInTheirPlace(t *testing.T) {
	run := wire.Run{CreatedAt: clitest.Before(8 * time.Second), FinishedAt: clitest.Before(0)}
	run.StartedAt, run.Cleared = clitest.Before(4*time.Second), true
	chart := newChart(&run, time.Time{}, 8)
	for want, step := range map[string]wire.RunTask{
		"░█":       {StartedAt: clitest.Before(7 * time.Second), FinishedAt: clitest.Before(6 * time.Second)},
		"    ░███": {StartedAt: clitest.Before(3 * time.Second), FinishedAt: clitest.Before(0)},
	} {
		if got := chart.bar(&step, readyAt(&run, &step)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
